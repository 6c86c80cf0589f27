import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { get, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Client, hex, noise } from './client.ts'

const MIB = 1_024 * 1_024
const HELD_BACK = 16 * 1_024
const jar = noise(10 * MIB, 'a large jar')

let upstream: Upstream
let server: Server
let client: Client
let count = 0

beforeAll(async () => {
  upstream = await Upstream.start()
  const cwd = temporaryDirectory()
  const settings = `
    [repositories.central]
    type = "proxy"
    url = "${upstream.url}"
    [repositories.public]
    type = "group"
    members = ["releases", "snapshots", "central"]`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  server = await startServer({ cwd })
  client = new Client(server)
})

afterAll(async () => {
  client.close()
  await server.stop()
  await upstream.close()
})

/** A new jar at the other server, which sends each part when it is told to. */
function offer(sums: Record<string, string> = { 'X-Checksum-SHA1': hex('sha1', jar) }) {
  const name = `large-${++count}`
  const path = `org/lib/${name}/1.0/${name}-1.0.jar`
  const asked = Promise.withResolvers<ServerResponse>()
  upstream.stream(path, (_, response) => {
    response.writeHead(200, { 'Content-Length': jar.length, ETag: '"e"', ...sums })
    response.flushHeaders()
    asked.resolve(response)
  })
  let sentBytes = 0
  const send = async (upTo: number): Promise<void> => {
    const response = await asked.promise
    const part = jar.subarray(sentBytes, upTo)
    sentBytes = upTo
    if (!response.write(part)) await once(response, 'drain')
    if (upTo === jar.length) response.end()
  }
  const requests = () => upstream.requests.filter((request) => request.path.startsWith(path)).length
  return { path, send, requests, response: () => asked.promise }
}

/** A download that counts what has come, and reads on only while it is not paused. */
async function download(path: string, headers: Record<string, string> = {}) {
  const request = get(`${server.url}/repository/public/${path}`, { headers })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const parts: Buffer[] = []
  response.on('data', (part: Buffer) => parts.push(part))
  const ended = new Promise<Buffer | 'cut'>((resolve) => {
    response.on('end', () => resolve(Buffer.concat(parts))).on('error', () => resolve('cut'))
  })
  const has = async (bytes: number) => {
    while (parts.reduce((sum, { length }) => sum + length, 0) < bytes) await pause(5)
  }
  const received = () => parts.reduce((sum, { length }) => sum + length, 0)
  return { request, response, ended, has, received }
}

test('a large file reaches its clients while it arrives, but for the end', async () => {
  const { path, send, requests } = offer()
  const sending = send(100_000)
  const first = await download(path)
  expect(first.response.headers['content-length']).toBe(String(jar.length))
  expect(first.response.headers['x-checksum-sha1']).toBe(hex('sha1', jar))
  await sending
  await first.has(100_000)
  await send(6 * MIB)
  const late = await download(path)
  await Promise.all([first, late].map(({ has }) => has(6 * MIB)))
  await send(jar.length - 1)
  await first.has(jar.length - HELD_BACK)
  await pause(50)
  expect(first.received()).toBe(jar.length - HELD_BACK)
  await send(jar.length)
  for (const { ended } of [first, late]) expect(jar.equals((await ended) as Buffer)).toBe(true)
  expect(requests()).toBe(1)
  expect((await client.get(`public/${path}`)).body.equals(jar)).toBe(true)
  expect(requests()).toBe(1)
})

test('a client that reads slowly delays neither another one nor the storing', async () => {
  const { path, send, requests } = offer()
  const sending = send(jar.length)
  const slow = await download(path)
  slow.response.pause()
  const fast = await download(path)
  expect(jar.equals((await fast.ended) as Buffer)).toBe(true)
  await sending
  slow.response.resume()
  expect(jar.equals((await slow.ended) as Buffer)).toBe(true)
  expect(requests()).toBe(1)
})

test('a file with one wrong byte is cut before its end, and nothing is kept', async () => {
  const { path, requests } = offer()
  const wrong = Buffer.from(jar)
  wrong.writeUInt8(wrong.readUInt8(jar.length - 1) ^ 1, jar.length - 1)
  const headers = { 'X-Checksum-SHA1': hex('sha1', jar), 'Content-Length': jar.length }
  upstream.stream(path, (_, response) => {
    response.writeHead(200, headers).end(requests() === 1 ? wrong : jar)
  })
  const { ended, received } = await download(path)
  expect(await ended).toBe('cut')
  expect(received()).toBeLessThanOrEqual(jar.length - HELD_BACK)
  expect((await client.get(`public/${path}`)).body.equals(jar)).toBe(true)
  expect(requests()).toBe(2)
})

test('a file is fetched to its end when its client leaves', async () => {
  const { path, send, requests } = offer()
  const sending = send(5 * MIB)
  const { request, has } = await download(path)
  await sending
  await has(5 * MIB)
  request.destroy()
  await send(jar.length)
  expect((await client.get(`public/${path}`)).body.equals(jar)).toBe(true)
  expect(requests()).toBe(1)
})

test('HEAD and Range are answered while the file arrives', async () => {
  const { path, send, requests } = offer()
  const sending = send(MIB)
  const head = await client.head(`public/${path}`)
  expect(head).toMatchObject({ status: 200, headers: { 'content-length': String(jar.length) } })
  const part = await client.get(`public/${path}`, { Range: 'bytes=1000-1999' })
  expect(part).toMatchObject({ status: 206, body: jar.subarray(1_000, 2_000) })
  await sending
  const end = client.get(`public/${path}`, { Range: 'bytes=-10' })
  await send(jar.length)
  expect(await end).toMatchObject({ status: 206, body: jar.subarray(-10) })
  expect(requests()).toBe(1)
})

test('a download from the other server that breaks goes on where it was', async () => {
  const { path, send, response } = offer()
  const sending = send(5 * MIB)
  const { has, ended } = await download(path)
  await sending
  await has(5 * MIB)
  upstream.stream(path, ({ headers }, again) => {
    expect(headers).toMatchObject({ range: `bytes=${5 * MIB}-`, 'if-range': '"e"' })
    again.writeHead(206, { 'Content-Range': `bytes ${5 * MIB}-${jar.length - 1}/${jar.length}` })
    again.end(jar.subarray(5 * MIB))
  })
  ;(await response()).destroy()
  expect(jar.equals((await ended) as Buffer)).toBe(true)
})
