import { expect, test } from 'vitest'
import { describeMemberUnreadiness } from '../../../src/api-types/cluster-strength.ts'
import type { NodeId, PartitionId } from '../../../src/base/ids.ts'
import type { MemberHealth } from '../../../src/cluster/membership/member-health.ts'
import { clusterStatus } from '../../../src/cluster/membership/status.ts'
import { formTable, partitionSet, plan } from '../../../src/cluster/partition/index.ts'
import { Moves } from '../../../src/cluster/rebalance/index.ts'
import { describeZones } from '../../../src/safeguards/doctor/zones.ts'

const ids = ['n1', 'n2', 'n3', 'n4'] as NodeId[]
const [n1, n2] = ids as [NodeId, NodeId]

const members = ids.map((id) => ({ id, zone: undefined }))
const table = { ...formTable(3, plan({ members, factor: 3 })), version: 7 }
const held = table.rows.filter(({ replicas }) => replicas.includes(n2)).length

const idle = {
  moves: new Moves({ self: n1, isEnabled: () => true, send() {}, report() {} }),
  remainsOn: () => [],
}

/** A cluster in which all nodes are well, but for what the second one says of its replicas. */
function knownWhen(progress: MemberHealth['progress'], rows = table.rows) {
  const health = ids.map((id) => ({
    id,
    state: 'up' as const,
    isSteady: true,
    silentMs: 0,
    progress: id === n2 ? progress : { tableVersion: 7, behind: '' },
    vitals: undefined,
  }))
  const committed = {
    epoch: 4,
    members: ids.map((id) => ({ id, address: '', role: 'voter' as const, incarnation: id })),
  }
  const observed = { self: n1, connected: new Set(ids), applied: new Map() }
  return {
    cluster: 'c',
    applicants: [],
    committed,
    observed,
    health,
    table: { ...table, rows },
    ...idle,
  }
}

function statusWhen(progress: MemberHealth['progress'], rows = table.rows) {
  const { members, partitions } = clusterStatus(knownWhen(progress, rows))
  return {
    lacks: members.map(({ replicasBehind }) => replicasBehind),
    underReplicated: partitions?.underReplicated,
  }
}

test('listing the members again reads no replicas of the same table', () => {
  let reads = 0
  const rows = table.rows.map(({ replicas, ...row }) => ({
    ...row,
    get replicas() {
      reads++
      return replicas
    },
  }))
  const known = knownWhen({ tableVersion: 7, behind: '' }, rows)
  const { members } = clusterStatus(known)
  reads = 0
  expect(clusterStatus(known).members).toEqual(members)
  expect(reads).toBe(0)
})

test('a node that has looked at the newest table lacks what it says', () => {
  const behind = partitionSet(
    new Set(
      table.rows
        .flatMap(({ replicas }, at) => (replicas.includes(n2) ? [at] : []))
        .slice(0, 5) as PartitionId[],
    ),
  )
  expect(statusWhen({ tableVersion: 7, behind })).toEqual({
    lacks: [0, 5, 0, 0],
    underReplicated: 5,
  })
})

test('a node that has yet to look at the newest table may lack all that it is given by it', () => {
  const expected = { lacks: [0, held, 0, 0], underReplicated: held }
  expect(held).toBeLessThan(1_024)
  expect(statusWhen({ tableVersion: 6, behind: '' })).toEqual(expected)
  expect(statusWhen(undefined)).toEqual(expected)
})

test('during moves, a node that is one table behind lacks only what it reports', () => {
  const rows = table.rows.with(0, { ...table.rows[0], target: [n1] })
  expect(statusWhen({ tableVersion: 6, behind: '' }, rows).underReplicated).toBe(0)
  expect(statusWhen({ tableVersion: 2, behind: '' }, rows).underReplicated).toBe(held)
})

test('a node that finds only itself down answers that it is up, and names who was removed', () => {
  const members = ids.slice(0, 3).map((id) => {
    return { id, address: '', role: 'voter' as const, incarnation: id }
  })
  const down = { state: 'down' as const, isSteady: false, silentMs: 0, progress: undefined }
  const status = clusterStatus({
    cluster: 'c',
    applicants: [],
    committed: { epoch: 5, members },
    observed: { self: n1, connected: new Set(), applied: new Map() },
    health: [n1, n2].map((id) => ({ id, ...down, vitals: undefined })),
    table,
    ...idle,
  })
  expect(status.members.map(({ state }) => state)).toEqual(['up', 'down', 'up'])
  expect(status.partitions?.removed).toEqual(['n4'])
})

test('the slot in the vitals of a member counts where consensus messages have told less', () => {
  const known = knownWhen({ tableVersion: 7, behind: '' })
  known.observed.applied = new Map([
    ['n1', 500],
    ['n2', 20],
  ])
  const slots = { n1: 499, n2: 500, n3: 300, n4: 500 }
  for (const member of known.health) member.vitals = { slot: slots[member.id], lagging: [] }
  known.health[3].state = 'down'
  const { members } = clusterStatus(known)
  expect(members.map(({ behindSlots }) => behindSlots)).toEqual([0, 0, 200, undefined])
  expect(members[1].vitals).not.toHaveProperty('slot')
})

test('the cluster is not at full strength until each member has applied a promotion', () => {
  const known = { ...knownWhen({ tableVersion: 7, behind: '' }), epochSlot: 50 }
  const vitals = { isReady: true, hasAllChunks: true, lagging: [], slot: 50 }
  for (const member of known.health) member.vitals = { ...vitals }
  const tolerance = { allowsMissingChunks: () => false }
  const weakness = () => describeMemberUnreadiness(clusterStatus(known), n2, tolerance)
  known.health[0].vitals.slot = 55
  known.health[1].vitals.slot = 49
  expect(weakness()).toBe('n2 has not caught up with the control state yet')
  known.health[1].vitals.slot = 50
  expect(weakness()).toBeUndefined()
})

test("says which zone's loss the cluster survives, given the members that are down", () => {
  const rows = [
    ['n1', 'n2', 'n4'],
    ['n1', 'n3', 'n4'],
  ].map((replicas) => ({ replicas, primary: 'n1' }))
  const sources = knownWhen(undefined, rows)
  expect(clusterStatus(sources).zones).toBeUndefined()
  sources.zoneOf = (id) => (id === 'n4' ? 'west' : 'east')
  const lines = () => describeZones(clusterStatus(sources))
  expect(lines()).toEqual([
    'zone east (n1, n2, n3): without it, the cluster has no quorum',
    'zone west (n4): the cluster survives its loss',
  ])
  sources.health[1].state = 'down'
  expect(lines()[1]).toBe('zone west (n4): without it, the cluster has no quorum')
  sources.committed.members[3].role = 'learner'
  expect(lines()[1]).toBe('zone west (n4): without it, 1 partition is unavailable')
})
