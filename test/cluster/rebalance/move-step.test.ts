import { expect, test } from 'vitest'
import { advanceMoves } from '../../../src/cluster/rebalance/move-step.ts'

/** A row as `replicas→target+learners-former`, led by its first replica; nodes are letters. */
function parse(text: string) {
  const [, replicas, target, learners, former] = /^(\w+)(?:→(\w+))?(?:\+(\w+))?(?:-(\w+))?$/.exec(
    text,
  )
  const list = (letters) => letters && [...letters]
  const row = { replicas: list(replicas), primary: replicas[0], epoch: 1 }
  return { ...row, target: list(target), learners: list(learners), former: list(former) }
}

function show({ replicas, target, learners, former }): string {
  const part = (sign, ids) => (ids ? sign + ids.join('') : '')
  return replicas.join('') + part('→', target) + part('+', learners) + part('-', former)
}

function factsOf({
  lacking = '',
  down = '',
  gone = '',
  full = '',
  isEventualCopied = true,
  soleVoter,
}) {
  const conditionOf = (id) => {
    if ((down + gone).includes(id)) return 'down'
    return full.includes(id) ? 'full' : 'steady'
  }
  return {
    conditionOf,
    soleVoter,
    isGone: (id) => gone.includes(id),
    isReady: (_, id) => !lacking.includes(id),
    isEventualCopied: () => isEventualCopied,
  }
}

test.each([
  ['waits for a new node that is down', 'ABC→ABD', { down: 'D' }, undefined],
  ['does not begin without a majority', 'ABC→ADE', { gone: 'BC' }, undefined],
  ['does not begin on a full primary', 'A→AB', { full: 'A' }, undefined],
  ['waits for its learner', 'ABC→ABD+D', { lacking: 'D' }, undefined],
  ['waits for a majority of the old row', 'ABC→ABD+D', { lacking: 'BC' }, undefined],
  ['waits for the eventual partition', 'ABC→ABD+D', { isEventualCopied: false }, undefined],
  ['adds one learner at a time', 'ABC→ADE+DE', {}, 'ABCD→ADE+E'],
  ['stays with one replica until all learners are ready', 'A→ABC+BC', { lacking: 'C' }, undefined],
  ['drops a learner that is no longer planned', 'ABC→ABE+D', {}, 'ABC→ABE+E'],
  ['keeps a good copy while another lacks data', 'ABCD→ABD', { lacking: 'B' }, undefined],
  ['keeps a good copy while another is down', 'ABCD→ABD', { down: 'B' }, undefined],
  ['removes a dead replica first', 'ABCD→ADE+E', { gone: 'B' }, 'ACD→ADE+E-B'],
  ['removes a full replica that lacks data', 'ABCD→ABD', { full: 'C', lacking: 'C' }, 'ABD→ABD-C'],
  ['does not end while a replica lacks data', 'ABD→ABD-C', { lacking: 'D' }, undefined],
  ['ends in the order of its target', 'ABD→DAB-C', {}, 'DAB'],
  ['ends without a replica that is gone for good', 'ABD→ABD-C', { gone: 'B' }, 'ABD'],
  ['drops a joining node that is down', 'AB→BA', { down: 'B', soleVoter: 'A' }, 'A→BA+B'],
  ['forgets a joining node that was removed', 'AB→BA', { gone: 'B', soleVoter: 'A' }, 'A→A'],
  ['stays open until the joining node votes', 'AB→BA', { soleVoter: 'A' }, undefined],
  ['keeps a second voter that is down', 'AB→BA', { down: 'B' }, undefined],
  ['keeps both of a row that has shrunk', 'AB→AB-C', { down: 'B', soleVoter: 'A' }, undefined],
])('a move %s', (_, row, facts, expected) => {
  expect(advanceMoves([parse(row)], factsOf(facts))?.map(show)[0]).toBe(expected)
})

test('a primary that is removed hands over to the preferred one of the target', () => {
  const [row] = advanceMoves([parse('ABCD→DBC')], factsOf({}))
  expect(row).toMatchObject({ primary: 'D', epoch: 2, former: ['A'] })
})

test('partitions that have lost a copy are rebuilt before others are balanced', () => {
  const rows = [...Array(500).fill(parse('ABC→ABD')), parse('ABE→ABD')]
  expect(
    advanceMoves(rows, factsOf({ gone: 'E' }))
      .map(show)
      .at(-1),
  ).toBe('ABE→ABD+D')
})
