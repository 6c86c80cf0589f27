import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { AddRefusal, RemoveRefusal } from '../../../src/cluster/membership/index.ts'
import { addRefusal, removeRefusal, restartRefusal } from '../../../src/node/api/cluster-refusal.ts'

const [n1, n2, n4] = ['n1', 'n2', 'n4'] as NodeId[] as [NodeId, NodeId, NodeId]

const UNAVAILABLE = { kind: 'unavailable', reason: 'too few voters answer' } as const
const UNKNOWN = { kind: 'outcome-unknown', reason: 'no answer came' } as const
const OTHER = { kind: 'other-change' } as const

test.each<[AddRefusal, number, RegExp, RegExp]>([
  [{ kind: 'not-waiting', waiting: [] }, 409, /n4 has not .* waiting: none\./, /join = true/],
  [{ kind: 'not-waiting', waiting: [n1, n2] }, 409, /waiting: n1, n2\./, /join = true/],
  [{ kind: 'already-member' }, 409, /n4 is a member/, /aether cluster remove n4/],
  [UNAVAILABLE, 503, /too few voters answer/, /aether cluster status/],
  [UNKNOWN, 504, /may not have completed: no answer came/, /aether cluster status/],
  [OTHER, 409, /Someone else/, /aether cluster status/],
])('an addition that is refused for %j says why, and what comes next', (...row) => {
  const [refusal, status, detail, next] = row
  expect(addRefusal(n4, refusal)).toMatchObject({
    problem: {
      status,
      kind: refusal.kind,
      detail: expect.stringMatching(detail),
      next: expect.stringMatching(next),
    },
  })
})

test.each<[RemoveRefusal, number, RegExp, RegExp | undefined]>([
  [{ kind: 'not-a-member', members: [n1, n2] }, 404, /n4 is not .* n1, n2\./, undefined],
  [
    { kind: 'would-lose-data', partitions: 7 },
    409,
    /7 partitions would have too few good copies/,
    /aether cluster remove n4 --force/,
  ],
  [{ kind: 'last-voter' }, 409, /n4 is the last voter/, /aether cluster invite/],
  [
    { kind: 'would-lose-quorum', reachable: [n2] },
    409,
    /not form a quorum\. Remaining reachable voters: n2\./,
    /Start the voters/,
  ],
  [
    { kind: 'would-lose-quorum', reachable: [] },
    409,
    /not form a quorum\. Remaining reachable voters: none\./,
    /Start the voters/,
  ],
  [UNAVAILABLE, 503, /too few voters answer/, /aether cluster status/],
  [UNKNOWN, 504, /may not have completed: no answer came/, /aether cluster status/],
  [OTHER, 409, /Someone else/, /aether cluster status/],
])('a removal that is refused for %j says why, and what comes next', (...row) => {
  const [refusal, status, detail, next] = row
  const { problem } = removeRefusal(n4, refusal)
  expect(problem).toMatchObject({ status, kind: refusal.kind })
  expect(problem.detail).toMatch(detail)
  if (next === undefined) expect(problem.next).toBeUndefined()
  else expect(problem.next).toMatch(next)
})

test.each<[Parameters<typeof restartRefusal>[1], number, RegExp, RegExp | undefined]>([
  [{ kind: 'not-a-member', members: [n1, n2] }, 404, /n4 is not .* n1, n2\./, undefined],
  [
    { kind: 'would-not-start', reason: 'no key' },
    422,
    /n4 was not restarted because it would fail to start: no key/,
    /aether start --check/,
  ],
  [{ kind: 'down' }, 409, /n4 is down/, /Start it/],
  [
    { kind: 'other-restart', node: n2 },
    409,
    /n2 .* not back online yet/,
    /aether cluster remove n2/,
  ],
  [UNAVAILABLE, 503, /too few voters answer/, /aether cluster status/],
  [UNKNOWN, 504, /may not have completed: no answer came/, /aether cluster status/],
])('a restart that is refused for %j says why, and what comes next', (...row) => {
  const [refusal, status, detail, next] = row
  const { problem } = restartRefusal(n4, refusal)
  expect(problem).toMatchObject({ status, kind: refusal.kind })
  expect(problem.detail).toMatch(detail)
  if (next === undefined) expect(problem.next).toBeUndefined()
  else expect(problem.next).toMatch(next)
})

test('a client is told to come back only when nothing has happened', () => {
  expect(addRefusal(n4, UNAVAILABLE).headers).toEqual({ 'Retry-After': '1' })
  expect(addRefusal(n4, UNKNOWN).headers).toBeUndefined()
})

test.each([true, false])('advises a drain only for a member that is up: %s', (isUp) => {
  const { problem } = removeRefusal('n2', { kind: 'would-lose-data', partitions: 7 }, isUp)
  expect(problem.next.includes('aether cluster drain n2')).toBe(isUp)
})
