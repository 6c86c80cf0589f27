import { once } from 'node:events'
import { connect, createServer } from 'node:http2'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { STREAM_WINDOW_BYTES, Uploads } from '../../../src/routing/http2/uploads.http.ts'

const MIB = 1_024 * 1_024

test('unread uploads wait at their limit, and continue when they are read', async () => {
  // As in the router, Node's own limit on a session's memory is far above this one.
  const settings = { initialWindowSize: STREAM_WINDOW_BYTES }
  const server = createServer({ settings, maxSessionMemory: 256 })
  const received = []
  server.on('session', (session) => {
    const uploads = new Uploads(session)
    session.on('stream', (stream, headers) => {
      received.push(stream)
      uploads.add({ stream, headers, fields: [] })
      stream.on('end', () => {
        uploads.delete(stream)
        stream.respond({ ':status': 204 })
      })
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = connect(`http://127.0.0.1:${server.address().port}`, { maxSessionMemory: 1_000 })
  onTestFinished(() => void client.close(() => server.close()))
  const bufferedMib = () => received.reduce((sum, it) => sum + it.readableLength, 0) / MIB
  const body = Buffer.alloc(STREAM_WINDOW_BYTES)

  // The second round shows that the window is restored more than once.
  for (let round = 0; round < 2; round++) {
    const sent = Array.from({ length: 256 }, () => client.request({ ':method': 'POST' }).end(body))
    await expect.poll(bufferedMib).toBeGreaterThan(64)
    await sleep(300)
    expect(bufferedMib()).toBeLessThan(96)
    for (const stream of received.splice(0)) stream.resume()
    await Promise.all(sent.map((stream) => finished(stream.resume())))
  }
})
