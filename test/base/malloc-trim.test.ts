import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const MODULE = new URL('../../src/base/malloc-trim.process.ts', import.meta.url).href

/** Frees 64 MB below a buffer that stays, and prints how many bytes the trim gives back. */
const PROGRAM = `
  import { trimMalloc } from '${MODULE}'
  const buffers = Array.from({ length: 1_000 }, () => Buffer.alloc(65_536, 1))
  buffers.splice(0, 999)
  gc()
  gc()
  const before = process.memoryUsage.rss()
  trimMalloc()
  console.log(before - process.memoryUsage.rss(), buffers.length)`

function run(...flags: string[]) {
  const args = [...flags, '--expose-gc', '--input-type=module', '--eval', PROGRAM]
  return promisify(execFile)(process.execPath, args)
}

test.skipIf(process.platform !== 'linux')('returns freed memory without a warning', async () => {
  const { stdout, stderr } = await run()
  expect(Number.parseInt(stdout, 10)).toBeGreaterThan(40e6)
  expect(stderr).toBe('')
})

test('does no harm in a process that may not call native code', async () => {
  expect(await run('--permission', '--allow-fs-read=*')).toMatchObject({ stderr: '' })
})
