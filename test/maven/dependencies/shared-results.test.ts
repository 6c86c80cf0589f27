import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { EffectivePoms } from '../../../src/maven/dependencies/effective-poms.ts'
import { needsOf } from '../../../src/maven/dependencies/needs.ts'
import { declarationsOf, readLayers } from '../../../src/maven/dependencies/project/declarations.ts'
import { SharedResults, sharedResults } from '../../../src/maven/dependencies/shared-results.ts'
import { formatGav } from '../../../src/maven/index.ts'
import { pomOf, profilesOf, sourceOf } from './poms.ts'

const digestOf = (bytes) => hash('sha256', bytes)
sharedResults.open({ digestOf, sleep: () => new Promise(() => {}) })

const gavOf = (name) => {
  const [groupId, artifactId, version] = name.split(':')
  return { groupId, artifactId, version }
}

const COMPANY = {
  'g:bom:1': { managed: ['g:imported:1'] },
  'g:parent:1': {
    properties: { v: '1', w: '${v}' },
    imports: ['g:bom:1'],
    managed: ['g:a:${w}', 'g:own:${project.version}', 'g:jdk:${java.version}'],
    xml: profilesOf(
      ['<activeByDefault>true</activeByDefault>', { managed: ['g:usual:1'] }],
      ['<jdk>99</jdk>', { properties: { unused: '1' } }],
    ),
  },
}

/** Resolves a child in a request of its own. */
async function managedOf(name, child = {}, { java = '17', changed = {} } = {}) {
  const source = sourceOf({ ...COMPANY, ...changed })
  const bytes = Buffer.from(pomOf(name, { parent: 'g:parent:1', ...child }))
  const poms = new EffectivePoms(source, new Map([['java.version', java]]))
  return (await poms.of(gavOf(name), bytes)).managed
}

test('the modules of a parent get one list of managed dependencies, in any request', async () => {
  const first = await managedOf('g:one:5')
  expect(await managedOf('g:two:5', { properties: { other: '1' } })).toBe(first)
  const withOwn = await managedOf('g:three:5', { managed: ['g:more:1'] })
  expect(withOwn.slice(1).map((each, at) => each === first[at])).toEqual(first.map(() => true))
  expect(await managedOf('g:four:5', { managed: ['g:more:1'] })).toBe(withOwn)
})

test.each([
  ['g:a:2', 'g:app:5', { properties: { v: '2' } }, {}],
  ['g:own:6', 'g:app:6', {}, {}],
  ['g:jdk:21', 'g:app:5', {}, { java: '21' }],
  ['g:imported:2', 'g:app:5', {}, { changed: { 'g:bom:1': { managed: ['g:imported:2'] } } }],
])('a module whose inputs differ gets %s', async (expected, ...module) => {
  expect((await managedOf('g:app:5')).map(formatGav)).not.toContain(expected)
  expect((await managedOf(...module)).map(formatGav)).toContain(expected)
})

test('a module that cannot read a BOM gets none of its entries', async () => {
  await managedOf('g:app:5')
  const managed = await managedOf('g:app:5', {}, { changed: { 'g:bom:1': undefined } })
  expect(managed.map(formatGav)).not.toContain('g:imported:1')
})

test("modules of different versions share the needs of their parent's BOM", async () => {
  const libraries = Array.from({ length: 1_000 }, (_, at) => `g:library${at}:1`)
  const source = sourceOf({ ...COMPANY, 'g:bom:1': { managed: libraries } })
  const listsOf = async (name) => {
    const bytes = Buffer.from(pomOf(name, { parent: 'g:parent:1' }))
    return needsOf(await new EffectivePoms(source).variantsOf(gavOf(name), bytes)).managed
  }
  const [first, second] = [await listsOf('g:app:5'), await listsOf('g:app:6')]
  expect(second.map((list) => first.includes(list))).toEqual([false, true, true])
  const own = ['g:a:1', 'g:own:6', 'g:jdk:${java.version}', 'g:usual:1']
  expect(second.flat().map(formatGav)).toEqual([...own, ...libraries])
})

test('a module gets the needs of a replaced BOM between two unchanged ones', async () => {
  for (const version of ['1', '2']) {
    const source = sourceOf({
      'g:app:1': { imports: ['g:first:1', 'g:second:1', 'g:third:1'] },
      'g:first:1': { managed: ['g:a:1'] },
      'g:second:1': { managed: [`g:b:${version}`] },
      'g:third:1': { managed: ['g:c:1'] },
    })
    const { managed } = needsOf(await new EffectivePoms(source).variantsOf(gavOf('g:app:1')))
    expect(managed.flat().map(formatGav)).toEqual(['g:a:1', `g:b:${version}`, 'g:c:1'])
  }
})

test('a POM is too large whether or not its parts are shared', async () => {
  const imports = Array.from({ length: 80 }, (_, at) => `g:bom${at}:1`)
  const source = sourceOf({
    'g:app:1': { imports },
    ...Object.fromEntries(imports.map((name) => [name, { parent: 'g:wordy:1' }])),
    'g:wordy:1': {
      properties: { v: 'x'.repeat(9_000) },
      managed: Array.from({ length: 100 }, (_, at) => `g:a${at}:\${v}`),
    },
  })
  const { faults } = await new EffectivePoms(source).of(gavOf('g:app:1'))
  expect(faults).toEqual([{ detail: expect.stringContaining('characters of text'), isOwn: true }])
})

test("the modules and profiles of a project share their parent's declarations", async () => {
  const child = { parent: 'g:parent:1' }
  const source = sourceOf({ ...COMPANY, 'g:one:5': child, 'g:two:5': child, 'g:new:6': child })
  const variantsOf = async (name) => declarationsOf(await readLayers(gavOf(name), source))
  const all = [...(await variantsOf('g:one:5')), ...(await variantsOf('g:two:5'))]
  expect(all).toHaveLength(4)
  expect(new Set(all.map(({ managed }) => managed)).size).toBe(1)
  expect(new Set(all.map(({ plugins }) => plugins)).size).toBe(1)
  expect((await variantsOf('g:new:6'))[0].managed.map(formatGav)).toContain('g:own:6')
})

const resultOf = (shared, key, sizeBytes = 0) =>
  shared.of(
    [key],
    () => ({}),
    () => sizeBytes,
  )

test('releases a result that is not used, and then sets no timer', async () => {
  const shared = new SharedResults()
  const timers = []
  shared.open({ digestOf, sleep: () => new Promise((resolve) => timers.push(resolve)) })
  const pass = async () => timers.pop()()
  expect(timers).toEqual([])
  const [used, unused] = [resultOf(shared, 'used'), resultOf(shared, 'unused')]
  for (const _ of [1, 2, 3]) {
    await pass()
    expect(resultOf(shared, 'used')).toBe(used)
  }
  expect(resultOf(shared, 'unused')).not.toBe(unused)
  await pass()
  await pass()
  expect(timers).toEqual([])
})

test('keeps the results that are in use when it is full', () => {
  const shared = new SharedResults()
  const [used, unused] = [resultOf(shared, 'used'), resultOf(shared, 'unused')]
  for (let at = 0; at < 12; at++) {
    resultOf(shared, `other ${at}`, shared.sizeBytesMax / 10)
    expect(resultOf(shared, 'used')).toBe(used)
  }
  expect(resultOf(shared, 'unused')).not.toBe(unused)
})

test('does not share an error', () => {
  const shared = new SharedResults()
  const bytes = new Uint8Array(1)
  shared.parsed('pom', bytes, () => ({ ok: false, error: 'damaged' }))
  expect(shared.parsed('pom', bytes, () => ({ ok: true, value: 1 })).ok).toBe(true)
})
