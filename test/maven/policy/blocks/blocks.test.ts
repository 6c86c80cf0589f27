import { hash } from 'node:crypto'
import { describe, expect, onTestFinished, test } from 'vitest'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { Blocks, parseBlockTarget } from '../../../../src/maven/policy/blocks/blocks.ts'
import { proxySettings } from '../../../../src/maven/repositories/repository.ts'
import { DAY_MINUTES, large, openLifecycle } from '../../lifecycle-fixture.ts'
import { file, metadataOf, openProxy } from '../../proxy/proxy-fixture.ts'

const listed = (xml) => [...xml.matchAll(/<version>(.*?)</g)].map(([, version]) => version)

test.each([
  'g',
  'g:a:',
  'g:a:[2,1]',
  'g:a:[1,2',
  'g:a:1.*',
  'g:a:1.+',
  'g:a:<2',
  'g:a:LATEST',
  'g:*',
  'g:a:jar:1',
  'sha256:abc',
  `md5:${'0'.repeat(32)}`,
])('%s is refused, since it would block nothing', (target) =>
  expect(parseBlockTarget(target).ok).toBe(false),
)

test('a range blocks all files of its versions, and takes them out of the metadata', async () => {
  const { deploy, put, get, jar, block, reader, repository } = await openLifecycle()
  for (const version of ['1.9', '2.0', '2.17.0', '2.17.1', '3.0']) await deploy(`g:a:${version}`)
  await put('g/a/2.0/notes.txt', 'notes')
  block('g:a:[2.0,2.17.1)', 'g:a:3')
  for (const name of ['a-2.0.jar', 'a-2.0.pom', 'notes.txt', 'a-2.0-never-deployed.jar']) {
    expect(await get(`g/a/2.0/${name}`)).toBe('blocked')
  }
  expect(await reader.cachedFile(repository, parseLayout('g/a/2.0/a-2.0.jar'))).toBeUndefined()
  expect(await jar('g:a:2.17.1')).toBe('jar of g:a:2.17.1')
  const xml = await get('g/a/maven-metadata.xml')
  expect(listed(xml)).toEqual(['1.9', '2.17.1'])
  expect(xml).toContain('<release>2.17.1</release>')
  expect(await put('g/a/2.5/a-2.5.jar', 'jar')).toBe('blocked')
  block()
  expect(listed(await get('g/a/maven-metadata.xml'))).toHaveLength(5)
})

test('the metadata stays readable when all versions are blocked, so a fix can be deployed', async () => {
  const { deploy, get, block, versions } = await openLifecycle()
  await deploy('g:a:1')
  block('g:a:(,2)')
  expect(await get('g/a/maven-metadata.xml')).toMatch(/^(?!.*<version>).*<artifactId>a</s)
  await deploy('g:a:2')
  expect(await versions('g:a')).toEqual(['2'])
})

test.each(['sha1', 'sha256'])('a %s blocks the file under any name', async (algorithm) => {
  const { deploy, put, jar, block, versions, hasBlob } = await openLifecycle()
  await deploy('g:a:1')
  for (const name of ['g:a:2', 'h:b:1-SNAPSHOT']) await deploy(name, { jar: 'evil' })
  block(hash(algorithm, 'evil').toUpperCase(), `${algorithm}:${hash(algorithm, large('e'))}`)
  expect([await jar('g:a:2'), await jar('h:b:1-SNAPSHOT')]).toEqual(['blocked', 'blocked'])
  expect(await versions('g:a')).toEqual(['1'])
  expect(await put('g/a/3/a-3.jar', large('e'))).toBe('blocked')
  expect(await hasBlob(large('e'))).toBe(false)
})

describe('of an upstream', () => {
  const METADATA = 'org/lib/lib/maven-metadata.xml'
  const path = (version, extension = 'jar') => `org/lib/lib/${version}/lib-${version}.${extension}`

  async function open(settings = {}) {
    const central = proxySettings({ url: 'https://upstream.example/maven2', ...settings })
    const proxy = await openProxy({ central })
    onTestFinished(() => proxy.close())
    const block = (target) => proxy.blocks.use([{ target, reason: 'CVE-1' }])
    /** With the time of its publication, unless `ageDays` is undefined. */
    const publish = (version, ageDays) => {
      const time = new Date(proxy.store.nowMs() - (ageDays ?? 0) * 86_400_000).toUTCString()
      const headers = ageDays === undefined ? {} : { 'Last-Modified': time }
      proxy.remotes.answer(path(version), file('jar', headers))
      proxy.remotes.answer(path(version, 'pom'), file('<project/>', headers))
    }
    return { ...proxy, block, publish }
  }

  test('a blocked version is not served from the cache, nor fetched, nor listed', async () => {
    const { get, remotes, publish, block, asked, why } = await open()
    remotes.answer(METADATA, metadataOf('1', '2', '3'))
    for (const version of ['1', '2', '3']) publish(version)
    expect(await get(path('2'))).toBe('jar')
    block('org.lib:lib:[2,)')
    asked()
    expect([await get(path('2')), await get(path('3'), 'central')]).toEqual(['blocked', 'blocked'])
    expect(asked()).toEqual([])
    expect(await why(path('2'))).toMatch(/^Blocked: CVE-1\./)
    expect(listed(await get(METADATA))).toEqual(['1'])
  })

  test.each([
    ['sha1', 'small'],
    ['sha256', 'small'],
    ['sha1', large('x')],
    ['sha256', large('x')],
  ])(
    'no byte of a file with a blocked %s leaves while it is fetched (%#)',
    async (algorithm, body) => {
      const { get, remotes, block } = await open()
      remotes.answer(path('1'), file(body))
      block(hash(algorithm, body))
      expect(await get(path('1'))).toBe('blocked')
      expect(await get(path('1'))).toBe('blocked')
    },
  )

  test('a blocked file has no checksum, also if a full disk could not store it', async () => {
    const { get, remotes, block, disk } = await open()
    remotes.answer(path('1'), file('x'.repeat(900_000)))
    disk.capacityBytes = 0
    expect(await get(path('1'))).toHaveLength(900_000)
    block('org.lib:lib:1')
    expect(await get(path('1', 'jar.sha1'))).toBe('blocked')
  })

  test('fresh versions of each release line are withheld until they have the minimum age', async () => {
    const { get, remotes, publish, pass, why, asked } = await open({ minAge: '7d' })
    const ages = { '1.0.0': 400, '1.0.1': 300, '1.0.2': 2, '2.0.0': 30, '2.0.1': 6, '2.0.2': 1 }
    remotes.answer(METADATA, metadataOf(...Object.keys(ages)))
    for (const [version, days] of Object.entries(ages)) publish(version, days)
    expect(listed(await get(METADATA))).toEqual(['1.0.0', '1.0.1', '2.0.0'])
    expect(asked()).not.toContain(path('1.0.0', 'pom'))
    expect([await get(path('2.0.0')), await get(path('2.0.1'))]).toEqual(['jar', 'blocked'])
    expect(await why(path('2.0.1'))).toMatch(
      /7d old.*org.lib:lib:2.0.1 becomes available at 2024-01-03/,
    )
    pass(1.5 * DAY_MINUTES)
    expect(await get(path('2.0.1'))).toBe('jar')
    expect(listed(await get(METADATA))).toEqual(['1.0.0', '1.0.1', '2.0.0', '2.0.1'])
  })

  test('an exempt version is served and listed at once, and no other', async () => {
    const minAgeExempt = ['org.lib:*:2.0.2', 'org.other:lib:2.0.1']
    const { get, remotes, publish, why } = await open({ minAge: '1w', minAgeExempt })
    const ages = { '2.0.0': 30, '2.0.1': 6, '2.0.2': 1 }
    remotes.answer(METADATA, metadataOf(...Object.keys(ages)))
    for (const [version, days] of Object.entries(ages)) publish(version, days)
    expect(listed(await get(METADATA))).toEqual(['2.0.0', '2.0.2'])
    expect(await get(path('2.0.2'))).toBe('jar')
    expect(await why(path('2.0.1'))).toContain('--min-age-exempt org.lib:lib:2.0.1')
  })

  test('without a time from the upstream a version ages from when its POM was first seen', async () => {
    const { get, publish, pass } = await open({ minAge: '7d' })
    publish('1')
    expect(await get(path('1', 'pom'))).toBe('blocked')
    pass(8 * DAY_MINUTES)
    expect(await get(path('1'))).toBe('jar')
  })
})

test('an existing block can be replaced when the block limit is reached', async () => {
  const { block, blockStore } = await openLifecycle()
  const existing = `sha1:${hash('sha1', 'evil')}`
  block(...Array(10_000).fill(existing))
  const add = (target) => blockStore.add({ target, reason: 'CVE-2', by: 'admin', timeMs: 1 })
  expect(await add('g:new')).toMatchObject({ error: { kind: 'policy' } })
  expect(await add(existing)).toMatchObject({ value: { reason: 'CVE-2' } })
})

test('a changed list parses only the blocks that were added or removed', () => {
  const parsed = new Set<string>()
  const block = (target: string, timeMs = 0) => ({
    get target() {
      parsed.add(target)
      return target
    },
    reason: `reason ${timeMs}`,
    timeMs,
  })
  const [a, b, c, d] = ['g:a', 'g:b', `sha1:${'0'.repeat(40)}`, 'g:d'].map((it) => block(it, 1))
  const blocks = new Blocks()
  blocks.use([a, b, c, d])
  parsed.clear()
  blocks.use([block('g:b:1', 2), b, d])
  expect([...parsed].sort()).toEqual(['g:a', 'g:b:1', `sha1:${'0'.repeat(40)}`])
  const reasons = ['g/a', 'g/b', 'g/d'].map((directory) => blocks.onVersion(directory, '1')?.reason)
  expect(reasons).toEqual([undefined, 'reason 1', 'reason 1'])
  expect([blocks.hasChecksums, blocks.mayAffect('g/a')]).toEqual([false, false])
})
