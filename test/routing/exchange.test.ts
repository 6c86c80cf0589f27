import { once } from 'node:events'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, describe, expect, test } from 'vitest'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

const MIB = 1_024 * 1_024
const upload = (lines: string) => `POST /shop/ HTTP/1.1\r\nHost: a\r\n${lines}\r\n\r\n`

describe('a body', () => {
  test('is sent when the program wants it', async () => {
    const program = await place.program((request, response) => {
      request.pipe(response)
    })
    const { port } = await place.router(program)
    const small = place.client(port, upload('Content-Length: 3\r\nExpect: 100-continue'))
    await small.until('100 Continue\r\n\r\n')
    small.socket.write('abc')
    expect(await small.until('abc')).toMatch(/^HTTP\/1.1 100 Continue\r\n\r\nHTTP\/1.1 200 OK\r\n/)
  })

  test('is not asked for when the program refuses it by its head', async () => {
    const program = await place.rawProgram((_, socket) =>
      socket.write('HTTP/1.1 413 Too large\r\nContent-Length: 0\r\n\r\n'),
    )
    const { port } = await place.router(program)
    const client = place.client(port, upload('Content-Length: 99\r\nExpect: 100-continue'))
    expect(await client.ended()).toMatch(/^HTTP\/1.1 413 Too large\r\n/)
  })

  test('may still be on its way when the answer comes, which arrives all the same', async () => {
    const program = await place.program((_, response) => {
      response.writeHead(413).end('too large')
    })
    const { port } = await place.router(program)
    const client = place.client(port, upload(`Content-Length: ${64 * MIB}`))
    for (let sent = 0; sent < 64; sent++) {
      if (!client.socket.write(Buffer.alloc(MIB))) await once(client.socket, 'drain')
    }
    expect(await client.until('too large')).toMatch(/^HTTP\/1.1 413 /)
    // The connection is good for another one.
    client.socket.write(upload('Content-Length: 0'))
    expect(await client.until('too large')).toMatch(/too large/)
  })

  test('waits in the client when the program is slow, and in the program when the client is', async () => {
    let written = 0
    const program = await place.program((request, response) => {
      if (request.method === 'POST') return
      const pour = () => {
        while (response.write(Buffer.alloc(MIB))) written++
        written++
        response.once('drain', pour)
      }
      pour()
    })
    const { port } = await place.router(program)
    const reader = place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n')
    await reader.until('200 OK')
    reader.socket.pause()
    const writer = place.client(port, upload(`Content-Length: ${1_024 * MIB}`))
    let sent = 0
    while (sent < 1_024) {
      const hasRoom = writer.socket.write(Buffer.alloc(MIB))
      sent++
      if (hasRoom) continue
      const drained = once(writer.socket, 'drain').then(() => true)
      if (!(await Promise.race([drained, sleep(300)]))) break
    }
    // What the system keeps for sockets.
    expect(sent).toBeLessThan(50)
    expect(written).toBeLessThan(50)
  })
})

describe('an answer', () => {
  test('may be preceded by hints', async () => {
    const program = await place.program((_, response) => {
      response.writeEarlyHints({ link: '</a.css>; rel=preload' })
      response.end('page')
    })
    const { port } = await place.router(program)
    const client = place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n')
    expect(await client.until('page')).toMatch(
      /^HTTP\/1.1 103 .*\r\nLink: .*\r\n\r\nHTTP\/1.1 200 /i,
    )
    const old = place.client(port, 'GET /shop/ HTTP/1.0\r\n\r\n')
    expect(await old.ended()).toMatch(/^HTTP\/1.1 200 [\s\S]*\r\n\r\npage$/)
  })

  test('arrives piece by piece, as events do', async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const program = await place.program(async (_, response) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders()
      await promise
      response.write('data: 1\n\n')
    })
    const { port } = await place.router(program)
    const client = place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n')
    await client.until('text/event-stream')
    resolve()
    await client.until('data: 1')
  })

  test.each([
    ['in HTTP/1.0', 'HTTP/1.0 200 OK\r\n\r\nall', /\r\n\r\n3\r\nall\r\n0\r\n\r\n$/],
    [
      'with one length twice',
      'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 3\r\n\r\nall',
      /\r\n\r\nall$/,
    ],
    [
      'with its encoding twice, as Java proxies send it',
      `HTTP/1.1 200 OK\r\n${'Transfer-Encoding: chunked\r\n'.repeat(2)}\r\n3 \r\nall\r\n0\r\n\r\n`,
      /\r\n\r\n3\r\nall\r\n0\r\n\r\n$/,
    ],
    [
      'with a file name in UTF-8',
      'HTTP/1.1 200 OK\r\nContent-Disposition: inline; filename=voil\xc3\xa0\r\n\r\n',
      /filename=voil\xc3\xa0\r\n/,
    ],
    [
      'with two lengths',
      'HTTP/1.1 200 OK\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\nall',
      /^HTTP\/1.1 502 /,
    ],
    [
      'with a byte that no header may have',
      'HTTP/1.1 200 OK\r\nX-A: a\0\r\nContent-Length: 0\r\n\r\n',
      /^HTTP\/1.1 502 /,
    ],
    [
      'with a status that is none',
      'HTTP/1.1 042 OK\r\nContent-Length: 0\r\n\r\n',
      /^HTTP\/1.1 502 /,
    ],
    ['with an endless head', `HTTP/1.1 200 OK\r\nX-A: ${'a'.repeat(100_000)}`, /^HTTP\/1.1 502 /],
  ])('%s is understood or refused', async (_, text, expected) => {
    const program = await place.rawProgram((_, socket) => socket.end(text, 'latin1'))
    const { port } = await place.router(program)
    const client = place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n')
    expect(await client.ended()).toMatch(expected)
  })
})

test.each(['HTTP/1.1 200 OK\nContent-Length: 0\n\n', '220 mail.test ready\r\n'])(
  'a program that says %j and waits is a bad gateway at once',
  async (text) => {
    const { port } = await place.router(await place.rawProgram((_, socket) => socket.write(text)))
    await place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n').until('HTTP/1.1 502 ')
  },
)

test('a program that sends more after its answer loses the connection', async () => {
  const asked = Promise.withResolvers<Socket>()
  const program = await place.rawProgram((_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nall')
    asked.resolve(socket)
  })
  const { port } = await place.router(program)
  const get = () => place.client(port, 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n').until('all')
  await get()
  await new Promise((resolve) => asked.promise.then((socket) => socket.write('!', resolve)))
  expect(await get()).toMatch(/^HTTP\/1.1 200 .*all$/s)
})

describe('when a connection is closed without an answer', () => {
  test.each([
    ['GET', 2],
    ['POST', 1],
  ])('%s is sent %i times at most', async (method, times) => {
    let count = 0
    const program = await place.rawProgram((received, socket) => {
      count++
      if (!received.includes(`${method} `))
        socket.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n')
      else socket.end()
    })
    const { port } = await place.router(program, program)
    // Leaves a connection that is kept.
    await place.client(port, 'HEAD /shop/ HTTP/1.1\r\nHost: a\r\n\r\n').until('200 OK')
    count = 0
    const client = place.client(port, `${method} /shop/ HTTP/1.1\r\nHost: a\r\n\r\n`)
    expect(await client.until('502')).toMatch(/closed the connection/)
    expect(count).toBe(times)
  })
})

test.each([
  ['while it waits', 'GET /shop/ HTTP/1.1\r\nHost: a\r\n\r\n'],
  ['while it sends', upload('Content-Length: 9')],
  ['while it reads', 'GET /shop/endless HTTP/1.1\r\nHost: a\r\n\r\n'],
])('a client that leaves %s takes its request with it', async (_, text) => {
  const { promise, resolve } = Promise.withResolvers<void>()
  const program = await place.program((request, response) => {
    response.on('close', resolve)
    response.write('first')
    const pour = () => void (response.write(Buffer.alloc(MIB)) || response.once('drain', pour))
    if (request.url === '/endless') pour()
  })
  const { port, router } = await place.router(program)
  const client = place.client(port, text)
  await client.until('first')
  expect(router.busy).toHaveLength(1)
  client.socket.destroy()
  await promise
  expect(router.busy).toHaveLength(0)
})

test('a connection whose last answer was more than the client could take at once serves the next', async () => {
  const body = 'a'.repeat(65_450)
  const chunks = `${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`
  let connections = 0
  const program = await place.rawProgram((received, socket) => {
    if (received.split('\r\n\r\n').length === 2) connections++
    socket.write(`HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`)
  })
  const { port } = await place.router(program)
  for (let count = 0; count < 3; count++) {
    const text = 'GET /shop/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'
    expect(await place.client(port, text).ended()).toContain(body)
  }
  expect(connections).toBe(1)
})
