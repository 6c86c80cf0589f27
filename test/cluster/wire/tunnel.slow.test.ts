import { once } from 'node:events'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { CONSENSUS_CHANNEL, frameCounts } from '../../../src/cluster/wire/index.ts'
import { Outgoing } from '../../../src/cluster/wire/outgoing.tcp.ts'
import { createDial } from '../../../src/cluster/wire/socket.tcp.ts'
import { SECRET, TestNode, tlsOf } from './fixture.ts'
import { Middleman } from './middleman.ts'

const open: { close(): Promise<void> }[] = []

afterEach(async () => {
  for (const one of open.splice(0)) await one.close()
})

/** Timeouts are generous, so that a busy machine loses no connection. */
async function started(id: string, overrides = {}): Promise<TestNode> {
  const limits = { pingMs: 100, handshakeMs: 10_000, backOffMs: 10, backOffMaxMs: 100 }
  const node = new TestNode(id, { limits, isSlow: () => true, ...overrides })
  open.push(node.transport)
  return node.start()
}

/** Three nodes. `a` dials `b` through a middleman that refuses it until `heal`, and may ask `c`. */
async function withCutLink(overrides = { a: {}, b: {}, c: {} }) {
  const accepted: string[] = []
  const rule = { relays: ['c'], relaysAtB: [] }
  const a = await started('a', { relaysFor: () => rule.relays, ...overrides.a })
  const onAccepted = (peer, relay) => accepted.push(`${peer} ${relay ?? 'direct'}`)
  const b = await started('b', { onAccepted, relaysFor: () => rule.relaysAtB, ...overrides.b })
  const c = await started('c', overrides.c)
  const firewall = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(firewall, 'listening')
  open.push({ close: () => firewall[Symbol.asyncDispose]() })
  let target = { ...b.address, port: firewall.address().port }
  const middleman = await new Middleman().start(() => target)
  open.push({ close: () => middleman.stop() })
  b.says = { ...b.says, address: middleman.address }
  const direct = { ...b.peer(), address: `127.0.0.1:${b.address.port}` }
  const connect = (knownToRelay = [a.peer(), direct]) => {
    b.transport.setPeers([a.peer(), c.peer()])
    c.transport.setPeers(knownToRelay)
    a.transport.setPeers([b.peer(), c.peer()])
  }
  const heal = () => {
    target = b.address
  }
  return { a, b, c, direct, middleman, accepted, rule, connect, heal }
}

const TLS = { tls: tlsOf('node') }
const ROTATED = {
  secret: utf8('a new secret that is as long as it has to be'),
  previousSecret: SECRET,
}

test.each([
  ['the secret', { a: {}, b: {}, c: {} }],
  ['certificates', { a: TLS, b: TLS, c: TLS }],
  ['a secret that only the dialer has rotated', { a: ROTATED, b: {}, c: {} }],
])('with %s, a cut link is tunnelled until it heals', async (_, overrides) => {
  const { a, b, c, accepted, connect, heal } = await withCutLink(overrides)
  connect()
  await a.sees('+b')
  expect(a.transport.relayTo(b.id)).toBe('c')
  expect(a.transport.isUnencrypted(b.id)).toBe(false)
  for (const size of [5_000_000, 300_000]) {
    expect(a.transport.send(b.id, CONSENSUS_CHANNEL, new Uint8Array(size))).toBe(true)
  }
  await b.sees('a: 300000')
  expect(b.log.filter((entry) => entry.startsWith('a: '))).toEqual(['a: 5000000', 'a: 300000'])
  expect(c.log.filter((entry) => entry.startsWith('a: '))).toEqual([])

  const before = a.log.length
  heal()
  const sent: string[] = []
  while (!a.log.includes('+b', before)) {
    expect(a.say(b, `word ${sent.length}`)).toBe(true)
    sent.push(`a: word ${sent.length}`)
    await sleep(2)
  }
  expect(a.transport.relayTo(b.id)).toBeUndefined()
  a.say(b, 'directly')
  await b.sees('a: directly')
  expect(b.log.filter((entry) => entry.startsWith('a: word'))).toEqual(sent)
  expect(accepted.filter((entry) => entry.startsWith('a'))).toEqual(['a c', 'a direct'])
  expect(a.log.filter((entry) => entry.startsWith('-') || entry.includes('refuses'))).toEqual([])
  if (overrides.a !== ROTATED) expect([b.counts, c.counts]).toEqual([frameCounts(), frameCounts()])
})

test('a relay connects to no node that it does not reach, and its refusal is not reported', async () => {
  const { a, b, c, direct, connect } = await withCutLink()
  connect([a.peer()])
  await a.sees('+c')
  for (let attempt = 0; attempt < 3; attempt++) await a.sees('b unreachable', a.log.length)
  expect(a.transport.isConnected(b.id)).toBe(false)
  expect(a.log.filter((entry) => entry.includes('refuses'))).toEqual([])
  c.transport.setPeers([a.peer(), direct])
  await a.sees('+b')
})

/** Asks `relay` for a tunnel in the name of `hello`. `closed` resolves when its socket closes. */
function requestTunnel(relay: TestNode, hello, node: string, secret = SECRET) {
  const dialed = createDial(undefined)(relay.address)
  const closed = once(dialed.socket, 'close').catch(() => {})
  const { promise: isGranted, resolve } = Promise.withResolvers()
  new Outgoing(dialed, {
    transport: { hello: () => hello, counts: frameCounts(), requiresTls: () => true },
    secret,
    to: relay.id,
    sought: () => undefined,
    purpose: { kind: 'relay', node },
    onResponse: (connection, _, { admit }) => {
      resolve(admit)
      if (admit) connection.release().resume()
    },
    onEnd: () => resolve(false),
  })
  return { isGranted, closed }
}

test('a relay connects only members, by their ids, and each pair once', async () => {
  const { a, b, c, direct, rule, connect } = await withCutLink()
  rule.relays = []
  connect()
  await Promise.all([c.sees('+a'), c.sees('+b')])
  for (const node of ['a', 'c', 'unknown', direct.address]) {
    expect(await requestTunnel(c, a.says, node).isGranted).toBe(false)
  }
  expect(await requestTunnel(c, { ...a.says, node: 'stranger' }, b.id).isGranted).toBe(false)
  expect(await requestTunnel(c, a.says, b.id, ROTATED.secret).isGranted).toBe(false)
  const first = requestTunnel(c, a.says, b.id)
  expect(await first.isGranted).toBe(true)
  expect(await requestTunnel(c, a.says, b.id).isGranted).toBe(true)
  await first.closed
})

test('the far end still decides whom it admits', async () => {
  const admit = ({ node }) => (node === 'a' ? { admit: false, reason: 'removed' } : { admit: true })
  const { a, connect } = await withCutLink({ a: {}, b: { admit }, c: {} })
  connect()
  expect(await a.sees('b refuses')).toBe('b refuses: removed @1')
})

test.each([
  ['its dialer may have none', ({ rule }) => Object.assign(rule, { relays: undefined })],
  ['its far end may have none', ({ rule }) => Object.assign(rule, { relaysAtB: undefined })],
  ['the relay no longer knows the dialer', ({ c, direct }) => c.transport.setPeers([direct])],
])('a tunnel closes when %s', async (_, change) => {
  const scene = await withCutLink()
  scene.connect()
  await scene.a.sees('+b')
  change(scene)
  expect(await scene.a.sees('-b')).toBe('-b')
})

test('a link that loses large packets does not get the traffic back', async () => {
  const { a, b, middleman, connect, heal } = await withCutLink()
  connect()
  await a.sees('+b')
  middleman.forward = (chunk) => {
    if (chunk.length < 9_000) return chunk
    middleman.pair.dialer.destroy()
  }
  heal()
  const probes = middleman.pairs.length + 6
  await expect.poll(() => middleman.pairs.length, { timeout: 60_000 }).toBeGreaterThan(probes)
  expect(a.transport.relayTo(b.id)).toBe('c')
  expect(a.log).not.toContain('-b')
})
