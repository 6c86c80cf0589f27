import { zstdCompressSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { alertMessageOf } from '../../../../src/node/audit/webhook.ts'
import { startReceiver } from '../../../node/audit/receiver.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { pomOf, stemOf } from '../../search/on-nodes/fixture.ts'
import { packZip } from '../archive/fixture.ts'
import { propertiesOf } from '../contents/fixture.ts'
import { fileOf, indexed, openTestNode } from '../osv/fixture.ts'
import { affected, LOG4J, LOG4SHELL, record } from '../osv/osv.ts'

const FLAWED = `${LOG4J}:2.14.1`
const CLASSES = { 'org/apache/logging/log4j/core/Logger.class': '' }
const OWN = { 'com/acme/Main.class': '' }
const MALWARE = record('MAL-1', undefined, [affected('org.evil:evil', 'introduced 0')])
const TERMS = ['--reason', 'accepted', '--until', '9d']

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream

beforeEach(async () => {
  ;[node, upstream] = await Promise.all([openTestNode(), Upstream.start()])
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  await node.load(LOG4SHELL, MALWARE)
})

afterEach(() => Promise.all([node.close(), upstream.close()]))

async function deploy(name: string, files, needs = []) {
  for (const [ending, body] of Object.entries({ ...files, '.pom': pomOf(name, { needs }) })) {
    expect((await node.send('PUT', fileOf('releases', name, ending), body)).status).toBe(201)
  }
}

async function fetchJar(name: string, body = packZip({ name })) {
  upstream.answer(`${stemOf(name)}.jar`, { body })
  return (await node.send('GET', fileOf('central', name))).status
}

async function check(target: string, ...flags) {
  await indexed(node)
  const { stdout, exitCode } = await node.run(
    '--json',
    'advisories',
    'check',
    target,
    '--fail-on',
    'critical',
    ...flags,
  )
  return { ...JSON.parse(stdout), exitCode }
}

test('a match by file name is a probable finding, and a webhook names each release', async () => {
  const war = packZip({ 'WEB-INF/lib/log4j-core-2.13.0.jar': packZip(CLASSES) })
  for (const version of ['2.0', '1.9']) await deploy(`com.vendor:web:${version}`, { '.war': war })
  const hit = { component: `${LOG4J}:2.13.0`, isProbable: true }
  expect(await check('com.vendor:web:2.0')).toMatchObject({
    exitCode: 0,
    findings: [],
    probable: [hit],
  })
  expect(await check('com.vendor:web:2.0', '--strict')).toMatchObject({ exitCode: 1, failing: 1 })
  expect((await node.run('advisories', 'list', '--all')).stdout).toMatch(
    /log4j-core \(probable\) +2.13.0 →.*2 versions/,
  )

  const receiver = await startReceiver()
  const { secret } = await node.json('webhook', 'add', 'a', receiver.url, '--event', 'advisory')
  await node.load(
    LOG4SHELL,
    MALWARE,
    record('X-1', 'LOW', [affected(LOG4J, 'introduced 2.13.0', 'fixed 2.13.1')]),
  )
  await expect
    .poll(() => receiver.accepted(secret), { timeout: 30_000 })
    .toMatchObject([
      { data: { released: [hit, hit], releases: { 'com.vendor:web': ['1.9', '2.0'] } } },
    ])
})

test('a webhook names ten thousand releases, and counts those that it has no room for', () => {
  const dataOf = (length) => {
    const released = Array.from({ length }, (_, at) => ({
      artifact: `com.acme:a${at % 500}:1.${at}`,
    }))
    return JSON.parse(alertMessageOf({ events: ['advisory'] }, { running: [], released }, 0).body)
      .data
  }
  expect(dataOf(10_000).omittedReleases).toBe(0)
  const { releases, omittedReleases } = dataOf(20_000)
  expect(omittedReleases).toBeGreaterThan(0)
  expect(Object.values(releases).flat().length + omittedReleases).toBe(20_000)
})

test('unknown classes are a gap of all that pack or need them, and affected singles them out', async () => {
  const sdk = packZip({ ...OWN, ...CLASSES })
  await deploy('com.acme:logging:1', { '.jar': sdk })
  await deploy('com.acme:needs:1', {}, ['com.acme:logging:1'])
  await deploy('com.acme:packs:1', { '.war': packZip({ sdk }) })
  await deploy('com.acme:other:1', { '.jar': packZip({ 'org/apache/commons/A.class': '' }) })
  expect(await check('com.acme:needs:1', '--strict')).toMatchObject({
    exitCode: 1,
    worstGap: 'unidentified',
  })
  const { stdout } = await node.run('affected', 'CVE-2021-44228')
  expect(stdout.split("classes in the library's packages")[1].match(/^com.acme:\w+/gm)).toEqual([
    'com.acme:logging',
    'com.acme:needs',
    'com.acme:packs',
  ])
})

test('an aborted scan always fails a check, and the versions with gaps come worst first', async () => {
  await deploy('org.gap:cut:1', { '.jar': packZip(OWN).subarray(0, -5) })
  await deploy('org.gap:user:1', {}, ['org.gap:absent:1', 'org.gap:cut:1'])
  await deploy('org.gap:closed:1', { '.bin': zstdCompressSync('x') })
  const { exitCode, doubts } = await check('org.gap:user:1', '--allow-unchecked')
  expect([exitCode, doubts[0]]).toEqual([1, expect.stringContaining('scan was aborted')])
  expect(await check('org.gap:closed:1')).toMatchObject({ exitCode: 1, worstGap: 'unread' })
  expect((await check('org.gap:closed:1', '--allow-unchecked')).exitCode).toBe(0)
  const { versions } = await node.json('advisories', 'gaps', '--limit', '3')
  expect(versions.map((it) => `${it.worstGap} ${it.artifact}`)).toEqual([
    'aborted org.gap:user:1',
    'aborted org.gap:cut:1',
    'unread org.gap:closed:1',
  ])
  const { token } = await node.json('token', 'create', 'a', '--role', 'read', '--group', 'com.acme')
  expect((await node.runAs(token, 'advisories', 'gaps')).stdout).not.toContain('org.gap')
  await node.json('repo', 'add', 'approved', '--type', 'hosted')
  const promoted = await node.run(
    'promote',
    'org.gap:closed:1',
    '--from',
    'releases',
    '--to',
    'approved',
    '--dry-run',
  )
  expect(promoted.stderr).toContain('was not fully checked: closed.bin was not scanned')
})

test("a file's own checksum adds the name that advisories know", async () => {
  const jar = packZip({ ...CLASSES, build: '2.14.0' })
  await fetchJar(`${LOG4J}:2.14.0`, jar)
  await deploy('com.acme.thirdparty:logger:1', { '.jar': jar })
  await deploy('com.acme:consumer:1', {}, ['com.acme.thirdparty:logger:1'])
  for (const target of [
    'com.acme.thirdparty:logger:1',
    'com.acme:consumer:1',
    node.write('x.jar', jar),
  ]) {
    expect(await check(target), target).toMatchObject({ exitCode: 1, doubts: [] })
  }
})

test("only an upstream's copy of the same artifact overrules pom.properties", async () => {
  const failsAs = async (name, store) => {
    const jar = packZip({ ...propertiesOf(FLAWED), name })
    await store(name, jar)
    return (await check(node.write('a.war', packZip({ 'log4j-core.jar': jar })))).failing
  }
  expect(await failsAs(`${LOG4J}:2.17.0`, fetchJar)).toBe(0)
  expect(await failsAs('org.other:log4j-core:2.17.0', fetchJar)).toBe(1)
  expect(await failsAs(`${LOG4J}:2.17.1`, (name, jar) => deploy(name, { '.jar': jar }))).toBe(1)
  expect((await check(`${LOG4J}:2.17.1`)).failing).toBe(1)
})

test('a dismissal holds for a local file by its POM, by its checksum, or by --as', async () => {
  const shop = 'com.acme:shop:1'
  const shadow = {
    ...OWN,
    ...propertiesOf(FLAWED),
    'META-INF/maven/org.apache.logging.log4j/log4j-core/pom.xml': pomOf(FLAWED),
  }
  const shaded = {
    ...shadow,
    ...propertiesOf(shop),
    'META-INF/maven/com.acme/shop/pom.xml': pomOf(shop),
  }
  await node.json('advisories', 'dismiss', 'CVE-2021-44228', '--for', 'com.acme:shop', ...TERMS)
  const exitOf = async (files, name, ...flags) =>
    (await check(node.write(name, packZip(files)), '--allow-unchecked', ...flags)).exitCode
  for (const name of ['app.jar', 'with-log4j-core.jar'])
    expect(await exitOf(shaded, name), name).toBe(0)
  expect([await exitOf(shadow, 'app.jar'), await exitOf(shadow, 'app.jar', '--as', shop)]).toEqual([
    1, 0,
  ])
  await deploy(shop, { '-all.jar': packZip(shadow) })
  expect(await exitOf(shadow, 'app.jar')).toBe(0)
})

test('a jar of Spring Boot has no doubt', async () => {
  const tomcat = packZip({ 'org/apache/catalina/A.class': '', 'jakarta/servlet/B.class': '' })
  await fetchJar('org.apache.tomcat.embed:tomcat-embed-core:10.1.0', tomcat)
  const jar = packZip({
    'META-INF/MANIFEST.MF': 'Start-Class: com.exa\r\n mple.App\r\n',
    'org/springframework/boot/loader/Launcher.class': '',
    'BOOT-INF/classes/com/example/App.class': '',
    'BOOT-INF/lib/tomcat.jar': tomcat,
    'BOOT-INF/lib/spring-boot-jarmode-tools-3.3.5.jar': packZip({
      'org/springframework/boot/jarmode/C.class': '',
    }),
  })
  expect(await check(node.write('app.jar', jar), '--strict')).toMatchObject({
    exitCode: 0,
    doubts: [],
  })
})

test.each(['com.fasterxml.jackson.core', 'tools.jackson.core'])(
  'the number parser in the jar of %s is no doubt, unlike other relocated classes',
  async (group) => {
    const root = group.replaceAll('.', '/')
    const doubtsWith = async (relocated) => {
      const jar = packZip({
        ...propertiesOf(`${group}:jackson-core:1.0`),
        [`${root}/JsonParser.class`]: '',
        [`${root}/internal/shaded/${relocated}.class`]: '',
      })
      return (
        await check(node.write('app.jar', packZip({ 'BOOT-INF/lib/jackson-core-1.0.jar': jar })))
      ).doubts
    }
    expect(await doubtsWith('fdp/v1_0/FastDoubleSwar')).toEqual([])
    expect(await doubtsWith('okio/Buffer')).toHaveLength(1)
  },
)

test("reads Gradle's metadata, and says where Gradle may have chosen otherwise", async () => {
  const request = (name, more = {}) => {
    const [group, module, requires] = name.split(':')
    return { group, module, version: { requires }, ...more }
  }
  const moduleOf = (...dependencies) =>
    JSON.stringify({
      variants: [{ attributes: { 'org.gradle.usage': 'java-runtime' }, dependencies }],
    })
  const jar = packZip({ empty: '' })
  await deploy('g:lib:1', { '.jar': jar })
  await deploy('g:top:1', { '.jar': jar, '.module': moduleOf(request('g:extra:1')) }, ['g:lib:2'])
  let version = 0
  const built = async (module, needs = []) => {
    await deploy(`g:app:${++version}`, module && { '.module': module }, needs)
    return check(`g:app:${version}`)
  }
  expect((await built(moduleOf(request(FLAWED)))).failing).toBe(1)
  expect((await built(moduleOf(request('g:lib:1')), ['g:lib:1'])).doubts).toEqual([])
  expect((await built(undefined, ['g:lib:1', 'g:top:1'])).doubts).toEqual([])
  expect((await built('{')).doubts).toEqual(['its module metadata is damaged or too large'])
  const platform = request('g:bom:1', {
    attributes: { 'org.gradle.category': 'enforced-platform' },
  })
  expect((await built(moduleOf(platform), ['g:lib:1', 'g:top:1'])).doubts).toEqual([
    'Gradle uses g:bom:1 as an enforced platform, so Gradle and Maven may resolve different dependency versions',
    'Gradle may have resolved a dependency to g:lib:2, but Maven would resolve version 1',
    'Gradle also uses g:extra:1, which no POM declares',
  ])
})

test('the exemption that the preview offers keeps builds working, and hides no finding', async () => {
  await node.load(MALWARE, record('X-2', 'CRITICAL', [affected('org.old:old', 'introduced 0')]))
  const [used, unused, evil] = ['org.old:old:1', 'org.old:old:2', 'org.evil:evil:1']
  const statuses = (...names) => Promise.all(names.map((name) => fetchJar(name)))
  expect(await statuses(used, evil)).toEqual([200, 200])
  const refuse = ['repo', 'set', 'central', '--refuse', 'critical']
  const [offer] = /(?<=aether )advisories exempt .*/.exec(
    (await node.run(...refuse, '--dry-run')).stdout,
  )
  expect((await node.run(...offer.match(/'.*'|\S+/g))).stderr).toContain(
    `${evil} is malicious, so it was not exempted`,
  )
  await node.json('advisories', 'exempt', evil, ...TERMS)
  await node.json(...refuse)
  expect(await statuses(used, unused, evil)).toEqual([200, 403, 403])
  await deploy('com.acme:product:1', {}, [used])
  expect((await check('com.acme:product:1')).failing).toBe(1)
  expect((await node.run('advisories', 'exemptions')).stdout).toContain(used)
  await node.json('advisories', 'unexempt', used)
  expect(await statuses(used)).toEqual([403])
  expect((await node.run('advisories', 'exempt', LOG4J, ...TERMS)).stderr).toContain(
    'is not a single version',
  )
})

test('a library that the reader may not see counts as not read, also beside a lesser gap', async () => {
  await deploy('org.hidden:lib:1', { '.jar': packZip(propertiesOf(FLAWED)) })
  await deploy('org.team:app:1', { '.jar': packZip(CLASSES) }, ['org.hidden:lib:1'])
  await indexed(node)
  const { token } = await node.json('token', 'create', 'team', '--group', 'org.team')
  const { stdout } = await node.runAs(token, '--json', 'advisories', 'check', 'org.team:app:1')
  expect(JSON.parse(stdout)).toMatchObject({
    worstGap: 'unread',
    doubts: [
      expect.stringMatching(/^the POM .* do not have permission to read it/),
      expect.stringMatching(/^the jar .* do not have permission to read it/),
      expect.stringContaining('not identified'),
    ],
  })
})
