import { test } from 'vitest'
import { rounds, seeds } from '../../fixture/seed.ts'
import { expectAgreement } from './agreement.ts'
import { sequenceOf } from './sequences.ts'

test.each(seeds(rounds(3, 20)))('three nodes do what the model does in sequence %i', (seed) =>
  expectAgreement(sequenceOf(seed), 3),
)
