import { afterEach, beforeEach, expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import type { NodeId } from '../../../src/base/ids.ts'
import { PrimaryCalls } from '../../../src/cluster/map/primary-calls.driver.ts'
import { RELAY_CHANNEL } from '../../../src/cluster/wire/index.ts'
import { NetworkTwin } from '../../support/twin/network.ts'

const [A, B, C] = ['a', 'b', 'c'] as readonly string[] as [NodeId, NodeId, NodeId]

let network: NetworkTwin
let nodes: Map<NodeId, PrimaryCalls>
/** What each node takes the others to reach. */
let relays: Map<NodeId, readonly NodeId[]>
/** The requests that the primary `B` was asked. */
let asked: string[]
/** `B` answers when this has resolved. */
let held: Promise<void> | undefined

beforeEach(() => {
  network = new NetworkTwin()
  asked = []
  held = undefined
  relays = new Map([[A, [C]]])
  nodes = new Map([A, B, C].map((id) => [id, open(id)]))
  network.cut(A, B)
})

afterEach(() => {
  for (const calls of nodes.values()) calls.close()
  expect(network.malformed).toBe(0)
})

function open(id: NodeId): PrimaryCalls {
  return new PrimaryCalls({
    network: network.join(id),
    relaysTo: () => relays.get(id) ?? [],
    serve: async (request) => {
      asked.push(`${id} ${text(request)}`)
      await held
      return utf8(`${text(request)}!`)
    },
  })
}

function call(request: string, timeoutMs = 10_000) {
  const options = { timeoutMs, decode: (bytes: Uint8Array) => text(bytes) }
  return (nodes.get(A) as PrimaryCalls).call(B, utf8(request), options)
}

const failure = (kind: string) => ({ ok: false, error: { kind } })

test('a request goes through a node that reaches the primary, and its answer comes back', async () => {
  expect(await call('x')).toEqual({ ok: true, value: 'x!' })
  expect(asked).toEqual(['b x'])
})

test('who cannot ask the primary says so, and relays the request to nobody else', async () => {
  network.cut(B, C)
  relays.set(C, [A])
  let relayed = 0
  network.observe = (_from, _to, _payload, channel) => {
    if (channel === RELAY_CHANNEL) relayed++
    return undefined
  }
  expect(await call('x')).toMatchObject(failure('not-sent'))
  expect(asked).toEqual([])
  // The request and the word that it was not passed on.
  expect(relayed).toBe(2)
})

test('an answer that is lost on its second way leaves open whether the primary has done it', async () => {
  held = new Promise(() => {})
  const calling = call('x')
  await expect.poll(() => asked).toEqual(['b x'])
  network.cut(B, C)
  expect(await calling).toMatchObject(failure('no-answer'))
})

test('of many requests at once a part is relayed, and the others are refused unasked', async () => {
  const { promise, resolve } = Promise.withResolvers<void>()
  held = promise
  const calls = Array.from({ length: 500 }, (_, place) => call(`${place}`))
  await expect.poll(() => asked.length).toBe(128)
  resolve()
  const outcomes = await Promise.all(calls)
  expect(outcomes.filter(({ ok }) => ok).length).toBe(128)
  expect(outcomes.at(-1)).toMatchObject(failure('not-sent'))
  expect(await call('later')).toMatchObject({ ok: true })
})
