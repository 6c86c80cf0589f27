/** Deployments of a Java worker against the model, in virtual time. */
import { onTestFinished, test, vi } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { FakeJavas } from '../launch/fake-javas.ts'
import { JAVAS, randomWorkerStep, WorkerSequence } from './worker-sequence.ts'

const STEPS = 12

async function begin() {
  const javas = new FakeJavas(JAVAS[0])
  vi.stubEnv('HOME', javas.home)
  onTestFinished(() => vi.unstubAllEnvs())
  const sequence = new WorkerSequence(javas)
  await sequence.begin()
  return sequence
}

test('a worker that fails after ten seconds is rolled back', async () => {
  const sequence = await begin()
  await sequence.take(['apply', { version: '2-fails' }])
  await sequence.take(['apply', { version: '3-fails', isSingleton: true }])
})

test('a revision keeps its Java until that is removed and the blueprint is applied', async () => {
  const sequence = await begin()
  await sequence.take(['installJava', JAVAS[1]])
  await sequence.take(['reboot'])
  await sequence.take(['applyUnchanged'])
  await sequence.take(['apply', { version: '2' }])
  await sequence.take(['removeJava', JAVAS[0]])
  await sequence.take(['apply'])
  await sequence.take(['rollBack', 1])
})

test.each(seeds(rounds(3, 25)))('seed %i: workers behave as the manual says', async (seed) => {
  const random = new Random(seed).split('workers')
  const sequence = await begin()
  for (let step = 0; step < STEPS; step++) {
    await sequence.take(randomWorkerStep(sequence, random, step + 2))
  }
})
