import { expect, test, vi } from 'vitest'
import { err, ok } from '../../../../src/base/result.ts'
import {
  CleanupSchedule,
  HOURLY_LIMIT,
} from '../../../../src/maven/lifecycle/cleanup/cleanup-schedule.ts'
import { buildLimitOf } from '../../build-limit-fixture.ts'
import { pomOf, profilesOf } from '../../dependencies/poms.ts'
import { DAY_MINUTES, openLifecycle, pathsOf, unwrap } from '../../lifecycle-fixture.ts'

const DIRECTORY = 'g/lib/1-SNAPSHOT'
const versionOf = (build) => `1-20240101.00000${build}-${build}`
const nameOf = (build) => `g:lib:${versionOf(build)}`
const pluginOf = (build) =>
  `<build><plugins><plugin><groupId>g</groupId><artifactId>lib</artifactId><version>${versionOf(build)}</version></plugin></plugins></build>`

async function open(options) {
  const core = await openLifecycle({ snapshotBuildsMax: 2 })
  async function build(numbers, endings = ['.jar', '.pom']) {
    for (const number of numbers) {
      for (const ending of endings) {
        await core.put(`${DIRECTORY}/lib-${versionOf(number)}${ending}`, '<project/>')
      }
      const snapshot = `<timestamp>20240101.00000${number}</timestamp><buildNumber>${number}</buildNumber>`
      const metadata = `<metadata><versioning><snapshot>${snapshot}</snapshot></versioning></metadata>`
      await core.put(`${DIRECTORY}/maven-metadata.xml`, metadata)
    }
  }
  async function stored() {
    const { files } = unwrap(await core.facts.of('r', 'g/lib'))
    return [...new Set(files.map(({ fileVersion }) => Number(fileVersion.at(-1))))].sort()
  }
  return { core, ...buildLimitOf(core, options), build, stored }
}

test.each([
  ['a dependency', (build) => ({ dependencies: [nameOf(build)] })],
  ['a BOM', (build) => ({ packaging: 'pom', managed: [nameOf(build)] })],
  ['a plugin', (build) => ({ packaging: 'pom', xml: pluginOf(build) })],
  ['a profile', (it) => ({ xml: profilesOf(['<jdk>8</jdk>', { dependencies: [nameOf(it)] }]) })],
  ['an exact range', (build) => ({ dependencies: [`g:lib:[${versionOf(build)}]`] })],
  ['a bound of a range', (build) => ({ managed: [`g:lib:[${versionOf(build)},2)`] })],
])('keeps a build that %s names, before or after its first run', async (_, projectNaming) => {
  const { core, run, build, stored } = await open()
  await build([1, 2, 3, 4])
  await core.deployProjects({ 'g:early:1': projectNaming(1) }, 'staging')
  await run()
  await build([5, 6])
  await core.deployProjects({ 'g:early:2': projectNaming(3) }, 'staging')
  await run()
  await build([7, 8])
  await core.deployProjects({ 'g:early:3': projectNaming(5) }, 'staging')
  await run()
  expect(await stored()).toEqual([1, 3, 5, 7, 8])
})

test('keeps builds that run, and releases a named build within a day of its user', async () => {
  const { core, run, build, stored } = await open({ inUse: [nameOf(3)] })
  await build([1, 2, 3, 4, 5])
  await core.deployProjects({ 'g:app:1': { dependencies: [nameOf(1)] } }, 'staging')
  await run()
  expect(await stored()).toEqual([1, 3, 4, 5])
  await core.admin('delete', { target: 'g:app:1' })
  core.pass(DAY_MINUTES)
  await run()
  expect(await stored()).toEqual([3, 4, 5])
})

test('keeps the files that a named build inherits', async () => {
  const { core, run, build, stored } = await open()
  await build([1, 2])
  await build([3], ['-linux.jar'])
  await build([4, 5])
  await core.deployProjects({ 'g:app:1': { dependencies: [nameOf(3)] } })
  await run()
  expect(await stored()).toEqual([2, 3, 4, 5])
})

test.each(['g:parent:1', 'g:parent:1-SNAPSHOT'])(
  'keeps a build that an unchanged POM takes from the new parent %s',
  async (parent) => {
    const { core, run, build, stored } = await open()
    const deployParent = (v) =>
      core.put(
        `${pathsOf(parent).stem}.pom`,
        pomOf(parent, { packaging: 'pom', properties: { v } }),
      )
    if (parent.endsWith('SNAPSHOT')) await deployParent('0')
    await core.deployProjects({ 'g:app:1': { parent, dependencies: [`g:lib:\${v}`] } })
    await build([1, 2, 3])
    await run()
    await deployParent(versionOf(2))
    await build([4, 5])
    await run()
    expect(await stored()).toEqual([2, 4, 5])
  },
)

test('keeps a build that a version from the trash names', async () => {
  const { core, run, build, stored } = await open()
  await core.deployProjects({ 'g:app:1': { dependencies: [nameOf(2)] }, 'g:app:2': {} })
  await core.admin('delete', { target: 'g:app:1' })
  await build([1, 2, 3])
  await run()
  await core.admin('restore', { target: 'g:app:1' })
  await build([4, 5])
  await run()
  expect(await stored()).toEqual([2, 4, 5])
})

test('leaves excluded artifacts, earlier deploys and whole versions alone', async () => {
  const { core, run, build, stored } = await open()
  await build([1, 2, 3])
  await core.deployProjects({ 'g:lib:2-SNAPSHOT': {} })
  await run({ cleanupExclude: ['g:lib'] })
  await run({ cleanupInclude: ['other'] })
  core.pass(60)
  await run({}, core.store.nowMs())
  expect(await stored()).toEqual([1, 2, 3])
  await run({ keepVersions: 1 })
  expect(await core.versions('g:lib')).toEqual(['1-SNAPSHOT', '2-SNAPSHOT'])
  expect((await core.admin('trash', {})).items).toMatchObject([{ cause: 'clean-up', files: 2 }])
})

test('reads the unchanged versions only in its first run of a day', async () => {
  const { core, index, run, build } = await open()
  await core.deployProjects({ 'g:idle:1': {}, 'g:busy:1': {} }, 'staging')
  let builds = 2
  await build([1, 2])
  async function scansOfRun() {
    await build([++builds])
    await core.deployProjects({ [`g:busy:${builds}`]: {} }, 'staging')
    await expect.poll(() => index.isComplete()).toBe(true)
    const scan = vi.spyOn(core.store.artifacts, 'scan')
    expect((await run()).surplus.builds).toBe(1)
    const prefixes = scan.mock.calls.map(([, prefix]) => prefix)
    scan.mockRestore()
    return ['g/idle/', 'g/busy/'].filter((whole) => prefixes.includes(whole))
  }
  expect(await scansOfRun()).toEqual(['g/idle/', 'g/busy/'])
  expect(await scansOfRun()).toEqual(['g/busy/'])
  expect(await scansOfRun()).toEqual([])
  core.pass(DAY_MINUTES)
  expect(await scansOfRun()).toEqual(['g/idle/', 'g/busy/'])
})

test('removes nothing until the index has all deploys', async () => {
  const { promise: resumed, resolve: resume } = Promise.withResolvers()
  const { core, limit, run, build, stored } = await open({ indexPace: { pause: () => resumed } })
  await build([1, 2, 3])
  let checks = 0
  const waited = await limit.run(core.repository, () => ++checks > 1, 0)
  expect(waited.error.kind).toBe('unavailable')
  expect(await stored()).toEqual([1, 2, 3])
  resume()
  await run()
  expect(await stored()).toEqual([2, 3])
})

test('one node runs at most hourly, from the start of the last run that has finished', async () => {
  const { store, repositories, pass } = await openLifecycle({ snapshotBuildsMax: 2 })
  const covered = []
  const run = async (_repository, _isCancelled, sinceMs) => {
    covered.push(Math.round((store.nowMs() - sinceMs) / 3_600_000))
    return covered.length === 2 ? err({ detail: 'no quorum' }) : ok()
  }
  const nodes = [1, 2].map(() => new CleanupSchedule({ store, repositories, run }, HOURLY_LIMIT))
  for (const minutes of [0, 30, 30, 30, 30, 300]) {
    pass(minutes)
    await Promise.all(nodes.map((node) => node.poll(() => false)))
  }
  expect(covered).toEqual([1, 1, 2, 5])
})
