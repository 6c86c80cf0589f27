/** The malformed requests of `../framing.test.ts`, in frames that no client library would send. */
import { afterAll, beforeEach, expect, test } from 'vitest'
import { Place } from '../place.ts'
import { closed, GET, openSession, openTls, responseOf, secureRouter } from './fixture.ts'

const place = new Place()
afterAll(() => place.end())

/** The requests that the program has received whole. */
const seen = []
beforeEach(() => void seen.splice(0))
const program = await place.program((request, response) => {
  request.resume().on('end', () => {
    seen.push(request)
    response.end('{"status":200}')
  })
})
const { origin, port, router, warnings } = await secureRouter(place, program)

const [DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY] = [0, 1, 3, 4, 7]
const [END_STREAM, END_HEADERS] = [1, 4]

function frame(type: number, flags: number, id: number, payload = ''): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0])
  head.writeUIntBE(payload.length, 0, 3)
  head.writeUInt32BE(id, 5)
  return Buffer.concat([head, Buffer.from(payload, 'latin1')])
}

/** Encodes literal fields (RFC 7541 §6.2.2) of under 127 bytes. */
function block(fields: object): string {
  const sized = (text) => String.fromCharCode(text.length) + text
  return Object.entries(fields)
    .flatMap(([name, values]) => [values].flat().map((value) => `\0${sized(name)}${sized(value)}`))
    .join('')
}

const PSEUDO = { ':method': 'POST', ':scheme': 'https', ':authority': 'a', ':path': '/shop/a' }
const head = (fields = {}, id = 1) =>
  frame(HEADERS, END_HEADERS, id, block({ ...PSEUDO, ...fields }))
const reset = (code: number, id = 1) =>
  frame(RST_STREAM, 0, id, `\0\0\0${String.fromCharCode(code)}`)

/** `outcome` resolves with the status in the first body, `reset` or `goaway`. */
async function send(...frames: Buffer[]) {
  const socket = await openTls(port)
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
  socket.write(Buffer.concat([frame(SETTINGS, 0, 0), ...frames]))
  const { promise: outcome, resolve } = Promise.withResolvers()
  // Node leaves out the frame GOAWAY if it is still writing something else.
  socket.on('close', () => resolve('goaway'))
  let rest = Buffer.alloc(0)
  socket.on('data', (bytes) => {
    rest = Buffer.concat([rest, bytes])
    while (rest.length >= 9 && rest.length >= 9 + rest.readUIntBE(0, 3)) {
      const end = 9 + rest.readUIntBE(0, 3)
      if (rest[3] === DATA && end > 9) resolve(JSON.parse(rest.subarray(9, end)).status)
      if (rest[3] === RST_STREAM) resolve('reset')
      if (rest[3] === GOAWAY) resolve('goaway')
      rest = rest.subarray(end)
    }
  })
  return { socket, outcome }
}

const HIDDEN = 'GET /shop/hidden HTTP/1.1\r\nHost: a\r\n\r\n'
const outcomeOf = async (fields) =>
  (await send(head(fields), frame(DATA, END_STREAM, 1, HIDDEN))).outcome

test.each([
  ['chunks', { 'transfer-encoding': 'chunked' }],
  ['a length of zero', { 'content-length': '0' }],
  ['too short a length', { 'content-length': '4' }],
  ['too long a length', { 'content-length': '400' }],
  ['two lengths', { 'content-length': ['38', '0'] }],
  ['a list of lengths', { 'content-length': '38, 38' }],
  ['a length with a sign', { 'content-length': '+38' }],
  ['an empty length', { 'content-length': '' }],
  ['a length beyond all numbers', { 'content-length': '18446744073709551654' }],
  ['a name in capitals', { 'Content-Length': '0' }],
  ['an upgrade', { connection: 'upgrade', upgrade: 'websocket' }],
  ['a WebSocket', { ':method': 'CONNECT', ':protocol': 'websocket' }],
  ['a tunnel', { ':method': 'CONNECT', ':scheme': [], ':path': [], ':authority': 'a:1' }],
  ['a space in the method', { ':method': 'GET /shop/hidden' }],
  ['a zero byte in the path', { ':path': '/shop/a\0b' }],
  ['a space in the path', { ':path': '/shop/a HTTP/1.1' }],
  ['a line break in the path', { ':path': '/shop/a\r\nx:' }],
  ['a path that is not ASCII', { ':path': '/shop/\xe4' }],
  ['two paths', { ':path': ['/shop/a', '/shop/b'] }],
  ['dots that only some programs see', { ':path': '/shop/..;a=b/hidden' }],
  ['two hosts', { host: 'b' }],
  ['no host', { ':authority': [] }],
  ['a line break in the host', { ':authority': 'a\r\nx: y' }],
  ['a host that is a list', { ':authority': 'a,b' }],
  ['a host with a path', { ':authority': 'a/b' }],
  ['a host with a user', { ':authority': 'a@b' }],
])('a request with %s is refused, and no program gets it', async (_, fields) => {
  expect([400, 'reset', 'goaway']).toContain(await outcomeOf(fields))
  await expect.poll(() => router.busy).toEqual([])
  expect(seen).toEqual([])
})

test.each([
  ['a line break', { 'x-a': 'b\r\nx-hidden: 1' }],
  ['a line feed alone', { 'x-a': 'b\nx-hidden: 1' }],
  ['a carriage return alone', { cookie: 'b\rx-hidden: 1' }],
  ['a zero byte', { 'x-a': 'b\0hidden' }],
  ['a colon in its name', { 'x-hidden: 1': 'a' }],
  ['a space in its name', { ' hidden': 'a' }],
  ['a name that is not ASCII', { 'hidden-\xe4': 'a' }],
])('a header with %s is dropped', async (_, fields) => {
  expect(await outcomeOf(fields)).toBe(200)
  expect(seen.map(({ rawHeaders }) => rawHeaders.join())).toEqual([
    expect.not.stringContaining('hidden'),
  ])
})

test.each([{}, { host: 'a' }, { ':authority': [], host: 'a' }, { 'content-length': '38' }])(
  'a request with %j and another as its body stays one request',
  async (fields) => {
    expect(await outcomeOf(fields)).toBe(200)
    expect(seen.map(({ url, headers }) => headers.host + url)).toEqual(['a/a'])
  },
)

test.each([
  ['a reset without an error', (socket) => socket.write(reset(0))],
  ['a cancellation', (socket) => socket.write(reset(8))],
  ['the end of the connection', (socket) => socket.end()],
])('an upload that stops at %s never looks complete', async (_, stop) => {
  const { socket } = await send(head(), frame(DATA, 0, 1, 'half'))
  await expect.poll(() => router.busy).toHaveLength(1)
  stop(socket)
  await expect.poll(() => router.busy).toEqual([])
  expect(seen).toEqual([])
})

test.each([
  ['many headers', { 'x-a': Array(100).fill('b') }, 431, 'more than 100 headers'],
  ['large cookies', { cookie: Array(5).fill('b'.repeat(4_000)) }, 431, 'delete the cookies'],
  ['an unknown expectation', { expect: 'more' }, 417, '100-continue'],
])('a request with %s is told why', async (_, headers, status, reason) => {
  const response = await responseOf((await openSession(origin)).request({ ...GET, ...headers }))
  expect(response).toMatchObject({ status, body: expect.stringContaining(reason) })
})

const streamIds = (count: number) => Array.from({ length: count }, (_, at) => 2 * at + 1)

test('a connection has at most 1,024 open requests', async () => {
  const { socket, outcome } = await send(...streamIds(1_030).map((id) => head({}, id)))
  expect(await outcome).toBe('reset')
  await expect.poll(() => router.traffic.traffic[1].underWay).toBe(1_024)
  socket.destroy()
  await expect.poll(() => router.busy).toEqual([])
})

test.each([
  ['cancels requests', {}, 8],
  ['cancels requests without a route', { ':path': '/other' }, 8],
  ['resets requests without an error', {}, 0],
])('a connection that only %s is sent away, and its open request ends', async (_, fields, code) => {
  warnings.length = 0
  const [first, ...others] = streamIds(3_000)
  const resets = others.flatMap((id) => [head(fields, id), reset(code, id)])
  const { socket, outcome } = await send(head({}, first), ...resets)
  // A reset that a packet's end separates from its request may come after the answer.
  if (fields[':path'] === undefined) expect(await outcome).toBe('goaway')
  await expect.poll(() => warnings).toEqual([expect.stringContaining('cancels too many')])
  socket.write(frame(DATA, END_STREAM, first, 'order'))
  await closed(socket)
  expect(seen).toHaveLength(1)
})
