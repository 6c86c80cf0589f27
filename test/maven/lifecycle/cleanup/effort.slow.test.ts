import { expect, test } from 'vitest'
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
  expect(sorted(unwrap(await runCleanup({ keepVersions: 1 })))).toEqual(sorted(preview))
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
