/** Every wait for a remote ends. Long deadlines pass in virtual time, over real connections. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { HttpRemotes } from '../../src/outbound/remotes/remotes.ts'

const MINUTE_MS = 60_000
const LONG_BODY = 'HTTP/1.1 200 OK\r\nContent-Length: 100000000\r\n\r\na'
const TIMED_OUT = { ok: false, error: { reason: expect.stringMatching(/timeout/i) } }

afterEach(() => {
  vi.useRealTimers()
})

function useVirtualTime() {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
}

/** A server that answers the first bytes of each connection with `text`, and then stays silent. */
async function serverThatSays(text: string) {
  const sockets: Socket[] = []
  const asked = Promise.withResolvers<Socket>()
  const closed = Promise.withResolvers()
  const server = createServer((socket) => {
    sockets.push(socket)
    socket.on('error', () => {}).on('close', closed.resolve)
    socket.once('data', () => socket.write(text, () => asked.resolve(socket)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { host, url: `http://${host}`, asked: asked.promise, closed: closed.promise }
}

test.each([
  ['leaves CONNECT unanswered', 'http', ''],
  ['stops in its answer to CONNECT', 'http', 'HTTP/1.1 200'],
  ['opens a tunnel in which no handshake follows', 'http', 'HTTP/1.1 200 OK\r\n\r\n'],
  ['leaves its own handshake unanswered', 'https', ''],
])('gives up on an HTTP proxy that %s, and closes the connection', async (_, scheme, text) => {
  const { host, closed } = await serverThatSays(text)
  const remote = {
    url: `https://${host}`,
    httpProxy: `${scheme}://me:secret@${host}`,
    timeoutMs: 100,
  }
  const answered = await new HttpRemotes('1').get(remote, 'a')
  expect(answered).toMatchObject(TIMED_OUT)
  expect(answered.error.reason).not.toContain('secret')
  await closed
})

test('closes the connection to an HTTP proxy that refuses the tunnel', async () => {
  const { host, url, closed } = await serverThatSays('HTTP/1.1 407 Who\r\n\r\n')
  const answered = await new HttpRemotes('1').get({ url: `https://${host}`, httpProxy: url }, 'a')
  expect(answered.error.reason).toContain('407')
  await closed
})

test.each([
  [403, 'denied'],
  [503, 'unreachable'],
])("the cause of an HTTP proxy's %i for the tunnel is %s", async (status, cause) => {
  const { host, url } = await serverThatSays(`HTTP/1.1 ${status} No\r\n\r\n`)
  const answered = await new HttpRemotes('1').get({ url: `https://${host}`, httpProxy: url }, 'a')
  expect(answered.error.cause).toBe(cause)
})

test.each([
  ['a handshake', 'https', ''],
  ['the rest of a head', 'http', 'HTTP/1.1 200 OK\r\n'],
])('gives up waiting for %s', async (_, scheme, text) => {
  const { host, asked, closed } = await serverThatSays(text)
  useVirtualTime()
  const answered = new HttpRemotes('1').get({ url: `${scheme}://${host}` }, 'a')
  await asked
  await vi.advanceTimersByTimeAsync(11_000)
  expect(await answered).toMatchObject(TIMED_OUT)
  await closed
})

test('gives up waiting for a free connection, and goes on when there is one', async () => {
  const { url } = await serverThatSays(LONG_BODY)
  useVirtualTime()
  const remotes = new HttpRemotes('1')
  const busy = await Promise.all(Array.from({ length: 48 }, () => remotes.get({ url }, 'a')))
  const queued = remotes.get({ url }, 'b')
  await new Promise(setImmediate)
  await vi.advanceTimersByTimeAsync(3 * MINUTE_MS)
  expect((await queued).error.reason).toContain('waiting for a free connection')
  for await (const _ of busy[0].value.body) break
  expect(await remotes.get({ url }, 'c')).toMatchObject({ value: { status: 200 } })
})

test('waiting for a free connection to an HTTP proxy is a timeout too', async () => {
  const { url } = await serverThatSays(LONG_BODY)
  useVirtualTime()
  const remotes = new HttpRemotes('1')
  const remote = { url, httpProxy: url }
  await Promise.all(Array.from({ length: 48 }, () => remotes.get(remote, 'a')))
  const queued = remotes.get(remote, 'b')
  await new Promise(setImmediate)
  await vi.advanceTimersByTimeAsync(3 * MINUTE_MS)
  expect((await queued).error.cause).toBe('timeout')
})

/** Reads a body of which `bytes` arrive each minute, for half an hour. */
async function readSlowBody(bytes: number) {
  const { url, asked } = await serverThatSays(LONG_BODY)
  useVirtualTime()
  const { value } = await new HttpRemotes('1').get({ url }, 'a')
  const socket = await asked
  const pieces = value.body[Symbol.asyncIterator]()
  await pieces.next()
  for (let minute = 0; minute < 30; minute++) {
    const next = pieces.next()
    vi.advanceTimersByTime(MINUTE_MS)
    socket.write(Buffer.alloc(bytes))
    await next
  }
}

test('gives up on a body that only drips', async () => {
  await expect(readSlowBody(10)).rejects.toMatchObject({ code: 'ETIMEDOUT' })
})

test('waits for a body that is slow but advances', async () => {
  await expect(readSlowBody(10_000)).resolves.toBeUndefined()
})

test('closes the connection of a discarded body that does not end', async () => {
  const { url, closed } = await serverThatSays(LONG_BODY)
  useVirtualTime()
  const { value } = await new HttpRemotes('1').get({ url, timeoutMs: 10 * MINUTE_MS }, 'a')
  value.discard()
  vi.advanceTimersByTime(MINUTE_MS)
  await expect(closed).resolves.toBeDefined()
})

test('fails a body without a length when its connection is reset', async () => {
  const { url, asked } = await serverThatSays('HTTP/1.1 200 OK\r\n\r\nhalf')
  const { value } = await new HttpRemotes('1').get({ url }, 'a')
  const socket = await asked
  socket.resetAndDestroy()
  await expect(Array.fromAsync(value.body)).rejects.toThrow(/ECONNRESET/)
})
