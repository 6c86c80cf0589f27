import { test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { expectVersionsAgree, KNOWN_FAULTS, versionSequenceOf } from './versions/sequences.ts'

for (const [title, steps] of Object.entries(KNOWN_FAULTS))
  test(title, () => expectVersionsAgree(steps))

test.each(seeds(rounds(1, 10)))(
  'whole versions behave as in the model in sequence %i',
  async (seed) => expectVersionsAgree(await versionSequenceOf(seed)),
)
