/** Two processes of the service with their listeners, in a cluster that has TLS. */

import { hash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PeerLinks, ServiceListener } from 'aether/slice/service'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ApiServer } from '../../src/messaging/api/server.http.ts'
import { Logins } from '../../src/messaging/logins.ts'
import { Ownership } from '../../src/messaging/ownership.ts'
import { Peers } from '../../src/messaging/peers.http.ts'
import { Router } from '../../src/messaging/router.driver.ts'
import { TokenCheck } from '../../src/slice/service/index.ts'
import { postMessaging } from '../support/fixture/messaging.ts'
import { freePort } from '../support/fixture/port.ts'
import { DEFAULTS, got, World } from './fixture.ts'

const pem = (name: string) =>
  readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
const pairOf = (name: string) => ({ certificate: pem(`${name}.pem`), key: pem(`${name}.key`) })
const TLS = {
  cluster: { ...pairOf('node'), authority: pem('authority.pem') },
  http: pairOf('localhost'),
}
const FEED = { disconnectedMs: 0 }

let world: World
const processes = []

async function startProcess() {
  const listener = new ServiceListener({
    accept: (socket) => api.accept(socket),
    acceptPeer: (socket) => api.acceptPeer(socket),
  })
  const { boot } = listener
  const tokens = new TokenCheck({ feed: FEED, clock: { nowMs: Date.now }, timers: world.timers })
  const [brokers, peers, logins] = [
    world.process({}),
    new Peers(new PeerLinks()),
    new Logins(tokens),
  ]
  const router = new Router(brokers, peers, FEED)
  const greet = (socket, { blueprint }, note) =>
    socket.write(`${blueprint} ${note} ${socket.encrypted}`)
  const api = new ApiServer({ router, brokers, logins, peers, kafka: { acceptForwarded: greet } })
  const port = await freePort()
  await listener.listen([{ host: '127.0.0.1', port }])
  const address = `127.0.0.1:${port}`
  const post = (path: string, body = {}) => postMessaging(address, ':token', path, body)
  return { boot, address, peers, logins, router, listener, post }
}

/** `owner` is the index of a process. */
function place(owner: number) {
  const members = processes.map(({ boot, address }) => {
    return { node: boot, boot, status: { boot, address } }
  })
  const blueprints = { shop: { settings: DEFAULTS, tokenSha256: hash('sha256', 'token') } }
  const view = {
    peerSecret: 's',
    tls: TLS,
    blueprints,
    members,
    placement: { members, rows: [`${owner}`] },
  }
  for (const { boot, peers, logins, router, listener } of processes) {
    logins.use(view)
    peers.use(view)
    listener.use(view)
    router.use(new Ownership(view, boot))
  }
  return view
}

beforeEach(async () => {
  world = await World.open()
  processes.push(await startProcess(), await startProcess())
  place(0)
})

afterEach(async () => {
  for (const { listener, router } of processes.splice(0)) {
    router.use(undefined)
    await listener.close()
  }
  await world.node.close()
})

test('requests reach the owner, and a long poll ends when that changes', async () => {
  const [a, b] = processes
  await b.post('/queues/q/send', { messages: [{ value: 'one' }] })
  expect((await a.post('/queues/q/receive')).messages).toMatchObject([{ value: 'one' }])
  const polling = b.post('/queues/empty/receive', { waitMs: 30_000 })
  await expect.poll(async () => (await a.post('/list')).destinations.length).toBe(2)
  place(1)
  expect([200, 503]).toContain((await polling).status)
  expect(await a.post('/queues/q/stats')).toMatchObject({ status: 200, depth: 1 })
})

test('a Kafka connection is forwarded over TLS, and cut when the owner changes', async () => {
  const { socket } = got(await processes[1].router.route('shop', 'höst:1'))
  expect(`${await once(socket, 'data')}`).toBe('shop höst:1 true')
  place(1)
  await once(socket, 'close')
  expect(got(await processes[1].router.route('shop', '')).kind).toBe('local')
})

test('a peer needs the secret of the service', async () => {
  const stranger = new Peers(new PeerLinks())
  stranger.use({ peerSecret: 'guessed', tls: TLS })
  const [owner] = processes
  const { signal } = new AbortController()
  const posted = await stranger.post(owner, { blueprint: 'shop', path: '/v1/list' }, signal)
  expect(posted).toMatchObject({ error: { kind: 'unavailable' } })
  expect((await stranger.tunnel(owner, 'shop', '', signal)).ok).toBe(false)
})

test('a client cannot name a blueprint as a peer does', async () => {
  const options = { method: 'POST', headers: { 'aether-blueprint': 'shop' } }
  expect((await fetch(`http://${processes[0].address}/v1/list`, options)).status).toBe(401)
})

test('a request to a process that has ended is known not to have arrived', async () => {
  const [gone, { peers }] = processes
  await gone.listener.close()
  const call = { blueprint: 'shop', path: '/v1/list' }
  const posted = await peers.post(gone, call, new AbortController().signal)
  expect(posted).toMatchObject({ error: { kind: 'unavailable' } })
})
