import { expect, test } from 'vitest'
import { DiskProgress } from '../../src/storage/disk-progress.ts'

test('an idle disk has no wait', () => {
  const progress = new DiskProgress()
  progress.tick(60_000)
  progress.end(progress.begin())
  expect(progress.waitMs).toBe(0)
})

test('a sync that hangs counts, although later ones complete', () => {
  const progress = new DiskProgress()
  progress.begin()
  for (let second = 0; second < 8; second++) {
    progress.tick(1_000)
    progress.end(progress.begin())
  }
  expect(progress.waitMs).toBe(8_000)
})

test('a slow sync counts for five seconds after its end, and then the next slowest does', () => {
  const progress = new DiskProgress()
  for (const tookMs of [8_000, 3_000]) {
    const sync = progress.begin()
    progress.tick(tookMs)
    progress.end(sync)
  }
  expect(progress.waitMs).toBe(8_000)
  progress.tick(2_000)
  expect(progress.waitMs).toBe(3_000)
  progress.tick(3_000)
  expect(progress.waitMs).toBe(0)
})
