/** Load curves against three nodes in virtual time, with the real consensus and scheduler. */
import { expect, test } from 'vitest'
import { NODES, VirtualCluster } from '../virtual/cluster.ts'

const RANGE = { min: 2, max: 10, cpuCores: 0.7, requests: 50, warmUpMs: 10_000, coolDownMs: 30_000 }

function web(range = {}, rest = {}) {
  return { name: 'web', instances: 2, autoscaling: { ...RANGE, ...range }, ...rest }
}

/**
 * Offers work for `cores` during `seconds`. An instance has one core, and uses all of it for the
 * first five seconds of its life.
 */
async function offer(cluster: VirtualCluster, cores: number, seconds: number, nodes = NODES) {
  for (let second = 0; second < seconds; second++) {
    const serving = cluster.running('web').filter((run) => run.terminatedMs === undefined)
    cluster.measure((run) => {
      if (cluster.clock.nowMs() - run.startedMs < 5_000) return 1_000
      return serving.includes(run) ? 1_000 * Math.min(1, cores / serving.length) : 0
    }, nodes)
    await cluster.clock.advance(1_000)
  }
}

function decisionsOf(cluster: VirtualCluster, at = 'n2') {
  return cluster.blueprint(at).scaled?.decisions ?? []
}

function stepsOf(cluster: VirtualCluster, at = 'n2') {
  return decisionsOf(cluster, at).map(({ from, to }) => `${from}→${to}`)
}

test('instances follow a rise and a fall of the load, and each decision has its figures', async () => {
  const cluster = await VirtualCluster.running(web())
  await offer(cluster, 0.3, 20)
  expect(stepsOf(cluster)).toEqual([])
  await offer(cluster, 4, 110)
  expect(stepsOf(cluster)).toEqual(['2→3', '3→5', '5→6'])
  expect(cluster.running('web')).toHaveLength(6)
  await offer(cluster, 0.3, 110)
  expect(stepsOf(cluster).at(-1)).toMatch(/→2$/)
  expect(cluster.running('web')).toHaveLength(2)
  expect(cluster.blueprint().scaled.decisions[0].reason).toMatch(/ 1\.\d+ cores .* 10 s.* 0\.7 /)
})

test('it stops at the memory that exists, and says so once', async () => {
  const cluster = await VirtualCluster.running(web({}, { memoryBytes: 2 ** 33 }))
  await offer(cluster, 8, 70)
  expect(stepsOf(cluster)).toEqual(['2→3', '3→3'])
  expect(cluster.blueprint().scaled.decisions[1]).toMatchObject({
    kind: 'lack-of-memory',
    reason: expect.stringMatching(/\b5$/),
  })
})

test('nothing is decided while a node with an instance has stale figures', async () => {
  const cluster = await VirtualCluster.running(web({ min: 3 }, { instances: 3 }))
  await offer(cluster, 0.3, 10)
  await offer(cluster, 9, 45, ['n1', 'n2'])
  expect(stepsOf(cluster)).toEqual([])
  await offer(cluster, 9, 25)
  expect(stepsOf(cluster)).toEqual([expect.stringMatching(/^3→[45]$/)])
})

test('consumers are scaled by their lag, but not while a part of it is stale', async () => {
  const cluster = await VirtualCluster.running(web({ max: 4, load: { lag_messages: 1_000 } }))
  cluster.reportLoad('n2', 'lag_messages', 50_000)
  cluster.reportLoad('n3', 'lag_messages', 50_000, 60_000)
  await offer(cluster, 0, 25)
  expect(stepsOf(cluster)).toEqual([])
  cluster.reportLoad('n3', 'lag_messages', 50_000)
  await offer(cluster, 0, 30)
  expect(stepsOf(cluster)).toEqual(['2→4'])
})

test('a figure that nobody reports is named once, and the others still add instances', async () => {
  const cluster = await VirtualCluster.running(web({ max: 3, load: { 'lag_messages:mails': 10 } }))
  cluster.reportLoad('n2', 'lag_messages:senders', 300)
  await offer(cluster, 0, 30)
  expect(decisionsOf(cluster)).toMatchObject([
    {
      kind: 'unreported',
      reason: expect.stringMatching(/lag_messages:mails.*lag_messages:senders/),
    },
  ])
  await offer(cluster, 3, 30)
  await offer(cluster, 0, 120)
  expect(stepsOf(cluster)).toEqual(['2→2', '2→3', '3→3'])
  cluster.reportLoad('n2', 'lag_messages:mails', 0)
  await offer(cluster, 0, 120)
  expect(decisionsOf(cluster)[3].kind).toBe('reported')
  expect(stepsOf(cluster).at(-1)).toBe('3→2')
})

test('a new version and a new leader keep the number of instances', async () => {
  const cluster = await VirtualCluster.running(web({ max: 3 }))
  await offer(cluster, 3, 30)
  cluster.apply(web({ max: 3 }, { build: 'v2' }))
  await offer(cluster, 3, 25)
  cluster.switchOff('n1')
  await offer(cluster, 3, 25)
  expect(cluster.running('web').map(({ revision }) => revision)).toEqual(['v2', 'v2', 'v2'])
  expect(stepsOf(cluster)).toEqual(['2→3'])
})

test.each(['web', 'renamed'])('the load of the canary %s counts', async (name) => {
  const cluster = await VirtualCluster.running({ name: 'web', instances: 4 })
  cluster.apply(web())
  await offer(cluster, 2.6, 3)
  cluster.tryCanary(90, web({}, { name, build: 'next' }))
  for (let second = 0; second < 70; second++) {
    cluster.measure(({ revision }) => 650 * (revision === 'next' ? 0.9 : 0.1))
    await cluster.clock.advance(1_000)
  }
  expect(stepsOf(cluster)).toEqual([])
  expect(cluster.runs.filter(({ endedMs }) => endedMs === undefined)).toHaveLength(8)
})
