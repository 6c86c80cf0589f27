/** Random sequences of deployments against the model, in virtual time. */
import { test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { randomStep } from './random-steps.ts'
import { Sequence } from './sequence.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

const STEPS = 20

test.each(seeds(rounds(8, 75)))('seed %i: deployments behave as the manual says', async (seed) => {
  const random = new Random(seed).split('deployments')
  const platform = new SimulatedPlatform()
  await platform.open()
  const sequence = new Sequence(platform)
  await sequence.begin()
  for (let step = 0; step < STEPS; step++) {
    await sequence.take(randomStep(sequence.model, random, step + 2))
  }
})
