/** What builds and scripts that were written for Nexus or Artifactory get. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import type { Server } from '../../support/fixture/server.ts'
import { hex } from './client.ts'

const API = '/service/rest/v1'

let server: Server
let admin: Actor
let anonymous: Actor

beforeAll(async () => {
  ;({ server, admin, anonymous } = await startCompany())
  await admin.ok('repo add libs-release --type hosted')
})

afterAll(() => server.stop())

test.each([
  '/repository/Libs.Release',
  '/nexus/repository/libs-release',
  '/nexus/content/repositories/libs-release',
  '/content/groups/libs-release',
  '/nexus/service/local/repositories/libs-release/content',
  '/artifactory/Libs-Release',
  '/artifactory/list/libs-release',
  '/artifactory/libs-release;build.timestamp=17',
])('%s reads and deploys under the same rights', async (base) => {
  const path = `com/acme/app/1/app-1-${base.replace(/\W/g, '').toLowerCase()}.jar`
  expect((await anonymous.send('PUT', `${base}/${path}`, base)).status).toBe(401)
  expect((await admin.send('PUT', `${base}/${path}`, base)).status).toBe(201)
  expect((await admin.get(`libs-release/${path}`)).text).toBe(base)
  expect((await admin.get(`${base}/${path}`)).text).toBe(base)
  expect((await admin.get(`${base}/com/acme/`)).text).toContain('href="app/"')
  expect(await anonymous.status(`${base}/${path}`)).toBe(401)
})

test("an upload below /artifactory/ gets the JSON that JFrog's plugins read", async () => {
  await admin.ok('repo add frogs --type hosted')
  const path = '/com/acme/frog/1-SNAPSHOT/frog-1-SNAPSHOT.jar'
  const { status, text } = await admin.send('PUT', `/artifactory/frogs${path};build=7`, 'jar')
  expect([status, JSON.parse(text)]).toMatchObject([
    201,
    {
      repo: 'frogs',
      path: expect.stringMatching(/^\/com\/acme\/frog\/1-SNAPSHOT\/frog-1-[\d.]+-1\.jar$/),
      size: '3',
      checksums: { sha1: hex('sha1', 'jar'), sha256: hex('sha256', 'jar') },
    },
  ])
  const sum = await admin.send('PUT', `/artifactory/frogs${path}.sha1`, hex('sha1', 'jar'))
  expect(JSON.parse(sum.text)).toMatchObject({ checksums: {} })
  expect((await admin.send('PUT', `frogs${path}`, 'next')).text).toBe('')
})

test.each([
  ['PUT', 'build?project=shop', 'publishBuildInfo'],
  ['GET', 'system/version', '/health/ready'],
  ['POST', 'search/aql', '/service/rest/v1/search'],
  ['GET', 'storage/releases/com', '/service/rest/v1/assets'],
  ['POST', 'move/releases/com?to=/other', 'aether promote'],
  ['GET', 'security/users', 'GET, PUT and DELETE'],
])('%s /artifactory/api/%s names an alternative', async (method, path, alternative) => {
  const { status, text } = await admin.send(method, `/artifactory/api/${path}`)
  expect([status, text]).toEqual([404, expect.stringContaining(alternative)])
  expect((await anonymous.send(method, `/artifactory/api/${path}`)).status).toBe(401)
})

test('an archive that Artifactory would extract is rejected', async () => {
  const headers = { 'X-Explode-Archive': 'true' }
  const { status } = await admin.send('PUT', '/artifactory/releases/docs/a.zip', 'zip', headers)
  expect([status, await admin.status('releases/docs/a.zip')]).toEqual([400, 404])
})

test('old URLs lead to nothing but repositories and the interface of Nexus', async () => {
  expect(await admin.status(`/nexus${API}/status`)).toBe(200)
  for (const path of [
    '/nexus/api/v1/tokens',
    '/nexus/metrics',
    '/content/x',
    '/artifactory/no/a',
  ]) {
    expect(await admin.status(path), path).toBe(404)
  }
  expect(await admin.status('/artifactory/releases/%2e%2e%2finfra/a')).toBe(400)
})

test('the staging plugin for Maven learns of aether stage from the status', async () => {
  const answer = await fetch(`${server.url}/nexus/service/local/status`)
  expect(await answer.text()).toMatch(/<appName>[^<]*aether stage.*<editionShort>OSS</)
})

test.each(['/service/local/staging/profiles', `${API}/tags`])(
  'the staging plugins learn of aether stage at %s',
  async (path) => {
    const answer = await fetch(server.url + path)
    expect([answer.status, answer.statusText]).toEqual([400, expect.stringMatching(/aether stage/)])
  },
)

/** Calls `visit` for each item before the next page is asked for, as scripts do. */
async function list(actor: Actor, kind: string, repository: string, visit = async (_item) => {}) {
  const items = []
  for (let token = ''; token !== null;) {
    const query = `repository=${repository}&continuationToken=${token}`
    const page = JSON.parse((await actor.get(`${API}/${kind}?${query}`)).text)
    for (const item of page.items) await visit(item)
    items.push(...page.items)
    token = page.continuationToken
  }
  return items
}

test('a script that deletes while it pages misses nothing', async () => {
  await admin.ok('repo add many --type hosted')
  const all = ['g:a', 'g.a:b', 'g:a-b'].flatMap((name) =>
    Array.from({ length: 40 }, (_, version) => `${name}:${version}`),
  )
  await Promise.all(all.map((each) => admin.deploy(each, 'many')))
  await admin.send('PUT', 'many/g/a/notes.txt', 'outside the layout')
  const paths = (await list(admin, 'assets', 'many')).map(({ path }) => path)
  expect(paths.sort()).toEqual([...all.map((it) => `/${pomPath(it)}`), '/g/a/notes.txt'].sort())
  const deleted = await list(admin, 'components', 'many', async ({ id }) => {
    expect((await admin.send('DELETE', `${API}/components/${id}`)).status).toBe(204)
  })
  const names = deleted.map(({ group, name, version }) => `${group}:${name}:${version}`)
  expect(names.sort()).toEqual(all.sort())
  expect(await list(admin, 'assets', 'many')).toMatchObject([{ path: '/g/a/notes.txt' }])
  await admin.ok('trash restore g:a:7')
  expect(await admin.status(`many/${pomPath('g:a:7')}`)).toBe(200)
})

test('a component of a SNAPSHOT is one build, and an asset is one file', async () => {
  const file = (build: number, ending: string) =>
    `snapshots/g/s/1-SNAPSHOT/s-1-20240102.030405-${build}${ending}`
  const files = [file(1, '.jar'), file(1, '-sources.jar'), file(10, '.jar'), file(10, '.zip')]
  for (const path of files) await admin.send('PUT', path, path)
  const [first, second] = await list(admin, 'components', 'snapshots')
  expect(JSON.parse((await admin.get(`${API}/components/${first.id}`)).text)).toEqual(first)
  await admin.send('DELETE', `${API}/components/${first.id}`)
  await admin.send('DELETE', `${API}/assets/${second.assets[1].id}`)
  expect(await Promise.all(files.map((path) => admin.status(path)))).toEqual([404, 404, 200, 404])
  expect((await admin.send('DELETE', `${API}/components/${first.id}`)).status).toBe(404)
  const directory = Buffer.from('snapshots:g/s').toString('base64url')
  expect((await admin.send('DELETE', `${API}/assets/${directory}`)).status).toBe(404)
  const [asset] = await list(admin, 'assets', 'snapshots')
  expect(Date.parse(asset.lastDownloaded)).toBeGreaterThanOrEqual(Date.parse(asset.lastModified))
})

test('lists show only what may be read, and deleting needs its right', async () => {
  await admin.deploy('com.shop:cart:1')
  await admin.deploy('com.secret:vault:1')
  const shop = await admin.createToken('shop --role deploy --repository releases --group com.shop')
  expect(await list(shop, 'components', 'public')).toMatchObject([{ name: 'cart' }])
  for (const { id, name } of await list(admin, 'components', 'releases')) {
    expect(await shop.status(`${API}/components/${id}`)).toBe(name === 'cart' ? 200 : 404)
    expect((await shop.send('DELETE', `${API}/components/${id}`)).status).toBe(403)
  }
  expect(await admin.status(`${API}/assets?repository=releases&group=com.shop`)).toBe(400)
  expect(await admin.status(`${API}/assets?repository=releases&continuationToken=zz`)).toBe(400)
})
