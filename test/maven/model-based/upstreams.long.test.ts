import { expect, test } from 'vitest'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { ORDER_INVARIANT, runDownloadOrder } from './upstreams/download-order.ts'
import { openGroup } from './upstreams/group.ts'
import { GUESS_INVARIANT, runBuilds } from './upstreams/guesses.ts'
import { ABSENCE_INVARIANT, MEMBER_FAULTS, runKnownAbsence } from './upstreams/known-absence.ts'
import { INVARIANTS, runScenario } from './upstreams/scenario.ts'

test.each(seeds(rounds(3, 20)))(
  'a group of failing upstreams keeps its invariants, seed %i',
  async (seed) => {
    const violations = await runScenario(seed)
    for (const [key, invariant] of Object.entries(INVARIANTS)) {
      const problems = violations.filter((it) => it.invariant === key).map((it) => it.problem)
      expect.soft(problems, invariant).toEqual([])
    }
  },
)

test.each(seeds(rounds(2, 20)))(`${ORDER_INVARIANT}, seed %i`, async (seed) => {
  const { served, expected } = await runDownloadOrder(seed)
  expect(served).toEqual(expected)
})

test.each(seeds(rounds(2, 12)))(`${ABSENCE_INVARIANT}, seed %i`, async (seed) => {
  for (const evidence of ['exclusive', '404']) {
    const healthy = await runKnownAbsence(seed, evidence)
    for (const [state, fault] of Object.entries(MEMBER_FAULTS)) {
      const responses = await runKnownAbsence(seed, evidence, fault)
      expect(responses, `${state}, known by ${evidence}`).toEqual(healthy)
    }
  }
})

test.each(seeds(rounds(3, 30)))(`${GUESS_INVARIANT}, seed %i`, async (seed) => {
  const without = await runBuilds(seed, 'off')
  const guessing = await runBuilds(seed, 'on')
  expect(without.guesses).toEqual([])
  expect(guessing.guesses).not.toEqual([])
  expect(guessing.observed).toEqual(without.observed)
  expect(guessing.forbiddenGuesses).toEqual([])
})

const FIVE = ['central', 'portal', 'mixed', 'vendor', 'snapshots']

test.each([
  ["Central's file in a group of five", 1, FIVE, 'central'],
  ['a file with a checksum header', 1, ['central'], 'central'],
  ['a file without it', 2, ['mixed'], 'mixed'],
  ['a missing file', 1, ['central'], undefined],
  ['a missing file that gets 403', 3, ['bucket'], undefined],
  ['a file that Central and the portal do not have', 3, ['central', 'portal'], undefined],
  ['a plugin', 3, ['central', 'portal'], 'portal'],
  ['a file of Central behind the portal', 2, ['portal', 'central'], 'central'],
])('%s costs %i upstream requests for 30 clients', async (_, count, members, server) => {
  const { standIns, network, run, pom } = await openGroup(members)
  standIns.publish(members[0], 'org.lib:known', '1')
  await run(pom('org.lib:known', '1'))
  await run(pom('org.lib:missing', '1'))
  network.requests.length = 0
  if (server) standIns.publish(server, 'org.lib:lib', '1')
  const responses = await run(
    Promise.all(Array.from({ length: 30 }, () => pom('org.lib:lib', '1'))),
  )
  expect(new Set(responses)).toEqual(new Set([server ?? 'not-found']))
  expect(network.requests).toHaveLength(count)
})
