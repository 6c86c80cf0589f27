import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import { holdersOf, peerOf } from 'aether/slice/placement'
import { connectToPeer, ServiceListener } from 'aether/slice/service'
import { expect, onTestFinished, test, vi } from 'vitest'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
const pairOf = (name: string) => ({ certificate: pem(`${name}.pem`), key: pem(`${name}.key`) })
const cluster = { ...pairOf('node'), authority: pem('authority.pem') }
const PLAIN = { peerSecret: 'mellon' }
const SECURE = { ...PLAIN, tls: { cluster, http: pairOf('localhost') } }
const host = '127.0.0.1'

/** It says who it takes the other side for, and then echoes. */
async function start(view: object, options = {}) {
  const serve = (role: string) => (socket) => {
    socket.once('data', (bytes) => socket.write(`${role} ${socket.encrypted === true} ${bytes}`))
  }
  const listener = new ServiceListener({
    section: 'services.echo',
    accept: serve('client'),
    acceptPeer: serve('peer'),
    ...options,
  })
  listener.use(view)
  const port = await listener.listen([{ host, port: 0 }])
  onTestFinished(() => listener.close())
  return { listener, port, address: `${host}:${port}`, boot: listener.boot }
}

async function say(socket, text: string): Promise<string> {
  socket.write(text)
  return `${await once(socket, 'data')}`
}

async function addressOf(server): Promise<string> {
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => void server.close())
  return `${host}:${server.address().port}`
}

test('clients with and without TLS, and peers, share a port', async () => {
  const { port, address, boot } = await start(SECURE)
  expect(await say(connect(port, host), 'hi')).toBe('client false hi')
  const secure = connectTls({ host, port, servername: 'localhost', ca: pem('localhost.pem') })
  expect(await say(secure, 'hi')).toBe('client true hi')
  const peer = await connectToPeer(SECURE, { address, boot })
  expect([peer.boot, await say(peer.socket, 'hi')]).toEqual([boot, 'peer true hi'])
})

/** Makes the connections that this process accepts appear to come from `value`. */
function comeFrom(value: string): void {
  const disguise = ({ socket }) => Object.defineProperty(socket, 'remoteAddress', { value })
  subscribe('net.server.socket', disguise)
  onTestFinished(() => void unsubscribe('net.server.socket', disguise))
}

const REFUSING = { plainRefusal: (_socket, first) => `no ${first}` }

test.each(['192.0.2.1', '::ffff:192.0.2.1', '2001:db8::1'])(
  'with a certificate, %s is served only with TLS or as a peer',
  async (from) => {
    comeFrom(from)
    const view = { ...PLAIN, tls: { http: pairOf('localhost') } }
    const { port, address, boot } = await start(view, REFUSING)
    const plain = connect(port, host)
    plain.write('hi')
    expect(await text(plain)).toBe('no hi')
    const secure = connectTls({ host, port, servername: 'localhost', ca: pem('localhost.pem') })
    expect(await say(secure, 'hi')).toBe('client true hi')
    const peer = await connectToPeer(view, { address, boot })
    expect(await say(peer.socket, 'hi')).toBe('peer false hi')
  },
)

test('with auto_https, a plain client on another machine is refused', async () => {
  comeFrom('192.0.2.1')
  const { port } = await start({ ...PLAIN, tls: { hasAutoHttps: true } }, REFUSING)
  const plain = connect(port, host)
  plain.write('hi')
  expect(await text(plain)).toBe('no hi')
})

test.each([
  ['over loopback', '127.0.0.6', SECURE, REFUSING],
  ['over mapped loopback', '::ffff:127.0.0.1', SECURE, REFUSING],
  ['over IPv6 loopback', '::1', SECURE, REFUSING],
  ['without a certificate', '192.0.2.1', PLAIN, REFUSING],
  ["with only the cluster's certificate", '192.0.2.1', { ...PLAIN, tls: { cluster } }, REFUSING],
  ['by a service that refuses nobody', '192.0.2.1', SECURE, {}],
])('a plain client is served %s', async (_title, from, view, options) => {
  comeFrom(from)
  const { port } = await start(view, options)
  expect(await say(connect(port, host), 'hi')).toBe('client false hi')
})

test('a first certificate disconnects plain clients on other machines', async () => {
  const { port, listener } = await start({}, { ...REFUSING, accept: (it) => it.pipe(it) })
  const local = connect(port, host)
  await say(local, 'hi')
  comeFrom('192.0.2.1')
  const remote = connect(port, host)
  await say(remote, 'hi')
  listener.use(SECURE)
  await once(remote, 'close')
  expect(await say(local, 'again')).toBe('again')
})

test('a client that begins like a peer loses no byte, and a split hello is one', async () => {
  const { port } = await start(PLAIN)
  const inTwoPieces = async (rest: string) => {
    const socket = connect({ port, host, noDelay: true })
    await new Promise((sent) => socket.write('*1\r\n$', sent))
    await say(connect(port, host), 'a round trip later')
    return say(socket, rest)
  }
  expect(await inTwoPieces('4\r\nping\r\n')).toBe('client false *1\r\n$4\r\nping\r\n')
  expect(await inTwoPieces('11\r\naether.peer\r\n')).toMatch(/^\$64\r\n[0-9a-f]{64}\r\n$/)
})

test.each([
  ['another secret', PLAIN, { peerSecret: 'guessed' }, 'WRONGPASS'],
  ['no TLS', SECURE, PLAIN, 'peers need TLS'],
  [
    'a certificate of another authority',
    SECURE,
    { ...PLAIN, tls: { cluster: { ...cluster, ...pairOf('stranger') } } },
    'peers need TLS',
  ],
])('a caller with %s is no peer', async (_, view, callersView, reason) => {
  await expect(connectToPeer(callersView, await start(view))).rejects.toThrow(reason)
})

test('a proof for a process that has ended opens no other', async () => {
  const [ended, living] = [await start(PLAIN), await start(PLAIN)]
  const relay = createServer((near) => pipeline(near, connect(living.port, host), near, () => {}))
  const peer = { address: await addressOf(relay), boot: ended.boot }
  await expect(connectToPeer(PLAIN, peer)).rejects.toThrow('is not the expected peer')
})

test('a listener without the secret cannot have the caller make its proof', async () => {
  const mirror = createTlsServer({ cert: cluster.certificate, key: cluster.key }, (socket) => {
    socket.on('error', () => {})
    socket.on('data', (bytes) => {
      const proof = /[0-9a-f]{64}/.exec(`${bytes}`)?.[0]
      socket.write(proof ? `$69\r\nboot ${proof}\r\n` : '$7\r\nserver \r\n')
    })
  })
  const address = await addressOf(mirror)
  await expect(connectToPeer(SECURE, { address })).rejects.toThrow('is not the expected peer')
})

test('an attempt ends with its signal, and says when nobody listens', async () => {
  const address = await addressOf(createServer((socket) => socket.resume()))
  await expect(connectToPeer(PLAIN, { address }, AbortSignal.timeout(1))).rejects.toThrow(
    'was aborted',
  )
  const gone = await start(PLAIN)
  await gone.listener.close()
  await expect(connectToPeer(PLAIN, gone)).rejects.toMatchObject({
    cause: { code: 'ECONNREFUSED' },
  })
})

test('a silent client is cut after a minute, unless silence is allowed', async () => {
  const [strict, patient] = [await start(PLAIN), await start(PLAIN, { allowsSilence: true })]
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const [cut, kept] = [strict, patient].map(({ port }) => connect(port, host).resume())
  // Connections are accepted in their order.
  for (const { port } of [strict, patient]) await say(connect(port, host), 'later')
  vi.advanceTimersByTime(60_000)
  await once(cut, 'close')
  expect(await say(kept, 'hi')).toBe('client false hi')
})

test('connections above the limit are closed, and a port in use names its setting', async () => {
  const { port } = await start(PLAIN, { connectionsMax: 1 })
  await say(connect(port, host), 'hi')
  await once(connect(port, host).resume(), 'close')
  const second = new ServiceListener({ section: 'services.echo' })
  await expect(second.listen([{ host, port }])).rejects.toThrow(/in use.*\[services.echo\]/)
})

test('the holders of a key begin with its owner, and end with those of the target', () => {
  const members = ['a', 'b', 'c'].map((node) => ({ node, boot: `${node}1` }))
  const placement = { members, rows: ['012', '120'], target: ['012', '201'] }
  const nodes = (key, replicas?) => holdersOf(placement, key, replicas).map(({ node }) => node)
  expect([nodes(0), nodes(0, 1), nodes(3, 1)]).toEqual([['a', 'b', 'c'], ['a'], ['b', 'c']])
  // The SHA-256 of the first begins with ba7816bf, and that of the second with e3b0c442.
  expect([nodes('abc')[0], nodes('')[0]]).toEqual(['b', 'a'])
  const view = { members: [{ node: 'a', status: { boot: 'a1', address: 'a:1' } }] }
  expect(peerOf(view, members[0])?.address).toBe('a:1')
  expect(peerOf(view, { node: 'a', boot: 'a0' })).toBeUndefined()
})
