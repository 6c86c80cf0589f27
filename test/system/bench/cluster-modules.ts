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
import { unpackReleased070Program } from '../../support/fixture/released.ts'
import { LAUNCHER } from './aether.ts'
import type { Outcome, Running } from './bench.ts'
import { atDistance } from './builds-distance.ts'
import { put } from './cluster-http.ts'
import { cpuMsOf } from './process.ts'
import { round, table, times, verdict } from './report.ts'

const JAR_KB = [20, 200]
const ROUND_TRIP_MS = 30

/** Bars: confirmed reads per module, CPU against one node of 0.7.0, and time against three. */
const READS_MAX = 18
const CPU_RATIO_MAX = 4
const TIME_RATIO_MAX = 0.6

/** Long enough for both indexes, the outbox and the purge of its tombstones. */
const SETTLE_MS = 8_000

/** A new node walks the whole repository in its first minute, which no deploy causes. */
const FIRST_JOBS_MS = 65_000

/** Builds that wait for a distant node use little CPU, so a few can run at once. */
const DISTANT_BUILDS = 4

/** The counts are valid on a busy machine too, where seven nodes start slowly. */
const READY_MS = 120_000

type Start = (name: string, options: SideOptions) => Promise<ClusterFixture>
type SideOptions = { isReleased?: boolean; isAlone?: boolean; isDistant?: boolean }
type Release = { version: string; modules: number; jarKb: number; builds?: number }
type Row = { title: string; before: string; now: string; bar: string; passed: boolean }

export async function measureModules(
  scratch: string,
  running: Running,
  { quick }: { readonly quick: boolean },
): Promise<Outcome> {
  const released = join(unpackReleased070Program(scratch), 'bin/aether.mjs')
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
  const firstJobs = sleep(quick ? 0 : FIRST_JOBS_MS)
  const timeRows = await measureTimes(start, quick ? 8 : 24)
  const modules = quick ? 30 : 200
  await warmUp(sides, modules)
  await firstJobs
  const rows = [...(await measureCosts(sides, modules)), ...timeRows]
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
  await Promise.all(
    sides.map((side) => deploy(side, { version: '0', modules, jarKb: 200, builds: 4 })),
  )
  await sleep(SETTLE_MS)
}

async function measureCosts(sides: readonly ClusterFixture[], modules: number): Promise<Row[]> {
  const rows: Row[] = []
  for (const jarKb of JAR_KB) {
    console.log(`… CPU and reads per module of ${jarKb} KB`)
    const costs = []
    for (const side of sides)
      costs.push(await costOf(side, { version: `1.${jarKb}`, modules, jarKb }))
    const [one, before, now] = costs
    const cpuText = ({ cpuMs }) => `${round(cpuMs)} ms, ${times(cpuMs / one.cpuMs)}`
    rows.push(
      {
        title: `${jarKb} KB: confirmed reads, with background work`,
        before: 'not counted',
        now: round(now.reads),
        bar: `${READS_MAX}`,
        passed: now.reads <= READS_MAX,
      },
      {
        title: `${jarKb} KB: CPU, against ${round(one.cpuMs)} ms on one node of 0.7.0`,
        before: cpuText(before),
        now: cpuText(now),
        bar: times(CPU_RATIO_MAX),
        passed: now.cpuMs / one.cpuMs <= CPU_RATIO_MAX,
      },
    )
  }
  for (const side of sides) await side.close()
  return rows
}

async function measureTimes(start: Start, modules: number): Promise<Row[]> {
  console.log(`… time per module, with ${ROUND_TRIP_MS} ms between the nodes`)
  const sides = [
    await start('distant-released', { isReleased: true, isDistant: true }),
    await start('distant-current', { isDistant: true }),
  ]
  // This claims the group, which happens only once.
  await Promise.all(sides.map((side) => deploy(side, { version: '0', modules: 1, jarKb: 200 })))
  const rows: Row[] = []
  for (const [at, jarKb] of [JAR_KB[0], ...JAR_KB].entries()) {
    const release = { version: `1.${at}`, modules, jarKb, builds: DISTANT_BUILDS }
    const [beforeMs, nowMs] = await Promise.all(sides.map((side) => deploy(side, release)))
    rows.push({
      title: `${jarKb} KB: time at ${ROUND_TRIP_MS} ms, ${at === 0 ? 'first' : 'later'} version`,
      before: `${round(beforeMs)} ms`,
      now: `${round(nowMs)} ms, ${times(nowMs / beforeMs)}`,
      bar: times(TIME_RATIO_MAX),
      passed: nowMs / beforeMs <= TIME_RATIO_MAX,
    })
  }
  for (const side of sides) await side.close()
  return rows
}

/** Returns the cost per module, including whatever else the nodes do until they have settled. */
async function costOf(cluster: ClusterFixture, release: Release) {
  const cpuMs = () => cluster.running().reduce((sum, { pid }) => sum + cpuMsOf(pid), 0)
  const before = { reads: await readCount(cluster), cpuMs: cpuMs() }
  await deploy(cluster, release)
  await sleep(SETTLE_MS)
  return {
    cpuMs: (cpuMs() - before.cpuMs) / release.modules,
    reads: ((await readCount(cluster)) - before.reads) / release.modules,
  }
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

/** Deploys a release, checks that another node lists it, and returns the mean time per module. */
async function deploy(cluster: ClusterFixture, release: Release): Promise<number> {
  const { version, modules, jarKb, builds = 1 } = release
  const urls = cluster.running().map(({ origin }) => `${origin}/repository/releases`)
  const names = Array.from({ length: modules }, (_, at) => `m${at}`)
  let totalMs = 0
  await concurrently(names, builds, async (artifactId) => {
    const jar = await jarOf([], [['data.bin', randomBytes(jarKb * 1_000)]])
    const uploads = uploadsOf({ groupId: 'bench', artifactId, version, jar })
    const startMs = performance.now()
    for (const [path, body] of uploads) await put(`${urls[0]}/${path}`, body)
    totalMs += performance.now() - startMs
  })
  const listed = await (await fetch(`${urls.at(-1)}/bench/m0/maven-metadata.xml`)).text()
  if (!listed.includes(`<version>${version}<`)) throw new Error(`${version} is not listed`)
  return totalMs / modules
}
