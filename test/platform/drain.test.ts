/** How an instance leaves when a new version replaces it, in virtual time. */
import { expect, test } from 'vitest'
import { VirtualCluster } from './virtual/cluster.ts'
import { KILL_MS, START_MS } from './virtual/runner.ts'

/** Resolves when the successor of the one instance is healthy. */
async function replacing({ isBusy }) {
  const cluster = await VirtualCluster.running({ instances: 1, build: 'v1' })
  const [old] = cluster.runs
  if (isBusy) cluster.busy.add(old.id)
  cluster.apply({ instances: 1, build: 'v2' })
  await cluster.clock.until(() => cluster.runs.length === 2)
  await cluster.clock.advance(START_MS)
  const untilTerminated = () => cluster.clock.until(() => old.terminatedMs !== undefined)
  return { cluster, old, untilTerminated }
}

test('an idle instance gets SIGTERM once routers know, and SIGKILL 10 s later', async () => {
  const { cluster, old, untilTerminated } = await replacing({ isBusy: false })
  const waitedMs = await untilTerminated()
  expect(waitedMs).toBeGreaterThanOrEqual(1_000)
  expect(waitedMs).toBeLessThan(1_500)
  expect(await cluster.clock.until(() => old.endedMs !== undefined)).toBe(10_000 + KILL_MS)
})

test('a busy instance runs until it has answered its requests', async () => {
  const { cluster, old, untilTerminated } = await replacing({ isBusy: true })
  await cluster.clock.advance(25_000)
  expect(old.terminatedMs).toBeUndefined()
  cluster.busy.clear()
  expect(await untilTerminated()).toBeLessThanOrEqual(100)
})

test('requests that never end are cut off after 30 s', async () => {
  const { cluster, untilTerminated } = await replacing({ isBusy: true })
  const waitedMs = await untilTerminated()
  expect(waitedMs).toBeGreaterThanOrEqual(30_000)
  expect(waitedMs).toBeLessThan(30_500)
  await cluster.clock.until(() => cluster.blueprint().state === 'healthy')
})

test('a singleton answers its requests and ends before its new version starts', async () => {
  const job = { name: 'job', instances: 1, isSingleton: true }
  const cluster = await VirtualCluster.running({ ...job, build: 'v1' })
  const [old] = cluster.runs
  cluster.busy.add(old.id)
  cluster.apply({ ...job, build: 'v2' })
  await cluster.clock.advance(20_000)
  expect(old.terminatedMs).toBeUndefined()
  cluster.busy.clear()
  await cluster.clock.until(() => cluster.runs.length === 2)
  expect(cluster.running('job')).toMatchObject([{ revision: 'v2' }])
})

test('during a rollout there are never fewer instances that take requests', async () => {
  const cluster = await VirtualCluster.running({ instances: 3, build: 'v1' })
  const { clock } = cluster
  const isServing = (run) => clock.nowMs() - run.startedMs >= START_MS && !run.terminatedMs
  let fewest = 3
  cluster.apply({ instances: 3, build: 'v2' })
  await clock.until(() => {
    fewest = Math.min(fewest, cluster.runs.filter(isServing).length)
    return cluster.running('web').every(({ revision }) => revision === 'v2')
  })
  expect(fewest).toBe(3)
})
