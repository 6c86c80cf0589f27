import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const MODULE = new URL('../../../src/maven/store/derived.ts', import.meta.url).href

/** Prints whether an input was collected, and the value for the input that is still in use. */
const PROGRAM = `
  import { setImmediate } from 'node:timers/promises'
  import { Combined } from '${MODULE}'
  const combined = new Combined()
  const [first, kept] = [{}, {}]
  const evicted = new WeakRef({})
  combined.of([first, kept], () => 'cached')
  combined.of([first, evicted.deref()], () => 'other')
  await setImmediate()
  gc()
  console.log(evicted.deref() === undefined, combined.of([first, kept], () => 'derived again'))`

test('a combined value does not keep inputs that their own cache has evicted', async () => {
  const options = ['--expose-gc', '--input-type=module', '--eval', PROGRAM]
  const env = { NO_COLOR: '1' }
  const { stdout } = await promisify(execFile)(process.execPath, options, { env })
  expect(stdout).toBe('true cached\n')
})
