/** No client takes the process of the caches down, or more of its memory than its share. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { Circle } from '../replication/circle.ts'
import { Place, type RawClient, requestOf } from './place.ts'

const MB = 1_024 ** 2
const MEGABYTE = Buffer.alloc(MB, 'x')

const sockets: Socket[] = []
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy()
})

/** A client that reads nothing until it is told to. */
function deaf(port: number): Socket {
  const socket = connect(port, '127.0.0.1').on('error', () => {})
  sockets.push(socket)
  return socket
}

/** Reads until the reply to a PING has come; resolves with the number of bytes. */
async function readUntilPong(socket: Socket): Promise<number> {
  let bytes = 0
  let last = ''
  for await (const piece of socket) {
    bytes += piece.length
    last = (last + piece.subarray(-7)).slice(-7)
    if (last === '+PONG\r\n') break
  }
  return bytes
}

describe.each(['on the primary', 'through another node'])('%s', (where) => {
  let circle: Circle
  let port: number
  let client: RawClient

  beforeAll(async () => {
    circle = await new Circle().start('a', 'b')
    await circle.settled()
    const name = circle.holdersOf('default/0', 2)[where === 'on the primary' ? 0 : 1] ?? ''
    port = circle.members.get(name)?.port ?? 0
    client = circle.client(name)
    expect(await client.ask('set', 'large', MEGABYTE)).toBe('+OK')
  })
  afterAll(() => circle.end())

  test('requests wait while their client takes no replies', async () => {
    const slow = deaf(port)
    slow.write(`${'incr served\r\nget large\r\n'.repeat(200)}ping\r\n`)
    await expect.poll(() => client.ask('exists', 'served')).toBe(':1')
    await sleep(300)
    // What the system's buffers hold.
    expect(Number((await client.ask('incrby', 'served', '0')).slice(1))).toBeLessThan(100)
    expect(await readUntilPong(slow)).toBeGreaterThan(200 * MB)
  })

  test('a client may send a long pipeline before it reads', async () => {
    const batch = deaf(port)
    const requests = Array(40).fill(requestOf('getset', 'large', MEGABYTE))
    const all = Buffer.concat([...requests, requestOf('ping')])
    await new Promise((sent) => batch.write(all, sent))
    expect(await readUntilPong(batch)).toBeGreaterThan(40 * MB)
  })

  test('a subscriber that takes no messages is disconnected', async () => {
    deaf(port).write('subscribe news\r\n')
    await expect.poll(() => client.ask('publish', 'news', 'hello')).toBe(':1')
    let sent = 0
    while (sent < 150 && (await client.ask('publish', 'news', MEGABYTE)) === ':1') sent++
    expect(sent).toBeGreaterThan(30)
    expect(sent).toBeLessThan(150)
  })

  test('a value that is too large is refused in its turn, and fails its transaction', async () => {
    const large = requestOf('set', 'b', Buffer.alloc(17 * MB))
    expect(await client.ask('multi')).toBe('+OK')
    client.send(Buffer.concat([requestOf('set', 'a', '1'), large, requestOf('exec')]))
    expect(await client.reply()).toBe('+QUEUED')
    expect(await client.reply()).toMatch(/^-ERR .* 16 MB/)
    expect(await client.reply()).toMatch(/^-EXECABORT/)
  })

  test('what can be no name of a cache cannot be chosen', async () => {
    expect(await client.ask('select', 'shop/0')).toMatch(/^-ERR invalid DB index/)
  })
})

describe('one process', () => {
  const place = new Place()
  beforeAll(() => place.start())
  afterAll(() => place.end())

  test.each(['\r\n', '*0\r\n'])('passes over any number of %j', async (empty) => {
    const client = place.client()
    client.send(empty.repeat(100_000))
    expect(await client.ask('ping')).toBe('+PONG')
  })

  test('runs nothing that a page in a browser posts', async () => {
    const posted = { method: 'POST', body: 'set posted 1\r\n' }
    await expect(fetch(`http://127.0.0.1:${place.port}/`, posted)).rejects.toThrow()
    expect(await place.client().ask('exists', 'posted')).toBe(':0')
  })

  test('refuses a reply of gigabytes, and goes on', async () => {
    const client = place.client()
    await client.ask('set', 'large', MEGABYTE)
    const refusal = await client.ask('mget', ...Array(2_000).fill('large'))
    expect(refusal).toMatch(/^-ERR .* 128 MB/)
    expect(await client.ask('strlen', 'large')).toBe(`:${MB}`)
  })

  test('sees at once that a megabyte of digits is no number', async () => {
    const digits = `${'1'.repeat(MB - 1)}x`
    expect(await place.client().ask('incrbyfloat', 'sum', digits)).toMatch(/not a valid float/)
  })

  test('refuses a transaction without end', async () => {
    const client = place.client()
    await client.ask('multi')
    for (let count = 0; count < 127; count++) await client.ask('set', 'a', MEGABYTE)
    expect(await client.ask('set', 'a', MEGABYTE)).toMatch(/^-ERR .* 128 MB/)
    expect(await client.ask('exec')).toMatch(/^-EXECABORT/)
  })

  test('disconnects the client that takes most when all together take too much', async () => {
    const clients = [110, 80, 80].map((megabytes) => ({ megabytes, client: place.client() }))
    for (const { megabytes, client } of clients) {
      await client.ask('multi')
      for (let count = 0; count < megabytes; count++) await client.ask('set', 'a', MEGABYTE)
    }
    const closed = () => clients.map(({ client }) => client.socket.destroyed)
    await expect.poll(closed).toEqual([true, false, false])
    for (const { client } of clients) client.socket.destroy()
  })

  test('keeps nothing large for a client without a token', async () => {
    const closed = await new Place({ isOpen: false }).start()
    const stranger = closed.client()
    stranger.send(requestOf('set', 'a', MEGABYTE).subarray(0, -10))
    await once(stranger.socket, 'close').catch(() => {})
    expect(stranger.socket.destroyed).toBe(true)
    await closed.end()
  })
})
