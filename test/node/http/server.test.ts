import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, type Socket } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { refuse } from '../../../src/maven/http/problem.http.ts'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { digestOf } from '../../../src/node/access/credential.ts'
import { Guard } from '../../../src/node/access/guard.ts'
import { adminRefusal } from '../../../src/node/api/admin/admin-refusal.ts'
import { HttpServer } from '../../../src/node/http/server.ts'
import { NodeMetrics } from '../../../src/node/metrics/metrics.ts'
import { FRAME_PROTOCOL } from '../../../src/slice/calls/index.ts'
import type { Exchange } from '../../../src/slice/index.ts'

/** More than the system takes for a client that reads nothing. */
const BODY = Buffer.alloc(64 * 1_024 * 1_024)

const TOKENS = ['alice', 'bob'].map((name) => ({ name, role: 'admin', sha256: digestOf(name) }))

let http: HttpServer
let port: number
let warnings: string[]

beforeEach(async () => {
  warnings = []
  http = new HttpServer({
    guard: new Guard('127.0.0.1', []),
    authenticator: new Authenticator('all'),
    metrics: new NodeMetrics('1'),
    logger: pino({ level: 'warn' }, { write: (line) => warnings.push(JSON.parse(line).msg) }),
    tls: undefined,
    idleMs: 620_000,
    pathPrefix: '',
    fallback: (_request, response) => response.end(),
  })
  http.useAccess({ tokens: TOKENS })
  port = await http.listen('127.0.0.1', 0)
})

afterEach(() => http.close())

test('a further listener shares the limit of connections', async () => {
  const further = createServer()
  http.addListener(further, new Guard('127.0.0.1', []))
  const limit = further.maxConnections
  const socket = connect(port, '127.0.0.1')
  await expect.poll(() => further.maxConnections).toBe(limit - 1)
  socket.destroy()
  await expect.poll(() => further.maxConnections).toBe(limit)
})

/** The next request, which nobody else answers. */
function nextRequest(): Promise<Exchange> {
  return new Promise((resolve) => http.mount('/busy/', resolve))
}

function ask(socket: Socket, name?: string): void {
  const credentials = name === undefined ? '' : `Authorization: Bearer ${name}\r\n`
  socket.write(`GET /busy/ HTTP/1.1\r\nHost: localhost\r\n${credentials}\r\n`)
}

/** What still comes until the connection is closed. */
async function rest(socket: Socket): Promise<Buffer> {
  const pieces: Buffer[] = []
  socket.on('data', (piece: Buffer) => pieces.push(piece)).resume()
  await once(socket, 'close')
  return Buffer.concat(pieces)
}

test('a client that reads slowly gets its answer whole though the server stops', async () => {
  const next = nextRequest()
  const socket = connect(port, '127.0.0.1')
  socket.pause()
  ask(socket)
  ;(await next).response.end(BODY)
  const idle = connect(port, '127.0.0.1')
  await once(idle, 'connect')
  const closed = http.close()
  expect(await rest(idle)).toHaveLength(0)
  expect((await rest(socket)).length).toBeGreaterThan(BODY.length)
  await closed
})

test('does not stop before the work on a request has ended, though its client is gone', async () => {
  const work = Promise.withResolvers<void>()
  const begun = new Promise<Socket>((resolve) => {
    http.mount('/busy/', ({ request }) => {
      resolve(request.socket)
      return work.promise
    })
  })
  const client = connect(port, '127.0.0.1')
  ask(client)
  const socket = await begun
  client.destroy()
  await once(socket, 'close')
  let isClosed = false
  const closed = http.close().then(() => {
    isClosed = true
  })
  await setTimeout(50)
  expect(isClosed).toBe(false)
  work.resolve()
  await closed
})

test('closes an upgraded connection that is still open at the deadline of a stop', async () => {
  const next = nextRequest()
  const socket = connect(port, '127.0.0.1')
  const upgrade = `Connection: Upgrade\r\nUpgrade: ${FRAME_PROTOCOL}`
  socket.write(`GET /busy/ HTTP/1.1\r\nHost: localhost\r\n${upgrade}\r\n\r\n`)
  await next
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => vi.useRealTimers())
  const closed = http.close()
  vi.advanceTimersByTime(30_000)
  expect(await rest(socket)).toHaveLength(0)
  await closed
})

test('goes on when a handler reads only the beginning of a body', async () => {
  const next = nextRequest()
  const socket = connect(port, '127.0.0.1')
  socket.write('PUT /busy/ HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\nabcde')
  const { request, response } = await next
  for await (const _piece of request) break
  socket.destroy()
  await once(response, 'close')
  const again = connect(port, '127.0.0.1')
  again.write('GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n')
  expect(String(await rest(again))).toMatch(/^HTTP\/1.1 200/)
})

test('a revoked token ends what it is used for, and nothing that others do after it on the same connection', async () => {
  const [own, shared] = [connect(port, '127.0.0.1'), connect(port, '127.0.0.1')]
  const first = nextRequest()
  ask(own, 'alice')
  await first
  const second = nextRequest()
  ask(shared, 'alice')
  const { response: ofAlice } = await second
  http.useAccess({ tokens: TOKENS.slice(1) })
  ofAlice.end()
  const third = nextRequest()
  ask(shared, 'bob')
  const { response: ofBob } = await third
  expect(await rest(own)).toHaveLength(0)
  ofBob.shouldKeepAlive = false
  ofBob.end('done')
  expect(`${await rest(shared)}`).toMatch(/done$/)
})

test('keeps a connection for longer between two requests than within one', async () => {
  const client = connect(port, '127.0.0.1')
  const first = nextRequest()
  ask(client)
  const { request, response } = await first
  // As Node says that the time is up.
  const { socket } = request
  response.end('done')
  await once(client, 'data')
  expect(socket.timeout).toBe(120_000)
  socket.emit('timeout')
  expect([socket.destroyed, socket.timeout]).toEqual([false, 500_000])
  const second = nextRequest()
  ask(client)
  await second
  expect(socket.timeout).toBe(120_000)
  socket.emit('timeout')
  expect(`${await rest(client)}`).toMatch(/^HTTP\/1.1 503 Timed out/)
  expect(socket.destroyed).toBe(true)

  const idle = connect(port, '127.0.0.1')
  const third = nextRequest()
  ask(idle)
  const last = await third
  last.response.end('done')
  await once(idle, 'data')
  last.request.socket.emit('timeout')
  last.request.socket.emit('timeout')
  expect(last.request.socket.destroyed).toBe(true)
})

describe.each([
  ['the repository', refuse],
  [
    'an admin method',
    (exchange, why) => exchange.refuse(adminRefusal(why, exchange.principal).problem),
  ],
])('507 from %s', (_, answer) => {
  test.each([
    { kind: 'quota', logged: [] },
    {
      kind: 'no-space',
      logged: ['the disk is full: uploads are rejected until space is freed'],
    },
  ])('for $kind logs $logged', async ({ kind, logged }) => {
    const next = nextRequest()
    const response = fetch(`http://127.0.0.1:${port}/busy/`)
    const exchange = await next
    answer(exchange, { kind, detail: 'It does not fit.', summary: '1 of 1 GB' })
    await once(exchange.response, 'close')
    expect((await response).status).toBe(507)
    expect(warnings).toEqual(logged)
  })
})
