import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { childrenOf, parseXml, textOf } from '../../../src/maven/model/xml.ts'
import { Actor, pomPath, startCompany } from '../../node/access/fixture.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { pomOf } from '../dependencies/poms.ts'
import { hex } from './client.ts'

const CATALOG = 'archetype-catalog.xml'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let upstream: Upstream

beforeAll(async () => {
  ;[company, upstream] = await Promise.all([startCompany(), Upstream.start()])
  admin = company.admin
})
afterAll(() => Promise.all([company.server.stop(), upstream.close()]))

async function deploy(repository: string, name: string, packaging = 'maven-archetype') {
  const path = `${repository}/${pomPath(name)}`
  const xml = '<description>Shops &amp; more</description>'
  await admin.send('PUT', path.replace(/pom$/, 'jar'), 'jar')
  expect((await admin.send('PUT', path, pomOf(name, { packaging, xml }))).status).toBe(201)
}

function catalogOf(...names: string[]): string {
  const entries = names.map((name) => {
    const [groupId, artifactId, version] = name.split(':')
    return `<archetype><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version></archetype>`
  })
  return `<archetype-catalog><archetypes>${entries.join('\n')}</archetypes></archetype-catalog>`
}

async function namesIn(repository: string, by = admin): Promise<string[]> {
  const { status, text } = await by.get(`${repository}/${CATALOG}`)
  expect(status, text).toBe(200)
  const options = { root: 'archetype-catalog', bytesMax: text.length * 2 }
  const [list] = childrenOf(parseXml(Buffer.from(text), options).value, 'archetypes')
  return list.children.map((entry) =>
    ['groupId', 'artifactId', 'version'].map((name) => textOf(entry, name)).join(':'),
  )
}

/** Adds a proxy whose upstream gives this reply for its catalog. */
async function addProxy(name: string, reply) {
  upstream.answer(`${name}/${CATALOG}`, reply)
  await admin.ok(`repo add ${name} --url ${upstream.url}/${name} --no-public`)
}

test('a hosted repository lists its archetypes, except blocked and deleted versions', async () => {
  await admin.ok('repo add templates --type hosted --no-public')
  await deploy('templates', 'com.first:library:1', 'jar')
  expect(await admin.status(`templates/${CATALOG}`)).toBe(404)
  await deploy('templates', 'com.first:web:0.9', 'jar')
  for (const version of ['10', '2', '3', '4']) await deploy('templates', `com.first:web:${version}`)
  await admin.ok('block com.first:web:3 --reason broken')
  expect((await admin.send('DELETE', 'templates/com/first/web/4/')).status).toBe(204)
  await expect.poll(() => namesIn('templates')).toEqual(['com.first:web:2', 'com.first:web:10'])
  expect((await admin.get(`templates/${CATALOG}`)).text).toContain('>Shops &amp; more<')
})

test('an uploaded catalog is extended by the hosted archetypes', async () => {
  await admin.ok('repo add curated --type hosted --no-public')
  const uploaded = catalogOf('org.elsewhere:app:1')
  await admin.send('PUT', `curated/${CATALOG}`, uploaded)
  expect((await admin.get(`curated/${CATALOG}`)).text).toBe(uploaded)
  await deploy('curated', 'com.second:web:1')
  await expect.poll(() => namesIn('curated')).toEqual(['com.second:web:1', 'org.elsewhere:app:1'])
})

describe('a group', () => {
  const many = Array.from({ length: 2_000 }, (_, version) => `org.öffentlich:app:${version}`)

  beforeAll(async () => {
    await deploy('releases', 'com.acme:web:1')
    await deploy('snapshots', 'com.acme:web:2-SNAPSHOT')
    await addProxy('large', { body: catalogOf(...many, 'com.acme:web:99') })
    await addProxy('vendor', { body: catalogOf(many[0], 'org.vendor:app:1') })
    await admin.ok('repo add cut --type hosted --no-public')
    const cut = catalogOf('org.cut:app:1', 'org.cut:app:2').slice(0, -60)
    await admin.send('PUT', `cut/${CATALOG}`, cut)
    await addProxy('down', { status: 500 })
    await admin.ok('repo add all --members releases,snapshots,down,large,vendor,cut')
    await vi.waitUntil(
      async () => (await admin.get(`all/${CATALOG}`)).text.includes('SNAPSHOT'),
      60_000,
    )
  })

  test('merges its members, and takes no upstream version of a hosted archetype', async () => {
    const hosted = ['com.acme:web:1', 'com.acme:web:2-SNAPSHOT']
    await expect
      .poll(() => namesIn('all'))
      .toEqual([...hosted, ...many, 'org.vendor:app:1', 'org.cut:app:1'])
  })

  test.each(['sha1', 'md5'])('has the %s of the merged catalog', async (algorithm) => {
    const { text } = await admin.get(`all/${CATALOG}`)
    expect((await admin.get(`all/${CATALOG}.${algorithm}`)).text).toBe(hex(algorithm, text))
  })

  test('leaves out the members that a token may not read', async () => {
    const reader = await admin.createToken('reader --role read --repository releases')
    await expect.poll(() => namesIn('all', reader)).toEqual(['com.acme:web:1'])
  })

  test('is not reported as missing by an export, since the site generates it', async () => {
    const recording = await admin.send('POST', '/api/v1/mirror/recordings', '{"site":"plant"}')
    const build = new Actor(admin.url, JSON.parse(recording.text).token)
    expect(await build.status(`public/${CATALOG}`)).toBe(200)
    expect(await build.status(`public/${pomPath('com.acme:web:1')}`)).toBe(200)
    expect((await admin.json(`mirror export --for plant -o ${admin.home}`)).gone).toEqual([])
  })

  test('is unavailable if its only catalog is', async () => {
    await admin.ok('repo add failing --members down')
    expect(await admin.status(`failing/${CATALOG}`)).toBe(503)
  })
})
