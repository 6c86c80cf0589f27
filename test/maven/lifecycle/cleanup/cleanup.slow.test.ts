import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  CleanupSchedule,
  DAILY_RULES,
} from '../../../../src/maven/lifecycle/cleanup/cleanup-schedule.ts'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { compareVersions } from '../../../../src/maven/model/version.ts'
import { CountGaps } from '../../../../src/maven/policy/usage/count-gaps.ts'
import { DownloadCounter } from '../../../../src/maven/policy/usage/download-counter.ts'
import { NewestVersions } from '../../../../src/maven/repositories/cleanup-rules.ts'
import { anyVersion } from '../../fixture.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

async function openWith(...versions) {
  const opened = await openLifecycle()
  for (const version of versions) await opened.deploy(`g:a:${version}`)
  return opened
}

test("keeps the newest versions in Maven's order, each kind apart", async () => {
  const all = ['1.9', '1.10', '1.10-rc1', '1.2', '1.0-SNAPSHOT', '1.1-SNAPSHOT', '2.0-SNAPSHOT']
  const { cleanUp, versions, admin } = await openWith(...all)
  const taken = ['1.0-SNAPSHOT', '1.2']
  expect(await cleanUp({ keepVersions: 2 }, { isDryRun: true })).toEqual(taken)
  expect(await versions('g:a')).toHaveLength(all.length)
  expect(await cleanUp({ keepVersions: 2 })).toEqual(taken)
  expect(await versions('g:a')).toEqual(['1.1-SNAPSHOT', '1.9', '1.10-rc1', '1.10', '2.0-SNAPSHOT'])
  const [{ deletion }] = (await admin('trash', {})).items
  expect(await admin('restore', { deletion })).toMatchObject({ items: 2 })
  expect(await versions('g:a')).toHaveLength(all.length)
})

test('a version stays if any rule keeps it', async () => {
  const { cleanUp, deploy, download, pass } = await openWith('1', '2', '3', '5', '6')
  download('g:a:1')
  pass(50 * DAY_MINUTES)
  download('g:a:2', 'bob', '.pom')
  pass(50 * DAY_MINUTES)
  await deploy('g:a:4')
  expect(await cleanUp({ keepVersions: 2, keepUsed: '90d', keepAge: '7d' })).toEqual(['1', '3'])
})

test('never takes the newest version, nor what a blueprint runs', async () => {
  const { cleanUp, pass } = await openWith('1', '2', '3', '1-SNAPSHOT', '2-SNAPSHOT', '3-SNAPSHOT')
  pass(DAY_MINUTES)
  const inUse = ['g:a:jar:boot:1', 'g:a:1-20240102.030405-1']
  const rules = { keepAge: '1s', dropReleasedSnapshots: true }
  expect(await cleanUp(rules, { inUse })).toEqual(['2-SNAPSHOT', '2'])
})

test('neither a broken deploy nor a blocked version pushes out a usable one', async () => {
  const { cleanUp, put, block, pass } = await openWith('1', '2', '3')
  await put('g/a/4/a-4.jar', 'no POM follows')
  block('g:a:3')
  pass(DAY_MINUTES)
  expect(await cleanUp({ keepVersions: 1 })).toEqual(['1'])
})

test('takes the SNAPSHOTs of released versions, unless they are still downloaded', async () => {
  const snapshots = ['1', '2', '3', '4'].map((version) => `${version}-SNAPSHOT`)
  const { cleanUp, deploy, download } = await openWith(...snapshots)
  for (const version of ['1', '2']) await deploy(`g:a:${version}`, { to: 'staging' })
  download('g:a:2-SNAPSHOT')
  expect(await cleanUp({ dropReleasedSnapshots: true }, { isDryRun: true })).toHaveLength(2)
  const rules = { dropReleasedSnapshots: true, keepVersions: 10, keepUsed: '1d' }
  expect(await cleanUp(rules)).toEqual(['1-SNAPSHOT'])
})

test('leaves a version alone while its deploy may be under way', async () => {
  const { cleanUp, put, pass } = await openWith('9')
  await put('g/a/1/a-1.jar', 'jar')
  expect(await cleanUp({ keepVersions: 1 })).toEqual([])
  await put('g/a/1/a-1.pom', '<project/>')
  expect(await cleanUp({ keepVersions: 1 }, { isScheduled: true })).toEqual([])
  pass(61)
  expect(await cleanUp({ keepVersions: 1 }, { isScheduled: true })).toEqual(['1'])
})

test('cleans up artifacts that are published without POMs', async () => {
  const { cleanUp, put } = await openWith()
  for (const version of [1, 2, 3]) await put(`g/a/${version}/a-${version}.zip`, 'zip')
  expect(await cleanUp({ keepVersions: 1 })).toEqual(['1', '2'])
})

test('does not take a version for unused when counting began only lately', async () => {
  const { cleanUp, pass, store, ...core } = await openWith('1', '2')
  pass(365 * DAY_MINUTES)
  await core.downloads.begin(store.nowMs())
  expect(await cleanUp({ keepUsed: '90d' })).toEqual([])
  pass(91 * DAY_MINUTES)
  expect(await cleanUp({ keepUsed: '90d' })).toEqual(['1'])
})

test('of several nodes one runs it each day, and again an hour after a failure', async () => {
  const { store, pass, ...core } = await openLifecycle({ keepVersions: 1 })
  const outcomes = [{ ok: false, error: { detail: 'killed' } }]
  let runs = 0
  const run = async () => outcomes[runs++] ?? { ok: true }
  const parts = { store, repositories: core.repositories, run, log: { warn() {} } }
  const nodes = [1, 2, 3].map(() => new CleanupSchedule(parts, DAILY_RULES))
  const failing = []
  const runsAfter = async (minutes) => {
    pass(minutes)
    const polled = await Promise.all(nodes.map((node) => node.poll(() => false)))
    failing.push(polled.filter(({ ok }) => !ok).length)
    return runs
  }
  const counts = []
  for (const minutes of [0, 30, 31, 23 * 60, 61]) counts.push(await runsAfter(minutes))
  expect(counts).toEqual([1, 1, 2, 2, 3])
  expect(failing).toEqual([1, 1, 0, 0, 0])
})

test('changed rules run at the next poll, and other settings wait for the day', async () => {
  const { store } = await openLifecycle()
  let repository = { name: 'releases', keepVersions: 5 }
  const repositories = { hosted: () => [repository], proxies: () => [], settings: {} }
  const kept = []
  const run = async ({ keepVersions }) => ({ ok: true, value: kept.push(keepVersions) })
  const schedule = new CleanupSchedule({ store, repositories, run }, DAILY_RULES)
  for (const change of [{}, { quota: 1 }, { keepVersions: 3 }, {}]) {
    repository = { ...repository, ...change }
    await schedule.poll(() => false)
  }
  expect(kept).toEqual([5, 3])
})

test('the newest of any versions are those with fewer than so many above them', async () => {
  const versions = fc.uniqueArray(anyVersion, { maxLength: 30 })
  await fc.assert(
    fc.property(versions, fc.integer({ min: 1, max: 5 }), (all, count) => {
      const newest = new NewestVersions(count)
      for (const version of all) newest.add(version)
      for (const version of all) {
        const above = all.filter((other) => compareVersions(other, version) > 0).length
        expect(newest.isInTop(count, version)).toBe(above < count)
      }
    }),
  )
})

test('does not take a version that was deployed again after it was examined', async () => {
  const { deploy, admin, cleanUp, store, pass, jar } = await openLifecycle()
  for (const version of ['1', '2']) await deploy(`g:a:${version}`)
  pass(DAY_MINUTES)
  const write = store.write.bind(store)
  store.write = async (space, ...rest) => {
    if (space === store.artifacts) {
      store.write = write
      await admin('delete', { target: 'g:a:1', purge: true })
      await deploy('g:a:1', { jar: 'new' })
    }
    return write(space, ...rest)
  }
  await expect(cleanUp({ keepVersions: 1 })).rejects.toThrow('deployed again')
  expect(await jar('g:a:1')).toBe('new')
})

test.each(['2.0-rc1', '2.0.0.M3', '2.0b1', '2.0-alpha', '2.0-preview.2', '2.0-dev-17'])(
  'the pre-release %s does not push out the last final release',
  async (version) => {
    const { cleanUp } = await openWith('1.0', '1.1.Final', '1.2-rc1', version)
    expect(await cleanUp({ keepVersions: 1 })).toEqual(['1.0', '1.2-rc1'])
  },
)

test('applies the rules only to included artifacts, and names patterns that match none', async () => {
  const { deploy, runCleanup } = await openLifecycle()
  const artifacts = ['g:a', 'g:bom', 'g.sub:a', 'g.sub:shop-api', 'gx:a', 'h:a', 'h:ab']
  for (const name of artifacts) for (const version of [1, 2]) await deploy(`${name}:${version}`)
  const limits = { cleanupInclude: ['g', 'h:a'], cleanupExclude: ['g:bon', 'g.sub:shop-*'] }
  const { listed, keptVersions, warnings } = unwrap(
    await runCleanup({ keepVersions: 1, ...limits }),
  )
  expect(listed.map((it) => it.artifact).sort()).toEqual(['g.sub:a:1', 'g:a:1', 'g:bom:1', 'h:a:1'])
  expect(keptVersions).toBe(10)
  expect(warnings).toEqual([
    'cleanup-exclude g:bon matches no artifact of this repository. Did you mean g:bom?',
  ])
})

test('understands weeks and years, and warns that m is minutes', async () => {
  const { cleanUp, runCleanup, pass } = await openWith('1', '2')
  pass(27 * DAY_MINUTES)
  expect(await cleanUp({ keepAge: '4w' })).toEqual([])
  pass(2 * DAY_MINUTES)
  expect(await cleanUp({ keepAge: '1y' })).toEqual([])
  const { warnings } = unwrap(await runCleanup({ keepAge: '6m' }, { isDryRun: true }))
  expect(warnings).toEqual([
    'keep-age 6m is read as minutes. For months write 180d; for minutes write 6min.',
  ])
  expect(await cleanUp({ keepAge: '4w' })).toEqual(['1'])
})

test('does not run while the download counts cannot be written', async () => {
  const { runCleanup, cleanUp, download, pass, disk, ...core } = await openWith('1', '2', '3')
  await core.flushDownloads()
  pass(100 * DAY_MINUTES)
  const { capacityBytes } = disk
  disk.capacityBytes = 0
  download('g:a:1')
  const refused = await runCleanup({ keepUsed: '90d' }, { isDryRun: true })
  expect(refused.error.detail).toContain('download counts could not be written')
  disk.capacityBytes = capacityBytes
  expect(await cleanUp({ keepUsed: '90d' })).toEqual(['2'])
})

test('takes nothing for unused while another node has counts that it could not write', async () => {
  const { runCleanup, cleanUp, pass, disk, store, control, ...core } = await openWith('1', '2', '3')
  await core.flushDownloads()
  pass(100 * DAY_MINUTES)
  const other = new DownloadCounter(
    core.downloads,
    store,
    new CountGaps({
      control: control,
      newRequestId: () => store.newRequestId(),
      nowMs: () => store.nowMs(),
    }),
  )
  const { capacityBytes } = disk
  disk.capacityBytes = 0
  other.count('r/g/a', parseLayout('g/a/1/a-1.jar'), 'bob', true)
  await other.flush()
  pass(2)
  await other.flush()
  disk.capacityBytes = capacityBytes
  expect(unwrap(await runCleanup({ keepUsed: '90d' }))).toMatchObject({
    versions: 0,
    warnings: [expect.stringContaining('could not save its download counts')],
  })
  await other.flush()
  expect(await cleanUp({ keepUsed: '90d' })).toEqual(['2'])
})

test('a SNAPSHOT stays while its release is blocked, or only in staging', async () => {
  const { deploy, cleanUp, block, repositories } = await openLifecycle()
  for (const version of ['1-SNAPSHOT', '2-SNAPSHOT', '3-SNAPSHOT', '4-SNAPSHOT', '1', '2'])
    await deploy(`g:a:${version}`)
  await deploy('g:a:3', { to: 'staging' })
  block('g:a:2')
  repositories.use([
    { name: 'staging', settings: repositories.settings.staging },
    { name: 'builds', settings: { type: 'group', members: ['r'] } },
  ])
  expect(await cleanUp({ dropReleasedSnapshots: true })).toEqual(['1-SNAPSHOT'])
})
