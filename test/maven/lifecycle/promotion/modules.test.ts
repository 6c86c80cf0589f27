import { expect, test } from 'vitest'
import { findBuild, findRootOfBuild } from '../../../../src/maven/lifecycle/promotion/modules.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

const modulesOf = (...names) => ({
  packaging: 'pom',
  xml: `<modules>${names.map((name) => `<module>${name}</module>`).join('')}</modules>`,
})

async function promoted(staged, released = {}, permissions?) {
  const { deployProjects, admin } = await openLifecycle()
  await deployProjects(staged, 'staging')
  await deployProjects(released)
  const input = {
    artifact: 'g:crm-parent:2',
    modules: true,
    from: 'staging',
    to: 'r',
    allowMissingDependencies: true,
  }
  const done = await admin('promote', input, permissions)
  return { ...done, names: done.artifacts.map(({ artifact }) => artifact).sort() }
}

test('follows <modules> to a BOM and to modules with other parents, and to nothing else', async () => {
  const { names, warnings } = await promoted({
    'g:crm-parent:2': modulesOf('api', 'bom', './apps/pom.xml', 'oddly-named'),
    'g:crm-api:2': { parent: 'g:crm-parent:2' },
    'g:core:2': { parent: 'g:crm-parent:2' },
    'g:crm-bom:2': { packaging: 'pom' },
    'g:apps:2': modulesOf('../server/'),
    'g.web:server:2': { parent: 'org.boot:starter:3' },
    'g:api:2': {},
    'g:shop-bom:2': { packaging: 'pom' },
  })
  expect(names).toEqual([
    'g.web:server:2',
    'g:apps:2',
    'g:core:2',
    'g:crm-api:2',
    'g:crm-bom:2',
    'g:crm-parent:2',
  ])
  expect(warnings).toEqual([])
})

test('names a module that it cannot tell from the artifacts of other builds', async () => {
  const staged = { 'g:crm-parent:2': modulesOf('bom'), 'g.a:bom:2': {}, 'g.b:bom:2': {} }
  const { names, warnings } = await promoted(staged)
  expect(names).toEqual(['g:crm-parent:2'])
  expect(warnings).toEqual([expect.stringContaining("were not found in 'staging': bom.")])
})

const STAGED = {
  'g:crm-parent:2': { packaging: 'pom', parent: 'corp:root:7' },
  'g:crm-api:2': {
    parent: 'g:crm-parent:2',
    dependencies: ['g:lib:[1,2)', 'g:old:1', 'junit:junit:4'],
  },
  'corp:root:7': { packaging: 'pom' },
  'g:lib:1.5': { dependencies: ['g:base:1'] },
  'g:base:1': {},
  'g:old:1': {},
}

test('names what the promoted versions need and only the source has', async () => {
  expect((await promoted(STAGED, { 'g:old:1': {} })).leftBehind).toEqual([
    { artifact: 'corp:root:7', reason: 'parent of g:crm-parent:2' },
    { artifact: 'g:lib:1.5', reason: 'dependency of g:crm-api:2' },
    { artifact: 'g:base:1', reason: 'dependency of g:lib:1.5' },
  ])
})

test('warns when it cannot tell all that a version needs', async () => {
  const { warnings } = await promoted({
    'g:crm-parent:2': { packaging: 'pom', xml: '<modules>' },
  })
  expect(warnings).toEqual([
    expect.stringMatching(/^The dependency list of g:crm-parent:2 may be incomplete: /),
  ])
})

test('does not name what the caller may not read', async () => {
  const { leftBehind } = await promoted(STAGED, {}, [{ action: 'deploy', groupId: 'g' }])
  expect(leftBehind.map(({ artifact }) => artifact)).toEqual(['g:lib:1.5', 'g:old:1', 'g:base:1'])
})

test('finds the modules and the parent of a SNAPSHOT in its newest build', async () => {
  const opened = await openLifecycle()
  await opened.deployProjects({ 'g:parent:1-SNAPSHOT': modulesOf('old'), 'g:old:1-SNAPSHOT': {} })
  await opened.deployProjects({
    'g:parent:1-SNAPSHOT': modulesOf('api', 'bom'),
    'g:api:1-SNAPSHOT': { parent: 'g:parent:1-SNAPSHOT' },
    'g:bom:1-SNAPSHOT': {},
  })
  const build = unwrap(await findBuild(opened, 'r', 'g:parent:1-SNAPSHOT', { withModules: true }))
  expect(build.artifactDirectories).toEqual(['g/parent', 'g/api', 'g/bom'])
  expect(unwrap(await findRootOfBuild(opened.store, 'r', 'g/api', '1-SNAPSHOT'))).toBe('g/parent')
})
