import { expect, test } from 'vitest'
import { rounds, SEED, seeds } from '../../../support/fixture/seed.ts'
import { FAULTS, type FaultKind } from './fault.ts'
import type { Plan } from './plan.ts'
import { simulateStack } from './simulation.ts'
import { tryStackTwice } from './trial.ts'

async function expectSound(plan: Plan, seed = SEED): Promise<void> {
  const { violation, acknowledged, goodStatuses } = await simulateStack({ seed, plan })
  if (violation !== undefined) throw violation
  expect(acknowledged).toBeGreaterThan(10)
  expect(goodStatuses).toBeGreaterThan(10)
}

test('three nodes are at full strength again after each kind of fault', () =>
  expectSound({
    founders: 3,
    steps: [
      { faults: ['hung-disk', 'wrong-clock'] },
      { faults: ['flipped-chunks', 'flipped-records', 'slow-disk'] },
      { faults: ['clone'] },
      { change: 'replace', faults: ['flipped-packets', 'power-loss'] },
    ],
  }))

test.each(Object.keys(FAULTS) as FaultKind[])('five nodes recover from %s', (kind) =>
  expectSound({ founders: 5, steps: [{ faults: [kind] }] }),
)

test('a replaced node gets ready in a cluster of three that once had five', () => {
  const changes = ['add', 'add', 'drain', 'drain', 'replace'] as const
  return expectSound({ founders: 3, steps: changes.map((change) => ({ change, faults: [] })) })
})

test.each(seeds(rounds(1, 3)))('seed %d keeps every promise, and does so again', async (seed) => {
  const { failure, replay } = await tryStackTwice(seed)
  expect(failure, replay).toBeUndefined()
})
