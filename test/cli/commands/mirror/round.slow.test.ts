import { hash } from 'node:crypto'
import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from './sides.ts'

let central: Publisher
let outside: Side
let inside: Side

beforeAll(async () => {
  ;[central, outside] = await Promise.all([Publisher.start(), Side.start()])
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
})

// A server has one wanted list, which would carry entries from test to test.
beforeEach(async () => {
  inside = await Side.start()
  return () => inside.stop()
})

afterAll(() => Promise.all([outside.stop(), central.upstream.close()]))

function gav(coordinates: string): string {
  const [group, name, version] = coordinates.split(':')
  return `<groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>`
}

const needs = (...all: string[]) =>
  `<dependencies>${all.map((it) => `<dependency>${gav(it)}</dependency>`).join('')}</dependencies>`

const manages = (coordinates: string) =>
  `<packaging>pom</packaging><dependencyManagement>${needs(coordinates)}</dependencyManagement>`

async function fetchClosure(site: string, list: string | Buffer, ...flags: string[]) {
  const file = join(temporaryDirectory(), 'wanted.txt')
  writeFileSync(file, list)
  const args = ['mirror', 'fetch', '--closure', site, file, '--json', ...flags]
  const { exitCode, stdout } = await outside.run(args)
  return { ...JSON.parse(stdout), exitCode }
}

async function transfer(site: string): Promise<string> {
  return (
    await inside.run(['mirror', 'import', '--allow-untrusted', ...(await outside.export(site))])
  ).stdout
}

const wanted = async () => (await inside.json('mirror', 'wanted')).wanted

test('one round brings what a build wanted, and empties the list', async () => {
  const bom = central.artifact('org.a:versions:1', manages('org.a:deep:2'))
  const parent = central.artifact('org.a:parent:1', manages('org.a:deep:3'))
  const old = central.artifact('org.a:old:1', `<parent>${gav('org.a:parent:1')}</parent>`)
  const deep = [1, 2, 3].map((version) => central.artifact(`org.a:deep:${version}`))
  const lib = central.artifact('org.a:lib:1', needs('org.a:deep:1', 'org.a:bad:1'))
  const native = central.file('org/a/old/1/old-1-linux.jar', 'native')
  central.artifact('org.a:bad:1')
  await outside.json('block', 'org.a:bad:1', '--reason', 'malware')
  await outside.record('a', bom.pom, parent.pom, old.pom, old.jar)
  await inside.import(await outside.export('a'))

  const denied = await fetch(`${inside.server.url}/repository/public/${lib.pom}`)
  const why = await inside.run(['why', 'org.a:lib:1'])
  const missing = await inside.run(['mirror', 'missing'])
  for (const text of [denied.statusText, await denied.text(), why.stdout, missing.stdout]) {
    expect(text).toContain('aether mirror wanted')
  }
  for (const path of [native, 'org/a/typo/1/typo-1.pom']) await inside.get(path)
  const { stdout: list } = await inside.run(['mirror', 'wanted'])
  expect(list).toContain('Other internal names may appear.')
  expect(list).not.toMatch(/[,;"]|.{60}/)
  expect(list.match(/^[^#\n].*/gm)).toEqual([
    'org.a:lib:1',
    'org.a:old:jar:linux:1',
    'org.a:typo:1',
  ])

  const savedOnWindows = Buffer.from(`\uFEFF${list.replaceAll('\n', '\r\n')}`, 'utf16le')
  const { skipped, exitCode } = await fetchClosure('a', savedOnWindows)
  expect(exitCode, 'the typo is listed').toBe(1)
  expect(skipped).toMatchObject([
    { name: 'org.a:bad:1', kind: 'blocked', reason: expect.stringContaining('malware') },
    { name: 'org.a:typo:1', kind: 'missing' },
  ])
  expect(await transfer('a')).toContain('Run Maven once with -U')
  const { stdout: emptied } = await inside.run(['mirror', 'wanted'])
  expect(await fetchClosure('a', emptied)).toMatchObject({ artifacts: 0, exitCode: 0 })
  expect(await inside.get(native)).toBe('native')
  // The parent of a third-party library is no BOM.
  const jars = await Promise.all(deep.map(({ jar }) => inside.get(jar)))
  expect(jars).toEqual(['org.a:deep:1', 'org.a:deep:2', 403])
})

test('a closure succeeds without blocked versions and missing dependencies', async () => {
  central.artifact('org.e:lib:1', needs('org.e:gone:1'))
  central.artifact('org.e:bad:1')
  central.file('org/e/bare/1/bare-1.jar', 'no POM')
  await outside.json('block', 'org.e:bad:1', '--reason', 'malware')
  const fetched = await fetchClosure('e', 'org.e:lib:1\norg.e:bad:1\norg.e:bare:1')
  expect(fetched).toMatchObject({ exitCode: 0, artifacts: 3 })
})

test('a listed library that a claim hides leads to the claim', async () => {
  central.artifact('org.forked:lib:1')
  await outside.json('claim', 'add', 'org.forked')
  const list = join(temporaryDirectory(), 'wanted.txt')
  writeFileSync(list, 'org.forked:lib:1')
  const { exitCode, stderr } = await outside.run(['mirror', 'fetch', '--closure', 'fork', list])
  expect(exitCode).toBe(1)
  const command = /: aether (why \S+)/.exec(stderr)?.[1] ?? expect.fail(stderr)
  expect((await outside.run(command.split(' '))).stdout).toContain('is claimed as your own')
})

test('a misspelt repository does not declare a library nonexistent', async () => {
  const [recorded, lib] = ['recorded', 'lib'].map((name) => central.artifact(`org.m:${name}:1`))
  await outside.record('m', recorded.pom, recorded.jar)
  await fetchClosure('m', 'org.m:lib:1', '--repository', 'pubilc')
  await inside.import(await outside.export('m'))
  expect(await inside.get(lib.pom)).toBe(403)
})

test('later bundles have sources too, until the site turns them off', async () => {
  const carry = async (version: number, ...flags: string[]) => {
    const { jar } = central.artifact(`org.s:lib:${version}`)
    central.file(jar.replace('.jar', '-sources.jar'), 'source')
    await outside.record('s', jar, central.artifact('org.s:closed:1').jar)
    const args = ['--for', 's', '-o', temporaryDirectory(), ...flags]
    const { parts, sources } = await outside.json('mirror', 'export', ...args)
    await inside.import(parts.map(({ path }) => path))
    return sources
  }
  expect(await carry(1)).toBeUndefined()
  expect(await carry(2, '--sources')).toEqual({ added: 2, unavailable: 1 })
  expect(await carry(3)).toEqual({ added: 1, unavailable: 1 })
  expect(await carry(4, '--no-sources')).toBeUndefined()
  const read = (version: number) => inside.get(`org/s/lib/${version}/lib-${version}-sources.jar`)
  expect(await Promise.all([1, 2, 3, 4].map(read))).toEqual(['source', 'source', 'source', 404])
})

test("a bundle brings a jar's POM or says that there is none, or else the POM is wanted", async () => {
  const [whole, late, migrated] = [1, 2, 3].map((version) =>
    central.artifact(`org.p:lib:${version}`),
  )
  const bare = central.file('org/p/bare/1/bare-1.jar', 'jar')
  await outside.record('p', whole.jar, bare, late.jar)
  await transfer('p')
  expect(await inside.get(whole.pom)).toContain('<project')
  expect(await inside.get(bare.replace('.jar', '.pom'))).toBe(404)

  const headers = { Authorization: `Bearer ${inside.server.token}` }
  await inside.client.send('DELETE', `/repository/central/${late.pom}`, { headers })
  await inside.client.send('PUT', `/repository/central/${migrated.jar}`, {
    headers: {
      ...headers,
      'Aether-Origin': central.upstream.url,
      'X-Checksum-Sha1': hash('sha1', 'jar'),
    },
    body: 'jar',
  })
  const answers = [late.jar, late.pom, migrated.jar, migrated.pom].map((path) => inside.get(path))
  expect(await Promise.all(answers)).toEqual(['org.p:lib:2', 403, 'jar', 404])
  expect(await wanted()).toContain('org.p:lib:2')
  expect((await wanted()).join()).not.toMatch(/org.p:(?:bare|lib:3)/)
  await outside.record('p2', late.jar)
  expect(await transfer('p2')).not.toContain(' -U')
})

test('a version that was missing outside is listed again when a build asks again', async () => {
  const pom = 'com/vendor/driver/1/driver-1.pom'
  await outside.record('v', central.artifact('org.v:lib:1').jar)
  await transfer('v')
  expect(await inside.get(pom)).toBe(403)
  await fetchClosure('v', 'com.vendor:driver:1')
  const parts = await outside.export('v')
  await inside.import(parts)
  expect(await wanted()).not.toContain('com.vendor:driver:1')
  expect(await inside.get(pom)).toBe(404)
  await inside.import(parts)
  expect(await wanted()).toContain('com.vendor:driver:1')
  await inside.json('block', 'com.vendor:driver:1', '--reason', 'unused')
  expect(await wanted()).not.toContain('com.vendor:driver:1')
})

test('what a site asks for is sent again, and what another list names is not', async () => {
  const [lost, kept] = ['lost', 'kept'].map((name) => central.artifact(`org.r:${name}:1`))
  await outside.record('r', lost.jar, kept.jar)
  await transfer('r')
  await inside.json('delete', 'org.r:lost:1', '--repository', 'central')
  expect(await inside.get(lost.pom)).toBe(403)
  expect((await fetchClosure('r', 'org.r:lost:1')).additions).toMatchObject({ alreadySent: 1 })
  await transfer('r')
  expect(await inside.get(lost.jar)).toBe(403)

  const { stdout: list } = await inside.run(['mirror', 'wanted'])
  const { additions } = await fetchClosure('r', `${list}#uses=org.r:kept:1`)
  expect(additions).toMatchObject({ files: 2, resent: 2, alreadySent: 0 })
  await transfer('r')
  expect(await inside.get(lost.jar)).toBe('org.r:lost:1')
  expect(await outside.export('r')).toEqual([])
})

test('a file that is blocked between fetch and export is still withdrawn', async () => {
  const { jar } = central.artifact('org.w:lib:1')
  await outside.record('w', jar)
  await transfer('w')
  await fetchClosure('w', '#list=requests\norg.w:lib:1')
  await outside.json('block', 'org.w:lib:1', '--reason', 'malware')
  expect(await inside.get(jar)).toBe('org.w:lib:1')
  await transfer('w')
  expect(await inside.get(jar)).toBe(403)
})

test("a site's old BOMs bring no versions for a project, and only a few for other lists", async () => {
  const versions = [1, 2, 3, 4, 5, 6]
  const drivers = versions.map((version) => central.artifact(`org.b:driver:${version}`))
  const boms = versions.map((it) =>
    central.artifact(`org.b:bom:${it}`, manages(`org.b:driver:${it}`)),
  )
  central.artifact('org.b:client:1', needs('org.b:driver:1'))
  await outside.record('b', ...boms.map(({ pom }) => pom))
  const arrivedAfter = async (list: string) => {
    await fetchClosure('b', list)
    await transfer('b')
    const answers = await Promise.all(drivers.map(({ jar }) => inside.get(jar)))
    return versions.filter((_, at) => answers[at] !== 403)
  }
  expect(await arrivedAfter('#list=projects\n#under=org.b:bom:3\norg.b:client:1')).toEqual([1, 3])
  expect(await arrivedAfter('org.b:client:1')).toEqual([1, 3, 5, 6])
})

test('a list for projects is also resolved under the newest hosted BOM', async () => {
  const headers = { Authorization: `Bearer ${outside.server.token}` }
  for (const version of [2, 3]) {
    central.artifact(`org.h:driver:${version}`)
    const path = `net/ours/base/${version}/base-${version}.pom`
    const body = `<project>${gav(`net.ours:base:${version}`)}${manages(`org.h:driver:${version}`)}</project>`
    await outside.client.send('PUT', `/repository/releases/${path}`, { headers, body })
    await outside.record('h', path)
  }
  central.artifact('org.h:client:1', needs('org.h:driver:1'))
  const { additions } = await fetchClosure('h', '#list=projects\norg.h:client:1')
  expect(additions.largest.map(({ name }) => name)).toEqual(['org.h:client:1', 'org.h:driver:3'])
})

test("a parent's plugin comes even if its jar is too large to look into", async () => {
  central.file(central.artifact('org.p:tool:1').jar, Buffer.alloc(17 * 1_024 * 1_024))
  const build = `<build><plugins><plugin>${gav('org.p:tool:1')}</plugin></plugins></build>`
  central.artifact('org.p:parent:1', `<packaging>pom</packaging>${build}`)
  const { additions } = await fetchClosure('p', 'org.p:parent:1')
  expect(additions.largest.map(({ name }) => name)).toEqual(['org.p:tool:1', 'org.p:parent:1'])
})

test('fetch names what is new and why, and verify lists what a part has', async () => {
  const had = central.artifact('org.l:had:1')
  central.file(central.artifact('org.l:big:1').jar, Buffer.alloc(2_048))
  central.artifact('org.l:lib:1', needs('org.l:big:1', 'org.l:had:1'))
  await outside.record('l', had.pom, had.jar)
  await outside.export('l')
  const file = join(temporaryDirectory(), 'wanted.txt')
  writeFileSync(file, 'org.l:lib:1')
  const { stdout } = await outside.run(['mirror', 'fetch', '--closure', 'l', file])
  expect(stdout).toMatch(/New for l: 4 files .*\n.*\n {2}2.0 KB +org.l:big:1 +org.l:lib:1\n/)
  const verified = await outside.run(['mirror', 'verify', '--list', ...(await outside.export('l'))])
  expect(verified.stdout.split('\n').slice(1, 4)).toEqual([
    '   2.0 KB  org.l:big:1',
    '     11 B  org.l:lib:1',
    expect.stringContaining('2 files of metadata'),
  ])
})

test('a list is refused if it is too large, or needs --closure for its versions', async () => {
  const file = join(temporaryDirectory(), 'wanted.txt')
  const fetch = async () => (await outside.run(['mirror', 'fetch', 'large', file])).stderr
  writeFileSync(file, 'org.a:lib')
  expect(await fetch()).toContain('org.a:lib has no version')
  truncateSync(file, 2 ** 31)
  expect(await fetch()).toContain('the limit for a list')
})
