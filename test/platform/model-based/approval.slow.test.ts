/** Changes of every field by an administrator and a release token, against the model. */
import { isDeepStrictEqual } from 'node:util'
import { expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { BLUEPRINT_RULES, SLICE_RULES } from '../../../src/platform/deployments/release-token.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { ADMIN, CI, twoTeams } from '../routes/two-teams.ts'
import { fileOf, SWITCHES } from './approval-blueprint.ts'
import { ApprovalSequence, randomApprovalStep } from './approval-sequence.ts'

const STEPS = 30

test('the model changes every field but the names', () => {
  const [base, ...variants] = ['', ...SWITCHES.flat()].map(
    (name) => parseBlueprint(fileOf({ version: 1, switches: new Set([name]) })).value.blueprint,
  )
  const constantFields = (rules, read) =>
    Object.keys(rules).filter((field) =>
      variants.every((it) => isDeepStrictEqual(read(it, field), read(base, field))),
    )
  expect(constantFields(BLUEPRINT_RULES, (it, field) => it[field])).toEqual(['name'])
  const ofSlices = ({ slices: [web, job] }, field) => [web[field], job[field]]
  expect(constantFields(SLICE_RULES, ofSlices)).toEqual(['name'])
})

test.each(['env', 'config', 'route', 'service', 'slice', 'takeover'])(
  'a token goes back after its release has dropped the %s',
  async (dropped) => {
    const sequence = new ApprovalSequence()
    await sequence.begin({ switches: [dropped] })
    await sequence.release({ author: 'ci', toggles: [dropped], end: 'done' })
    await sequence.goBack()
  },
)

test('the approved revision stays in the history', async () => {
  const sequence = new ApprovalSequence()
  await sequence.begin()
  await sequence.releaseOften()
  await sequence.goBack()
})

test('approvals are deleted when they are replaced, and with their blueprint', async () => {
  const { billing, parts } = await twoTeams()
  for (const author of [ADMIN, CI, ADMIN, CI]) {
    await billing.apply(author)
    await billing.finishRollout()
  }
  expect([...parts.state.records.approvals.keys()]).toEqual(['billing/3'])
  await billing.deployments.delete('billing', ADMIN, { withData: false })
  expect(parts.state.records.approvals.size).toBe(0)
})

test.each(seeds(rounds(10, 300)))('seed %i: a token reaches what is approved', async (seed) => {
  const random = new Random(seed).split('approval')
  const sequence = new ApprovalSequence()
  const switches = SWITCHES.flat().filter(() => random.chance(0.6))
  const start = { switches }
  const taken = [`begin(${JSON.stringify(start)})`]
  try {
    await sequence.begin(start)
    for (let index = 0; index < STEPS; index++) {
      const step = randomApprovalStep(sequence, random)
      taken.push(step.text)
      await step.run()
    }
    taken.push('goBack()')
    await sequence.goBack()
  } catch (error) {
    error.message += `\nafter these steps:\n${taken.join('\n')}`
    throw error
  }
})
