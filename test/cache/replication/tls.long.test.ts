import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { connect, createServer as createTlsServer } from 'node:tls'
import { connectToPeer } from 'aether/slice/service'
import { expect, onTestFinished, test } from 'vitest'
import { PEER_SERVER_NAME } from '../../../lib/slice/service-peers.js'
import { RawClient } from '../redis/place.ts'
import { Circle, SECRET } from './circle.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../../support/fixture/tls', name), 'utf8')
const pairOf = (name: string) => ({ certificate: pem(`${name}.pem`), key: pem(`${name}.key`) })
const cluster = { ...pairOf('node'), authority: pem('authority.pem') }
const http = pairOf('localhost')

async function start(tls: object): Promise<Circle> {
  const circle = new Circle()
  onTestFinished(() => circle.end())
  circle.tls = tls
  await (await circle.start('a', 'b', 'c')).settled()
  return circle
}

async function listen(server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return server.address().port
}

/** The boot of the process at that port, if it accepts a peer like this. */
async function asPeer(port: number, tls: object | undefined) {
  const view = { peerSecret: SECRET, tls: { cluster: tls } }
  const peer = await connectToPeer(view, { address: `127.0.0.1:${port}` }).catch(() => undefined)
  peer?.socket.destroy()
  return peer?.boot
}

/** Every node passes requests on or answers them, and all three have the value. */
async function expectOneRedis(circle: Circle, value: string): Promise<void> {
  const writer = circle.client('a')
  await writer.ask('aether.open', '1', '{"replicas":3,"writeQuorum":3}', 'com.acme:shop', 'd1')
  for (const name of circle.members.keys()) {
    const client = circle.client(name)
    await client.ask('select', '1')
    await expect.poll(() => client.ask('set', name, value), { timeout: 20_000 }).toBe('+OK')
    expect(await client.ask('get', 'a')).toBe(`$${value.length} ${value}`)
  }
}

test('no value crosses the network between nodes in the clear', async () => {
  const circle = await start({ cluster, http })
  const seen = await circle.record()
  await expectOneRedis(circle, 'a private value')
  expect(Buffer.concat(seen).length).toBeGreaterThan(1_000)
  expect(Buffer.concat(seen).toString('latin1')).not.toMatch(/private|aether\.put/)
})

test('a peer without TLS is rejected', async () => {
  const { port, server } = (await start({ cluster })).members.get('a')
  expect(await asPeer(port, undefined)).toBeUndefined()
  expect(await asPeer(port, cluster)).toBe(server.listener.boot)
})

test('a peer needs a certificate of the authority, and a session of its own', async () => {
  const { port } = (await start({ cluster, http })).members.get('a')
  expect(await asPeer(port, { ...cluster, ...pairOf('stranger') })).toBeUndefined()
  const own = { cert: cluster.certificate, key: cluster.key }
  const relay = createTlsServer(own, (near) => {
    const far = connect({
      ...own,
      port,
      host: '127.0.0.1',
      servername: PEER_SERVER_NAME,
      rejectUnauthorized: false,
    })
    pipeline(near, far, near, () => {})
  })
  expect(await asPeer(await listen(relay), cluster)).toBeUndefined()
})

test('a server with a certificate of the authority, but without the secret, is no peer', async () => {
  const impostor = createTlsServer({ cert: cluster.certificate, key: cluster.key }, (socket) => {
    socket.on('data', () => socket.write('$4\r\nboot\r\n')).on('error', () => {})
  })
  expect(await asPeer(await listen(impostor), cluster)).toBeUndefined()
})

test.each([
  { name: 'HTTP server', tls: { cluster, http }, shown: http },
  { name: 'cluster', tls: { cluster }, shown: cluster },
  { name: 'HTTP server of a cluster without TLS', tls: { http }, shown: http },
])('clients get TLS with the certificate of the $name', async ({ tls, shown }) => {
  const circle = await start(tls)
  const large = 'x'.repeat(3_000_000)
  for (const [name, { port }] of circle.members) {
    const ca = [http.certificate, cluster.authority]
    const socket = connect({ host: '127.0.0.1', port, ca, checkServerIdentity: () => undefined })
    onTestFinished(() => void socket.destroy())
    await once(socket, 'secureConnect')
    expect(socket.getPeerX509Certificate().fingerprint).toBe(
      new X509Certificate(shown.certificate).fingerprint,
    )
    const client = new RawClient(socket)
    await client.ask('set', name, large)
    expect((await client.ask('get', 'a')) === `$${large.length} ${large}`).toBe(true)
  }
})

test('a broken handshake and a silent connection disturb neither others nor the end', async () => {
  const circle = await start({ cluster })
  const { port } = circle.members.get('a')
  const [broken, silent] = [connectTcp(port, '127.0.0.1'), connectTcp(port, '127.0.0.1')]
  const closed = [broken, silent].map(
    (socket) =>
      new Promise((done) =>
        socket
          .on('error', () => {})
          .on('close', done)
          .resume(),
      ),
  )
  broken.write(Buffer.from([0x16, 9, 9, 0, 4, 1, 2, 3, 4]))
  await closed[0]
  expect(await circle.client('a').ask('ping')).toBe('+PONG')
  await circle.kill('a')
  await closed[1]
})
