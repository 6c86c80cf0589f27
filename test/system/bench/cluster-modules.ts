/**
 * `npm run bench -- cluster --only modules`: what the nine PUTs of a module cost, beside 0.7.0. A
 * client deploys one release of many modules after the other, through one node.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { uploadsOf } from '../../maven/module-deploy.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { LAUNCHER } from './aether.ts'
import type { Outcome, Running } from './bench.ts'
import { atDistance } from './builds-distance.ts'
import { put } from './cluster-http.ts'
import { cpuMsOf } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'

const JAR_KB = [20, 200]
const ROUND_TRIP_MS = 30

/** Bars: confirmed reads per module, CPU against one node of 0.7.0, and time against three. */
const READS_MAX = 18
const CPU_RATIO_MAX = 4
const TIME_RATIO_MAX = 0.6

/** Long enough for both indexes, the outbox and the purge of its tombstones. */
const SETTLE_MS = 8_000

/** Time over which the CPU use of idle nodes is measured. */
const IDLE_MS = 5_000

/** The warm-up is not measured, so it runs several builds at once. */
const WARM_UP_BUILDS = 4

/** Seven nodes start slowly on two cores. */
const READY_MS = 120_000

/**
 * Takes about four minutes. A new node walks the whole repository in its first minute, which no
 * deploy causes, so the costs are measured only after `firstJobsMs`.
 */
const FULL = { rounds: 3, modules: 40, distantModules: 9, firstJobsMs: 65_000 }
/** Shows that everything runs; too short to tell how fast. */
const QUICK = { rounds: 1, modules: 10, distantModules: 3, firstJobsMs: 0 }

type Options = typeof FULL
type Start = (name: string, options: SideOptions) => Promise<ClusterFixture>
type SideOptions = { isReleased?: boolean; isAlone?: boolean; isDistant?: boolean }
type Release = { groupId: string; version: string; modules: number; jarKb: number }
type Cost = { cpuMs: number; reads: number }
type Row = { title: string; before: string; now: string; bar: string; passed: boolean }

export async function measureModules(
  scratch: string,
  running: Running,
  { quick }: { readonly quick: boolean },
): Promise<Outcome> {
  const options = quick ? QUICK : FULL
  const released = join(unpackReleasedProgram('0.7.0', scratch), 'bin/aether.mjs')
  const start: Start = async (name, { isReleased, isAlone, isDistant }) => {
    const directory = join(scratch, `modules-${name}`)
    mkdirSync(directory)
    const route = async (_: string, port: number) =>
      Number(new URL(await atDistance(`http://127.0.0.1:${port}`, ROUND_TRIP_MS, running)).port)
    const cluster = await ClusterFixture.found(isAlone ? ['n1'] : ['n1', 'n2', 'n3'], {
      directory,
      host: '127.0.0.1',
      launcher: () => (isReleased ? released : LAUNCHER),
      ...(isDistant && { route }),
    })
    running.push(cluster)
    if (isAlone) cluster.node('n1').runAlone()
    for (const node of cluster.nodes.values()) node.launch()
    await Promise.all(cluster.running().map((node) => node.ready(READY_MS)))
    await cluster.authorize()
    return cluster
  }
  const sides = await Promise.all([
    start('one', { isReleased: true, isAlone: true }),
    start('released', { isReleased: true }),
    start('current', {}),
  ])
  const firstJobs = sleep(options.firstJobsMs)
  const timeRows = await measureTimes(start, options)
  await warmUp(sides, options.modules)
  await Promise.all([firstJobs, sleep(SETTLE_MS)])
  const rows = [...(await measureCosts(sides, options)), ...timeRows]
  const cells = rows.map(({ title, before, now, bar, passed }) => [
    title,
    before,
    now,
    `≤ ${bar}`,
    verdict(passed),
  ])
  return {
    passed: rows.every(({ passed }) => passed),
    text: `\n${table(['a module on three nodes', '0.7.0', 'now', 'bar', ''], cells)}`,
    report: { modules: rows },
  }
}

async function warmUp(sides: readonly ClusterFixture[], modules: number): Promise<void> {
  console.log('… warm-up')
  for (const jarKb of JAR_KB) {
    const release = { groupId: 'bench', version: `0.${jarKb}`, modules, jarKb }
    await Promise.all(sides.map((side) => deploy(side, release, WARM_UP_BUILDS)))
  }
}

async function measureCosts(
  sides: readonly ClusterFixture[],
  { rounds, modules }: Options,
): Promise<Row[]> {
  const idleShares = await Promise.all(sides.map(idleCpuShareOf))
  const rows: Row[] = []
  for (const jarKb of JAR_KB) {
    console.log(`… CPU and reads per module of ${jarKb} KB`)
    const measured: Cost[][] = []
    for (let at = 1; at <= rounds; at++) {
      const release = { groupId: 'bench', version: `${at}.${jarKb}`, modules, jarKb }
      // One side settles while the next one deploys.
      const costs: Promise<Cost>[] = []
      for (const [index, side] of sides.entries()) {
        const meter = await startMeter(side, idleShares[index], modules)
        await deploy(side, release)
        costs.push(sleep(SETTLE_MS).then(meter))
      }
      measured.push(await Promise.all(costs))
    }
    rows.push(...costRows(jarKb, measured))
  }
  for (const side of sides) await side.close()
  return rows
}

/** Each round has the costs of one node of 0.7.0, of three such nodes, and of three current ones. */
function costRows(jarKb: number, rounds: readonly Cost[][]): Row[] {
  const [one, before, now] = [0, 1, 2].map((side) => ({
    cpu: `${round(spreadOf(rounds.map((costs) => costs[side].cpuMs)).median)} ms`,
    ratio: spreadOf(rounds.map((costs) => costs[side].cpuMs / costs[0].cpuMs)),
    reads: spreadOf(rounds.map((costs) => costs[side].reads)),
  }))
  return [
    {
      title: `${jarKb} KB: confirmed reads, with background work`,
      before: 'not counted',
      now: `${round(now.reads.median)} (${round(now.reads.min)}–${round(now.reads.max)})`,
      bar: `${READS_MAX}`,
      passed: now.reads.median <= READS_MAX,
    },
    {
      title: `${jarKb} KB: CPU, against ${one.cpu} on one node of 0.7.0`,
      before: `${before.cpu}, ${ratioText(before.ratio)}`,
      now: `${now.cpu}, ${ratioText(now.ratio)}`,
      bar: times(CPU_RATIO_MAX),
      passed: asPrinted(now.ratio) <= CPU_RATIO_MAX,
    },
  ]
}

/** Both sides deploy at once, since they mostly wait. More builds would wait for the CPU instead. */
async function measureTimes(start: Start, { distantModules: modules }: Options): Promise<Row[]> {
  console.log(`… time per module, with ${ROUND_TRIP_MS} ms between the nodes`)
  const sides = await Promise.all([
    start('distant-released', { isReleased: true, isDistant: true }),
    start('distant-current', { isDistant: true }),
  ])
  const warmUpRelease = { groupId: 'warm', version: '1', modules, jarKb: Math.max(...JAR_KB) }
  await Promise.all(sides.map((side) => deploy(side, warmUpRelease, WARM_UP_BUILDS)))
  const rows: Row[] = []
  for (const jarKb of JAR_KB) {
    for (const version of ['1', '2']) {
      const release = { groupId: `bench.kb${jarKb}`, version, modules, jarKb }
      const [before, now] = await Promise.all(sides.map((side) => deploy(side, release)))
      const ratio = spreadOf(now.map((ms, at) => ms / before[at]))
      const kind = version === '1' ? 'first' : 'later'
      rows.push({
        title: `${jarKb} KB: time at ${ROUND_TRIP_MS} ms, ${kind} version`,
        before: `${round(spreadOf(before).median)} ms`,
        now: `${round(spreadOf(now).median)} ms, ${ratioText(ratio)}`,
        bar: times(TIME_RATIO_MAX),
        passed: asPrinted(ratio) <= TIME_RATIO_MAX,
      })
    }
  }
  for (const side of sides) await side.close()
  return rows
}

/**
 * Returns a function that gives the cost per module since this call. The CPU time omits what idle
 * nodes use, mostly for heartbeats, because that share would depend on the size of the release.
 */
async function startMeter(cluster: ClusterFixture, idleShare: number, modules: number) {
  const reads = await readCount(cluster)
  const cpuMs = totalCpuMs(cluster)
  const startMs = performance.now()
  return async (): Promise<Cost> => {
    const idleCpuMs = idleShare * (performance.now() - startMs)
    return {
      cpuMs: (totalCpuMs(cluster) - cpuMs - idleCpuMs) / modules,
      reads: ((await readCount(cluster)) - reads) / modules,
    }
  }
}

/** Returns the share of one core that the idle nodes use together. */
async function idleCpuShareOf(cluster: ClusterFixture): Promise<number> {
  const beforeMs = totalCpuMs(cluster)
  await sleep(IDLE_MS)
  return (totalCpuMs(cluster) - beforeMs) / IDLE_MS
}

function totalCpuMs(cluster: ClusterFixture): number {
  return cluster.running().reduce((sum, { pid }) => sum + cpuMsOf(pid), 0)
}

/** Returns NaN for 0.7.0, which lacks the metric. */
async function readCount(cluster: ClusterFixture): Promise<number> {
  let count = 0
  for (const { origin } of cluster.running()) {
    const response = await fetch(`${origin}/metrics`, { headers: cluster.credentials })
    count += Number(/^aether_quorum_reads_total (\d+)/m.exec(await response.text())?.[1])
  }
  return count
}

/** Deploys a release, checks that another node lists it, and returns the time of each module. */
async function deploy(cluster: ClusterFixture, release: Release, builds = 1): Promise<number[]> {
  const { groupId, version, modules, jarKb } = release
  const urls = cluster.running().map(({ origin }) => `${origin}/repository/releases`)
  const names = Array.from({ length: modules }, (_, at) => `m${at}`)
  const timesMs: number[] = []
  await concurrently(names, builds, async (artifactId) => {
    const jar = await jarOf([], [['data.bin', randomBytes(jarKb * 1_000)]])
    const uploads = uploadsOf({ groupId, artifactId, version, jar })
    const startMs = performance.now()
    for (const [path, body] of uploads) await put(`${urls[0]}/${path}`, body)
    timesMs.push(performance.now() - startMs)
  })
  const metadata = `${urls.at(-1)}/${groupId.replaceAll('.', '/')}/m0/maven-metadata.xml`
  const listed = await (await fetch(metadata)).text()
  if (!listed.includes(`<version>${version}<`)) throw new Error(`${version} is not listed`)
  return timesMs
}
