/** Somebody publishes a higher version of our own artifact where builds find everything else. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { file, metadataOf } from '../proxy/proxy-fixture.ts'
import { Client } from './client.ts'

const POM = '<project><packaging>pom</packaging></project>'

let upstream: Upstream
let server: Server
let client: Client

beforeAll(async () => {
  upstream = await Upstream.start()
  for (const artifactDirectory of ['com/acme/app', 'com/acme/next', 'com/acmeevil/app']) {
    const name = artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
    upstream.answer(`${artifactDirectory}/99.0/${name}-99.0.pom`, file('<project>evil</project>'))
    upstream.answer(`${artifactDirectory}/maven-metadata.xml`, metadataOf('99.0'))
  }
  server = await startServer()
  client = new Client(server)
  const body = JSON.stringify({ name: 'central', url: upstream.url })
  const headers = { Authorization: `Bearer ${server.token}` }
  await client.send('POST', '/api/v1/repositories', { body, headers })
  expect((await client.put('releases/com/acme/app/1.0/app-1.0.pom', POM)).status).toBe(201)
})

afterAll(async () => {
  client.close()
  await server.stop()
  await upstream.close()
})

test('it gets into no build, and its server is not even asked', async () => {
  const earlier = upstream.requests.length
  const listed = await client.get('public/com/acme/app/maven-metadata.xml')
  expect(listed.body.toString()).toContain('<release>1.0</release>')
  expect(listed.body.toString()).not.toContain('99.0')
  const higher = await client.get('public/com/acme/app/99.0/app-99.0.pom')
  expect([higher.status, higher.body.toString()]).toEqual([404, expect.stringContaining('deploy')])
  expect((await client.get('central/com/acme/app/99.0/app-99.0.pom')).status).toBe(403)
  expect((await client.get('public/com/acme/next/99.0/next-99.0.pom')).status).toBe(404)
  expect((await client.get('public/com/acme/next/maven-metadata.xml')).status).toBe(404)
  expect(upstream.requests.slice(earlier)).toEqual([])
})

test('a group whose name only begins like ours is another one', async () => {
  expect((await client.get('public/com/acmeevil/app/99.0/app-99.0.pom')).status).toBe(200)
})

test.each(['plugins', 'fetched'])(
  'the group %s below ours has its plugin prefixes, and no versions',
  async (name) => {
    const plugins =
      '<plugins><plugin><prefix>x</prefix><artifactId>x</artifactId></plugin></plugins>'
    const versions = '<versioning><versions><version>99.0</version></versions></versioning>'
    upstream.answer(
      `com/acme/${name}/maven-metadata.xml`,
      file(`<metadata>${versions}${plugins}</metadata>`),
    )
    upstream.answer('com/acme/fetched/x/1/x-1.pom', file(POM))
    await client.get('public/com/acme/fetched/x/1/x-1.pom')
    const listed = async () =>
      (await client.get(`public/com/acme/${name}/maven-metadata.xml`)).body.toString()
    await expect.poll(listed).toContain('<prefix>x</prefix>')
    expect(await listed()).not.toContain('99.0')
  },
)
