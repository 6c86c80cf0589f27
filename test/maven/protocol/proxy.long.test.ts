import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Client, detailOf, hex, noise } from './client.ts'

const JAR = 'org/lib/lib/1.0/lib-1.0.jar'
const jar = noise(3_000_000, 'a jar of another server')

let upstream: Upstream
let server: Server
let client: Client

// A node remembers how its upstream has answered, so each test has its own.
beforeEach(async () => {
  upstream = await Upstream.start()
  const cwd = temporaryDirectory()
  const settings = `
    [repositories.central]
    type = "proxy"
    url = "${upstream.url}/"
    [repositories.public]
    type = "group"
    members = ["releases", "snapshots", "central"]`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  server = await startServer({ cwd })
  client = new Client(server)
})

afterEach(async () => {
  client.close()
  await server.stop()
  await upstream.close()
})

test('asks nobody before a client does', () => {
  expect(upstream.requests).toEqual([])
})

test('fetches a jar once for 64 clients, and serves it when the remote is gone', async () => {
  upstream.answer(JAR, { body: jar, headers: { 'X-Checksum-SHA1': hex('sha1', jar) } })
  const answers = await Promise.all(Array.from({ length: 64 }, () => client.get(`public/${JAR}`)))
  for (const { status, body } of answers) {
    expect(status).toBe(200)
    expect(body.equals(jar)).toBe(true)
  }
  expect(upstream.requests.map(({ path }) => path)).toEqual([JAR])
  upstream.answer(JAR, { fault: 'no-answer' })
  const again = await client.get(`central/${JAR}`, { Range: 'bytes=10-19' })
  expect(again).toMatchObject({ status: 206, body: jar.subarray(10, 20) })
  expect(again.headers['cache-control']).toContain('immutable')
  expect((await client.get(`public/${JAR}.sha256`)).body.toString()).toBe(hex('sha256', jar))
  expect(upstream.requests).toHaveLength(1)
  const metrics = (await client.send('GET', '/metrics')).body.toString()
  expect(metrics).toContain(
    'aether_remote_requests_total{repository="central",outcome="taken"} 1\n',
  )
})

test('lists what is here without asking', async () => {
  upstream.answer(JAR, { body: jar, headers: { 'X-Checksum-SHA1': hex('sha1', jar) } })
  await client.get(`public/${JAR}`)
  const before = upstream.requests.length
  // The client has the file a moment before it is recorded.
  const listing = async () => (await client.get('central/org/lib/lib/1.0/')).body.toString()
  await expect.poll(listing).toContain('lib-1.0.jar')
  expect((await client.get('public/org/lib/lib/')).status).toBe(200)
  expect(upstream.requests.length).toBe(before)
})

test.each([
  [404, 404],
  [500, 503],
  [401, 403],
  [403, 503],
])('a remote that answers %i causes a %i', async (status, expected) => {
  const path = `org/lib/of-${status}/1.0/of-${status}-1.0.pom`
  upstream.answer(path, { status, headers: { 'Retry-After': '30' } })
  const answer = await client.get(`public/${path}`)
  expect(answer.status).toBe(expected)
  if (expected === 503) expect(Number(answer.headers['retry-after'])).toBeGreaterThanOrEqual(5)
  if (expected !== 404) expect(detailOf(answer)).toContain(upstream.url)
})

test('takes no deploys for another server', async () => {
  const answer = await client.put(`central/${JAR}`, 'mine')
  expect(answer.status).toBe(405)
  expect(detailOf(answer)).toMatch(/\breleases\b/)
})

test('takes a file of that server from an administrator who has it already', async () => {
  const path = 'org/lib/known/1.0/known-1.0.jar'
  const claim = { 'Aether-Origin': upstream.url, 'X-Checksum-SHA1': hex('sha1', jar) }
  expect((await client.put(`central/${path}`, jar, claim)).status).toBe(401)
  const headers = { ...claim, Authorization: `Bearer ${server.token}` }
  expect((await client.put(`central/${path}`, jar, headers)).status).toBe(201)
  expect((await client.put(`central/${path}`, jar, headers)).status).toBe(200)
  expect((await client.get(`public/${path}`)).body.equals(jar)).toBe(true)
  const wrong = { ...headers, 'X-Checksum-SHA1': hex('sha1', 'another') }
  const answer = await client.put('central/org/lib/known/1.1/known-1.1.jar', jar, wrong)
  expect(answer.status).toBe(400)
  expect(upstream.requests.some((request) => request.path.includes('known'))).toBe(false)
})
