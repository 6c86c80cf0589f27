import { expect, test } from 'vitest'
import { zoneStatuses } from '../../../../src/cluster/membership/zone-status.ts'
import { checkZones } from '../../../../src/safeguards/doctor/zone-check.ts'

/** Checks nodes that are named after their zones. The first five vote. */
function check(ids: string, { replicas = ['a1', 'b1', 'c1'], down = '' } = {}) {
  const members = ids.split(' ').map((id, at) => ({
    id,
    zone: id[0],
    role: at < 5 ? 'voter' : 'learner',
    state: id === down ? 'down' : 'up',
  }))
  const zones = zoneStatuses(members, { rows: [{ replicas }] })
  return checkZones({ cluster: { ok: true, value: { members, zones, hasQuorum: true } } })
}

test.each([
  ['a1 a2 a3 b1 b2 c1', ['drain a3']],
  ['a1 a2 b1 c1', ['--zone b']],
  ['a1 a2 a3 b1 c1', ['--zone b', 'drain a3']],
  ['a1 a2 a3 b1 b2 b3 c1', ['drain a3', 'drain b3']],
])('names the steps that spread the votes of %s', (ids, steps) => {
  const findings = check(ids)
  const summary = 'zone a: without it, the cluster has no quorum'
  expect(findings).toMatchObject([{ status: 'warning', summary }])
  expect(findings[0].next.match(/(?:drain|--zone) \w+/g)).toEqual(steps)
})

test('accepts spread votes, and expects nothing of two zones', () => {
  expect(check('a1 a2 b1 b2 c1 a3')).toMatchObject([{ status: 'ok' }])
  expect(check('a1 a2 b1')).toEqual([])
})

test('proposes no drain for misplaced data, or for a node that is down', () => {
  const warning = { status: 'warning', next: expect.stringMatching(/aether cluster status$/) }
  expect(check('a1 a2 b1 b2 c1', { replicas: ['a1', 'a2', 'b1'] })).toMatchObject([warning])
  expect(check('a1 b1 c1', { down: 'c1' })).toMatchObject([warning, warning])
})
