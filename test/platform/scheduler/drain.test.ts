/** How instances leave a node that is drained, in virtual time. */
import { expect, test } from 'vitest'
import { VirtualCluster } from '../virtual/cluster.ts'
import { START_MS } from '../virtual/runner.ts'

test('an instance leaves a draining node when its replacement takes requests', async () => {
  const cluster = await VirtualCluster.running({ instances: 3, build: 'v1' })
  const { clock } = cluster
  const isServing = (run) => clock.nowMs() - run.startedMs >= START_MS && !run.terminatedMs
  let fewest = 3
  cluster.drain('n2')
  expect(cluster.remainingOn('n2')).toMatch(/^shop\.web\.\d$/)
  await clock.until(() => {
    fewest = Math.min(fewest, cluster.runs.filter(isServing).length)
    return cluster.remainingOn('n2') === undefined
  })
  expect(fewest).toBe(3)
  expect(cluster.runs).toHaveLength(4)
  expect(cluster.running('web').map(({ node }) => node)).not.toContain('n2')
  expect(cluster.blueprint().state).toBe('healthy')
})

test('a singleton ends on a draining node before it starts on another', async () => {
  const cluster = await VirtualCluster.running({ name: 'job', instances: 1, isSingleton: true })
  const [old] = cluster.runs
  cluster.drain(old.node)
  await cluster.clock.until(() => cluster.runs.length === 2)
  expect(cluster.runs[1].startedMs).toBeGreaterThanOrEqual(old.endedMs)
  expect(cluster.runs[1].node).not.toBe(old.node)
})

test.each([
  ['no other node has room', { instances: 3, memoryBytes: 5 * 2 ** 30 }, ['n1'], /^shop\.web\.\d$/],
  ['all nodes are draining', { instances: 1, isSingleton: true }, ['n1', 'n2', 'n3'], /web/],
  ['they have data', { instances: 3, hasData: true }, ['n1'], /it has data and cannot be moved/],
])('instances stay, and hold the drain, while %s', async (_, options, nodes, remaining) => {
  const cluster = await VirtualCluster.running({ name: 'web', ...options })
  cluster.drain(...nodes)
  await cluster.clock.advance(15_000)
  expect(cluster.runs.filter(({ terminatedMs }) => !terminatedMs)).toHaveLength(options.instances)
  expect(cluster.runs).toHaveLength(options.instances)
  expect(cluster.remainingOn('n1')).toMatch(remaining)
})

test('a detached data directory holds the drain, and names its command', async () => {
  const cluster = await VirtualCluster.running({ name: 'web', instances: 1, hasData: true })
  cluster.apply({ name: 'web', instances: 0, hasData: true })
  await cluster.clock.advance(15_000)
  expect(cluster.remainingOn(cluster.runs[0].node)).toContain('blueprint delete-data shop.web.1')
})
