import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const MODULE = new URL('../../../src/maven/store/derived.ts', import.meta.url).href

/** Prints whether an input was collected, and the value for the input that is still in use. */
const PROGRAM = `
  import { setImmediate } from 'node:timers/promises'
  import { Derived } from '${MODULE}'
  const derived = new Derived()
  const [first, kept] = [{}, {}]
  const evicted = new WeakRef({})
  derived.of([first, kept], () => 'cached')
  derived.of([first, evicted.deref()], () => 'other')
  await setImmediate()
  gc()
  console.log(evicted.deref() === undefined, derived.of([first, kept], () => 'derived again'))`

test('a derived value does not keep inputs that their own cache has evicted', async () => {
  const options = ['--expose-gc', '--input-type=module', '--eval', PROGRAM]
  const env = { NO_COLOR: '1' }
  const { stdout } = await promisify(execFile)(process.execPath, options, { env })
  expect(stdout).toBe('true cached\n')
})
