import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { connectToPeer, PeerLinks, ServiceListener } from 'aether/slice/service'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { derivePreSharedKey } from '#pre-shared-key'
import { relayTo } from '../support/fixture/link-relay.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
const pairOf = (name: string) => ({ certificate: pem(`${name}.pem`), key: pem(`${name}.key`) })
const cluster = { ...pairOf('node'), authority: pem('authority.pem') }

const OLDER = { peerSecret: 'mellon' }

function viewWith(secrets = ['current'], olderNodes: string[] = []) {
  const keys = secrets.map((secret) => derivePreSharedKey(Buffer.from(secret), 'service echo'))
  return { ...OLDER, links: { keys, olderNodes } }
}

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] }))
afterEach(() => void vi.useRealTimers())

/** The links of `a` to `b`, which echoes, through a relay. */
async function start(own: object = viewWith(), other: object = own) {
  const listener = new ServiceListener({
    accept: (socket) => socket.resume().end('-ERR unknown command\r\n'),
    acceptPeer: (socket) => socket.pipe(socket),
  })
  listener.use(other)
  const relay = await relayTo(await listener.listen([{ host: '127.0.0.1', port: 0 }]))
  const peer = { address: relay.address, boot: listener.boot }
  const reports = []
  const logged = []
  const note = (_, message) => logged.push(message)
  const feed = { report: ({ links }) => reports.push(links) }
  const links = new PeerLinks({ feed, log: { info: note, warn: note } })
  const view = { ...own, self: 'a', members: [{ node: 'a' }, { node: 'b', status: peer }] }
  links.use(view)
  onTestFinished(() => {
    links.close()
    return listener.close()
  })
  const connect = async (options?) => (await links.connect(peer, options)).socket.resume()
  const report = () => reports.at(-1)?.[0]
  const isUp = () => report() !== undefined && report().failure === undefined
  return { listener, relay, peer, links, view, logged, connect, report, isUp }
}

async function echo(socket, text = 'the marker'): Promise<string> {
  socket.write(text)
  return `${await once(socket, 'data')}`
}

/** Enough for a handshake through the relay. On a busy machine, a sleep may allow only one turn. */
const TURNS_PER_SECOND = 20

/** Lets seconds pass for the links until `isDone`, and returns how many. */
async function secondsUntil(isDone: () => boolean, eachSecond = async () => {}): Promise<number> {
  let seconds = 0
  for (; !isDone(); seconds++) {
    vi.advanceTimersByTime(1_000)
    await eachSecond()
    for (let turn = 0; turn < TURNS_PER_SECOND; turn++) await nextTurn()
    await sleep(10)
  }
  return seconds
}

test.each([
  ['a key', viewWith()],
  ['certificates', { ...viewWith(), tls: { cluster } }],
])('with %s, nothing crosses in the clear, and the link is reported as up', async (_, view) => {
  const { relay, connect, report, isUp } = await start(view)
  expect(await echo(await connect())).toBe('the marker')
  await secondsUntil(isUp)
  expect(report()).toEqual({ node: 'b', address: relay.address })
  expect(relay.text()).not.toMatch(/marker|aether\.(peer|echo)/)
})

test('every step of a change of the secret connects, in both directions', async () => {
  const steps = [['old'], ['new', 'old'], ['new']]
  for (const [at, step] of steps.slice(1).entries()) {
    const views = [viewWith(steps[at]), viewWith(step)]
    for (const [own, other] of [views, views.toReversed()]) {
      expect((await (await start(own, other)).connect()).encrypted).toBe(true)
    }
  }
  const { connect } = await start(viewWith(['old']), viewWith(['new']))
  await expect(connect()).rejects.toThrow('the peer uses a different cluster secret')
})

test('a process without keys takes part only while the view names an older node', async () => {
  const mixed = viewWith(['current'], ['b'])
  expect(await echo(await (await start(mixed, OLDER)).connect())).toBe('the marker')
  await expect((await start(viewWith(), OLDER)).connect()).rejects.toThrow('it does not use TLS')

  const { listener, peer, connect } = await start(mixed)
  expect((await connect()).encrypted).toBe(true)
  const { socket } = await connectToPeer(OLDER, peer)
  expect(await echo(socket)).toBe('the marker')
  listener.use(viewWith())
  await once(socket, 'close')
  await expect(connectToPeer(OLDER, peer)).rejects.toThrow('peers need TLS with a key')
})

test('a key does not replace the certificates of a cluster that has some', async () => {
  const { connect } = await start(viewWith(), { ...viewWith(), tls: { cluster } })
  await expect(connect()).rejects.toThrow('peers need TLS with a certificate')
})

test('a failing certificate is reported, and a renewed one is used without a restart', async () => {
  const good = { ...viewWith(), tls: { cluster } }
  const bad = { ...good, tls: { cluster: { ...cluster, ...pairOf('stranger') } } }
  const { listener, report, isUp } = await start(good, bad)
  await secondsUntil(() => /certificate/.test(report()?.failure ?? ''))
  listener.use(good)
  await secondsUntil(isUp)
})

test('forgotten connections are closed within 20 s, and those made since are spared', async () => {
  const { relay, logged, connect, isUp } = await start()
  const forgotten = await connect()
  await secondsUntil(isUp)
  relay.forget()
  const later = await connect()
  const talk = async () => void (await echo(later))
  expect(await secondsUntil(() => forgotten.destroyed, talk)).toBeLessThan(20)
  expect(logged).toContain('cannot reach a peer instance of the service')
  await secondsUntil(isUp, talk)
  expect(logged.at(-1)).toBe('reconnected to a peer instance of the service')
})

test('on a link that works, only a connection that should answer is closed for silence', async () => {
  const { connect, isUp } = await start()
  const [patient, regular] = [await connect(), await connect({ answersRegularly: true })]
  await secondsUntil(isUp)
  expect(await secondsUntil(() => regular.destroyed)).toBeLessThan(20)
  expect(await echo(patient)).toBe('the marker')
})

test('a connection that should answer gets the time that its large request needs', async () => {
  const { connect, isUp } = await start()
  await secondsUntil(isUp)
  const socket = await connect({ answersRegularly: true })
  // The request stays in the send buffer, as on a slow link.
  socket.cork()
  socket.write(Buffer.alloc(3_000_000))
  const seconds = await secondsUntil(() => socket.destroyed)
  expect(seconds).toBeGreaterThan(30)
  expect(seconds).toBeLessThan(50)
})

test('a port that takes no new connections is reported, while the open ones work', async () => {
  const { relay, connect, report, isUp } = await start()
  const open = await connect()
  await secondsUntil(isUp)
  relay.refuses = true
  await secondsUntil(() => /ECONNRESET/.test(report().failure ?? ''))
  expect(await echo(open)).toBe('the marker')
  relay.refuses = false
  await secondsUntil(isUp)
})

test('a path that loses large packets is reported', async () => {
  const { relay, report, isUp } = await start()
  await secondsUntil(isUp)
  relay.bytesMax = 1_500
  expect(await secondsUntil(() => !isUp())).toBeLessThan(10)
  expect(report().failure).toBe('it is not responding')
})

test('connections outlast a missing status, and end with a changed address', async () => {
  const { links, view, connect } = await start()
  const socket = await connect()
  links.use({ ...view, members: [{ node: 'b' }] })
  expect(await echo(socket)).toBe('the marker')
  links.use({ ...view, members: [{ node: 'b', status: { address: '127.0.0.1:1' } }] })
  expect(socket.destroyed).toBe(true)
})
