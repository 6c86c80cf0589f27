/** The leases of instances between a node and its runner, in virtual time. */
import { expect, test } from 'vitest'
import { LeaseRenewal } from '../../../src/platform/runner/lease-renewal.ts'
import { VirtualClock } from '../../support/twin/clock.ts'
import { VirtualRunner } from '../virtual/runner.ts'

const [SINGLE, WEB, OLD] = ['single', 'web', 'old'].map((id) => {
  return { id, revision: '1', startTimeoutMs: 30_000, graceMs: 5_000, outlivesNodeMs: 3_000 }
})

function connected() {
  const clock = new VirtualClock()
  const runs = []
  const runner = new VirtualRunner('n1', clock, runs)
  const node = { isCurrent: true, heardAgoMs: Number.POSITIVE_INFINITY }
  const startNode = () => {
    const lease = {
      isCurrent: () => node.isCurrent,
      heardAgoMs: () => node.heardAgoMs,
      mayOverlap: ({ id }) => id !== 'single',
    }
    const renewal = new LeaseRenewal(lease, clock)
    renewal.connected((message) => runner.step(message))
    return renewal
  }
  const running = () => runs.filter((run) => run.terminatedMs === undefined).map(({ id }) => id)
  return { clock, node, startNode, running, runs }
}

test('while answers are late, only what may run twice and is still wanted goes on', async () => {
  const { clock, node, startNode, running, runs } = connected()
  const renewal = startNode()
  renewal.setInstances([SINGLE, WEB, OLD])
  await clock.advance(10_000)
  Object.assign(node, { isCurrent: false, heardAgoMs: 1_500 })
  await clock.advance(3_500)
  expect(running()).toEqual(['web', 'old'])
  renewal.setInstances([SINGLE, WEB])
  await clock.advance(60_000)
  expect(running()).toEqual(['web'])
  expect(runs).toHaveLength(3)
})

test('a list is held back until the lease of the node is current', async () => {
  const { clock, node, startNode, running } = connected()
  node.isCurrent = false
  startNode().setInstances([SINGLE])
  await clock.advance(60_000)
  expect(running()).toEqual([])
  node.isCurrent = true
  await clock.advance(500)
  expect(running()).toEqual(['single'])
})

test('a restarted node renews the leases of its predecessor until it has a list', async () => {
  const { clock, startNode, running } = connected()
  const before = startNode()
  before.setInstances([SINGLE])
  await clock.advance(1_000)
  before.close()
  await clock.advance(2_000)
  const renewal = startNode()
  await clock.advance(60_000)
  expect(running()).toEqual(['single'])
  renewal.setInstances([])
  expect(running()).toEqual([])
})
