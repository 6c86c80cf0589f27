/** Processes of a service whose links can be cut one by one. Their ticks are virtual. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectTcp, createServer } from 'node:net'
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { PeerLinks, ServiceListener } from 'aether/slice/service'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { derivePreSharedKey } from '#pre-shared-key'
import { connectThrough, Relay } from '../../lib/slice/service-tunnel.js'
import { relayTo } from '../support/fixture/link-relay.ts'
import { freePort } from '../support/fixture/port.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
const cluster = {
  certificate: pem('node.pem'),
  key: pem('node.key'),
  authority: pem('authority.pem'),
}

const keys = [derivePreSharedKey(Buffer.from('current'), 'service echo')]
const WITH_KEY = { peerSecret: 'mellon', links: { keys, olderNodes: [] } }

/** Bytes cross loopback in one turn of the event loop, so this is enough for any handshake. */
const TURNS_PER_SECOND = 300

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

/** Starts listeners that echo, and the links of `a`. Each direction has its own wire. */
async function start({ nodes = 'abc', base = WITH_KEY as object, older = '' } = {}) {
  const listeners = {}
  const wires = {}
  for (const to of nodes) {
    listeners[to] = new ServiceListener({
      accept: (socket) => socket.destroy(),
      acceptPeer: (socket) => socket.pipe(socket),
    })
    onTestFinished(() => listeners[to].close())
    const port = await listeners[to].listen([{ host: '127.0.0.1', port: 0 }])
    for (const from of nodes) wires[from + to] = await relayTo(port)
  }
  const peerOf = (from, to) => ({ address: wires[from + to].address, boot: listeners[to].boot })
  const viewOf = (self: string) => ({
    ...base,
    self,
    members: [...nodes].map((node) => ({ node, isUp: true, status: peerOf(self, node) })),
  })
  // A listener without members offers no tunnels, like that of the previous release.
  for (const node of nodes) listeners[node].use(older.includes(node) ? base : viewOf(node))
  let reports = []
  const links = new PeerLinks({ feed: { report: (report) => (reports = report.links) } })
  links.use(viewOf('a'))
  onTestFinished(() => links.close())
  const report = (to = 'b') => reports.find(({ node }) => node === to)
  await secondsUntil(() => reports.length === nodes.length - 1 && !reports.some((it) => it.failure))
  return {
    listeners,
    wires,
    links,
    viewOf,
    report,
    connect: async () => (await links.connect(peerOf('a', 'b'))).socket,
    tunnelTo: (node: string, view = base) => {
      const relay = { node: 'c', address: wires.ac.address }
      return connectThrough(view, { relay, node }, peerOf('a', 'b'), {})
    },
    /** Open connections fall silent, and new ones are reset. */
    cut(wire: string) {
      wires[wire].forget()
      wires[wire].refuses = true
    },
    heal(wire: string) {
      wires[wire].refuses = false
    },
  }
}

async function echo(socket): Promise<string> {
  socket.write('the marker')
  return `${await once(socket, 'data')}`
}

/** Lets seconds pass until `isDone`, and returns how many. */
async function secondsUntil(isDone: (seconds: number) => boolean): Promise<number> {
  let seconds = 0
  for (; !isDone(seconds); seconds++) {
    vi.advanceTimersByTime(1_000)
    for (let turns = 0; turns < TURNS_PER_SECOND; turns++) await turn()
  }
  return seconds
}

const pass = (count: number) => secondsUntil((seconds) => seconds >= count)

test.each([
  ['a key', WITH_KEY],
  ['certificates', { ...WITH_KEY, tls: { cluster } }],
])('with %s, a cut link goes through a third node, encrypted from end to end', async (_, base) => {
  const { wires, cut, connect, report } = await start({ base })
  const direct = (await connect()).resume()
  cut('ab')
  expect(await secondsUntil(() => direct.destroyed)).toBeLessThan(15)
  expect(report()).toMatchObject({ failure: expect.any(String), through: 'c' })
  const socket = await connect()
  expect(await echo(socket)).toBe('the marker')
  // This wire carries what the relay sees.
  expect(wires.cb.text()).not.toMatch(/marker|aether\.(peer|echo)/)
  await pass(20)
  const large = randomBytes(2_000_000)
  const pieces = []
  socket.on('data', (piece) => pieces.push(piece)).write(large)
  await secondsUntil(() => Buffer.concat(pieces).length >= large.length)
  expect(large.equals(Buffer.concat(pieces))).toBe(true)
})

test('traffic returns to a link that has healed, and tunnels get a minute to finish', async () => {
  const { links, cut, heal, connect, report } = await start()
  cut('ab')
  await secondsUntil(() => report().through === 'c')
  const tunnelled = await connect()
  expect(links.isDraining(tunnelled)).toBe(false)
  heal('ab')
  await secondsUntil(() => report().failure === undefined)
  expect(report().through).toBeUndefined()
  const direct = await connect()
  expect([tunnelled, direct].map((socket) => links.isDraining(socket))).toEqual([true, false])
  await pass(50)
  expect(await echo(tunnelled)).toBe('the marker')
  expect(await secondsUntil(() => tunnelled.destroyed)).toBeLessThan(15)
  expect(await echo(direct)).toBe('the marker')
})

test('a link that keeps failing has to work for longer each time', async () => {
  const { cut, heal, report } = await start()
  for (const secondsMin of [10, 20, 40]) {
    cut('ab')
    await secondsUntil(() => report().through === 'c')
    // The silent heartbeat connection is given up.
    await pass(10)
    heal('ab')
    const seconds = await secondsUntil(() => report().through === undefined)
    expect(seconds).toBeGreaterThanOrEqual(secondsMin)
    expect(seconds).toBeLessThan(2 * secondsMin)
  }
})

test('a relay that cannot reach the peer is passed over, and a failed one replaced', async () => {
  const { cut, connect, report } = await start({ nodes: 'abcde' })
  cut('ab')
  cut('cb')
  expect(await secondsUntil(() => report().through === 'd')).toBeLessThan(20)
  const socket = (await connect()).resume()
  cut('ad')
  expect(await secondsUntil(() => socket.destroyed)).toBeLessThan(20)
  await secondsUntil(() => report().through === 'e')
  expect(await echo(await connect())).toBe('the marker')
})

test('the previous release is reached through a relay, but is never asked to relay', async () => {
  const { wires, cut, connect, report } = await start({ nodes: 'abcd', older: 'bc' })
  const toC = vi.spyOn(wires.ac, 'refuses', 'get')
  cut('ab')
  await secondsUntil(() => report().through === 'd')
  expect(await echo(await connect())).toBe('the marker')
  expect(toC).not.toHaveBeenCalled()
})

test.each(['a', 'b'])('there is no tunnel while %s is down', async (down) => {
  const { links, viewOf, cut, report } = await start()
  const view = viewOf('a')
  links.use({ ...view, members: view.members.map((it) => ({ ...it, isUp: it.node !== down })) })
  cut('ab')
  await pass(15)
  expect(report()).toMatchObject({ failure: expect.any(String), through: undefined })
})

test('a relay connects only the service’s processes, and only to other members', async () => {
  const { wires, listeners, viewOf, tunnelTo } = await start()
  for (const node of ['c', 'stranger', wires.cb.address]) {
    await expect(tunnelTo(node)).rejects.toThrow('the relay knows no such other member')
  }
  for (const view of [{ ...WITH_KEY, peerSecret: 'other' }, { peerSecret: 'mellon' }]) {
    await expect(tunnelTo('b', view)).rejects.toThrow('c does not relay')
  }
  expect(wires.cb.text()).toBe('')
  const { socket } = await tunnelTo('b')
  const view = viewOf('c')
  listeners.c.use({ ...view, members: view.members.filter(({ node }) => node !== 'b') })
  await once(socket.resume(), 'close')
})

test('a relay that has exited does not pass for a peer that has exited', async () => {
  const relay = { node: 'c', address: `127.0.0.1:${await freePort()}` }
  const connecting = connectThrough(WITH_KEY, { relay, node: 'b' }, { address: 'b:1' }, {})
  const { message, cause } = await connecting.catch((error) => error)
  expect(message).toBe('the peer at b:1 cannot be reached: c does not relay')
  expect(cause).toBeUndefined()
})

test('a relay limits its tunnels to one member', async () => {
  const listen = async (accept) => {
    const server = createServer((socket) => accept(socket.on('error', () => {})))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => void server.close())
    return server.address().port
  }
  const relay = new Relay()
  const address = `127.0.0.1:${await listen((socket) => socket.resume())}`
  relay.use({ self: 'c', members: [{ node: 'b', status: { address } }] })
  onTestFinished(() => relay.use({}))
  const port = await listen((socket) => relay.accept(socket))
  const open = async () => {
    const socket = connectTcp(port, '127.0.0.1')
    socket.write('$1\r\nb\r\n')
    return { socket, reply: `${await once(socket, 'data')}` }
  }
  const first = await open()
  for (let count = 1; count < 1_024; count++) expect((await open()).reply).toContain('connected')
  expect((await open()).reply).toContain('too many tunnels')
  first.socket.destroy()
  await pass(1)
  expect((await open()).reply).toContain('connected')
})
