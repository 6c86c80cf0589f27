import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { markMinorityZones, plan } from '../../../src/cluster/partition/index.ts'
import { diskCapacity } from '../../../src/cluster/rebalance/disk-capacity.ts'
import { planRebalance } from '../../../src/cluster/rebalance/planner.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'

const MB = 2 ** 20
const GB = 2 ** 30
const EMPTY = Array(1_024).fill(0)

function membersOf(count: number, zones?: number) {
  return Array.from({ length: count }, (_, at) => ({
    id: `n${at + 1}`,
    zone: zones && `z${at % zones}`,
    capacityBytes: Infinity,
    isFilling: false,
  }))
}

/** Chunks of 4 MB, each in a random partition. */
function sizesOf(totalBytes: number, seed = SEED) {
  const random = new Random(seed)
  const sizes = [...EMPTY]
  for (let bytes = 0; bytes < totalBytes; bytes += 4 * MB) sizes[random.int(0, 1_023)] += 4 * MB
  return sizes
}

const formed = (count: number, zones?: number) =>
  plan({ members: membersOf(count, zones), factor: 3 })

const bytesOn = (placement, sizes, id) =>
  placement.reduce((sum, set, at) => sum + (set.includes(id) ? sizes[at] : 0), 0)

const added = (from, to) => to.flatMap((set, at) => set.filter((id) => !from[at].includes(id)))

test('between any sizes from 1 to 12, no node gets 1.15 times the mean of bytes or primaries', async () => {
  const count = fc.integer({ min: 1, max: 12 })
  const property = fc.property(
    count,
    count,
    fc.constantFrom(3, 5),
    fc.nat(),
    (a, b, factor, seed) => {
      const members = membersOf(b)
      const sizes = sizesOf(5 * GB, seed)
      const next = planRebalance({ members, factor, current: formed(a), sizes })
      const copies = Math.min(factor, b)
      expect(next.every((set) => new Set(set).size === copies && set.length === copies)).toBe(true)
      for (const { id } of members) {
        expect(bytesOn(next, sizes, id)).toBeLessThan((1.15 * 5 * GB * copies) / b)
        expect(next.filter(([first]) => first === id).length).toBeLessThan((1.15 * 1_024) / b)
      }
      expect(planRebalance({ members, factor, current: next, sizes })).toEqual(next)
    },
  )
  await fc.assert(property, { numRuns: rounds(8, 150) })
})

test.each([3, 4, 11])('a node added to %d takes its share, and nothing else moves', (count) => {
  const current = planRebalance({
    members: membersOf(count),
    factor: 3,
    current: formed(count),
    sizes: EMPTY,
    isThorough: true,
  })
  const next = planRebalance({ members: membersOf(count + 1), factor: 3, current, sizes: EMPTY })
  const moved = added(current, next)
  expect(new Set(moved)).toEqual(new Set([`n${count + 1}`]))
  expect(moved.length).toBeGreaterThan((0.95 * 3_072) / (count + 1))
})

test('a new cluster with a few files stays as it was formed', () => {
  const current = formed(5)
  const options = { members: membersOf(5), factor: 3, current, sizes: sizesOf(200 * MB) }
  expect(planRebalance(options)).toEqual(current)
})

test('data that has grown unevenly is levelled', () => {
  const current = formed(6)
  const sizes = current.map((set) => (set.includes('n1') ? 20 * MB : 4 * MB))
  const next = planRebalance({ members: membersOf(6), factor: 3, current, sizes })
  const mean = (3 * sizes.reduce((a, b) => a + b)) / 6
  expect(bytesOn(current, sizes, 'n1')).toBeGreaterThan(1.5 * mean)
  for (const { id } of membersOf(6)) expect(bytesOn(next, sizes, id)).toBeLessThan(1.15 * mean)
})

test.each([
  ['grows', formed(3, 3), 9, 3, 3],
  ['grows unevenly', formed(3, 3), 7, 3, 3],
  ['gets a third zone', formed(4, 2), 6, 3, 3],
  ['has two zones', formed(2, 2), 6, 2, 2],
  ['goes from five copies to three', plan({ members: membersOf(6, 3), factor: 5 }), 6, 3, 3],
])(
  'replicas are in as many zones as possible when a cluster %s',
  (_, current, count, zones, least) => {
    const members = membersOf(count, zones)
    const next = planRebalance({ members, factor: 3, current, sizes: sizesOf(2 * GB) })
    const zoneOf = (id) => members.find((member) => member.id === id).zone
    expect(Math.min(...next.map((set) => new Set(set.map(zoneOf)).size))).toBe(least)
  },
)

test('a filling disk gives away what it must to nodes with room, and does not get it back', () => {
  const current = formed(5)
  const sizes = sizesOf(20 * GB)
  const withFree = (placement, free: Record<string, number>) =>
    membersOf(5).map((member) => {
      const held = placement.map((set, at) => (set.includes(member.id) ? sizes[at] : 0))
      const usage = { sizes: held, freeBytes: free[member.id] ?? 50 * GB, totalBytes: 100 * GB }
      return { ...member, ...diskCapacity(usage) }
    })
  const members = withFree(current, { n1: 1 * GB, n2: 2.5 * GB })
  const next = planRebalance({ members, factor: 3, current, sizes })
  const freed = bytesOn(current, sizes, 'n1') - bytesOn(next, sizes, 'n1')
  expect(freed).toBeGreaterThanOrEqual(2 * GB)
  expect(freed).toBeLessThan(2.5 * GB)
  expect(added(current, next)).not.toContain('n2')
  const later = withFree(next, { n1: 1 * GB + freed, n2: 2.5 * GB })
  expect(added(next, planRebalance({ members: later, factor: 3, current: next, sizes }))).toEqual(
    [],
  )
})

test('when all disks are filling nothing moves, but lost copies are still rebuilt', () => {
  const members = membersOf(4).map((member) => ({ ...member, capacityBytes: -1, isFilling: true }))
  const options = { members, factor: 3, sizes: sizesOf(GB) }
  expect(planRebalance({ ...options, current: formed(4) })).toEqual(formed(4))
  expect(planRebalance({ ...options, current: formed(5) }).every((set) => set.length === 3)).toBe(
    true,
  )
})

/** Returns members in zones of the given sizes, and the voters: the first five that have joined. */
function sitesOf(zoneSizes: number[], joinTimes: number[] = []) {
  const zones = zoneSizes.flatMap((size, zone) => Array(size).fill(`z${zone}`))
  const members = membersOf(zones.length).map((member, at) => ({ ...member, zone: zones[at] }))
  const joinTimeOf = (member) => joinTimes[members.indexOf(member)] ?? 0
  const voters = members.toSorted((a, b) => joinTimeOf(a) - joinTimeOf(b)).slice(0, 5)
  const voterIds = voters.map(({ id }) => id)
  return { voters, members: markMinorityZones(members, voterIds) }
}

const keepsMajority = (nodes, lostZone) =>
  nodes.filter(({ zone }) => zone !== lostZone).length > nodes.length / 2

const countDependent = (placement, members, zone) =>
  placement
    .map((set) => members.filter(({ id }) => set.includes(id)))
    .filter((replicas) => !keepsMajority(replicas, zone)).length

test('every partition survives the loss of each zone that the voters survive', async () => {
  const property = fc.property(
    fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 3 }),
    fc.array(fc.nat(100), { minLength: 21, maxLength: 21 }),
    fc.constantFrom(3, 5),
    fc.integer({ min: 1, max: 12 }),
    (zoneSizes, joinTimes, factor, countBefore) => {
      const { members, voters } = sitesOf(zoneSizes, joinTimes)
      const options = { members, factor, sizes: sizesOf(2 * GB) }
      const next = planRebalance({ ...options, current: formed(countBefore) })
      for (const zone of ['z0', 'z1', 'z2'].filter((each) => keepsMajority(voters, each))) {
        expect(countDependent(next, members, zone), zone).toBe(0)
      }
      expect(planRebalance({ ...options, current: next })).toEqual(next)
    },
  )
  const examples = [
    [[3, 2], [], 3, 5],
    [[3, 5], [], 5, 8],
    // Nodes that were added to the zones in turn, so that the voters survive the loss of each.
    [[3, 3, 3], [0, 3, 6, 1, 4, 7, 2, 5, 8], 5, 5],
  ]
  await fc.assert(property, { numRuns: rounds(15, 40), examples })
})

test('without zones, the voters do not affect the plan', () => {
  expect(markMinorityZones(membersOf(6), ['n1', 'n2', 'n3'])).toEqual(membersOf(6))
})

test('a minority zone takes majorities only as far as the disks of the other zone are filling', () => {
  const { members } = sitesOf([3, 2])
  const sizes = sizesOf(20 * GB)
  const current = planRebalance({ members, factor: 3, current: formed(5), sizes })
  const withFilling = (...ids) =>
    members.map((it) =>
      ids.includes(it.id) ? { ...it, capacityBytes: 12 * GB, isFilling: true } : it,
    )
  const one = planRebalance({ members: withFilling('n1'), factor: 3, current, sizes })
  expect(countDependent(one, members, 'z1')).toBe(0)
  const options = { members: withFilling('n1', 'n2', 'n3'), factor: 3, sizes }
  const all = planRebalance({ ...options, current })
  for (const id of ['n1', 'n2', 'n3']) expect(bytesOn(all, sizes, id)).toBeLessThanOrEqual(12 * GB)
  expect(countDependent(all, members, 'z1')).toBeLessThan(1_024 / 4)
})
