import { once } from 'node:events'
import { constants } from 'node:http2'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, expect, test, vi } from 'vitest'
import { Place } from '../place.ts'
import {
  closed,
  fillMemory,
  GET,
  openSession,
  openTls,
  POST,
  responseOf,
  secureRouter,
} from './fixture.ts'

const place = new Place()
afterAll(() => place.end())
afterEach(() => void vi.useRealTimers())

const MIB = 1_024 * 1_024
const silent = await place.program(() => {})
const echo = await place.program((request, response) => request.pipe(response))

const useVirtualTime = () => vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
const roundTrip = (session) => new Promise((resolve) => session.ping(resolve))

test('the time limit of a route holds', async () => {
  const { origin, router } = await secureRouter(place, silent, { timeoutMs: 20 })
  expect((await responseOf((await openSession(origin)).request(GET))).status).toBe(504)
  await expect.poll(() => router.busy).toEqual([])
})

test.each([{}, { 'content-length': 2 * MIB }])(
  'a body with %j that is too long gets 413, and may be sent to its end',
  async (headers) => {
    const { origin } = await secureRouter(place, silent, { bodyBytesMax: 2_048 })
    const session = await openSession(origin)
    const stream = session.request({ ...POST, ...headers })
    stream.end(Buffer.alloc(2 * MIB))
    const [response] = await Promise.all([responseOf(stream), closed(stream)])
    expect(response.status).toBe(413)
    await expect.poll(() => session.socket.bytesWritten).toBeGreaterThan(2 * MIB)
  },
)

test('a refused request that never ends is closed', async () => {
  useVirtualTime()
  const session = await openSession((await secureRouter(place, silent)).origin)
  const stream = session.request({ ...POST, ':path': '/other' })
  expect((await responseOf(stream)).status).toBe(404)
  await roundTrip(session)
  vi.advanceTimersByTime(30_000)
  await closed(stream)
  expect(stream.rstCode).toBe(constants.NGHTTP2_NO_ERROR)
})

test('a connection ends after a minute without a first request, or after ten idle ones', async () => {
  useVirtualTime()
  const { origin } = await secureRouter(place, echo)
  const [unused, idle, busy] = await Promise.all([origin, origin, origin].map(openSession))
  const open = busy.request(POST)
  await responseOf(idle.request(GET))
  await Promise.all([busy, idle].map(roundTrip))
  vi.advanceTimersByTime(60_000)
  await closed(unused)
  expect(idle.closed).toBe(false)
  vi.advanceTimersByTime(560_000)
  await closed(idle)
  expect((await responseOf(open.end('a'))).body).toBe('a')
  expect(busy.closed).toBe(false)
})

test('a closing router sends its clients away, and finishes their open requests', async () => {
  const { origin, router } = await secureRouter(place, echo)
  const [idle, busy] = await Promise.all([origin, origin].map(openSession))
  const open = busy.request(POST)
  await expect.poll(() => router.busy).toHaveLength(1)
  useVirtualTime()
  const closing = router.close()
  vi.advanceTimersByTime(2_999)
  await Promise.all([closed(idle), roundTrip(busy)])
  expect(busy.closed).toBe(false)
  vi.advanceTimersByTime(1)
  await once(busy, 'goaway')
  expect((await responseOf(open.end('late'))).body).toBe('late')
  await closed(busy)
  vi.advanceTimersByTime(1_000)
  await closing
})

test('a closing router serves a client until it has a moment without requests', async () => {
  const { origin, router } = await secureRouter(place, echo)
  const session = await openSession(origin)
  const first = session.request(POST)
  await expect.poll(() => router.busy).toHaveLength(1)
  useVirtualTime()
  const closing = router.close()
  expect((await responseOf(first.end('first'))).body).toBe('first')
  expect((await responseOf(session.request(POST).end('second'))).body).toBe('second')
  await roundTrip(session)
  expect(session.closed).toBe(false)
  vi.advanceTimersByTime(20)
  await once(session, 'goaway')
  vi.advanceTimersByTime(1_000)
  vi.useRealTimers()
  await closing
})

test('a client may cancel any number of answered requests', async () => {
  const program = await place.program((request, response) =>
    request.method === 'GET' ? response.write('{}') : request.pipe(response),
  )
  const { origin, warnings } = await secureRouter(place, program)
  const session = await openSession(origin)
  const order = session.request(POST)
  const cancelSome = async () => {
    for (let count = 0; count < 80; count++) {
      const stream = session.request(GET)
      await once(stream, 'data')
      stream.close(constants.NGHTTP2_CANCEL)
    }
  }
  await Promise.all(Array.from({ length: 32 }, cancelSome))
  expect((await responseOf(order.end('order'))).body).toBe('order')
  expect([session.closed, warnings]).toEqual([false, []])
})

test("one connection's uploads leave memory for the other connections", async () => {
  const { origin, port } = await secureRouter(place, echo)
  const [greedy, other] = await Promise.all([origin, origin].map(openSession))
  const refuse = () => responseOf(greedy.request({ ...POST, ':path': '/other' }))
  await Promise.all(Array.from({ length: 1_024 }, refuse))
  expect((await responseOf(other.request(POST).end('a'))).body).toBe('a')
  expect([greedy.closed, other.closed]).toEqual([false, false])
  expect((await openTls(port)).alpnProtocol).toBe('h2')
})

test('a client that does not react cannot hold up a closing router', async () => {
  const { port, router } = await secureRouter(place, echo)
  const socket = await openTls(port)
  await once(socket, 'readable')
  useVirtualTime()
  const closing = router.close()
  vi.advanceTimersByTime(8_000)
  await expect(closing).resolves.toBeUndefined()
})

test('a side that does not read stops the other one', async () => {
  const piece = Buffer.alloc(MIB)
  const sent = { up: 0, down: 0 }
  const flood = (to, side) => to.write(piece, (cause) => cause || (++sent[side] && flood(to, side)))
  const program = await place.program((_, response) => flood(response, 'down'))
  const session = await openSession((await secureRouter(place, program)).origin)
  flood(session.request(POST), 'up')
  await expect.poll(() => Math.min(sent.up, sent.down)).toBeGreaterThan(0)
  await sleep(500)
  expect(Math.max(sent.up, sent.down)).toBeLessThan(20)
  expect((await responseOf(session.request({ ':path': '/other' }))).status).toBe(404)
})

test('clients are sent to HTTP/1.1 while open uploads could fill the memory', async () => {
  const { origin, port } = await secureRouter(place, silent)
  const idle = await openSession(origin)
  const [{ sessions, streams }] = await Promise.all([fillMemory(origin), closed(idle)])
  // 256 MiB, at 544 KiB for each upload.
  await expect.poll(() => streams.filter((it) => !it.closed)).toHaveLength(482)
  expect(streams.find((it) => it.closed).rstCode).toBe(constants.NGHTTP2_REFUSED_STREAM)
  await expect.poll(() => sessions.every((it) => it.closed)).toBe(true)
  expect((await openTls(port)).alpnProtocol).toBe('http/1.1')
  for (const session of sessions) session.destroy()
  await expect.poll(async () => (await openTls(port)).alpnProtocol).toBe('h2')
})
