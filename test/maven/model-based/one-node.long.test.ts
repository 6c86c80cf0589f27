import { test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { expectAgreement } from './agreement.ts'
import { COMBINATIONS } from './combinations.ts'
import { sequenceOf } from './sequences.ts'

test.each(Object.keys(COMBINATIONS))('every request obeys %s', (rules) =>
  expectAgreement(COMBINATIONS[rules]),
)

test.each(seeds(rounds(1, 15)))('a node does what the model does in sequence %i', async (seed) =>
  expectAgreement(await sequenceOf(seed)),
)
