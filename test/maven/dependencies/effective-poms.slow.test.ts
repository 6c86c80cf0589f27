import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { EffectivePoms } from '../../../src/maven/dependencies/effective-poms.ts'
import { systemPropertiesOf } from '../../../src/maven/dependencies/profile-activation.ts'
import { formatGav } from '../../../src/maven/index.ts'
import { type Project, pomOf, profilesOf, sourceOf } from './poms.ts'

const APP = { groupId: 'g', artifactId: 'app', version: '1' }

function effective(projects: Record<string, Project | string>, java = 17) {
  return new EffectivePoms(sourceOf(projects), systemPropertiesOf(java, 'linux', 'x64')).of(APP)
}

async function dependenciesOf(projects: Record<string, Project>, java?: number) {
  return (await effective(projects, java)).dependencies.map(formatGav)
}

test('is undefined without a POM', async () => {
  expect(await effective({})).toBeUndefined()
})

test('asks for the POM of a dependency without its classifier', async () => {
  const asked = []
  const poms = new EffectivePoms({ pom: async (gav) => void asked.push(gav) })
  await poms.of({ ...APP, classifier: 'linux', extension: 'jar' })
  expect(asked).toEqual([APP])
})

test('inherits licences, addresses and dependencies, with the properties of the child', async () => {
  const about = `<name>Parent</name><description>Of \${project.artifactId}</description>
    <url>https://example.com/</url><licenses><license><name>MIT</name></license></licenses>`
  const pom = await effective({
    'g:app:1': { parent: 'g:parent:1', properties: { v: '2' }, dependencies: ['g:own:${version}'] },
    'g:parent:1': { properties: { v: '1', w: '${v}.5' }, dependencies: ['g:lib:${w}'], xml: about },
  })
  expect(pom).toMatchObject({
    name: undefined,
    description: 'Of app',
    url: 'https://example.com/app',
    licences: [{ name: 'MIT' }],
    faults: [],
  })
  expect(pom.dependencies.map(formatGav)).toEqual(['g:own:1', 'g:lib:2.5'])
})

test('takes managed versions from the POM, then its parent, then the first BOM', async () => {
  const dependencies = ['g:a', 'g:b', 'g:c', 'g:d:9']
  const managedAs = (version: string) => ['a', 'b', 'c', 'd'].map((name) => `g:${name}:${version}`)
  expect(
    await dependenciesOf({
      'g:app:1': {
        parent: 'g:parent:1',
        imports: ['${project.groupId}:one:${w}', 'g:two:1'],
        managed: ['g:a:1'],
        dependencies,
      },
      'g:parent:1': { properties: { w: '7' }, managed: ['g:a:2', 'g:b:2'] },
      'g:one:7': { managed: managedAs('3') },
      'g:two:1': { managed: managedAs('4') },
    }),
  ).toEqual(['g:a:1', 'g:b:2', 'g:c:3', 'g:d:9'])
})

test('takes the newest parent in a range', async () => {
  const parents = ['1', '1.5', '2'].map((it) => [`g:parent:${it}`, { dependencies: [`g:a:${it}`] }])
  const projects = { 'g:app:1': { parent: 'g:parent:[1,2)' }, ...Object.fromEntries(parents) }
  expect(await dependenciesOf(projects)).toEqual(['g:a:1.5'])
})

test.each([
  ['<jdk>17</jdk>', 17, true],
  ['<jdk>1.8</jdk>', 8, true],
  ['<jdk>!1.8</jdk>', 8, false],
  ['<jdk>[9,)</jdk>', 8, false],
  ['<jdk>[9,)</jdk>', 21, true],
  ['<jdk>(,11)</jdk>', 11, false],
  ['<jdk>[1.8,11)</jdk>', 8, true],
])('decides on a profile with %s for Java %i', async (activation, java, isActive) => {
  const xml = profilesOf(
    [activation, { dependencies: ['g:chosen:1'] }],
    ['<activeByDefault>true</activeByDefault>', { dependencies: ['g:usual:1'] }],
  )
  expect(await dependenciesOf({ 'g:app:1': { xml } }, java)).toEqual([
    isActive ? 'g:chosen:1' : 'g:usual:1',
  ])
})

test.each([
  ['no repository has the parent g:parent:1', { parent: 'g:parent:1' }],
  ['no repository has the BOM g:bom:1', { imports: ['g:bom:1'] }],
  ['the parent g:app:1 inherits from itself', { parent: 'g:app:1' }],
  ['the BOM g:app:1 imports itself', { imports: ['g:app:1'] }],
  ['g:parent:${revision} uses ${revision}, which no POM', { parent: 'g:parent:${revision}' }],
  ['the coordinates g:parent:../1 are invalid', { parent: 'g:parent:../1' }],
])('says %s, and has the rest', async (fault, project) => {
  const pom = await effective({ 'g:app:1': { ...project, dependencies: ['g:a:1'] } })
  expect(pom.faults).toMatchObject([{ detail: expect.stringContaining(fault) }])
  expect(pom.faults[0].missing !== undefined).toBe(fault.startsWith('no repository has'))
  expect(pom.dependencies.map(formatGav)).toEqual(['g:a:1'])
})

test('leaves circular properties as they are, and bounds those that multiply', async () => {
  const doubling = Array.from({ length: 40 }, (_, at) => [`p${at}`, `\${p${at + 1}}`.repeat(9)])
  const properties = { a: '${b}', b: '${a}', ...Object.fromEntries(doubling), p40: 'x' }
  const [circular, large] = await dependenciesOf({
    'g:app:1': { properties, dependencies: ['g:a:${a}', 'g:b:${p0}'] },
  })
  expect(circular).toBe('g:a:${a}')
  expect(large.length).toBeLessThan(11_000)
})

test('reads a damaged POM as far as it can, and never throws', async () => {
  const xml = profilesOf(['<jdk>[9,)</jdk>', { managed: ['g:a:${v} -g:b'] }])
  const whole = pomOf('g:app:1', {
    parent: 'g:app:1',
    imports: ['g:app:1'],
    dependencies: ['g:a'],
    xml,
  })
  const place = fc.nat(whole.length)
  await fc.assert(
    fc.property(place, fc.nat(30), fc.string(), async (at, length, text) => {
      const pom = await effective({
        'g:app:1': whole.slice(0, at) + text + whole.slice(at + length),
      })
      expect(pom).toMatchObject(APP)
    }),
  )
})

test('imports a BOM once, and names all POMs that have a part in the result', async () => {
  const pom = await effective({
    'g:app:1': { imports: Array(1_001).fill('g:bom:1'), dependencies: ['g:a'] },
    'g:bom:1': { parent: 'g:parent:1', imports: ['g:inner:1'] },
    'g:parent:1': {},
    'g:inner:1': { managed: ['g:a:2'] },
  })
  expect([...pom.imports, ...pom.dependencies].map(formatGav)).toEqual(['g:bom:1', 'g:a:2'])
  expect([...pom.sources]).toEqual(['g:app:1', 'g:bom:1', 'g:parent:1', 'g:inner:1'])
})

const many = (count: number, each: (at: number) => unknown) =>
  Array.from({ length: count }, (_, at) => each(at))

test.each([
  ['bytes of POMs', 100, 'x'.repeat(3_000_000)],
  ['dependencies and properties', 600, { imports: ['g:long:1'] }],
  ['characters of text', 10, { parent: 'g:wordy:1' }],
])('gives up on BOMs with too many %s', async (unit, count, bom) => {
  const imports = many(count, (at) => `g:bom${at}:1`)
  const { faults } = await effective({
    'g:app:1': { imports },
    ...Object.fromEntries(imports.map((name) => [name, bom])),
    'g:long:1': { managed: many(1_000, (at) => `g:a${at}:1`) },
    'g:wordy:1': {
      properties: { v: 'x'.repeat(9_000) },
      managed: many(1_000, (at) => `g:a${at}:\${v}`),
    },
  })
  expect(faults.map(({ detail }) => detail)).toEqual([
    expect.stringMatching(`^the POM of g:app:1 and .* more than \\d+ ${unit} in total$`),
  ])
})

test('appends no artifactId to the URLs of a parent that says so, at any depth', async () => {
  const root = `<project child.project.url.inherit.append.path="false"><url>https://site.test</url>
    <scm child.scm.url.inherit.append.path="false"><url>https://git.test/app</url></scm></project>`
  const pom = await effective({
    'g:app:1': { parent: 'g:parent:1' },
    'g:parent:1': { parent: 'g:root:1' },
    'g:root:1': root,
  })
  expect(pom).toMatchObject({ url: 'https://site.test', scmUrl: 'https://git.test/app' })
})
