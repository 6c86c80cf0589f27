/**
 * The short form of `npm run bench -- year`. It asserts counts and bytes, which do not depend on
 * the machine's speed.
 * @module-tag full-size
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, test, vi } from 'vitest'
import { cleanEnvironment } from '../../support/fixture/environment.ts'
import { type Month, Year } from './year-run.ts'

const SIZE = { modules: 3, builds: 20, releases: 6, libraries: 10 }
const MONTHS = 3

/** LevelDB keeps up to two logs of 8 MiB, whatever the content. */
const DISK_BYTES_FIXED = 16 * 2 ** 20

/** Each month waits until the node is idle, which takes minutes on a busy machine. */
const PATIENCE = { timeout: 10 * 60_000 }

// The benchmark's nodes inherit the environment, and would reject the test run's variables.
beforeAll(() => {
  const clean = cleanEnvironment()
  for (const name of Object.keys({ ...process.env, ...clean })) vi.stubEnv(name, clean[name])
})

test.concurrent.for([
  ['default settings', false],
  ['retention rules', true],
])('a node with %s costs no more than its content', PATIENCE, async ([, hasRules], context) => {
  const { expect, onTestFinished } = context
  const directory = mkdtempSync(join(tmpdir(), 'aether-year-'))
  const year = await Year.begin({ directory, size: SIZE, hasRules })
  onTestFinished(async () => {
    await year.close()
    rmSync(directory, { recursive: true })
  })
  const months: Month[] = []
  while (months.length < MONTHS) months.push(await year.month())
  const [second, last] = [months[1], months.at(-1)]
  const growthOf = (of: (month: Month) => number) => of(last) / of(second)
  const live = growthOf(({ liveBytes }) => liveBytes)

  if (hasRules) expect(live).toBeLessThan(1.1)
  else expect(live).toBeGreaterThan(1.4)
  expect(last.disk.bytes).toBeLessThan(1.3 * last.liveBytes + DISK_BYTES_FIXED)
  expect(last.chunks.bytes).toBeLessThan(1.2 * last.liveBytes)
  expect(growthOf(({ chunks }) => chunks.files)).toBeLessThan(1.2 * live)
  expect(growthOf(({ heapBytes }) => heapBytes)).toBeLessThan(1.2)
  expect(growthOf(({ series }) => series)).toBeLessThan(1.05)
  // Background jobs scan too, but a request that read its version would scan 40 entries or more.
  expect(last.metadata.scannedEntries).toBeLessThan(10)
  expect(months.every(({ snapshot }) => snapshot.scannedEntries > 0)).toBe(true)
  if (hasRules) expect(await year.freeWhileBusy(['chunks'], 120_000)).not.toContain(Infinity)
})
