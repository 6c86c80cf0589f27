import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { readGuard, uptimeMs, writeGuard } from '../../../src/cluster/time/clock-file.disk.ts'

const SAVED = { guard: { trustedMs: 1_000, jump: { byMs: 90_000, waitMs: 5_000 } }, uptimeMs: 1 }

let directory: string
let path: string
beforeEach(async () => {
  directory = await mkdtemp(`${tmpdir()}/aether-clock-`)
  path = `${directory}/clock.json`
})
afterEach(() => rm(directory, { recursive: true }))

test('a restart on the running machine knows how much time has passed', async () => {
  await writeGuard(path, SAVED)
  expect(await readGuard(path)).toEqual(SAVED)
})

test('after a reboot no time is known to have passed', async () => {
  await writeGuard(path, SAVED)
  await writeFile(path, JSON.stringify({ ...JSON.parse(await readFile(path, 'utf8')), boot: 'b' }))
  const beforeMs = uptimeMs()
  const read = await readGuard(path)
  expect(read.guard).toEqual(SAVED.guard)
  expect(read.uptimeMs).toBeGreaterThanOrEqual(beforeMs)
})

test.each(['', '{"guard":{"trustedMs":"x"},"uptimeMs":1}'])('ignores the file %j', async (text) => {
  await writeFile(path, text)
  expect(await readGuard(path)).toBeUndefined()
})
