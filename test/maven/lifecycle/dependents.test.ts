import { describe, expect, test } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { findDependents } from '../../../src/maven/lifecycle/deletion/dependents.ts'
import { parseSelector } from '../../../src/maven/model/selector.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { profilesOf } from '../dependencies/poms.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const LIB = 'g:lib:1.5'
const USER = 'h:user:1'

const PLUGIN =
  '<build><plugins><plugin><groupId>g</groupId><artifactId>lib</artifactId><version>1.5</version></plugin></plugins></build>'

async function open(projects, staged = {}) {
  const opened = await openLifecycle()
  await opened.deployProjects({ [LIB]: {}, ...projects })
  await opened.deployProjects(staged, 'staging')
  const remove = (more = {}, permissions?) =>
    opened.admin('delete', { target: LIB, repository: 'r', ...more }, permissions)
  /** The reasons of a check with other parts. */
  async function reasons({ permissions = [{ action: 'administer' }], ...parts }) {
    const found = await findDependents(
      { ...opened, ...parts },
      { repository: opened.repository, selectors: [unwrap(parseSelector(LIB))] },
      {
        principal: createPrincipal({ name: 'bob', isAnonymous: false, permissions }),
        progress() {},
      },
    )
    return found.ok ? found.value.map(({ reason }) => reason).sort() : found.error.kind
  }
  return { ...opened, remove, reasons }
}

test.each([
  ['dependency', { dependencies: [LIB] }],
  ['dependency', { dependencies: [`${LIB} scope=test`] }],
  ['dependency', { dependencies: ['g:lib:[1,2)'] }],
  ['dependency', { xml: profilesOf(['', { dependencies: [LIB] }]) }],
  ['parent', { parent: LIB }],
  ['BOM', { imports: [LIB] }],
  ['managed dependency', { packaging: 'pom', managed: [LIB] }],
  ['plugin', { xml: PLUGIN }],
])('the %s of a release is deleted only with force (%#)', async (role, project) => {
  const { remove, versions } = await open({ [USER]: project })
  const needed = [{ artifact: LIB, reason: `${role} of ${USER} in r` }]
  for (const options of [{}, { purge: true }]) {
    expect(await remove(options)).toMatchObject({
      kind: 'needed',
      faults: [{ detail: `${LIB}: ${needed[0].reason}` }],
    })
  }
  expect(await remove({ dryRun: true })).toMatchObject({ needed })
  expect(await versions('g:lib')).toEqual(['1.5'])
  expect(await remove({ force: true })).toMatchObject({ needed, files: 2 })
})

test.each(['g:lib', 'g', 'g/lib/1.5', 'g/lib/1.5/lib-1.5.jar', 'g:lib:1.5@pom', 'g:li*:1.5'])(
  'a delete of %s is checked too',
  async (target) => {
    const { remove } = await open({ [USER]: { dependencies: [LIB] } })
    expect(await remove({ target })).toMatchObject({ kind: 'needed' })
  },
)

test.each([
  ['another version', { [USER]: { dependencies: ['g:lib:1.4'] } }],
  [
    'a range that has another version',
    { [USER]: { dependencies: ['g:lib:[1,2)'] }, 'g:lib:1.4': {} },
  ],
  ['a SNAPSHOT that needs it', { 'h:user:1-SNAPSHOT': { dependencies: [LIB] } }],
  ['a library that only manages it', { [USER]: { managed: [LIB] } }],
  ['a dependent that is deleted too', { 'g:user:1': { dependencies: [LIB] } }, { target: 'g' }],
])('%s does not stop a delete', async (_, projects, input = {}) => {
  const { remove } = await open(projects)
  expect(await remove(input)).toMatchObject({ needed: undefined, deletion: expect.any(String) })
})

test('a sources jar and a signature are not needed', async () => {
  const { remove, put } = await open({ [USER]: { dependencies: [LIB] } })
  for (const target of ['g/lib/1.5/lib-1.5-sources.jar', 'g/lib/1.5/lib-1.5.jar.asc']) {
    await put(target, 'bytes')
    expect(await remove({ target })).toMatchObject({ files: 1 })
  }
})

test("a SNAPSHOT's file is needed only by releases that name its build", async () => {
  const build = (number) => `2-20240101.00000${number}-${number}`
  const jar = (number) => `g/lib/2-SNAPSHOT/lib-${build(number)}.jar`
  const { remove, put } = await open({
    [USER]: { dependencies: ['g:lib:2-SNAPSHOT'] },
    'h:pinned:1': { dependencies: [`g:lib:${build(2)}`] },
  })
  for (const number of [1, 2, 3]) await put(jar(number), 'jar')
  expect(await remove({ target: jar(1) })).toMatchObject({ files: 1 })
  expect((await remove({ target: jar(2) })).faults).toHaveLength(1)
  expect((await remove({ target: 'g:lib:2-SNAPSHOT' })).faults).toHaveLength(2)
})

test('after a promotion, the copy in the source is not needed, but the promoted one is', async () => {
  const { remove } = await open({ [USER]: { dependencies: [LIB] } }, { [LIB]: {} })
  expect(await remove()).toMatchObject({ kind: 'needed' })
  expect(await remove({ repository: 'staging' })).toMatchObject({ files: 2 })
})

test('a dependent in another repository counts, unless it has its own copy', async () => {
  const { remove, deployProjects } = await open({}, { [USER]: { dependencies: [LIB] } })
  expect((await remove()).faults).toEqual([{ detail: `${LIB}: dependency of ${USER} in staging` }])
  await deployProjects({ [LIB]: {} }, 'staging')
  expect(await remove()).toMatchObject({ files: 2 })
})

test('a dependent that the caller may not read stops the delete, and is not named', async () => {
  const { remove } = await open({
    [USER]: { dependencies: [LIB] },
    'h:broken:1': { xml: '<a>lib' },
  })
  const team = [{ action: 'delete', groupId: 'g' }]
  const refused = await remove({}, team)
  expect(refused.kind).toBe('needed')
  expect(JSON.stringify([refused, await remove({ dryRun: true }, team)])).not.toContain('h:')
})

test.each([
  ['may be needed by the unreadable h:user:1 in r', { xml: '<a>lib' }],
  [
    'dependency of h:user:1 in r, in an unknown version',
    { parent: 'x:missing:1', dependencies: ['g:lib:${lib}'] },
  ],
  [
    'dependency of h:user:1 in r, in an unknown group',
    { parent: 'x:missing:1', dependencies: ['${group}:lib:1.5'] },
  ],
])('what %s is deleted only with force', async (reason, project) => {
  const { remove } = await open({ [USER]: project, 'g:other:1': {} })
  expect((await remove()).faults).toEqual([{ detail: `${LIB}: ${reason}` }])
  expect(await remove({ target: 'g:other:1' })).toMatchObject({ files: 2 })
})

test('the needs that an earlier check has stored hide no new dependent', async () => {
  const { remove, deployProjects, admin } = await open({
    'h:parent:1': { packaging: 'pom' },
    [USER]: { parent: 'h:parent:1' },
  })
  expect(await remove({ dryRun: true })).toMatchObject({ needed: undefined })
  await admin('delete', { target: 'h:parent:1', force: true })
  await deployProjects({ 'h:parent:1': { packaging: 'pom', dependencies: [LIB] } })
  expect((await remove()).faults).toContainEqual({ detail: `${LIB}: dependency of ${USER} in r` })
})

test('a check that fails asks for force', async () => {
  const { remove, stageStore } = await open({})
  stageStore.all = async () => err({ kind: 'unavailable', detail: 'No quorum.' })
  expect((await remove()).faults).toEqual([{ detail: expect.stringContaining('No quorum.') }])
  expect(await remove({ force: true })).toMatchObject({ files: 2, unchecked: 'No quorum.' })
})

describe('applications', () => {
  const hosting = {
    runningJars: async () =>
      ok([
        { kind: 'blueprint', name: 'fat', artifact: `${LIB}:runner` },
        { kind: 'service', name: 'other', artifact: 'g:lib:1.4' },
      ]),
    runningBuilds: async () =>
      ok([{ blueprint: 'thin', jar: { artifact: USER }, classPath: [{ artifact: LIB }] }]),
  }

  test('need their jars and their class paths', async () => {
    const { reasons } = await open({})
    expect(await reasons({ hosting })).toEqual([
      'used by the application fat',
      'used by the application thin',
    ])
  })

  test('are named only to those who may deploy them', async () => {
    const { reasons } = await open({})
    const permissions = [{ action: 'deploy', groupId: 'g' }]
    expect(await reasons({ hosting, permissions })).toEqual([
      'needed by something that you may not see',
      'used by the application fat',
    ])
  })
})
