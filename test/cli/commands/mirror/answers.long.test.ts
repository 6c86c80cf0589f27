import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { pomOf } from '../../fixture.ts'
import { metadataOf, Publisher, Side } from './sides.ts'

let central: Publisher
let partner: Publisher
let outside: Side
let inside: Side

beforeAll(async () => {
  ;[central, partner] = [await Publisher.start(), await Publisher.start()]
  ;[outside, inside] = await Promise.all([Side.start(), Side.start()])
  const fresh = ['--metadata-max-age-minutes', '0']
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url, ...fresh)
  const any = ['--versions', 'any', '--allow', 'com.partner', ...fresh]
  await outside.json('repo', 'add', 'partner', '--url', partner.upstream.url, ...any)
})

afterAll(async () => {
  await Promise.all([central.upstream.close(), partner.upstream.close()])
  await Promise.all([outside.stop(), inside.stop()])
})

async function carry(site: string) {
  return inside.import(await outside.export(site))
}

describe('what a recorded build was told does not exist', () => {
  test('is a 404 inside, while what nobody asked for stays a 403', async () => {
    const { pom, jar } = central.artifact('org.gone:b:2')
    const absent = ['org/gone/b/1/b-1.pom', 'org/gone/probe/1/probe-1.jar']
    const asked = [pom, jar, ...absent, 'org/gone/sum/1/sum-1.pom.sha1']
    expect(await outside.record('gone', ...asked)).toEqual([200, 200, 404, 404, 404])
    await carry('gone')
    for (const path of asked.slice(2)) expect(await inside.get(path)).toBe(404)
    expect(await inside.get('org/gone/b/3/b-3.pom')).toBe(403)
  })

  test('travels without any new file, once, and gives way to the file', async () => {
    await outside.record('late', central.artifact('org.late:a:1').pom)
    await carry('late')
    const path = 'org/late/b/1/b-1.pom'
    await outside.record('late', path)
    expect((await carry('late')).parts).toMatchObject([{ files: 0 }])
    expect(await inside.get(path)).toBe(404)
    expect(await outside.export('late')).toEqual([])

    central.artifact('org.late:b:1')
    await outside.json('refresh', 'org.late:b')
    expect(await outside.record('late', path)).toEqual([200])
    await carry('late')
    expect(await inside.get(path)).toContain('org.late')
  })
})

describe('a range inside', () => {
  test('does not pick a version of which a later build has read only the POM', async () => {
    const [used, lost, other] = ['1.5', '1.6', '3.0'].map((v) => central.artifact(`org.r:a:${v}`))
    await outside.record('range', central.listing('org/r/a', '1.5'), used.pom, used.jar)
    const listing = central.listing('org/r/a', '1.5', '1.6', '3.0')
    await outside.record('range', listing, lost.pom, other.pom, other.jar)
    await carry('range')
    expect(await inside.versions('org/r/a')).toEqual(['1.5', '3.0'])
  })

  test('still has a match when it lost a conflict outside', async () => {
    const [lost, won] = ['1.6', '3.0'].map((version) => central.artifact(`org.r:b:${version}`))
    const listing = central.listing('org/r/b', '1.5', '1.6', '3.0', '3.1')
    await outside.record('lost', listing, lost.pom, won.pom, won.jar)
    await carry('lost')
    expect(await inside.versions('org/r/b')).toEqual(['1.6', '3.0'])
  })

  test('picks POMs that need no jar', async () => {
    const old = central.artifact('org.r:c:1')
    const bom = central.artifact('org.r:c:2', '<packaging>pom</packaging>')
    const relocation = '<relocation><artifactId>d</artifactId></relocation>'
    const moved = `<distributionManagement>${relocation}</distributionManagement>`
    await outside.record(
      'poms',
      old.pom,
      old.jar,
      bom.pom,
      central.artifact('org.r:c:3', moved).pom,
    )
    await carry('poms')
    expect(await inside.versions('org/r/c')).toEqual(['1', '2', '3'])
  })

  test('finds a deployed version that has only a file with a classifier', async () => {
    const [pom, jar] = ['.pom', '-linux.jar'].map((end) => `com/own/native/1/native-1${end}`)
    const listing = 'com/own/native/maven-metadata.xml'
    await outside.client.put(`releases/${pom}`, pomOf('com.own', 'native', '1'))
    await outside.client.put(`releases/${jar}`, 'native')
    await outside.client.put(`releases/${listing}`, metadataOf(['1']))
    await outside.record('native', listing, pom, jar)
    await carry('native')
    expect(await inside.versions('com/own/native')).toEqual(['1'])
  })
})

describe('the trip is survived by', () => {
  test('SNAPSHOT builds of an upstream whose releases came earlier', async () => {
    await outside.record('builds', partner.artifact('com.partner:first:1').pom)
    await carry('builds')
    const directory = 'com/partner/lib/1-SNAPSHOT'
    const build = '<timestamp>20240102.030405</timestamp><buildNumber>6</buildNumber>'
    const metadata = `<metadata><versioning><snapshot>${build}</snapshot></versioning></metadata>`
    const paths = [
      partner.file(`${directory}/maven-metadata.xml`, metadata),
      partner.file(`${directory}/lib-1-20240102.030405-6.pom`, '<project/>'),
      partner.file(`${directory}/lib-1-20240102.030405-6.jar`, 'build 6'),
    ]
    expect(await outside.record('builds', ...paths)).toEqual([200, 200, 200])
    await carry('builds')
    expect(await inside.get(`${directory}/maven-metadata.xml`)).toContain('1-20240102.030405-6')
    expect(await inside.get(`${directory}/lib-1-SNAPSHOT.jar`)).toBe('build 6')
  })

  test('SNAPSHOTs without timestamps, which change under one name', async () => {
    const { pom, jar } = partner.artifact('com.partner:plain:1-SNAPSHOT')
    expect(await outside.record('plain', pom, jar)).toEqual([200, 200])
    await carry('plain')
    expect(await inside.get(jar)).toBe('com.partner:plain:1-SNAPSHOT')
    partner.file(jar, 'rebuilt')
    await carry('plain')
    expect(await inside.get(jar)).toBe('rebuilt')
  })

  test('a deployed SNAPSHOT whose newest build inherits a file', async () => {
    const stem = 'com/own/snap/1-SNAPSHOT/snap-1-'
    await outside.client.put(
      `snapshots/${stem}SNAPSHOT.pom`,
      pomOf('com.own', 'snap', '1-SNAPSHOT'),
    )
    await outside.client.put(`snapshots/${stem}SNAPSHOT.jar`, 'first')
    await outside.client.put(`snapshots/${stem}SNAPSHOT.jar`, 'second')
    const metadata = String(await outside.get('com/own/snap/1-SNAPSHOT/maven-metadata.xml'))
    const [, time, number] = /<timestamp>(.*)<.*\s*<buildNumber>(\d+)/.exec(metadata) ?? []
    const paths = ['pom', 'jar'].map((extension) => `${stem}${time}-${number}.${extension}`)
    expect(await outside.record('inherits', ...paths)).toEqual([200, 200])
    await carry('inherits')
    for (const path of paths) expect(await inside.get(path)).toBe(await outside.get(path))
  })

  test("files outside Maven's layout, of which the newest holds in any order", async () => {
    const paths = [
      central.file('archetype-catalog.xml', '<old/>'),
      central.file('gradle-8.5-bin.zip', 'gradle'),
      central.file('v20.1.0/node-v20.1.0-linux-x64.tar.xz', 'node'),
      central.file('p2.index', 'version=1'),
    ]
    expect(await outside.record('other', ...paths)).toEqual([200, 200, 200, 200])
    const old = await outside.export('other')
    await inside.import(old)
    central.file('archetype-catalog.xml', '<new/>')
    await carry('other')
    await inside.import(old)
    for (const path of paths) expect(await inside.get(path)).toBe(await outside.get(path))
    expect(await inside.get('archetype-catalog.xml')).toBe('<new/>')
  })

  test.each([401, 403])('an upstream with a header and %i for what it lacks', async (status) => {
    const [name, secret] = [`guarded${status}`, 'private-secret']
    const guarded = await Publisher.start()
    onTestFinished(() => guarded.upstream.close())
    const flags = ['--allow', `com.${name}`, '--header', 'Private-Token', '--not-found-statuses']
    const add = ['repo', 'add', name, '--url', guarded.upstream.url, ...flags, `${status}`]
    expect(await outside.run(add, { stdin: secret })).toMatchObject({ exitCode: 0 })
    const { pom, jar } = guarded.artifact(`com.${name}:lib:2`)
    const absent = `com/${name}/lib/1/lib-1.pom`
    guarded.upstream.answer(absent, { status })
    expect(await outside.record(name, pom, jar, absent)).toEqual([200, 200, 404])
    expect(guarded.upstream.requests[0]?.headers['private-token']).toBe(secret)
    const parts = await outside.export(name)
    expect(readFileSync(parts[0]).includes(secret)).toBe(false)
    await inside.import(parts)
    const asked = guarded.upstream.requests.length
    expect([await inside.get(jar), await inside.get(absent)]).toEqual([`com.${name}:lib:2`, 404])
    expect(guarded.upstream.requests).toHaveLength(asked)
  })

  test('a hosted repository that is not there inside, with a file that changes', async () => {
    await outside.json('repo', 'add', 'third-party', '--type', 'hosted')
    const path = 'tools/versions.txt'
    await outside.client.put(`third-party/${path}`, 'one')
    await outside.record('hosted', path)
    const old = await outside.export('hosted')
    await inside.import(old)
    await outside.client.put(`third-party/${path}`, 'two')
    await carry('hosted')
    await inside.import(old)
    expect(await inside.get(path)).toBe('two')
    expect((await inside.client.put('third-party/tools/more.txt', 'anonymous')).status).toBe(401)
  })
})

test('the import names a repository that would still ask its upstream', async () => {
  const url = central.upstream.url
  const allowed = ['--allow', 'org.online']
  await outside.json('repo', 'add', 'online', '--url', url, ...allowed)
  await inside.json('repo', 'add', 'online', '--url', url, ...allowed)
  const { pom } = central.artifact('org.online:a:1')
  await outside.get(pom, 'online')
  await outside.record('online', pom)
  const parts = await outside.export('online')
  const { stdout } = await inside.run(['mirror', 'import', '--allow-untrusted', ...parts])
  expect(stdout).toContain('aether repo set online --offline')
})
