/** A remote repository in a cluster: one command for all nodes, one request for all clients. */
import { setTimeout } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { IMPOSSIBLE_PATH } from '../../src/maven/proxy/upstream-probe.ts'
import { hex } from '../maven/protocol/client.ts'
import { sendRequest } from '../support/fixture/cluster.ts'
import { NODES, sharedCluster } from '../support/fixture/shared-cluster.ts'
import { Upstream } from '../support/fixture/upstream.ts'

const POM = 'org/lib/lib/1.0/lib-1.0.pom'
const JAR = 'org/lib/lib/1.0/lib-1.0.jar'

const cluster = await sharedCluster()
cluster.node('n1').serveIsolated()

/** Each test has a repository of its own, in `public`, with a server of its own. */
let upstream: Upstream
let name: string

beforeEach(async () => {
  upstream = await Upstream.start()
  name = `remote${upstream.port}`
  // All have to be known to know remote repositories first.
  const addition = { method: 'POST', body: JSON.stringify({ name, url: upstream.url }) }
  await vi.waitFor(
    async () => expect((await ask('n1', '/api/v1/repositories', addition)).status).toBe(201),
    { timeout: 30_000, interval: 200 },
  )
  for (const id of NODES) await expect.poll(() => listedAt(id)).toContain(name)
  const listed = JSON.parse(await listedAt('n1')).repositories
  for (const earlier of listed.filter((each) => each.type === 'proxy' && each.name !== name)) {
    await ask('n1', `/api/v1/repositories/${earlier.name}`, { method: 'DELETE' })
    for (const id of NODES) await expect.poll(() => listedAt(id)).not.toContain(earlier.name)
  }
})

afterEach(() => upstream.close())

async function listedAt(id: string): Promise<string> {
  return (await ask(id, '/api/v1/repositories')).body
}

function ask(id: string, path: string, call = {}) {
  return sendRequest(`${cluster.node(id).origin}${path}`, {
    timeoutMs: 30_000,
    ...call,
    headers: cluster.credentials,
  })
}

test('what one node has fetched all nodes serve', async () => {
  const body = '<project/>'
  upstream.answer(POM, { body, headers: { 'X-Checksum-SHA1': hex('sha1', body) } })
  const take = async (id: string) =>
    expect(await ask(id, `/repository/public/${POM}`)).toMatchObject({ status: 200, body })
  await take('n2')
  // Its client has the file a moment before the other nodes know of it.
  const directory = `/repository/${name}/${POM.slice(0, POM.lastIndexOf('/') + 1)}`
  await vi.waitFor(async () => expect((await ask('n1', directory)).body).toContain('lib-1.0.pom'))
  for (const id of NODES) await take(id)
  expect(upstream.requests.map(({ path }) => path)).toEqual([POM])
  // Each node counts what it has given out itself, and any of them tells the sum.
  const { remotes, silent } = JSON.parse((await ask('n3', '/api/v1/mirror/remotes')).body)
  expect(remotes).toMatchObject([{ name, state: 'ok' }])
  expect({ served: remotes[0].hits + remotes[0].misses, silent }).toEqual({ served: 4, silent: [] })
})

test('what one node is told holds for all', async () => {
  const body = '<project/>'
  // What one node is told to forget all forget.
  const later = POM.replaceAll('1.0', '2.0')
  const statusAt = async (id: string) => (await ask(id, `/repository/public/${later}`)).status
  for (const id of NODES) expect(await statusAt(id)).toBe(404)
  upstream.answer(later, { body, headers: { 'X-Checksum-SHA1': hex('sha1', body) } })
  expect(await statusAt('n3')).toBe(404)
  const refreshed = await ask('n1', '/api/v1/artifacts/org.lib:lib/refresh', { method: 'POST' })
  expect(refreshed.status).toBe(200)
  await vi.waitFor(async () => expect(await statusAt('n3')).toBe(200), 10_000)

  // A repository that one node is told to add all have.
  const libs = { method: 'POST', body: JSON.stringify({ name: 'libs', type: 'hosted' }) }
  expect((await ask('n2', '/api/v1/repositories', libs)).status).toBe(201)
  const own = '/repository/libs/com/acme/app/1.0/app-1.0.pom'
  await vi.waitFor(
    async () => expect((await ask('n3', own, { method: 'PUT', body })).status).toBe(201),
    10_000,
  )
  expect((await ask('n1', own.replace('libs', 'public'))).status).toBe(200)
})

test('all nodes tell a missing file of a bucket from a ban', async () => {
  const at = (id: string, path: string) => ask(id, `/repository/${name}/${path}`)
  const archive = gzipSync(Buffer.alloc(1_024))
  upstream.answer('tool.tar.gz', { body: archive, headers: { 'Content-Encoding': 'gzip' } })
  for (const path of ['tool.tar.gz.sha1', 'tool.tar.gz.sha256', 'missing.zip', 'banned.zip']) {
    upstream.answer(path, { status: 403 })
  }
  upstream.answer(IMPOSSIBLE_PATH, { status: 403 })
  expect((await at('n1', 'tool.tar.gz.sha1')).body).toBe(hex('sha1', archive))
  for (const id of NODES) {
    await expect.poll(async () => (await at(id, 'tool.tar.gz')).status).toBe(200)
    expect((await at(id, 'missing.zip')).status).toBe(404)
  }

  // With a token 403 is a refusal, which the setting does not change while it is for all files.
  upstream.answer('tool.tar.gz', { status: 403 })
  const settings = { header: 'Private-Token', password: 'expired', notFoundStatuses: [403] }
  const change = { method: 'PATCH', body: JSON.stringify(settings) }
  expect((await ask('n1', `/api/v1/repositories/${name}`, change)).status).toBe(200)
  for (const id of NODES) {
    await expect.poll(() => listedAt(id)).toContain('Private-Token')
    expect((await at(id, 'banned.zip')).status).toBe(403)
    expect(upstream.requests.at(-1)?.headers['private-token']).toBe('expired')
  }
})

test('another node goes on when the one that fetches a file is killed', async () => {
  const jar = Buffer.alloc(2_000_000, 'a')
  const half = Promise.withResolvers<void>()
  const requests = () => upstream.requests.filter(({ path }) => path === JAR).length
  upstream.stream(JAR, (_, response) => {
    const headers = { 'Content-Length': jar.length, 'X-Checksum-SHA1': hex('sha1', jar) }
    response.writeHead(200, headers)
    if (requests() > 1) response.end(jar)
    else response.write(jar.subarray(0, jar.length / 2), () => half.resolve())
  })
  const first = ask('n3', `/repository/public/${JAR}`).catch(() => 'cut')
  await half.promise
  // By then it has told the others.
  await setTimeout(1_000)
  const second = ask('n2', `/repository/public/${JAR}`)
  await setTimeout(1_000)
  expect(requests()).toBe(1)
  await cluster.node('n3').kill()
  expect(await first).toBe('cut')
  expect(await second).toMatchObject({ status: 200, body: jar.toString() })
  expect(requests()).toBe(2)
})

test('without a quorum nobody is asked, since nobody knows what is our own', async () => {
  upstream.answer(POM, { body: '<project></project>' })
  // Its checksum is answered once the file is stored.
  expect((await ask('n1', `/repository/${name}/${POM}.sha1`)).status).toBe(200)
  for (const id of ['n2', 'n3']) await cluster.node(id).kill()
  const before = upstream.requests.length
  upstream.answer('org/new/new/1.0/new-1.0.pom', { body: '<project></project>' })
  const answer = await ask('n1', '/repository/public/org/new/new/1.0/new-1.0.pom')
  expect(answer.status).toBe(503)
  expect(upstream.requests).toHaveLength(before)
  expect((await ask('n1', `/repository/${name}/${POM}`)).status).toBe(200)
})
