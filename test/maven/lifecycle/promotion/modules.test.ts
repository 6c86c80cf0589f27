import { describe, expect, test } from 'vitest'
import { findBuild, findRootOfBuild } from '../../../../src/maven/lifecycle/promotion/modules.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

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
    'g:api:2': { by: 'shop' },
    'g:shop-bom:2': { packaging: 'pom', by: 'shop' },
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

describe('the modules of a release', () => {
  async function open(projects) {
    const opened = await openLifecycle()
    await opened.deployProjects(projects)
    const modulesOf = async (target) =>
      (await opened.admin('delete', { target, modules: true, dryRun: true })).artifacts.toSorted()
    return { ...opened, modulesOf }
  }

  const GRADLE = {
    'g.shop:bom:1': { packaging: 'pom', managed: ['${project.groupId}.db:db:${project.version}'] },
    'g.shop.db:db:1': {},
    'g.shop:plugin:1': {},
    'lint:lint.gradle.plugin:1': { packaging: 'pom', dependencies: ['g.shop:plugin:1'] },
  }
  const MAVEN = {
    'g.shop:root:1': { ...modulesOf('native'), parent: 'g:company:1' },
    'g.shop.web:web:1': { parent: 'g.shop:root:1' },
    'h:shop-native:1': { parent: 'g.shop:root:1', by: 'windows' },
  }
  const OTHERS = {
    'g:company:1': { packaging: 'pom', managed: ['g.shop:root:1', 'g.shop:bom:1'], by: 'platform' },
    'g.shop:coupons:1': { parent: 'g:company:1', by: 'coupons' },
    'g.shop.x:native:1': { by: 'coupons' },
    'g.billing:api:1': { dependencies: ['g.shop:plugin:1'] },
    'g.shop:next:2': {},
  }

  test.each([
    ['Gradle', GRADLE],
    ['Maven', MAVEN],
  ])("of %s are the same from each one, without other teams' versions", async (_, release) => {
    const { modulesOf } = await open({ ...release, ...OTHERS })
    const names = Object.keys(release).sort()
    for (const name of names) expect(await modulesOf(name)).toEqual(names)
  })

  test('are the same for block and restore', async () => {
    const { admin } = await open({ ...GRADLE, ...OTHERS })
    const [target, ...others] = Object.keys(GRADLE).sort().reverse()
    await admin('delete', { target, modules: true, force: true })
    const restored = await admin('restore', { target, modules: true })
    expect(restored.modules.sort().reverse()).toEqual([target, ...others])
    const blocked = await admin('block', { target, modules: true, reason: 'broken' })
    expect(blocked.modules.sort().reverse()).toEqual(others)
  })

  test('do not include what a shared token has deployed at another time', async () => {
    const { modulesOf, deployProjects, pass } = await open({ 'g:company:1': { packaging: 'pom' } })
    pass(DAY_MINUTES)
    await deployProjects({ 'g:shop:1': { parent: 'g:company:1' } })
    pass(60)
    await deployProjects({ 'g:billing:1': { parent: 'g:company:1' } })
    expect(await modulesOf('g:shop:1')).toEqual(['g:shop:1'])
  })

  test('are promoted only by those who may deploy all of them', async () => {
    const { admin, deployProjects } = await open({})
    await deployProjects(GRADLE, 'staging')
    const input = { artifact: 'g.shop:bom:1', modules: true, from: 'staging', to: 'r' }
    const team = [{ action: 'deploy', groupId: 'g.shop' }]
    expect(await admin('promote', input, team)).toMatchObject({ kind: 'forbidden' })
    expect((await admin('promote', input)).artifacts).toHaveLength(4)
  })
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
  await opened.deployProjects({
    'g:parent:1-SNAPSHOT': modulesOf('old'),
    'g.old:old:1-SNAPSHOT': {},
  })
  await opened.deployProjects({
    'g:parent:1-SNAPSHOT': modulesOf('api', 'bom'),
    'g:api:1-SNAPSHOT': { parent: 'g:parent:1-SNAPSHOT' },
    'g:bom:1-SNAPSHOT': {},
  })
  const build = unwrap(await findBuild(opened, 'r', 'g:parent:1-SNAPSHOT', { withModules: true }))
  expect(build.artifactDirectories).toEqual(['g/parent', 'g/api', 'g/bom'])
  expect(unwrap(await findRootOfBuild(opened.store, 'r', 'g/api', '1-SNAPSHOT'))).toBe('g/parent')
})
