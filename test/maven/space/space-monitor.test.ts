import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { growthNote, showForecast } from '../../../src/api-types/space-text.ts'
import { StoredPoms } from '../../../src/maven/dependencies/stored-poms.ts'
import { JarReader } from '../../../src/maven/read/jar/stored-jar.ts'
import { updateArtifact } from '../../../src/maven/search/artifact-update.ts'
import { SpaceMonitor } from '../../../src/maven/space/space-monitor.ts'
import { walkDirectories } from '../../../src/maven/store/walk.ts'
import { pace } from '../idle-pace.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../lifecycle-fixture.ts'

const GiB = 2 ** 30
const DAY_MS = 86_400_000

/** The repository `r`, on a node `a` with a disk of 100 GB. The test says when it is indexed. */
async function open() {
  const opened = await openLifecycle()
  const { store, tree, map } = opened
  const space = map.space('search')
  const node = { isIndexing: false, disks: { a: { freeBytes: 50.5 * GiB, totalBytes: 100 * GiB } } }
  const disks = async () => Object.entries(node.disks).map(([node, space]) => ({ node, space }))
  const gauges = {}
  const startMonitor = () =>
    new SpaceMonitor(
      {
        ...opened,
        pace,
        hosting: { disks },
        metrics: { gauge: (name, _help, _labels, collect) => (gauges[name] = collect) },
      },
      { space, refresh: async () => node.isIndexing },
    )
  const monitor = startMonitor()
  const index = async () => {
    const poms = new StoredPoms(store, () => ['r'])
    const parts = { store, space, serverId: 'a', poms, jars: new JarReader(store, sleep) }
    for await (const { value: artifactDirectory } of walkDirectories(tree, 'r', '')) {
      unwrap(await updateArtifact(parts, { repository: 'r', artifactDirectory }))
    }
  }
  const add = async (artifact, version, bytes) => {
    const path = `com/acme/${artifact}/${version}/${artifact}-${version}.zip`
    expect(await opened.put(path, 'x'.repeat(bytes))).toBe('created')
    await index()
  }
  const measure = async (by = monitor) => unwrap(await by.measure())
  return { ...opened, node, gauges, startMonitor, add, measure }
}

test('lists the ten largest artifacts, and reads no record of an indexed file', async () => {
  const { add, measure, store } = await open()
  for (let at = 1; at <= 12; at++) await add(`app${at}`, '1', at * 100)
  await add('app1', '2', 5_000)
  using scan = vi.spyOn(store.artifacts, 'scan')
  const { largestArtifacts, consumers, total } = await measure()
  expect(scan.mock.calls.filter(([partitionKey]) => partitionKey.startsWith('r/'))).toEqual([])
  expect(largestArtifacts.map(({ bytes }) => bytes)).toEqual([
    5_100, 1_200, 1_100, 1_000, 900, 800, 700, 600, 500, 400,
  ])
  expect(largestArtifacts[0]).toMatchObject({ name: 'com.acme:app1', versions: 2, files: 2 })
  expect(consumers[0]).toMatchObject({ kind: 'hosted', repository: 'r', bytes: 12_800 })
  expect(total.bytes).toBe(12_800)
})

test('claims no growth before six hours, and then forecasts from the last week', async () => {
  const { add, measure, pass, node, gauges } = await open()
  await measure()
  pass(5 * 60)
  const early = await measure()
  expect(early.total.growth).toBeUndefined()
  expect(showForecast(early.disks[0])).toBe('not known yet')
  expect(await gauges.aether_disk_time_to_full_seconds()).toEqual([])

  // An import, which is forgotten after a week.
  await add('imported', '1', 60_000)
  node.disks.a.freeBytes -= 30 * GiB
  for (let day = 1; day <= 10; day++) {
    pass(DAY_MINUTES)
    await add('app', `${day}`, 1_000)
    node.disks.a.freeBytes -= GiB
    await measure()
  }
  const report = await measure()
  expect(report.consumers[0].growth.bytesPerDay).toBeCloseTo(1_000, -1)
  expect(growthNote([report.total, ...report.disks])).toMatch(/of the last 7 days/)
  // Uploads need 512 MB.
  expect(report.disks[0].fullInMs / DAY_MS).toBeCloseTo(10, 1)
  const [{ labels, value }] = await gauges.aether_disk_time_to_full_seconds()
  expect([labels, Math.round(value / 86_400)]).toEqual([{ member: 'a' }, 10])
})

test('tells an enlarged, a shrinking, a full, a new and a silent disk apart', async () => {
  const { measure, pass, node } = await open()
  const disk = (freeGiB, totalGiB = 100) => ({
    freeBytes: freeGiB * GiB,
    totalBytes: totalGiB * GiB,
  })
  node.disks = { enlarged: disk(10), shrinking: disk(10), full: disk(0.1), silent: disk(10) }
  await measure()
  pass(DAY_MINUTES)
  node.disks = {
    enlarged: disk(109, 200),
    shrinking: disk(20),
    full: disk(0.1),
    new: disk(10),
    silent: undefined,
  }
  const { disks, unmeasuredNodes } = await measure()
  expect(disks.map(showForecast)).toEqual(['in 108 days', 'not growing', 'now', 'not known yet'])
  expect(unmeasuredNodes).toEqual(['silent'])
})

test('an incomplete index enters neither the history nor the metrics', async () => {
  const { add, measure, pass, node, gauges } = await open()
  node.isIndexing = true
  await measure()
  expect(await gauges.aether_stored_bytes()).toEqual([])
  pass(DAY_MINUTES)
  await add('app', '1', 1_000)
  node.isIndexing = false
  const { total, history, disks } = await measure()
  expect(total).toEqual({ bytes: 1_000, growth: undefined })
  expect(history.map(({ bytesByKind }) => bytesByKind)).toEqual([undefined, { hosted: 1_000 }])
  expect(disks[0].growth.bytesPerDay).toBe(0)
  const shown = { labels: { kind: 'hosted', repository: 'r' }, value: 1_000 }
  expect(await gauges.aether_stored_bytes()).toContainEqual(shown)
  pass(4 * 60)
  expect(await gauges.aether_stored_bytes()).toEqual([])
})

test("a complete measurement replaces its hour's incomplete sample, but not the reverse", async () => {
  const { measure, pass, node } = await open()
  for (const isIndexing of [true, false, true]) {
    node.isIndexing = isIndexing
    await measure()
  }
  pass(DAY_MINUTES)
  node.isIndexing = false
  expect((await measure()).total.growth.bytesPerDay).toBe(0)
})

test('nodes share one history, which keeps 48 recent samples and 90 days', async () => {
  const { measure, pass, startMonitor } = await open()
  const other = startMonitor()
  await Promise.all([measure(), measure(other)])
  pass(12 * 60)
  expect((await measure(other)).history).toHaveLength(2)
  for (let step = 0; step < 240; step++) {
    pass(12 * 60)
    await measure()
  }
  pass(1)
  const { history, measuredMs } = await measure(other)
  expect(history).toHaveLength(90 + 48 + 1)
  expect(Math.round((measuredMs - history[0].timeMs) / DAY_MS)).toBeOneOf([113, 114])
})
