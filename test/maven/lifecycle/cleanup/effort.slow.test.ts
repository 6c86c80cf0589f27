import { expect, test } from 'vitest'
import { systemEventLoop } from '../../../../src/base/event-loop.driver.ts'
import { Pace } from '../../../../src/base/pace.ts'
import { Cleanup } from '../../../../src/maven/lifecycle/cleanup/cleanup.ts'
import { newRemovalCause } from '../../../../src/maven/write/removal.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

const VERSIONS = 20
const RULES = { keepVersions: 1, cleanupInclude: ['g:lib'] }

/** Counts the records that scans read from now on. */
function countRecords({ store }) {
  const count = { records: 0 }
  const scan = store.artifacts.scan.bind(store.artifacts)
  store.artifacts.scan = async (...range) => {
    const page = await scan(...range)
    count.records += page.value.entries.length
    return page
  }
  return count
}

function versionsOf(artifact, projectOf = () => ({})) {
  const versions = Array.from({ length: VERSIONS }, (_, at) => [`${artifact}:${at}`, projectOf(at)])
  return Object.fromEntries(versions)
}

/** Each version has a jar, a POM and a mark. */
const ALL_RECORDS = 2 * VERSIONS * 3

test('a preview reads each record at most twice', async () => {
  const opened = await openLifecycle()
  await opened.deployProjects({ ...versionsOf('g:lib'), ...versionsOf('g:app') })
  const count = countRecords(opened)
  const report = unwrap(await opened.runCleanup({ keepVersions: 1 }, { isDryRun: true }))
  expect(report.versions).toBe(2 * VERSIONS - 2)
  expect(count.records).toBeLessThanOrEqual(2 * ALL_RECORDS)
})

test.each([
  ['the same range', () => ({ dependencies: ['g:lib:[1,9)'] })],
  ['a range of its own', (at) => ({ dependencies: [`g:lib:[0,${at}]`] })],
  ["a prefix of Gradle's", (at) => ({ dependencies: [`g:lib:${at}+`] })],
  ['an unknown version', () => ({ parent: 'other:parent:1', dependencies: ['g:lib'] })],
])('does not read a library again for each version that names it by %s', async (_, projectOf) => {
  const opened = await openLifecycle()
  await opened.deployProjects(versionsOf('g:lib'))
  await opened.deployProjects(
    { ...versionsOf('g:lib'), ...versionsOf('g:app', projectOf) },
    'staging',
  )
  const count = countRecords(opened)
  unwrap(await opened.runCleanup(RULES, { isDryRun: true }))
  expect(count.records).toBeLessThanOrEqual(4 * ALL_RECORDS)
})

test('a preview reports what the run then takes', async () => {
  const { deployProjects, runCleanup } = await openLifecycle()
  const app = versionsOf('g:app', (at) => ({ dependencies: [`g:lib:[0,${at - 5}]`] }))
  await deployProjects({ ...versionsOf('g:lib'), ...app, 'h:a:1': {}, 'h:a:2': {} })
  const sorted = ({ listed, ...rest }) => ({
    ...rest,
    listed: listed.toSorted((a, b) => a.artifact.localeCompare(b.artifact)),
  })
  const preview = unwrap(await runCleanup({ keepVersions: 1 }, { isDryRun: true }))
  expect(preview.needed).toEqual([{ artifact: 'g:lib:14', reason: 'dependency of g:app:19 in r' }])
  expect(sorted(unwrap(await runCleanup({ keepVersions: 1 })))).toEqual(
    sorted({ ...preview, kept: [] }),
  )
})

test.each(['g:a', 'g:z'])(
  'a version that comes into use during the run keeps the %s that it needs',
  async (library) => {
    const opened = await openLifecycle()
    const { store, repositories, deployProjects, versions, pass } = opened
    await deployProjects({ [`${library}:1`]: {}, [`${library}:2`]: {} })
    await deployProjects({ 'g:m:1': { dependencies: [`${library}:1`] }, 'g:m:2': {} })
    let inUse = []
    const cleanup = new Cleanup(
      { ...opened, artifactsInUse: async () => ({ ok: true, value: inUse }) },
      {
        repository: { ...unwrap(repositories.find('r')), keepVersions: 1 },
        cause: newRemovalCause(store, { entryPoint: 'cleanup', name: 'alice' }),
        isScheduled: false,
        isCancelled: () => false,
        onProgress({ message }) {
          if (!message.includes('dependencies')) return
          inUse = ['g:m:1']
          pass(1)
        },
      },
    )
    expect(unwrap(await cleanup.run()).versions).toBe(0)
    expect(await versions(library)).toEqual(['1', '2'])
  },
)

test('a repeated preview reads only the POMs whose files or parents have changed', async () => {
  const { store, deployProjects, runCleanup, remove } = await openLifecycle()
  const managed = Array.from({ length: 100 }, (_, at) => `g:lib:1.${at}`)
  const apps = versionsOf('g:app', (at) => ({ parent: `g:parent:${at === 7 ? 2 : 1}` }))
  const parents = { 'g:parent:1': { managed, dependencies: ['g:lib:3'] }, 'g:parent:2': {} }
  await deployProjects({ ...versionsOf('g:lib'), ...parents, ...apps })
  const preview = async () => unwrap(await runCleanup(RULES, { isDryRun: true }))
  const first = await preview()
  const read = new Set()
  const sourceOf = store.readSource.bind(store)
  store.readSource = (place, stored) => read.add(place.path) && sourceOf(place, stored)
  expect(await preview()).toEqual(first)
  expect([...read]).toEqual([])
  await remove('g/parent/2')
  await deployProjects({ 'g:parent:2': { dependencies: ['g:lib:3'] } })
  await preview()
  expect([...read].sort()).toEqual(['g/app/7/app-7.pom', 'g/parent/2/parent-2.pom'])
})

test('a preview pauses in each of its steps while the node is busy', async () => {
  const opened = await openLifecycle()
  await opened.deployProjects({ ...versionsOf('g:lib'), ...versionsOf('g:app') })
  let nowMs = 1_000
  let step = 'examining versions'
  const paused = new Set()
  const pace = new Pace({
    ...systemEventLoop,
    nowMs: () => nowMs,
    async utilizationDuring(ms) {
      paused.add(step)
      nowMs += ms
      return 1
    },
  })
  const cleanup = new Cleanup(
    { ...opened, pace, artifactsInUse: async () => ({ ok: true, value: [] }) },
    {
      repository: { ...unwrap(opened.repositories.find('r')), ...RULES },
      isCancelled: () => false,
      onProgress({ message }) {
        step = message
        nowMs += 1_000
      },
    },
  )
  expect(unwrap(await cleanup.run()).versions).toBe(VERSIONS - 1)
  expect([...paused]).toEqual(['examining versions', 'checking the dependencies of kept versions'])
})
