/** A release token's applies and rollbacks against the model, in virtual time. */
import { test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { PipelineSequence, randomPipelineStep } from './pipeline-sequence.ts'

const STEPS = 12

async function rollBackAfter(steps) {
  const sequence = new PipelineSequence()
  await sequence.begin()
  await sequence.take(['release', 'ci'])
  for (const step of steps) await sequence.take(step)
  await sequence.take(['rollBack', 'ci'])
  await sequence.take(['applyAgain', 'ci', 1])
  await sequence.take(['release', 'ci'])
}

test.each([
  ['unchanged applies', ['applyAgain', 'ci', 11]],
  ['edited comments', ['editComment', 11]],
  ['failed releases', ['fail', 11]],
  ['a broken canary that was applied in full', ['failTwice', 50]],
  ['a failed canary and scaling', ['failCanary'], ['scale']],
  ['an interrupted apply', ['repeatInterrupted']],
  ['a changed task', ['release', 'admin', { task: 2 }]],
])('a pipeline rolls back and releases again after %s', (_, ...steps) => rollBackAfter(steps))

test.each(seeds(rounds(3, 50)))('seed %i: a pipeline can always go back', (seed) => {
  const random = new Random(seed).split('pipeline')
  return rollBackAfter(Array.from({ length: STEPS }, () => randomPipelineStep(random)))
})
