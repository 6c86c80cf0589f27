import { expect, test } from 'vitest'
import { simulatePlatform } from './platform-simulation.ts'
import { tryPlatformTwice } from './platform-trial.ts'

for (const seed of [2, 3, 6]) {
  test(`seed ${seed} of whole nodes keeps every promise, and does so again`, async () => {
    const { history, failure, replay } = await tryPlatformTwice(seed)
    expect(failure, replay).toBeUndefined()
    expect(history.acknowledged).toBeGreaterThan(50)
    expect(history.read).toBeGreaterThan(50)
    expect(history.promised).toBeGreaterThan(10)
    expect(Object.keys(history.faults).length).toBeGreaterThan(3)
  })
}

test('seeds of whole nodes see primaries follow each other', async () => {
  let tables = 0
  for (let seed = 1; seed <= 4; seed++) tables += (await simulatePlatform({ seed })).tables
  expect(tables).toBeGreaterThan(6)
})

test('partitions move among the faults, and every promise is kept', async () => {
  let removed = 0
  for (const seed of [5, 10, 15, 20, 25]) {
    const history = await simulatePlatform({ seed })
    expect(history.violation, `npm run sim -- --nodes --seed ${seed}`).toBeUndefined()
    expect(history.promised).toBeGreaterThan(10)
    removed += history.removed
  }
  expect(removed).toBeGreaterThan(3)
})
