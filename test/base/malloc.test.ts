import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const MODULE = new URL('../../src/base/malloc.process.ts', import.meta.url).href

/** Frees 64 MB between buffers that stay, and prints how many bytes the trim gives back. */
const PROGRAM = `
  import { trimMalloc } from '${MODULE}'
  let buffers = Array.from({ length: 1_000 }, () => Buffer.alloc(65_536, 1))
  buffers = buffers.filter((_, at) => at % 50 === 49)
  gc()
  gc()
  const before = process.memoryUsage.rss()
  trimMalloc()
  console.log(before - process.memoryUsage.rss(), buffers.length)`

/** Has each thread allocate and free 4 MiB, and prints how many bytes the process keeps. */
const threadProgram = (setUp: string) => `
  import { scrypt } from 'node:crypto'
  import { limitMallocReserve, trimMalloc } from '${MODULE}'
  const work = (N) => Promise.all(Array.from({ length: 16 }, () =>
    new Promise((resolve) => scrypt('', '', 8, { N }, resolve))))
  ${setUp}
  await work(2)
  trimMalloc()
  const before = process.memoryUsage.rss()
  for (let round = 0; round < 3; round++) await work(4_096)
  trimMalloc()
  console.log(process.memoryUsage.rss() - before)`

function run(program: string, ...flags: string[]) {
  const args = [...flags, '--expose-gc', '--input-type=module', '--eval', program]
  const env = { ...process.env, UV_THREADPOOL_SIZE: '16' }
  return promisify(execFile)(process.execPath, args, { env })
}

test.skipIf(process.platform !== 'linux')('returns freed memory without a warning', async () => {
  const { stdout, stderr } = await run(PROGRAM)
  expect(Number.parseInt(stdout, 10)).toBeGreaterThan(40e6)
  expect(stderr).toBe('')
})

test.skipIf(process.platform !== 'linux')('threads keep no large freed allocation', async () => {
  const keptBytes = async (setUp) => Number.parseInt((await run(threadProgram(setUp))).stdout, 10)
  // Without the limit, the amount depends on how many threads the scheduler gives work to.
  await expect.poll(() => keptBytes('')).toBeGreaterThan(12e6)
  expect(await keptBytes('limitMallocReserve()')).toBeLessThan(8e6)
})

test('does no harm in a process that may not call native code', async () => {
  expect(await run(PROGRAM, '--permission', '--allow-fs-read=*')).toMatchObject({ stderr: '' })
})
