/** A singleton on three nodes in virtual time: two never run at once, and in the end one does. */
import { expect, test } from 'vitest'
import { rounds, SEED } from '../support/fixture/seed.ts'
import { Random } from '../system/sim/random.ts'
import { NODES, othersThan, VirtualCluster } from './virtual/cluster.ts'

const JOB = { name: 'job', instances: 1, isSingleton: true }
const WEB = { name: 'web', instances: 3 }

async function running() {
  const cluster = await VirtualCluster.running(JOB, WEB)
  const [first] = cluster.runsOf('job')
  return { cluster, clock: cluster.clock, first, home: first.node }
}

/** The processes that started before the one before them had ended. */
function overlaps(cluster: VirtualCluster) {
  const runs = cluster.runsOf('job')
  return runs.filter(({ startedMs }, at) => at > 0 && !(runs[at - 1].endedMs <= startedMs))
}

test.each([
  ['cut off', (cluster, home) => cluster.setLinks(home, 'cut')],
  ['frozen', (cluster, home) => cluster.freeze(home)],
  ['killed', (cluster, home) => cluster.kill(home)],
])('its node is %s: it ends there before it starts elsewhere, and stays there', async (_, fail) => {
  const { cluster, clock, first, home } = await running()
  fail(cluster, home)
  expect(await clock.until(() => first.endedMs !== undefined)).toBeLessThanOrEqual(8_000)
  await clock.until(() => cluster.running('job').length === 1)
  cluster.heal()
  await clock.advance(30_000)
  expect(cluster.runsOf('job')).toHaveLength(2)
  expect(cluster.running('job')[0].node).not.toBe(home)
  expect(overlaps(cluster)).toEqual([])
})

test('the cut is over before others take over: it starts again where it was', async () => {
  const { cluster, clock, first, home } = await running()
  cluster.setLinks(home, 'cut')
  await clock.until(() => first.endedMs !== undefined)
  cluster.heal()
  await clock.advance(30_000)
  expect(cluster.runsOf('job').map(({ node }) => node)).toEqual([home, home])
  expect(cluster.running('job')).toHaveLength(1)
})

test('its node gets its answers late: it ends, and other instances go on', async () => {
  const { cluster, clock, first, home } = await running()
  cluster.setLinks(home, 750)
  await clock.until(() => first.endedMs !== undefined)
  await clock.advance(60_000)
  expect(cluster.runsOf('web').map(({ terminatedMs }) => terminatedMs)).toEqual(
    Array(3).fill(undefined),
  )
  cluster.heal()
  await clock.until(() => cluster.running('job').length === 1)
  expect(overlaps(cluster)).toEqual([])
})

test('a blueprint that is deleted while a node gets its answers late ends there too', async () => {
  const { cluster, clock, home } = await running()
  cluster.setLinks(home, 750)
  await clock.advance(10_000)
  cluster.delete(othersThan(home)[0])
  await clock.until(() => cluster.runs.every(({ endedMs }) => endedMs !== undefined))
  cluster.heal()
  await clock.advance(10_000)
  expect(cluster.runs).toHaveLength(4)
})

test('an earlier outage of its node does not shorten the wait for a takeover', async () => {
  const { cluster, clock, home } = await running()
  cluster.kill(home)
  await clock.advance(4_000)
  cluster.heal()
  await clock.advance(2_000)
  // The next leader gets no heartbeats, but the third node keeps the lease valid.
  cluster.setLink(home, othersThan(home)[0], 'cut')
  await clock.advance(10_000)
  cluster.freeze(home)
  await clock.advance(20_000)
  expect(cluster.running('job')).toHaveLength(1)
  expect(overlaps(cluster)).toEqual([])
})

test('its node comes back while the leader is frozen: nothing is taken over', async () => {
  const { cluster, clock, home } = await running()
  const [leader] = othersThan(home)
  cluster.kill(home)
  await clock.advance(3_000)
  cluster.freeze(leader)
  cluster.setLink(home, leader, 'cut')
  cluster.start(home)
  await clock.advance(15_000)
  cluster.heal()
  await clock.advance(20_000)
  expect(cluster.running('job')).toMatchObject([{ node: home }])
  expect(overlaps(cluster)).toEqual([])
})

test('an earlier outage does not shorten the wait after its node is removed', async () => {
  const { cluster, clock, home } = await running()
  cluster.kill(home)
  await clock.advance(4_000)
  cluster.heal()
  await clock.advance(2_000)
  cluster.setLink(home, othersThan(home)[0], 'cut')
  await clock.advance(10_000)
  cluster.remove(home)
  await clock.advance(20_000)
  expect(cluster.running('job')).toHaveLength(1)
  expect(overlaps(cluster)).toEqual([])
})

test('a leader that starts after its node was removed waits for the takeover too', async () => {
  const { cluster, clock, home } = await running()
  const [leader] = othersThan(home)
  cluster.kill(leader)
  cluster.start(leader)
  cluster.remove(home)
  await clock.advance(30_000)
  expect(cluster.running('job')).toHaveLength(1)
  expect(overlaps(cluster)).toEqual([])
})

const seeds = Array.from({ length: rounds(4, 60) }, (_, at) => SEED + at)

test.each(seeds)('seed %i: whatever fails, it never runs twice, and all is back', async (seed) => {
  const { cluster, clock } = await running()
  const random = new Random(seed)
  const latency = () => (random.chance(0.5) ? 'cut' : random.skewed(10, 3_000))
  const faults = [
    (id) => cluster.setLinks(id, latency()),
    (id) => cluster.setLink(id, random.pick(othersThan(id)), latency()),
    (id) => cluster.setLink(random.pick(othersThan(id)), id, latency()),
    (id) => cluster.freeze(id),
    (id) => cluster.kill(id),
    (id) => cluster.switchOff(id),
  ]
  for (let fault = 0; fault < 12; fault++) {
    const home = cluster.runsOf('job').at(-1).node
    random.pick(faults)(random.chance(0.6) ? home : random.pick(NODES))
    await clock.advance(random.int(100, 14_000))
    if (random.chance(0.4)) continue
    cluster.heal()
    await clock.advance(random.int(0, 4_000))
  }
  cluster.heal()
  await clock.advance(45_000)
  expect(overlaps(cluster)).toEqual([])
  expect([cluster.running('job').length, cluster.running('web').length]).toEqual([1, 3])
})
