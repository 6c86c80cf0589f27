import { expect, test } from 'vitest'
import { SERVICE_OWNER } from '../../../src/platform/agent/workloads.ts'
import { inProcessOutages, outagesOf } from '../../../src/platform/services/outages.ts'

const UP = { id: 'n1', state: 'up', isConnected: true, vitals: { isReady: true } }

function reasonsFor(processes: readonly object[], member: object = UP, host = {}): string[] {
  const own = { blueprint: SERVICE_OWNER, slice: 'caching', restarts: 0 }
  const instances = processes.map((process) => ({ ...own, ...process }))
  const reports = [{ node: 'n1', instances, host }]
  return outagesOf('caching', [member], reports).map(({ reason }) => reason)
}

test('a service serves where one of its processes is healthy', () => {
  expect(reasonsFor([{ state: 'starting' }, { state: 'healthy' }])).toEqual([])
})

test.each([
  [{ state: 'failed', reason: 'ended with code 1' }, 'it keeps failing (ended with code 1)'],
  [{ state: 'starting' }, 'it is starting'],
  [{ state: 'starting', restarts: 2 }, 'it is being restarted'],
  [{ state: 'unhealthy', reason: 'no answer' }, 'it is failing its health checks (no answer)'],
  [{ state: 'healthy', slice: 'files' }, 'the node has not reported a process for this service'],
  [{ state: 'healthy', blueprint: 'shop' }, 'the node has not reported a process for this service'],
])('a process %j is an outage: %s', (process, reason) => {
  expect(reasonsFor([process])).toEqual([reason])
})

test('a healthy process that reports a problem does not serve', () => {
  const host = { services: { caching: { problem: 'the map is slow' } } }
  expect(reasonsFor([{ state: 'healthy' }], UP, host)).toEqual(['the map is slow'])
})

test('the last report of a node that is down or not reached proves nothing', () => {
  const healthy = [{ state: 'healthy' }]
  expect(reasonsFor(healthy, { ...UP, state: 'down' })).toEqual(['the node is down'])
  expect(reasonsFor(healthy, { ...UP, isConnected: false })).toEqual([
    'not checked because the node is unreachable',
  ])
})

test('the service inside the nodes serves where they are ready', () => {
  const starting = { ...UP, id: 'n2', vitals: { isReady: false } }
  expect(inProcessOutages([UP, starting])).toEqual([
    { node: 'n2', reason: 'the node is not ready' },
  ])
})
