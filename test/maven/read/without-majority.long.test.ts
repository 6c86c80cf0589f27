/** What three real nodes serve through a group, and what one of them serves with `serve_isolated`. */
import { afterAll, expect, test } from 'vitest'
import { sharedCluster } from '../../support/fixture/shared-cluster.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { clientOf } from '../advisories/osv/fixture.ts'
import { Client, hex, metadataNaming, noise } from '../protocol/client.ts'

const cluster = await sharedCluster()
cluster.node('n1').serveIsolated()
const upstream = await Upstream.start()
afterAll(() => upstream.close())

const jarOf = (name: string, sizeBytes: number) =>
  Buffer.concat([Buffer.from('PK\x03\x04'), noise(sizeBytes, name)])
const pathOf = (artifactId: string) => `org/lib/${artifactId}/1.0/${artifactId}-1.0.jar`

function publish(artifactId: string, sizeBytes: number): Buffer {
  const body = jarOf(artifactId, sizeBytes)
  upstream.answer(pathOf(artifactId), { body, headers: { 'X-Checksum-SHA1': hex('sha1', body) } })
  return body
}

test('a later member is served without a majority, and never once an earlier one has the path', async () => {
  const token = Object.values(cluster.credentials).join().replace('Bearer ', '')
  const admin = clientOf(() => cluster.node('n1').origin, token)
  const nodes = [...cluster.nodes.values()]
  const clients = nodes.map(
    ({ host, httpPort }) => new Client({ host, port: httpPort }, cluster.credentials),
  )
  const [n1, n2] = clients
  const sumsOf = (artifactId: string) =>
    Promise.all(
      clients.map(async (it) => hex('sha1', (await it.get(`public/${pathOf(artifactId)}`)).body)),
    )
  const everywhere = (body: Buffer) => clients.map(() => hex('sha1', body))
  await admin.json('repo', 'add', 'central', '--url', upstream.url)
  const addedS = Math.floor(Date.now() / 1_000)
  const files = { small: publish('small', 2_000), large: publish('large', 200_000) }
  for (const [name, body] of Object.entries({ ...files, patched: publish('patched', 2_000) })) {
    await expect.poll(() => sumsOf(name)).toEqual(everywhere(body))
  }

  const patched = jarOf('our own', 2_000)
  expect((await n2.put(`releases/${pathOf('patched')}`, patched)).status).toBe(201)
  expect(await sumsOf('patched')).toEqual(everywhere(patched))
  await n2.put('releases/org/lib/patched/maven-metadata.xml', metadataNaming('1.0'))
  expect(await sumsOf('patched')).toEqual(everywhere(patched))

  const lastBackfillS = async () => {
    const metrics = (await n1.send('GET', '/metrics')).body.toString()
    return Number(/^aether_job_last_success\w*\{name="location-backfill"\} (.*)/m.exec(metrics)[1])
  }
  await expect.poll(lastBackfillS).toBeGreaterThanOrEqual(addedS)
  await Promise.all(nodes.slice(1).map((node) => node.kill()))
  // This outlasts the read lease, during which an unconfirmed replica still waits for its primary.
  expect((await n1.get('public/org/lib/small/1.0/small-1.0-sources.jar')).status).toBe(503)
  for (const [name, body] of Object.entries({ ...files, patched })) {
    const path = `public/${pathOf(name)}`
    expect((await n1.get(path)).body.equals(body), name).toBe(true)
    expect((await n1.get(`${path}.sha1`)).body.toString()).toBe(hex('sha1', body))
    expect((await n1.get(`${path}.sha512`)).body.toString()).toBe(hex('sha512', body))
  }
  for (const client of clients) client.close()
})
