import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createTlsServer, get } from 'node:https'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { Digest } from '../../../src/base/ids.ts'
import type { BlobStore } from '../../../src/base/port.ts'
import type { Head } from '../../../src/maven/http/head.http.ts'
import { sendBytes, sendFile } from '../../../src/maven/http/response.http.ts'
import type { Exchange } from '../../../src/slice/index.ts'
import { openBlobs } from '../fixture.ts'

const blobs = await openBlobs()
afterAll(() => blobs.close())

/** More than the system takes of a connection that nobody reads. */
const SIZE_BYTES = 24 * 1_024 * 1_024

const CERTIFICATES = join(import.meta.dirname, '../../support/fixture/tls')

test('closes the readers of all answers on a connection that is cut, also of those that wait their turn', async () => {
  const put = await blobs.store.put(zeros())
  if (!put.ok) throw new Error(put.error.kind)
  const { digest } = put.value
  const readers = { opened: 0, closed: 0 }
  const counting = count(blobs.store, readers)
  const answers: Promise<unknown>[] = []
  const server = createServer((request, response) => {
    answers.push(sendFile(exchangeOf(request, response), headOf(digest), counting, digest))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  client.write('GET /1 HTTP/1.1\r\nHost: a\r\n\r\nGET /2 HTTP/1.1\r\nHost: a\r\n\r\n')
  await once(client, 'readable')
  await expect.poll(() => readers.opened).toBe(2)
  client.destroy()
  await expect.poll(() => readers.closed).toBe(2)
  await Promise.all(answers)
  server.close()
})

test.each(['memory', 'disk'])(
  'holds little for a client of TLS that takes nothing yet, and then sends it all from %s',
  async (from) => {
    const put = await blobs.store.put(zeros())
    if (!put.ok) throw new Error(put.error.kind)
    const { digest } = put.value
    const [cert, key] = ['pem', 'key'].map((kind) =>
      readFileSync(join(CERTIFICATES, `node.${kind}`)),
    )
    const head = headOf(digest)
    const sockets: Socket[] = []
    const server = createTlsServer({ cert, key }, (request, response) => {
      sockets.push(request.socket)
      const exchange = exchangeOf(request, response)
      if (from === 'memory') sendBytes(exchange, head, new Uint8Array(SIZE_BYTES))
      else void sendFile(exchange, head, blobs.store, digest)
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as AddressInfo
    const asked = get({ port, host: '127.0.0.1', rejectUnauthorized: false, agent: false })
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]
    const [socket] = sockets as [Socket]
    let sentBytes = -1
    await expect
      .poll(() => {
        const isStalled = socket.writableLength > 0 && socket.bytesWritten === sentBytes
        sentBytes = socket.bytesWritten
        return isStalled
      })
      .toBe(true)
    expect(socket.writableLength).toBeLessThan(200_000)
    let receivedBytes = 0
    for await (const piece of answer) receivedBytes += piece.length
    expect(receivedBytes).toBe(SIZE_BYTES)
    server.close()
  },
)

function headOf(digest: Digest): Head {
  const validators = { etag: digest, modifiedMs: 0, sizeBytes: SIZE_BYTES }
  return { fields: ['Content-Length', String(SIZE_BYTES)], validators }
}

function exchangeOf(request: IncomingMessage, response: ServerResponse): Exchange {
  const principal = { name: 'anonymous', isAnonymous: true, may: () => true }
  return { request, response, principal, requestId: '1', acceptBody() {}, refuse() {} }
}

async function* zeros(): AsyncGenerator<Uint8Array> {
  for (let sent = 0; sent < SIZE_BYTES; sent += 1_048_576) yield new Uint8Array(1_048_576)
}

/** The same store, which counts the readers that were opened and closed. */
function count(store: BlobStore, readers: { opened: number; closed: number }): BlobStore {
  return {
    put: (bytes, expected) => store.put(bytes, expected),
    release: (digest, reference) => store.release(digest, reference),
    stat: (digest) => store.stat(digest),
    cached: (digest) => store.cached(digest),
    pin: (digest) => store.pin(digest),
    async get(digest, range) {
      const opened = await store.get(digest, range)
      if (!opened.ok) return opened
      readers.opened += 1
      const reader = opened.value
      const close = () => {
        readers.closed += 1
        reader.close()
      }
      return { ok: true, value: { next: () => reader.next(), close } }
    },
  }
}
