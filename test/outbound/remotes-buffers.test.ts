import { randomBytes } from 'node:crypto'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { HttpRemotes } from '../../src/outbound/remotes/remotes.ts'

test('downloads on one connection arrive whole, and their socket buffers are freed', async () => {
  const content = randomBytes(1_000_000)
  await using server = createServer((_, response) => response.end(content))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const sockets = new Set()
  const received = []
  const watch = ({ request }) => {
    if (!sockets.has(request.socket)) request.socket.on('data', (chunk) => received.push(chunk))
    sockets.add(request.socket)
  }
  subscribe('http.client.response.finish', watch)
  onTestFinished(() => void unsubscribe('http.client.response.finish', watch))

  const remotes = new HttpRemotes('1', {})
  for (const path of ['a', 'b', 'c']) {
    const response = await remotes.get({ url: `http://127.0.0.1:${server.address().port}` }, path)
    expect((await buffer(response.value.body)).equals(content)).toBe(true)
  }
  expect(sockets.size).toBe(1)
  // A short read is a part of a buffer, which stays.
  const whole = received.filter((chunk) => chunk.length === chunk.buffer.byteLength)
  expect(new Set(whole.map(({ length }) => length))).toEqual(new Set([0]))
})
