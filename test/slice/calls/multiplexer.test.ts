import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { type AddressInfo, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import type { MultiplexedStream, Multiplexer } from '../../../src/slice/calls/multiplexer.tcp.ts'
import { connectMultiplexer } from '../../../src/slice/calls/multiplexer-connect.http.ts'
import { MultiplexerServer } from '../../../src/slice/calls/multiplexer-server.http.ts'

const MIB = 1_024 * 1_024
const GET = 'GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n'

const ends: (() => void)[] = []
afterEach(() => {
  for (const end of ends.splice(0)) end()
})

/** A server with a multiplexer to it. */
async function site(handle: RequestListener) {
  const server = createServer(handle)
  const multiplexers = new MultiplexerServer(server)
  server.on('upgrade', (_, socket: Socket, first) => multiplexers.accept(socket, first))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  let hasLeft = false
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const multiplexer = (await connectMultiplexer(address, () => {
    hasLeft = true
  })) as Multiplexer
  ends.push(() => {
    multiplexer.destroy()
    server.close()
  })
  const ask = (request: string): MultiplexedStream => {
    const stream = multiplexer.open()
    stream.write(request, 'latin1')
    return stream
  }
  return { server, multiplexers, multiplexer, ask, hasLeft: () => hasLeft }
}

test('many streams share one connection, and each is one to the server', async () => {
  const { server, ask } = await site((request, response) => {
    response.end(`${request.headers['x-a']} ${request.socket.remoteAddress} \u00fc\u20ac`)
  })
  const sockets = new Set()
  server.on('connection', (socket) => socket instanceof Socket && sockets.add(socket))
  const streams = Array.from({ length: 100 }, (_, at) =>
    ask(GET.replace('Host: a', `Host: a\r\nX-A: \xe4${at}`)),
  )
  const answers = await Promise.all(streams.map((stream) => text(stream)))
  for (const [at, answer] of answers.entries()) expect(answer).toContain(`ä${at} 127.0.0.1 ü€`)
  expect(sockets.size).toBe(0)
})

test('streams may begin to speak in another order than they were opened', async () => {
  const { multiplexer } = await site((_, response) => response.end('ok'))
  const streams = [multiplexer.open(), multiplexer.open()]
  for (const stream of streams.toReversed()) stream.write(GET, 'latin1')
  expect(await Promise.all(streams.map((stream) => text(stream)))).toEqual(
    streams.map(() => expect.stringMatching(/ok$/)),
  )
})

test('a stream that nobody reads waits, and holds up no other', async () => {
  let written = 0
  const { ask } = await site(async (request, response) => {
    if (request.method === 'POST') response.end(`${(await text(request)).length}`)
    else if (request.url === '/') response.end('ok')
    else {
      for (; written < 64; written++) {
        if (!response.write(Buffer.alloc(MIB))) await once(response, 'drain')
      }
      response.end()
    }
  })
  const large = ask(GET.replace('/', '/large'))
  for (let count = 0; count < 50; count++) expect(await text(ask(GET))).toMatch(/ok$/)
  expect(written).toBeLessThan(4)
  let bytes = 0
  large.on('data', (piece: Buffer) => {
    bytes += piece.length
  })
  await once(large, 'end')
  expect(bytes).toBeGreaterThan(64 * MIB)

  const upload = ask(
    GET.replace('GET', 'POST').replace('\r\n\r\n', `\r\nContent-Length: ${MIB}\r\n\r\n`),
  )
  upload.write(Buffer.alloc(MIB, 'a'))
  expect(await text(upload)).toMatch(/1048576$/)
})

test('a stream that one side cuts is cut for the other, and the multiplexer stays', async () => {
  const left = Promise.withResolvers<void>()
  const { ask, multiplexer } = await site((request, response) => {
    response.on('close', left.resolve)
    if (request.url === '/cut') request.socket.destroy()
    else if (request.url === '/') response.end('ok')
  })
  const cut = ask(GET.replace('/', '/cut'))
  await once(cut.resume(), 'close')
  const waiting = ask(GET.replace('/', '/wait'))
  await turn()
  waiting.destroy()
  await left.promise
  expect(await text(ask(GET))).toMatch(/ok$/)
  expect(multiplexer.isOpen).toBe(true)
})

test('a server that leaves answers what is under way, and its multiplexer ends', async () => {
  const { promise, resolve } = Promise.withResolvers<void>()
  const isAsked = Promise.withResolvers<void>()
  const { ask, multiplexers, server, multiplexer, hasLeft } = await site(async (_, response) => {
    isAsked.resolve()
    await promise
    response.end('late')
  })
  const answer = text(ask(GET))
  await isAsked.promise
  const closed = once(server.close(), 'close')
  multiplexers.leave()
  while (multiplexer.isOpen) await turn()
  expect(hasLeft()).toBe(true)
  resolve()
  expect(await answer).toMatch(/late$/)
  await closed
})
