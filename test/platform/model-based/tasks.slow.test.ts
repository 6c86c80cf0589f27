/** Migrations and one-off tasks against the model, in virtual time. */
import { expect, test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { FAULTS, randomTaskStep, TaskSequence } from './task-sequence.ts'

const STEPS = 15

test.each(FAULTS)('a migration runs at most once under the fault %s', async (fault) => {
  const sequence = new TaskSequence()
  await sequence.begin()
  await sequence.take(['apply', { version: 2, instances: 2, exitCode: 0 }, fault, 1_000])
  await sequence.take(['rollBack', 2])
})

test('a rollback accepts the revision that an unchanged apply reports after a restart', async () => {
  const sequence = new TaskSequence()
  await sequence.begin()
  for (let round = 0; round < 2; round++) {
    await sequence.take(['restart'])
    await sequence.take(['applyCount', 2])
  }
  expect([...sequence.history.keys()]).toEqual([1, 2, 3])
  for (const revision of [2, 3]) {
    await sequence.take(['apply', { version: revision, instances: 1 }])
    await sequence.take(['rollBack', revision])
  }
})

test.each(seeds(rounds(4, 50)))('seed %i: tasks behave as the manual says', async (seed) => {
  const random = new Random(seed).split('tasks')
  const sequence = new TaskSequence()
  await sequence.begin()
  for (let step = 0; step < STEPS; step++) {
    await sequence.take(randomTaskStep(sequence, random, step + 2))
  }
})
