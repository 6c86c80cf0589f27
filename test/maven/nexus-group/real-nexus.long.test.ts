/** The same random sequences run against a real Nexus and against Aether. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Nexus, startNexus } from '../../support/fixture/nexus.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { missingMaven } from '../../system/clients/maven.ts'
import { compare } from './differences.ts'
import { runOnAether, runOnNexus } from './run.ts'
import { sequenceOf } from './steps.ts'

const isSkipped = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

/** Includes the download of Nexus. */
const START_MS = 15 * 60_000

// Most of a sequence's time is spent in pauses between retries.
describe.skipIf(isSkipped).concurrent('a group responds as Nexus does', () => {
  let nexus: Nexus

  beforeAll(async () => {
    nexus = await startNexus()
  }, START_MS)

  afterAll(() => nexus?.stop())

  test.each(seeds(rounds(5, 12)))(
    'with seed %i, except for the listed differences',
    async (seed) => {
      const steps = await sequenceOf(seed)
      const seen = await Promise.all([runOnNexus(nexus, `s${seed}-`, steps), runOnAether(steps)])
      expect(compare(steps, ...seen).filter(({ row }) => row === undefined)).toEqual([])
    },
  )
})
