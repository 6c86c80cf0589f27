import { expect, test, vi } from 'vitest'
import { StoredNeeds } from '../../../../src/maven/dependencies/stored-needs.ts'
import { openLifecycle } from '../../lifecycle-fixture.ts'

const APP = 'g:app:2'

async function open(staged, released = {}) {
  const opened = await openLifecycle()
  await opened.deployProjects(staged, 'staging')
  await opened.deployProjects(released)
  const promote = (more = {}) =>
    opened.admin('promote', { artifact: APP, from: 'staging', to: 'r', ...more })
  return { ...opened, promote }
}

const needing = (...dependencies) => ({ [APP]: { dependencies } })
const managing = (...managed) => ({ [APP]: { packaging: 'pom', managed } })

const OVERRIDES = {
  missing: 'allowMissingDependencies',
  snapshot: 'allowSnapshots',
  module: 'allowMissingModules',
}

test.each([
  ['a dependency left behind', 'missing', { ...needing('h:lib:1'), 'h:lib:1': {} }],
  ['a range left behind', 'missing', { ...needing('h:lib:[1,2)'), 'h:lib:1.5': {} }],
  [
    'a parent left behind',
    'missing',
    { [APP]: { parent: 'h:p:1' }, 'h:p:1': { packaging: 'pom' } },
  ],
  [
    'a BOM left behind',
    'missing',
    { [APP]: { imports: ['h:b:1'] }, 'h:b:1': { packaging: 'pom' } },
  ],
  ['a sibling that was never deployed', 'missing', needing('g:lib:2')],
  ['a SNAPSHOT', 'snapshot', { ...needing('h:lib:1-SNAPSHOT'), 'h:lib:1-SNAPSHOT': {} }],
  ['a managed module that was never deployed', 'module', managing('g.web:front:2')],
  ['a managed version left behind', 'module', { ...managing('h:lib:1'), 'h:lib:1': {} }],
])('%s stops a promotion, unless its own option allows it', async (_, kind, staged) => {
  const { promote, versions } = await open(staged)
  const others = Object.entries(OVERRIDES).map(([each, option]) => [option, each !== kind])
  for (const options of [{ dryRun: true }, Object.fromEntries(others)]) {
    expect(await promote(options)).toMatchObject({ kind: 'promotion-faults', faults: [{ kind }] })
  }
  expect(await versions('g:app')).toEqual([])
  expect((await promote({ [OVERRIDES[kind]]: true })).warnings).toHaveLength(1)
  expect((await promote()).artifacts).toMatchObject([{ isNew: false }])
})

test.each([
  ['a library of an upstream', needing('junit:junit:4'), {}],
  ['a test dependency left behind', { ...needing('h:lib:1 scope=test'), 'h:lib:1': {} }, {}],
  ['a promoted dependency', { ...needing('h:lib:1'), 'h:lib:1': {} }, { 'h:lib:1': {} }],
  ['a range that resolves', { ...needing('h:lib:[1,2)'), 'h:lib:1.5': {} }, { 'h:lib:1.1': {} }],
  ['a managed library with the same version', managing('h:lib:2'), {}],
  ['a promoted module', { ...managing('g:lib:2'), 'g:lib:2': {} }, { 'g:lib:2': {} }],
  [
    'a skipped module that is not managed',
    { [APP]: { packaging: 'pom', xml: '<modules><module>it</module></modules>' } },
    {},
  ],
  [
    'what a published parent manages',
    { [APP]: { parent: 'g:p:2' } },
    { 'g:p:2': { packaging: 'pom', managed: ['g:skipped:2'] } },
  ],
])('%s does not stop a promotion', async (_, staged, released) => {
  const { promote } = await open(staged, released)
  expect((await promote()).artifacts).toMatchObject([{ isNew: true }])
})

test('a version that a hosted library never had is missing', async () => {
  const { promote } = await open(needing('h:lib:9'), { 'h:lib:1': {} })
  expect(await promote()).toMatchObject({ faults: [{ kind: 'missing' }] })
  expect((await promote({ allowMissingDependencies: true })).artifacts).toHaveLength(1)
})

test("a dependency may come from the destination's group, but not from the source", async () => {
  const { promote, repositories, deployProjects } = await open({
    ...needing('h:lib:1'),
    'h:lib:1': {},
  })
  const hosted = { type: 'hosted', versions: 'any', adminOnly: false }
  const all = {
    staging: hosted,
    vendor: hosted,
    all: { type: 'group', members: ['r', 'staging', 'vendor'] },
  }
  repositories.use(
    Object.entries(all).map(([name, settings]) => ({ name, settings, since: 1, revision: 1 })),
  )
  expect(await promote()).toMatchObject({ kind: 'promotion-faults' })
  await deployProjects({ 'h:lib:1': {} }, 'vendor')
  expect((await promote()).leftBehind).toEqual([])
})

test('a dependency that a repository has is not looked up among removals', async () => {
  const { promote, repositories, deployProjects } = await open(needing('h:lib:1'))
  const settings = { type: 'hosted', versions: 'any', adminOnly: false }
  const members = ['r', 'first', 'second', 'vendor']
  repositories.use([
    ...['staging', ...members.slice(1)].map((name) => ({ name, settings })),
    { name: 'all', settings: { type: 'group', members } },
  ])
  await deployProjects({ 'h:lib:1': {} }, 'vendor')
  using wasRemoved = vi.spyOn(StoredNeeds.prototype, 'wasRemoved')
  expect((await promote()).artifacts).toHaveLength(1)
  expect(wasRemoved).not.toHaveBeenCalled()
})

test('a classifier can follow a release that was promoted with an option', async () => {
  const { promote, put } = await open(needing('h:lib:1-SNAPSHOT'))
  await promote({ allowSnapshots: true })
  await put('g/app/2/app-2-sources.jar', 'late', 'staging')
  expect((await promote()).artifacts).toMatchObject([{ files: 3, isNew: true }])
})
