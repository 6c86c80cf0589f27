import { test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { expectAgreement } from './agreement.ts'
import { sequenceOf } from './sequences.ts'
import { expectVersionsAgree, versionSequenceOf } from './versions/sequences.ts'

test.each(seeds(rounds(1, 5)))('three nodes do what the model does in sequence %i', async (seed) =>
  expectAgreement(await sequenceOf(seed), 3),
)

test.each(seeds(rounds(1, 3)))('three nodes agree on whole versions in sequence %i', async (seed) =>
  expectVersionsAgree(await versionSequenceOf(seed), 3),
)
