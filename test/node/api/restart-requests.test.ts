import { afterEach, expect, test } from 'vitest'
import type { NodeId, RequestId } from '../../../src/base/ids.ts'
import type { ControlStore } from '../../../src/base/port.ts'
import { RestartRequests } from '../../../src/node/api/restart-requests.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'

const members = ['n1', 'n2', 'n3'] as NodeId[]
const [n1, n2, n3] = members as [NodeId, NodeId, NodeId]

const KEY = 'cluster/restart'

const host = hostReplicated(3)
const control: ControlStore = host.tenant
const opened: RestartRequests[] = []
afterEach(async () => {
  for (const requests of opened.splice(0)) requests.close()
  await control.write([{ kind: 'delete', key: KEY }], { requestId: requestId() })
})

let requests = 0
const requestId = () => `restart ${++requests}` as RequestId

/** A process of a node, as long as the test lasts. */
function open(self: NodeId, boot: string) {
  const requests = new RestartRequests({
    control,
    self,
    boot,
    newRequestId: requestId,
    waitUntilAvailable: async () => {},
    check: async () => ({ ok: true }),
  })
  let isGranted = false
  void requests.granted.then(() => {
    isGranted = true
  })
  opened.push(requests)
  return { requests, isGranted: () => isGranted }
}

const request = (node: NodeId, boot: string, among = members) =>
  open(n1, 'b1').requests.request(node, boot, among)

async function pending(): Promise<unknown> {
  const read = await control.get(KEY)
  return read.ok && read.value !== undefined ? JSON.parse(read.value.value) : undefined
}

const OK = { ok: true, value: undefined }
const refusedFor = (node: NodeId) => ({ ok: false, error: { kind: 'other-restart', node } })

test('a wish that any node takes is granted by the process that it names, and removed by the next one', async () => {
  const asked = open(n1, 'b1')
  const target = open(n2, 'b2')
  await Promise.all([asked.requests.follow(), target.requests.follow()])
  expect(await asked.requests.request(n2, 'b2', members)).toEqual(OK)
  await target.requests.granted
  target.requests.close()

  const next = open(n2, 'b3')
  await next.requests.follow()
  expect(await pending()).toMatchObject({ node: 'n2', boot: 'b2' })
  await next.requests.markReady()
  expect(await pending()).toBeUndefined()
  expect([asked.isGranted(), next.isGranted()]).toEqual([false, false])
})

test('a wish that was made before the process looked is granted', async () => {
  await request(n2, 'b2')
  const target = open(n2, 'b2')
  await target.requests.follow()
  await target.requests.granted
})

test('a wish for a process that is gone is none for the one that runs', async () => {
  const target = open(n2, 'b2')
  await target.requests.markReady()
  await target.requests.follow()
  expect(await request(n2, 'b1')).toEqual(OK)
  await expect.poll(pending).toBeUndefined()
  expect(target.isGranted()).toBe(false)
})

test('while one node restarts no other one is asked to', async () => {
  expect(await request(n2, 'b2')).toEqual(OK)
  expect(await request(n3, 'b3')).toEqual(refusedFor(n2))
  // The same one again is the same wish, and whoever restarts already may do so again.
  expect(await request(n2, 'b2')).toEqual(OK)
  expect(await request(n2, 'b4')).toEqual(OK)
  expect(await request(n3, 'b3')).toEqual(refusedFor(n2))
  await open(n2, 'b5').requests.markReady()
  expect(await request(n3, 'b3')).toEqual(OK)
  expect(await pending()).toMatchObject({ node: 'n3' })
})

test('of several nodes that are asked at once one is', async () => {
  const outcomes = await Promise.all([request(n1, 'b1'), request(n2, 'b2'), request(n3, 'b3')])
  expect(outcomes.filter(({ ok }) => ok)).toEqual([OK])
  const { node } = (await pending()) as { node: NodeId }
  expect(outcomes.filter(({ ok }) => !ok)).toEqual([refusedFor(node), refusedFor(node)])
})

test("a wish for a node that was removed, or that cannot be read, stands in nobody's way", async () => {
  await request(n2, 'b2')
  expect(await request(n3, 'b3', [n1, n3])).toEqual(OK)
  const value = '{"format":2,"node":"n3","boot":"b3"}'
  await control.write([{ kind: 'put', key: KEY, value }], { requestId: requestId() })
  expect(await request(n2, 'b2')).toEqual(OK)
})
