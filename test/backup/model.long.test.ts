import * as fc from 'fast-check'
import { test } from 'vitest'
import { rounds, SEED } from '../support/fixture/seed.ts'
import { openWorld } from './model-world.ts'

/** Each run has all of these in a random order. The steps of one line stay together. */
const EPISODES = [
  ['deployProduct', 'deployBuilds'],
  ['deployLibrary', 'deployLibrary', 'cleanUp', 'backUp', 'interruptedDrill'],
  ['drill', 'deployProduct', 'night'],
  ['recover', 'night'],
  ['deployLibrary'],
  ['cleanUp'],
  ['purge'],
  ['fullDisk'],
  ['unmountedDisk'],
]

const anyOrder = fc.shuffledSubarray(EPISODES, { minLength: EPISODES.length })
const RUNS = (await fc.sample(anyOrder, { seed: SEED, numRuns: rounds(1, 3) })).map((run) => [
  run.flat(),
])

// Only root can mount the small disk.
test.skipIf(process.getuid?.() !== 0).each(RUNS)(
  'two servers on one backup directory lose no backup and no needed file (run %#)',
  { timeout: 600_000 },
  async (sequence) => {
    const { steps, check } = await openWorld()
    for (const [at, name] of sequence.entries()) {
      try {
        await steps[name]()
        await check()
      } catch (cause) {
        throw new Error(`failed after ${sequence.slice(0, at + 1).join(', ')}`, { cause })
      }
    }
  },
)
