import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type Actor, startCompany } from '../../../node/access/fixture.ts'
import type { Server } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { pomOf, publish, read, stemOf, zipOf } from '../../search/on-nodes/fixture.ts'
import { exportOf, affected as range, record } from '../osv/osv.ts'
import { affected, deployFiles, hostedWith, libraryOf, propertiesOf } from './fixture.ts'

let admin: Actor
let server: Server
let upstream: Upstream
let logJar: Buffer

const LOG = 'org.log:log-core:2.14.1'
const RANGE = 'org.log:log-core:[2.0,2.17.1)'
const WEB = 'org.web:web:5'
const LICENCE = '<licenses><license><name>Apache License, Version 2.0</name></license></licenses>'
const WAITING = { timeout: 30_000, interval: 200 }

const contentsOf = (actor: Actor, artifact: string, version: string) =>
  read(actor, `artifacts/${artifact}/versions/${version}/contents`)

beforeAll(async () => {
  upstream = await Upstream.start()
  ;({ admin, server } = await startCompany())
  await admin.ok(`repo add central --url ${upstream.url}`)
  logJar = await zipOf({ 'org/log/Logger.class': '' })
  const remote = {
    'org.log:parent:1': { more: `<packaging>pom</packaging>${LICENCE}` },
    [LOG]: { parent: 'org.log:parent:1' },
    'org.log:log-core:2.17.1': {},
    [WEB]: { needs: [LOG] },
  }
  for (const [name, options] of Object.entries(remote)) {
    upstream.answer(`${stemOf(name)}.pom`, { body: pomOf(name, options) })
    await admin.get(`public/${stemOf(name)}.pom`)
  }
  upstream.answer(`${stemOf(LOG)}.jar`, { body: logJar })
  for (const name of [WEB, 'org.log:log-core:2.17.1']) {
    upstream.answer(`${stemOf(name)}.jar`, { body: await zipOf({ about: name }) })
    await admin.get(`public/${stemOf(name)}.jar`)
  }
  await (await admin.createToken('ci --role read')).get(`public/${stemOf(LOG)}.jar`)
  await read(admin, 'search', { q: 'log' })

  for (const version of ['1.9', '1.10']) {
    await publish(admin, `com.acme:core:${version}`, { needs: [WEB] })
    await publish(admin, `com.acme:thin:${version}`, { needs: [`com.acme:core:${version}`] })
  }
  await publish(admin, 'com.acme:fixed:1', { needs: [WEB, 'org.log:log-core:2.17.1'] })
  await publish(admin, 'com.acme:tested:1', { needs: [`${LOG}:test`] })
  const deploy = (name: string, files, needs = []) =>
    deployFiles(admin, `com.acme:${name}:1`, {
      '.pom': pomOf(`com.acme:${name}:1`, { needs }),
      ...files,
    })
  await deploy('boot', { '.jar': await zipOf({ 'BOOT-INF/lib/renamed.jar': logJar }) }, [WEB])
  const war = await zipOf({ 'WEB-INF/lib/log-core-2.14.1.jar': await libraryOf(LOG) })
  await deploy('big', { '.ear': await zipOf({ 'web.war': war }) })
  await deploy('shaded', { '.jar': await zipOf(propertiesOf(LOG)) })
  await deploy('client', {}, ['com.acme:shaded:1'])
  await deploy('listed', {
    '-cyclonedx.json': `{"components":[{"purl":"pkg:maven/org.log/log-core@2.14.1"}]}`,
  })
  await deploy('odd', {
    '.jar': await zipOf({
      'lib/log-core-2.3.jar': await zipOf({ patched: '' }),
      'com/acme/Odd.class': '',
      'okio/Buffer.class': '',
    }),
  })
})

afterAll(async () => {
  await server.stop()
  await upstream.close()
})

describe('affected', () => {
  test('finds a library in each way that a version can have it', async () => {
    const all = await hostedWith(admin, `${RANGE} --repository releases`)
    expect(all).toEqual([
      'big 1: pom.properties big.ear > web.war > WEB-INF/lib/log-core-2.14.1.jar',
      'boot 1: checksum boot.jar > BOOT-INF/lib/renamed.jar',
      'client 1: pom.properties com.acme:shaded:1 > shaded.jar',
      `core 1.10,1.9: dependency ${WEB}`,
      'listed 1: sbom listed-cyclonedx.json',
      'odd 1: file-name odd.jar > lib/log-core-2.3.jar',
      'shaded 1: pom.properties shaded.jar',
      `thin 1.10,1.9: dependency com.acme:core:1.10 > ${WEB}`,
    ])
  })

  test('says who has downloaded it, and what is only partly known', async () => {
    const { downloads } = await affected(admin, RANGE)
    expect(downloads).toMatchObject([
      { library: LOG, downloads: 1, users: [{ name: 'ci' }, { name: 'admin' }] },
    ])
    const text = await admin.ok(`affected ${RANGE} --repository releases --limit 7`)
    expect(text).toContain(`(by checksum); required via ${WEB}`)
    expect(text).toContain('possibly in odd.jar → lib/log-core-2.3.jar')
    expect(text).toContain('1.10 (latest), 1.9')
    expect(text).toContain('Showing the first 7. See all: --limit 8')
    expect(text).toContain(
      'Only partly analysed: 1 of 12 hosted versions, for example com.acme:odd',
    )
  })

  test('takes a checksum, and refuses what names no library', async () => {
    expect(await hostedWith(admin, hash('sha1', logJar))).toEqual(await hostedWith(admin, LOG))
    expect((await admin.run('affected org.log:log-core:2.+')).stderr).toContain(
      'not a version or version range',
    )
    expect((await admin.run(`affected ${'0'.repeat(40)}`)).stderr).toContain('No stored file')
  })

  test('shows nothing that comes from POMs and records that the reader may not read', async () => {
    const reader = await admin.createToken('team --role read --repository releases')
    const { hosted, downloads, isLimited } = await affected(reader, LOG)
    expect(hosted.map((it) => it.artifactId)).toEqual(['big', 'client', 'listed', 'shaded'])
    expect({ downloads, isLimited }).toEqual({ downloads: [], isLimited: true })
    const thin = await contentsOf(reader, 'com.acme:thin', '1.9')
    expect(JSON.stringify(thin)).not.toContain('log-core')
    expect(thin.gaps).toEqual([
      '1 entry hidden because you do not have permission to read the POMs involved',
    ])
    const stranger = await admin.createToken('stranger --role read --group org.other')
    expect(await affected(stranger, LOG)).toMatchObject({ hosted: [], coverage: { versions: 0 } })
    expect((await stranger.run('sbom com.acme:thin:1.9')).stderr).toContain('was not found')
    const everything = await admin.createToken('all --role read')
    expect((await affected(everything, LOG)).downloads[0].users).toBeUndefined()
  })

  test('gives the answer of block, and is not blinded by a block', async () => {
    const before = await affected(admin, RANGE)
    const blocked = await admin.json(`block ${RANGE} --reason CVE`)
    await admin.ok('search --reindex')
    expect(await affected(admin, RANGE)).toEqual(before)
    await admin.ok(`unblock ${RANGE}`)
    expect(blocked.affected).toEqual(before)
  })
})

describe('contents', () => {
  test('have licences from the POMs and their parents', async () => {
    const { components } = await contentsOf(admin, 'com.acme:boot', '1')
    expect(components.map(({ artifactId, licenses }) => [artifactId, licenses])).toEqual([
      ['boot', []],
      ['log-core', [{ name: 'Apache License, Version 2.0', spdx: 'Apache-2.0' }]],
      ['web', []],
    ])
  })

  test('name the jars and classes that are not identified', async () => {
    const { unidentified } = await contentsOf(admin, 'com.acme:odd', '1')
    expect(unidentified.map(({ chain }) => chain.at(-1))).toEqual([
      'lib/log-core-2.3.jar',
      'classes in okio',
    ])
    const { exitCode, stdout, stderr } = await admin.run('sbom com.acme:odd:1')
    expect(exitCode).toBe(0)
    expect(JSON.parse(stdout).compositions[0].aggregate).toBe('incomplete')
    expect(stderr).toContain(
      'the list is incomplete: odd.jar → lib/log-core-2.3.jar is not identified',
    )
  })

  test('make an SBOM that fails if a dependency could not be read', async () => {
    const reader = await admin.createToken('sbom --role read --repository releases')
    const { exitCode, stdout, stderr } = await reader.run('sbom com.acme:thin:1.9')
    expect([exitCode, JSON.parse(stdout).compositions[0].aggregate]).toEqual([1, 'incomplete'])
    expect(stderr).toContain('add --allow-unchecked')
    await reader.ok('sbom com.acme:thin:1.9 --allow-unchecked')
  })

  test('make an SBOM with the tree of dependencies', async () => {
    const { metadata, components, dependencies } = JSON.parse(
      await admin.ok('sbom com.acme:core:1.9'),
    )
    const [own, web, log] = ['com.acme/core@1.9', 'org.web/web@5', 'org.log/log-core@2.14.1'].map(
      (name) => `pkg:maven/${name}`,
    )
    expect(metadata.component.purl).toBe(own)
    expect(JSON.parse(await admin.ok('sbom com.acme:big:1'))).toMatchObject({
      serialNumber: expect.stringMatching(/^urn:uuid:[\da-f-]{36}$/),
      metadata: { component: { purl: 'pkg:maven/com.acme/big@1?type=ear', hashes: { length: 2 } } },
    })
    expect(components[0]).toMatchObject({
      purl: log,
      licenses: [{ license: { id: 'Apache-2.0' } }],
    })
    expect(dependencies).toEqual([
      { ref: web, dependsOn: [log] },
      { ref: own, dependsOn: [web] },
    ])
  })
})

describe('with advisories', () => {
  beforeAll(async () => {
    const entries = [range('org.log:log-core', 'introduced 2.0', 'fixed 2.17.1')]
    const records = [record('GHSA-aaaa', 'CRITICAL', entries, { aliases: ['CVE-2021-1'] })]
    writeFileSync(join(admin.home, 'all.zip'), await exportOf(records))
    await admin.ok('advisories update all.zip')
  })

  test('affected gives the same answer for an alias as for its range', async () => {
    const { records, advisories, upgrades, ...answer } = await affected(admin, 'cve-2021-1')
    expect(answer).toEqual(await affected(admin, RANGE))
    expect(upgrades).toMatchObject([{ component: 'org.log:log-core:2.14.1', to: '2.17.1' }])
    const text = await admin.ok('affected CVE-2021-1')
    expect(text).toMatch(/^GHSA-aaaa, CVE-2021-1 \(critical\): Summary.*\n1 advisory from/s)
    expect((await admin.run('affected CVE-1999-1')).stderr).toContain(
      'Advisory CVE-1999-1 was not found',
    )
  })

  test('an SBOM has the findings, with the dismissals of its version', async () => {
    const why = '--reason unused --until 9d --justification vulnerable_code_not_in_execute_path'
    await admin.ok(`advisories dismiss CVE-2021-1 --for com.acme:core:1.9 ${why}`)
    const findingsOf = async (name) => JSON.parse(await admin.ok(`sbom ${name}`)).vulnerabilities
    expect(await findingsOf('com.acme:core:1.9')).toMatchObject([
      {
        id: 'GHSA-aaaa',
        ratings: [{ severity: 'critical' }],
        recommendation: 'Upgrade org.log:log-core to 2.17.1.',
        analysis: { state: 'not_affected', justification: 'code_not_reachable' },
        affects: [{ ref: 'pkg:maven/org.log/log-core@2.14.1' }],
      },
    ])
    expect((await findingsOf('com.acme:core:1.10'))[0].analysis).toBeUndefined()
    expect(await findingsOf('com.acme:fixed:1')).toEqual([])
  })
})

describe('the index', () => {
  // The other tests count the versions in `releases`.
  const repository = 'later'
  beforeAll(() => admin.ok('repo add later --type hosted'))

  test('follows what is fetched, deployed later and deleted, and tells no upstream of own names', async () => {
    const late = await zipOf({ late: '' })
    const remote = { 'org.far:top:1': { needs: ['org.far:deep:1'] }, 'org.far:deep:1': {} }
    for (const [name, options] of Object.entries(remote)) {
      upstream.answer(`${stemOf(name)}.pom`, { body: pomOf(name, options) })
      upstream.answer(`${stemOf(name)}.jar`, { body: await zipOf({ about: name }) })
      await admin.get(`public/${stemOf(name)}.jar`)
    }
    const needs = ['org.far:top:1', 'com.acme.secret:base:1']
    const files = { '-all.jar': await zipOf({ 'lib/late-1.jar': late }) }
    await publish(admin, 'com.acme:early:1', { repository, needs, files })
    const found = (target: string) => expect.poll(() => hostedWith(admin, target), WAITING)
    await found('org.far:deep').toEqual(['early 1: dependency org.far:top:1'])
    const gaps = async () => (await contentsOf(admin, 'com.acme:early', '1')).gaps
    await expect
      .poll(gaps, WAITING)
      .toEqual([
        'the POM of com.acme.secret:base:1 is not here',
        expect.stringContaining('the jar of com.acme.secret:base:1 is not here'),
      ])
    expect(upstream.requests.filter(({ path }) => path.includes('secret'))).toEqual([])

    await publish(admin, 'com.acme.secret:base:1', { repository, needs: ['com.acme:late:1'] })
    await deployFiles(
      admin,
      'com.acme:late:1',
      { '.jar': late, '.pom': pomOf('com.acme:late:1') },
      repository,
    )
    await found('com.acme:late').toContain('early 1: checksum early-all.jar > lib/late-1.jar')
    const incomplete = async () =>
      (await affected(admin, `${LOG} --repository later`)).coverage.incomplete
    await expect.poll(incomplete, WAITING).toBe(0)

    await admin.ok('delete com.acme:early:1 --repository later')
    expect(await hostedWith(admin, 'org.far:deep')).toEqual([])
  }, 90_000)

  test('asks an upstream only for groups that builds have fetched from it', async () => {
    const [unknown, known] = ['de.sister:billing:1', 'org.web:extra:1']
    for (const name of [unknown, known]) {
      upstream.answer(`${stemOf(name)}.pom`, { body: pomOf(name) })
    }
    await publish(admin, 'com.acme:invoices:1', { repository, needs: [unknown, known] })
    const asked = () => upstream.requests.map(({ path }) => path).join()
    await expect.poll(asked, WAITING).toContain('org/web/extra')
    expect(asked()).not.toContain('sister')
    await admin.ok('delete com.acme:invoices:1 --repository later')
  })

  test('calls a version incomplete until the jars of its dependencies are here', async () => {
    const sdk = 'org.vendor:sdk:1'
    upstream.answer(`${stemOf(sdk)}.pom`, { body: pomOf(sdk) })
    upstream.answer(`${stemOf(sdk)}.jar`, { body: await libraryOf('org.packed:flawed:1') })
    await admin.get(`public/${stemOf(sdk)}.pom`)
    await publish(admin, 'com.acme:customer:1', { repository, needs: [sdk] })
    expect(await hostedWith(admin, 'org.packed:flawed')).toEqual([])
    expect((await contentsOf(admin, 'com.acme:customer', '1')).gaps).toEqual([
      `the jar of ${sdk} is not here, so its bundled libraries are unknown`,
    ])

    await admin.get(`public/${stemOf(sdk)}.jar`)
    await expect
      .poll(() => hostedWith(admin, 'org.packed:flawed'), WAITING)
      .toEqual([`customer 1: pom.properties ${sdk} > sdk.jar`])
    expect((await contentsOf(admin, 'com.acme:customer', '1')).gaps).toEqual([])
  }, 60_000)

  test('does not tell through a range which versions a hidden artifact has', async () => {
    await publish(admin, 'com.hidden:plan:7.3', { repository })
    await publish(admin, 'org.open:curious:1', { repository, needs: ['com.hidden:plan:[0,)'] })
    expect(await hostedWith(admin, 'com.hidden:plan')).toContain('curious 1: dependency')
    const reader = await admin.createToken('open --role read --group org.open')
    expect(await hostedWith(reader, 'com.hidden:plan')).toEqual([])
    expect(JSON.stringify(await contentsOf(reader, 'org.open:curious', '1'))).not.toContain('7.3')
  })
})
