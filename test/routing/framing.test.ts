import { afterAll, expect, test } from 'vitest'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

/** Where one request ends and the next one begins has to be the same for the router and for the program (RFC 9112 §11.2). */
const seen: string[] = []
const program = await place.rawProgram((received, socket) => {
  const [, body = ''] = received.split(/\r\n\r\n(.*)/s)
  const length = Number(/^content-length: (\d+)/im.exec(received)?.[1] ?? 0)
  const isChunked = /^transfer-encoding:/im.test(received)
  if (isChunked ? !body.endsWith('0\r\n\r\n') : body.length < length) return
  seen.push(received)
  socket.end('HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok')
})
const { port } = await place.router(program)

const HIDDEN = 'GET /shop/hidden HTTP/1.1\r\nHost: a\r\n\r\n'
const head = (...lines: string[]) =>
  ['POST /shop/a HTTP/1.1', 'Host: a', ...lines, '', ''].join('\r\n')
const get = (target: string, ...lines: string[]) =>
  [`GET ${target} HTTP/1.1`, 'Host: a', ...lines, '', ''].join('\r\n')
const chunked = (body: string) => head('Transfer-Encoding: chunked') + body

test.each([
  ['a length and chunks', `${head('Content-Length: 4', 'Transfer-Encoding: chunked')}0\r\n\r\n`],
  ['two lengths', `${head('Content-Length: 4', 'Content-Length: 0')}${HIDDEN}`],
  ['a list of lengths', `${head('Content-Length: 4, 4')}abcd`],
  ['a length with a sign', `${head('Content-Length: +4')}abcd`],
  ['an empty length', head('Content-Length:') + HIDDEN],
  ['a length beyond all numbers', `${head('Content-Length: 18446744073709551620')}abcd`],
  ['a space before the colon', `${head('Content-Length : 4')}abcd`],
  ['a line without a colon', `${head('Content-Length 4')}abcd`],
  ['an unknown encoding', `${head('Transfer-Encoding: xchunked')}0\r\n\r\n`],
  ['no encoding by name', head('Transfer-Encoding: identity') + HIDDEN],
  ['chunks that are not last', `${head('Transfer-Encoding: chunked, gzip')}0\r\n\r\n`],
  ['chunks twice', `${head('Transfer-Encoding: chunked', 'Transfer-Encoding: chunked')}0\r\n\r\n`],
  ['chunks in HTTP/1.0', chunked('0\r\n\r\n').replace('/1.1', '/1.0')],
  ['a folded header', `${head('X-A: b', ' Transfer-Encoding: chunked')}0\r\n\r\n`],
  ['a line feed alone', `${head('X-A: b\nTransfer-Encoding: chunked')}0\r\n\r\n`],
  ['a carriage return alone', `${head('X-A: b\rTransfer-Encoding: chunked')}0\r\n\r\n`],
  ['line feeds alone after chunks', chunked('4\nabcd\n0\n\n')],
  ['a zero byte in a header', head('X-A: b\0c')],
  ['a zero byte in the path', get('/shop/a\0b')],
  ['a name that is not ASCII', head('X-\xe4: a')],
  ['a path that is not ASCII', get('/shop/\xe4')],
  ['a space in the path', get('/shop/a HTTP/1.1 b')],
  ['a chunk with a wrong size', chunked('0x4\r\nabcd\r\n0\r\n\r\n')],
  ['a chunk beyond all numbers', chunked('10000000000000004\r\nabcd\r\n0\r\n\r\n')],
  ['a chunk longer than it says', chunked('2\r\nabcd\r\n0\r\n\r\n')],
  ['a length after its chunks', chunked(`0\r\nContent-Length: 38\r\n\r\n${HIDDEN}`)],
  ['two hosts', head('Host: b')],
  ['no host', 'GET /shop/a HTTP/1.1\r\n\r\n'],
  ['a host that is a list', HIDDEN.replace('Host: a', 'Host: a, b')],
  ['a host with a path', HIDDEN.replace('Host: a', 'Host: a/b')],
  ['a host with a user', get('http://a@b/shop/a')],
  ['another version', HIDDEN.replace('/1.1', '/2.0')],
  ['no version', 'GET /shop/hidden\r\n\r\n'],
  ['dots that only some programs see', get('/shop/..;a=b/hidden')],
])('a request with %s is refused, and no program gets it', async (_, text) => {
  seen.length = 0
  const answer = await place.client(port, text).until('"}')
  expect(answer).toMatch(/^HTTP\/1.1 400 .*"detail":"\w/s)
  expect(seen).toEqual([])
})

test('more headers than programs take are refused', async () => {
  seen.length = 0
  const many = head(...Array.from({ length: 100 }, () => 'X-A: b'))
  expect(await place.client(port, many).until('\r\n\r\n')).toMatch(/^HTTP\/1.1 431 /)
  const long = head(`X-A: ${'b'.repeat(16_384)}`)
  expect(await place.client(port, long).until('\r\n\r\n')).toMatch(/^HTTP\/1.1 431 /)
  expect(seen).toEqual([])
})

test.each([
  [
    'chunks with extensions and a trailer',
    `${head('Transfer-Encoding: Chunked', 'Trailer: X-A')}4;a=b\r\nabcd\r\n0\r\nX-A: b\r\n\r\n`,
    'POST /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: Chunked\r\n\r\n4\r\nabcd\r\n0\r\n\r\n',
  ],
  [
    'HTTP/1.0',
    'POST /shop/b HTTP/1.0\r\nConnection: keep-alive\r\nContent-Length: 4\r\n\r\nabcd',
    'POST /b HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\nabcd',
  ],
  [
    'a target with a host of its own',
    get('http://b/shop/c', 'Connection: content-length'),
    'GET /c HTTP/1.1\r\nHost: b\r\n\r\n',
  ],
  [
    'a request as its body',
    get('/shop/a', `Content-Length: ${HIDDEN.length}`) + HIDDEN,
    `GET /a HTTP/1.1\r\nHost: a\r\nContent-Length: ${HIDDEN.length}\r\n\r\n${HIDDEN}`,
  ],
  [
    'headers for this connection alone',
    get('/shop/a', 'Connection: X-A, host', 'Connection: x-b', 'X-A: 1', 'X-B: 2', 'Keep-Alive: 5'),
    'GET /a HTTP/1.1\r\nHost: a\r\n\r\n',
  ],
  [
    'names that some programs read as those of the router',
    get('/shop/a', 'X_Forwarded_For: 1', 'Aether_Call: a', 'Content_Length: 4', 'X_A: b'),
    'GET /a HTTP/1.1\r\nHost: a\r\nX_A: b\r\n\r\n',
  ],
  [
    'a value that is not ASCII',
    get('/shop/a', 'X-A: \xe4\xff'),
    'GET /a HTTP/1.1\r\nHost: a\r\nX-A: \xe4\xff\r\n\r\n',
  ],
  ['dots in its path', get('/shop/x/%2e%2E/../shop//./a'), 'GET //a HTTP/1.1\r\nHost: a\r\n\r\n'],
])('%s: the program gets what the router has understood', async (_, text, expected) => {
  seen.length = 0
  // The next one follows at once.
  const client = place.client(
    port,
    text + HIDDEN.replace('\r\n\r\n', '\r\nConnection: close\r\n\r\n'),
  )
  expect(await client.ended()).toMatch(/ok$/)
  const bare = seen.map((it) => it.replace(/X-(?:Forwarded|Real|Request)-.*\r\n/g, ''))
  const next = 'GET /hidden HTTP/1.1\r\nHost: a\r\n\r\n'
  expect(bare).toEqual([expected, next])
})

test('requests that come together reach the programs one by one, and are answered in order', async () => {
  seen.length = 0
  const all = ['1', '2', '3'].map((path) => get(`/shop/${path}`))
  const client = place.client(port, `${all.join('')}${get('/shop/4', 'Connection: close')}`)
  expect((await client.ended()).match(/HTTP\/1.1 200 OK/g)).toHaveLength(4)
  expect(seen.map((text) => text.slice(0, 6))).toEqual(['GET /1', 'GET /2', 'GET /3', 'GET /4'])
})
