import { afterAll, beforeEach, expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, openProxy } from './proxy-fixture.ts'

const DIRECTORY = 'org/lib/lib/1.0-SNAPSHOT'
const METADATA = `${DIRECTORY}/maven-metadata.xml`
const LITERAL = `${DIRECTORY}/lib-1.0-SNAPSHOT.jar`
const [FIRST, SECOND] = ['20240102.030405-6', '20240102.040506-7'] as const

const url = 'https://upstream.example/maven2'
const central = proxySettings({ url, versions: 'snapshot' })

let proxy: Awaited<ReturnType<typeof openProxy>>
const opened: (typeof proxy)[] = []

beforeEach(async () => {
  proxy = await openProxy({ central })
  opened.push(proxy)
})
afterAll(async () => {
  for (const { close } of opened) await close()
})

function jarOf(build: string): string {
  return `${DIRECTORY}/lib-1.0-${build}.jar`
}

/** The other server has this build now. */
function publish(build: string, otherFile?: string): void {
  const [timestamp = '', number] = build.split('-')
  const updated = timestamp.replace('.', '')
  const versions = ['jar', 'pom'].map(
    (extension) =>
      `<snapshotVersion><extension>${extension}</extension><value>1.0-${build}</value><updated>${updated}</updated></snapshotVersion>`,
  )
  if (otherFile) versions.push(`<snapshotVersion>${otherFile}</snapshotVersion>`)
  const snapshot = `<snapshot><timestamp>${timestamp}</timestamp><buildNumber>${number}</buildNumber></snapshot>`
  const body = `<metadata><versioning>${snapshot}<snapshotVersions>${versions.join('')}</snapshotVersions></versioning></metadata>`
  proxy.remotes.answer(METADATA, { body })
  proxy.remotes.answer(jarOf(build), file(`jar ${build}`))
}

test('lists the builds of the other server, refreshed after five minutes', async () => {
  publish(FIRST)
  expect(await proxy.get(METADATA)).toContain(`<value>1.0-${FIRST}</value>`)
  publish(SECOND)
  expect(await proxy.get(METADATA)).toContain('<buildNumber>6</buildNumber>')
  proxy.pass(6)
  const metadata = await proxy.get(METADATA)
  expect(metadata).toContain('<buildNumber>7</buildNumber>')
  expect(metadata).toContain(`<value>1.0-${SECOND}</value>`)
})

test('keeps builds that the other server no longer has', async () => {
  publish(FIRST)
  expect(await proxy.get(jarOf(FIRST))).toBe(`jar ${FIRST}`)
  proxy.remotes.answer(jarOf(FIRST), { status: 404 })
  publish(SECOND)
  proxy.pass(600)
  expect(await proxy.get(jarOf(FIRST))).toBe(`jar ${FIRST}`)
  expect(proxy.asked()).toEqual([jarOf(FIRST)])
})

test('resolves the name without a timestamp to the newest build', async () => {
  publish(FIRST)
  expect(await proxy.get(LITERAL)).toBe(`jar ${FIRST}`)
  expect(proxy.asked()).toEqual([METADATA, jarOf(FIRST)])
  publish(SECOND)
  proxy.pass(6)
  expect(await proxy.get(LITERAL)).toBe(`jar ${SECOND}`)
  for (const path of [METADATA, jarOf(SECOND)]) proxy.remotes.answer(path, { fault: 'no-answer' })
  proxy.pass(6)
  expect(await proxy.get(LITERAL)).toBe(`jar ${SECOND}`)
})

test('has files that the other server keeps without timestamps, and refreshes them', async () => {
  proxy.remotes.answer(LITERAL, file('one', { ETag: '"1"' }))
  expect(await proxy.get(LITERAL)).toBe('one')
  proxy.remotes.answer(LITERAL, file('two', { ETag: '"2"' }))
  expect(await proxy.get(LITERAL)).toBe('one')
  proxy.pass(6)
  expect(await proxy.get(LITERAL)).toBe('two')
  expect(proxy.remotes.requests.at(-1)?.headers).toMatchObject({ 'if-none-match': '"1"' })
})

test("serves an earlier build's classifier under the name of the newest build", async () => {
  const linuxOf = (build: string) => jarOf(`${build}-linux`)
  publish(
    SECOND,
    `<classifier>linux</classifier><extension>jar</extension><value>1.0-${FIRST}</value>`,
  )
  proxy.remotes.answer(linuxOf(FIRST), file('linux'))
  for (const _time of ['fetched', 'cached']) expect(await proxy.get(linuxOf(SECOND))).toBe('linux')
  expect(await proxy.get(jarOf(`${SECOND}-windows`))).toBe('not-found')
})

test('the date of a name without a timestamp advances with a block, and only then', async () => {
  const dateOf = async () => {
    const { reader, repositories } = proxy.core
    const found = await reader.file(repositories.find('public').value, parseLayout(LITERAL))
    proxy.pass(1)
    return found.value.resolvedMs
  }
  publish(FIRST)
  await proxy.get(LITERAL)
  const before = await dateOf()
  expect(await dateOf()).toBe(before)
  proxy.blocks.use([{ target: `org.lib:lib:1.0-${SECOND}`, reason: 'broken' }])
  expect(await dateOf()).toBeGreaterThan(before)
})

const MUTABLE_SNAPSHOTS = [
  ['org.lib:lib', LITERAL],
  ['org.lib:tool_2.12_1.0', 'org/lib/tool_2.12_1.0/1.0-SNAPSHOT/tool-1.0-SNAPSHOT.jar'],
  ['org.lib:ivy', 'org.lib/ivy/1.0-SNAPSHOT/jars/ivy.jar'],
]

/** Caches a file in a proxy of all versions, and then changes it at the upstream. */
async function cacheAndChange(path: string, settings = {}): Promise<void> {
  proxy.restart({ central: proxySettings({ url, versions: 'any', ...settings }) })
  proxy.remotes.answer(path, file('one'))
  expect(await proxy.get(path)).toBe('one')
  proxy.remotes.answer(path, file('two'))
  expect(await proxy.get(path)).toBe('one')
}

test.each([...MUTABLE_SNAPSHOTS, ['org.lib:lib', 'org/lib/lib/1.0/notes.txt']])(
  'a refresh of %s expires %s',
  async (artifact, path) => {
    await cacheAndChange(path)
    await proxy.core.sources.expire('org.lib:other')
    expect(await proxy.get(path)).toBe('one')
    await proxy.core.sources.expire(artifact)
    expect(await proxy.get(path)).toBe('two')
  },
)

test("a refresh forgets that a file in Ivy's layout was missing", async () => {
  const path = 'org.lib/ivy/1.0-SNAPSHOT/jars/ivy.jar'
  expect(await proxy.get(path)).toBe('not-found')
  proxy.remotes.answer(path, file('one'))
  proxy.core.proxies.forget('org/lib/ivy')
  expect(await proxy.get(path)).toBe('one')
})

test.each(MUTABLE_SNAPSHOTS)('a proxy of all versions caches %s briefly', async (_, path) => {
  await cacheAndChange(path)
  proxy.pass(6)
  expect(await proxy.get(path)).toBe('two')
})

test("a proxy of all versions caches a SNAPSHOT's metadata briefly, but not other files", async () => {
  await cacheAndChange('index.txt')
  publish(FIRST)
  await proxy.get(METADATA)
  publish(SECOND)
  proxy.pass(6)
  expect(await proxy.get(METADATA)).toContain('<buildNumber>7</buildNumber>')
  expect(await proxy.get('index.txt')).toBe('one')
})

test('a configured age applies to SNAPSHOTs too', async () => {
  await cacheAndChange(LITERAL, { metadataAgeMsMax: 30 * 60_000 })
  proxy.pass(6)
  expect(await proxy.get(LITERAL)).toBe('one')
  proxy.pass(25)
  expect(await proxy.get(LITERAL)).toBe('two')
})

test('takes the newest build of several servers', async () => {
  const other = proxySettings({ url: 'https://other.example', versions: 'any' })
  proxy.restart({ other, public: { type: 'group', members: ['r', 'other', 'central'] } })
  publish(SECOND)
  proxy.remotes.answer(`${other.url}/${METADATA}`, {
    body: `<metadata><versioning><snapshot><timestamp>${FIRST.slice(0, 15)}</timestamp><buildNumber>6</buildNumber></snapshot></versioning></metadata>`,
  })
  expect(await proxy.get(METADATA)).toContain(`<value>1.0-${SECOND}</value>`)
  expect(await proxy.get(LITERAL)).toBe(`jar ${SECOND}`)
})

test('asks nobody for releases, and none of our own builds', async () => {
  expect(await proxy.get('org/lib/lib/1.0/lib-1.0.jar')).toBe('not-found')
  expect(await proxy.get('org/lib/lib/1.0/lib-1.0.jar', 'central')).toBe('withheld')
  expect(await proxy.get('com/own/a/1-SNAPSHOT/a-1-SNAPSHOT.jar')).toBe('not-found')
  expect(proxy.asked()).toEqual([])
})

test('lists what is here when it is offline', async () => {
  publish(FIRST)
  await proxy.get(jarOf(FIRST))
  publish(SECOND)
  await proxy.get(METADATA)
  proxy.restart({ central: { ...central, offline: true } })
  expect(await proxy.get(METADATA)).toContain('<buildNumber>6</buildNumber>')
  expect(await proxy.get(LITERAL)).toBe(`jar ${FIRST}`)
})

test("serves JitPack's metadata, whose build is a commit, and the file that it names", async () => {
  const snapshot =
    '<snapshot><timestamp>7d2306cde8</timestamp><buildNumber>1</buildNumber></snapshot>'
  proxy.remotes.answer(METADATA, {
    body: `<metadata><versioning>${snapshot}</versioning></metadata>`,
  })
  proxy.remotes.answer(jarOf('7d2306cde8-1'), file('jar'))
  expect(await proxy.get(METADATA)).toContain('<timestamp>7d2306cde8</timestamp>')
  expect(await proxy.get(jarOf('7d2306cde8-1'))).toBe('jar')
})
