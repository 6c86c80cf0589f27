import { once } from 'node:events'
import { constants } from 'node:http2'
import { afterAll, expect, test } from 'vitest'
import { Place } from '../place.ts'
import { closed, GET, openSession, openTls, POST, responseOf, secureRouter } from './fixture.ts'

const place = new Place()
afterAll(() => place.end())

const echo = await place.program((request, response) => {
  response.setHeader('X-Seen', JSON.stringify(request.headersDistinct))
  request.pipe(response)
})

const seenBy = ({ headers }) => JSON.parse(headers['x-seen'])
const sessionTo = async (program) => openSession((await secureRouter(place, program)).origin)
const answering = (text) => place.rawProgram((_, socket) => socket.end(text, 'latin1'))

test('the program gets the host, the client, and all cookies in one header', async () => {
  const { origin, router } = await secureRouter(place, echo)
  const cookie = Array.from({ length: 180 }, (_, at) => `c${at}=1`)
  const headers = { ...GET, ':authority': 'shop.test', cookie, 'x-a': 'b ', 'aether-hop': 'guess' }
  const response = await responseOf((await openSession(origin)).request(headers))
  expect(seenBy(response)).toEqual({
    host: ['shop.test'],
    cookie: [cookie.join('; ')],
    'x-a': ['b'],
    'x-forwarded-for': ['127.0.0.1'],
    'x-forwarded-host': ['shop.test'],
    'x-forwarded-port': ['443'],
    'x-forwarded-prefix': ['/shop'],
    'x-forwarded-proto': ['https'],
    'x-real-ip': ['127.0.0.1'],
    'x-request-id': [response.headers['x-request-id']],
  })
  const traffic = router.traffic.traffic[1]
  await expect.poll(() => traffic).toMatchObject({ requests: [0, 0, 1, 0, 0, 0], underWay: 0 })
  expect(traffic.sentBytes).toBeGreaterThan(1_000)
  expect(traffic.receivedBytes).toBeGreaterThan(1_000)
})

const BODY = 'ä0123456'.repeat(300_000)

test.each([
  ['transfer-encoding', {}],
  ['content-length', { 'content-length': Buffer.byteLength(BODY) }],
])('a body streams in both directions, with %s', async (framing, headers) => {
  const session = await sessionTo(echo)
  const response = await responseOf(session.request({ ...POST, ...headers }).end(BODY))
  expect(seenBy(response)).toHaveProperty(framing)
  expect(response.body === BODY).toBe(true)
})

test('a client that expects 100 Continue gets it', async () => {
  const stream = (await sessionTo(echo)).request({ ...POST, expect: '100-continue' })
  await once(stream, 'continue')
  expect((await responseOf(stream.end('late'))).body).toBe('late')
})

test.each([
  ['GET', '200 OK\r\n\r\nuntil close', { status: 200, body: 'until close' }],
  ['HEAD', '200 OK\r\nContent-Length: 7\r\n\r\n', { headers: { 'content-length': '7' }, body: '' }],
  ['GET', '204 None\r\n\r\n', { status: 204 }],
  ['GET', '205 Reset\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n', { status: 205 }],
  ['GET', '304 Same\r\nContent-Length: 7\r\n\r\n', { status: 304, body: '' }],
  ['GET', '999 Odd\r\n\r\na', { status: 500, body: 'a' }],
  ['GET', '103 Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\na', { status: 200, body: 'a' }],
  ['GET', '200 OK\r\nETag: a\r\nETag: b\r\nHTTP2-Settings: a\r\n\r\na', { body: 'a' }],
  ['GET', '200 OK\r\nX-A: \xc3\xa4\r\nConstructor: a\r\n\r\n', { headers: { 'x-a': '\xc3\xa4' } }],
  [
    'GET',
    '200 OK\r\nSet-Cookie: a=1\r\nSet-Cookie: b=2\r\n\r\n',
    { headers: { 'set-cookie': ['a=1', 'b=2'] } },
  ],
  ['GET', 'nonsense\r\n\r\n', { status: 502 }],
])('a %s gets the response %j', async (method, text, expected) => {
  const session = await sessionTo(await answering(`HTTP/1.1 ${text}`))
  expect(await responseOf(session.request({ ...GET, ':method': method }))).toMatchObject(expected)
})

test('a response that breaks off resets its stream, and no other', async () => {
  const program = await answering('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n')
  const session = await sessionTo(program)
  const stream = session.request(GET).resume()
  await closed(stream)
  expect(stream.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR)
  expect((await responseOf(session.request({ ':path': '/other' }))).status).toBe(404)
})

test.each([
  ['resets its stream', (stream) => stream.close(constants.NGHTTP2_CANCEL)],
  ['disconnects', (stream) => stream.session.destroy()],
])('the program loses the request of a client that %s', async (_, leave) => {
  const program = await place.program((_, response) => response.write('event'))
  const { origin, router } = await secureRouter(place, program)
  const stream = (await openSession(origin)).request(GET)
  await once(stream, 'data')
  expect(router.busy).toHaveLength(1)
  leave(stream)
  await expect.poll(() => router.busy).toEqual([])
})

test('the setting turns HTTP/2 off, also for open connections', async () => {
  const { origin, port, offer } = await secureRouter(place, echo)
  expect((await openTls(port)).alpnProtocol).toBe('h2')
  expect((await openTls(port, ['http/1.1'])).alpnProtocol).toBe('http/1.1')
  const session = await openSession(origin)
  offer(false)
  await closed(session)
  expect((await openTls(port)).alpnProtocol).toBe('http/1.1')
})

test('a client that must repeat its TLS hello with another key share gets HTTP/2', async () => {
  const { port } = await secureRouter(place, echo)
  const socket = await openTls(port, ['h2', 'http/1.1'], 'brainpoolP256r1tls13:X25519')
  expect(socket.alpnProtocol).toBe('h2')
})

test.each([
  [undefined, 'localhost', 'LOCALHOST.:443', 404],
  [undefined, 'localhost', 'wiki.acme.test', 421],
  ['*.acme.test', 'localhost', 'wiki.acme.test', 404],
  ['shop.acme.test', 'localhost', 'shop.acme.test', 404],
  ['shop.acme.test', 'localhost', 'wiki.acme.test', 421],
  ['shop.acme.test', '', 'wiki.acme.test', 404],
])(
  'with a route for %s and a handshake for "%s", an unrouted path of %s gets %i',
  async (host, servername, authority, status) => {
    const { origin } = await secureRouter(place, echo, { host })
    const session = await openSession(origin, { servername })
    const stream = session.request({ ':path': '/other', ':authority': authority })
    expect((await responseOf(stream)).status).toBe(status)
  },
)

test("a route for any host serves a host that differs from the handshake's", async () => {
  const { origin } = await secureRouter(place, echo)
  const session = await openSession(origin, { servername: 'localhost' })
  const stream = session.request({ ':path': '/shop/a', ':authority': 'wiki.acme.test' })
  expect((await responseOf(stream)).status).toBe(200)
})
