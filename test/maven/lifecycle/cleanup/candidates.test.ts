import { expect, test } from 'vitest'
import { proxySettings } from '../../../../src/maven/repositories/repository.ts'
import { profilesOf, relocationTo } from '../../dependencies/poms.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

const RULES = { keepVersions: 1 }
const POM = { packaging: 'pom' }

const namesOf = (listed) => listed.map(({ artifact }) => artifact).sort()

const LIB = '<groupId>g</groupId><artifactId>lib</artifactId><version>2</version>'

const PLUGIN = `<build><pluginManagement><plugins><plugin><groupId>x</groupId><artifactId>y</artifactId>
  <dependencies><dependency><groupId>g</groupId><artifactId>lib</artifactId><version>2</version></dependency></dependencies>
</plugin></plugins></pluginManagement></build>`

test.each([
  ['parent', { parent: 'g:lib:2' }],
  ['parent', { parent: 'g:lib:[1,3)' }],
  ['BOM', { imports: ['g:lib:2'] }],
  ['dependency', { dependencies: ['g:lib:2'] }],
  ['dependency', { properties: { v: '2' }, dependencies: [`g:lib:\${v} scope=test`] }],
  ['dependency', { dependencies: ['g:lib:[1,3)'] }],
  ['dependency', { dependencies: ['g:lib:2+'] }],
  ['dependency', { xml: profilesOf(['<jdk>8</jdk>', { dependencies: ['g:lib:2'] }]) }],
  ['managed dependency', { ...POM, managed: ['g:lib:2'] }],
  ['plugin', { ...POM, xml: PLUGIN }],
  ['plugin', { xml: PLUGIN }],
  ['plugin', { xml: `<reporting><plugins><plugin>${LIB}</plugin></plugins></reporting>` }],
  ['plugin', { xml: `<build><extensions><extension>${LIB}</extension></extensions></build>` }],
  ['plugin', { xml: `<profiles><profile>${PLUGIN}</profile></profiles>` }],
  ['relocation', { xml: relocationTo('g:lib:2') }],
])('keeps the %s of a version that stays, and says why: %j', async (role, project) => {
  const { deployProjects, runCleanup, versions } = await openLifecycle()
  await deployProjects({ 'g:lib:1': POM, 'g:lib:2': POM, 'g:lib:3': POM, 'g:app:1': project })
  expect(unwrap(await runCleanup(RULES))).toMatchObject({
    versions: 1,
    keptVersions: 3,
    neededVersions: 1,
    needed: [{ artifact: 'g:lib:2', reason: `${role} of g:app:1 in r` }],
  })
  expect(await versions('g:lib')).toEqual(['2', '3'])
})

test('follows needs at any depth and in circles, but not those of versions that go', async () => {
  const { deployProjects, runCleanup } = await openLifecycle()
  await deployProjects({
    'g:root:1': { ...POM, properties: { v: '1' } },
    'g:parent:1': { ...POM, parent: 'g:root:1', imports: [`g:bom:\${v}`] },
    'g:bom:1': { ...POM, managed: ['g:lib:1'] },
    'g:lib:1': { dependencies: ['g:base:1-20240102.030405-1'] },
    'g:base:1-SNAPSHOT': { dependencies: ['g:lib:1'] },
    'g:app:1': { dependencies: ['g:lib:0'] },
    'g:lib:0': { dependencies: ['g:app:1'] },
    'g:app:2': { parent: 'g:parent:1', dependencies: ['g:lib'] },
  })
  const newest = ['g:root:2', 'g:parent:2', 'g:bom:2', 'g:lib:2', 'g:base:2-SNAPSHOT']
  await deployProjects(Object.fromEntries(newest.map((name) => [name, {}])))
  const { listed, neededVersions, warnings } = unwrap(await runCleanup(RULES))
  expect([namesOf(listed), neededVersions, warnings]).toEqual([['g:app:1', 'g:lib:0'], 5, []])
})

test('keeps what another repository needs, unless that has the version itself', async () => {
  const { deployProjects, runCleanup } = await openLifecycle()
  await deployProjects({ 'g:parent:1': POM, 'g:parent:2': POM, 'g:parent:3': POM })
  await deployProjects(
    { 'g:a:1': { parent: 'g:parent:1' }, 'g:b:1': { parent: 'g:parent:2' }, 'g:parent:2': POM },
    'staging',
  )
  const { listed, needed } = unwrap(await runCleanup(RULES))
  expect(namesOf(listed)).toEqual(['g:parent:2'])
  expect(needed).toEqual([{ artifact: 'g:parent:1', reason: 'parent of g:a:1 in staging' }])
})

test('keeps what is needed through a library of another server', async () => {
  const { deployProjects, runCleanup, ...core } = await openLifecycle()
  await deployProjects({ 'g:api:1': {}, 'g:api:2': {}, 'g:api:3': {} })
  await deployProjects({ 'g:app:1': { dependencies: ['partner:lib:1'] } })
  const lib = { dependencies: ['g:api:1'], managed: ['g:api:2'] }
  await deployProjects({ 'partner:lib:1': lib }, 'staging')
  const settings = proxySettings({ url: 'https://partner.example' })
  core.repositories.use([{ name: 'staging', settings, since: 1, revision: 1 }])
  expect(namesOf(unwrap(await runCleanup(RULES)).listed)).toEqual(['g:api:2'])
})

test('keeps all versions of a dependency whose version is in a parent that is not here', async () => {
  const { deployProjects, runCleanup } = await openLifecycle()
  await deployProjects({ 'g:lib:1': {}, 'g:lib:2': {} })
  await deployProjects({ 'g:app:1': { parent: 'other:parent:1', dependencies: ['g:lib'] } })
  expect(unwrap(await runCleanup(RULES))).toMatchObject({
    versions: 0,
    needed: [{ reason: 'dependency of g:app:1 in r, in an unknown version' }],
    warnings: [expect.stringContaining('no repository has the parent other:parent:1')],
  })
})

test("keeps what only Gradle's module metadata names", async () => {
  const { deployProjects, runCleanup, put } = await openLifecycle()
  const names = ['g:lib-js:1', 'g:lib-js:2', 'g:base:1', 'g:base:2']
  await deployProjects(Object.fromEntries(names.map((name) => [name, {}])))
  const variants = [
    { 'available-at': { group: 'g', module: 'lib-js', version: '1' } },
    {
      dependencies: [{ group: 'g', module: 'base', version: { strictly: '[1,3)', prefers: '1' } }],
    },
  ]
  await put('g/lib/1/lib-1.module', JSON.stringify({ variants }))
  await deployProjects({ 'g:lib:1': {} })
  expect(unwrap(await runCleanup(RULES)).needed).toEqual([
    { artifact: 'g:lib-js:1', reason: 'variant of g:lib:1 in r' },
    { artifact: 'g:base:1', reason: 'dependency of g:lib:1 in r' },
  ])
})

test.each([
  ['[1, 3[', 'g:base:2'],
  [']1,3[', 'g:base:2'],
  [']1,2]', 'g:base:2'],
  ['(,2[', 'g:base:1'],
])("keeps the version that Gradle's range %s selects", async (requires, artifact) => {
  const { deployProjects, runCleanup, put } = await openLifecycle()
  await deployProjects({ 'g:base:1': {}, 'g:base:2': {}, 'g:base:3': {} })
  const variants = [{ dependencies: [{ group: 'g', module: 'base', version: { requires } }] }]
  await put('g/lib/1/lib-1.module', JSON.stringify({ variants }))
  await deployProjects({ 'g:lib:1': {} })
  expect(unwrap(await runCleanup(RULES)).needed).toMatchObject([{ artifact }])
})

test.each([
  [{ parent: 'partner:base:1' }, { parent: 'g:root:1' }],
  [{ parent: 'partner:base:1' }, { imports: ['g:root:1'] }],
  [{ imports: ['partner:base:1'] }, { parent: 'g:root:1' }],
])('keeps what is needed through an upstream parent or BOM: %j, %j', async (app, base) => {
  const { deployProjects, runCleanup, repositories } = await openLifecycle()
  await deployProjects({ 'g:root:1': POM, 'g:root:2': POM, 'g:root:3': POM, 'g:app:1': app })
  await deployProjects({ 'partner:base:1': { ...POM, ...base } }, 'staging')
  const settings = proxySettings({ url: 'https://partner.example' })
  repositories.use([{ name: 'staging', settings, since: 1, revision: 1 }])
  expect(namesOf(unwrap(await runCleanup(RULES)).listed)).toEqual(['g:root:2'])
})

test("keeps the plugin version that a module chooses for its parent's plugin", async () => {
  const { deployProjects, cleanUp } = await openLifecycle()
  const plugin = `<artifactId>lib</artifactId><version>\${v}</version>`
  const xml = `<build><plugins><plugin>${plugin}</plugin></plugins></build>`
  for (const v of [1, 2, 3]) await deployProjects({ [`org.apache.maven.plugins:lib:${v}`]: {} })
  await deployProjects({
    'g:parent:1': { ...POM, properties: { v: '3' }, xml },
    'g:app:1': { parent: 'g:parent:1', properties: { v: '2' } },
  })
  expect(await cleanUp(RULES)).toEqual(['1'])
})
