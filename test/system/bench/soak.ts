/**
 * `npm run bench -- soak [--minutes 30]`: three nodes with default settings serve 200 builds at
 * once. Exit code 1 when a request fails or a node's memory keeps rising, 2 when the machine lacks
 * something. The disk needs 600 MB, and 60 MB more for each minute.
 */
import { setMaxListeners } from 'node:events'
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { ClusterFixture, type ClusterNode } from '../../support/fixture/cluster.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import type { Sample } from './consensus-memory.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf, mappedBytesOf, residentBytesOf } from './process.ts'
import { round, spreadOf, table, times, verdict } from './report.ts'
import { type Company, runBuilds } from './soak-build.ts'
import { Tally } from './soak-client.ts'
import { startUpstream } from './soak-files.ts'

const NODES = ['n1', 'n2', 'n3']
const BUILDS = 200
const SAMPLE_MS = 2_000

/** See `growthOf`. */
const GROWTH_MAX = 1.1

/** The caches of the nodes take some minutes to fill, which must lie in the first fifth. */
const JUDGED_MINUTES_MIN = 20

/** Bounds the use of the disk to 15 GB. */
const MINUTES_MAX = 240

const { values: flags } = parseArgs({ options: { ...FLAGS, minutes: { type: 'string' } } })
const minutes = Number(flags.minutes ?? (flags.quick ? 2 : 30))

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () =>
    minutes >= 1 && minutes <= MINUTES_MAX
      ? undefined
      : `--minutes takes a number from 1 to ${MINUTES_MAX}`,
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const upstream = await startUpstream()
  running.push(upstream)
  const cluster = await startCluster(scratch, upstream.url, running)
  const nodes = cluster.running()
  const tally = new Tally()
  const company: Company = {
    origins: nodes.map(({ origin }) => origin),
    credentials: cluster.credentials,
    upstream,
    tally,
    latest: new Map(),
    deployedSums: new Map(),
  }
  const end = new AbortController()
  setMaxListeners(BUILDS, end.signal)
  const usedBeforeMs = cpuMsOf(process.pid)
  const builds = Array.from({ length: BUILDS }, (_, at) => runBuilds(company, at, end.signal))
  const samples = await watch(nodes, tally).finally(() => end.abort())
  await Promise.all(builds)
  return outcomeOf(tally, samples, (cpuMsOf(process.pid) - usedBeforeMs) / (minutes * 60_000))
}

async function startCluster(directory: string, upstreamUrl: string, running: Running) {
  const nodeFlags = () => flags['node-flag']
  const cluster = await ClusterFixture.found(NODES, { directory, requestLog: true, nodeFlags })
  running.push(cluster)
  const repositories = `[repositories.central]
type = "proxy"
url = "${upstreamUrl}"
[repositories.public]
type = "group"
members = ["releases", "snapshots", "central"]
`
  const nodes = NODES.map((id) => cluster.node(id))
  for (const { config } of nodes) appendFileSync(config, repositories)
  await Promise.all(nodes.map((node) => node.start()))
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  return cluster
}

/** Samples the memory until the end, without mapped files, which the system can reclaim. */
async function watch(nodes: readonly ClusterNode[], tally: Tally): Promise<Sample[]> {
  const startMs = performance.now()
  const samples: Sample[] = []
  for (let minute = 1; (samples.at(-1)?.atS ?? 0) < minutes * 60;) {
    await sleep(SAMPLE_MS)
    const ended = nodes.find(({ isRunning }) => !isRunning)
    if (ended !== undefined) throw new Error(`${ended.id} has ended:\n${ended.logTail()}`)
    const atS = (performance.now() - startMs) / 1_000
    const residentBytes = nodes.map(({ pid }) => residentBytesOf(pid) - mappedBytesOf(pid))
    samples.push({ atS, residentBytes })
    if (atS < minute * 60) continue
    const memory = residentBytes.map((bytes) => round(bytes / 1e6)).join(', ')
    const requests = `${tally.requests.toLocaleString('en')} requests, ${tally.failures} failed`
    console.log(`… minute ${minute++}: ${requests}; memory of the nodes ${memory} MB`)
  }
  return samples
}

/**
 * The least memory in the last fifth of the time against the median of the second, for the node
 * that grows most. The least, since garbage may pile up for ten minutes before V8 collects it.
 */
function growthOf(samples: readonly Sample[]): number {
  const fifth = samples.length / 5
  const growths = NODES.map((_, node) => {
    const bytes = samples.map(({ residentBytes }) => residentBytes[node]!)
    return Math.min(...bytes.slice(4 * fifth)) / spreadOf(bytes.slice(fifth, 2 * fifth)).median
  })
  return Math.max(...growths)
}

function outcomeOf(tally: Tally, samples: readonly Sample[], cores: number): Outcome {
  const { requests, failures, firstFailures, builds } = tally
  const latencies = Array.from(tally.latencies, ([kind, histogram]) => ({
    kind,
    count: histogram.count,
    medianMs: histogram.percentile(50) / 1_000,
    p99Ms: histogram.percentile(99) / 1_000,
    maxMs: histogram.max / 1_000,
  })).toSorted((a, b) => b.count - a.count)
  const growth = growthOf(samples)
  const isJudged = minutes >= JUDGED_MINUTES_MIN
  const isLevel = growth <= GROWTH_MAX
  const latencyRows = latencies.map(({ kind, count, medianMs, p99Ms, maxMs }) => [
    kind,
    count.toLocaleString('en'),
    ...[medianMs, p99Ms, maxMs].map((ms) => `${round(ms)} ms`),
  ])
  const figures = [
    ['builds that have ended', builds.toLocaleString('en'), '', ''],
    ['requests', requests.toLocaleString('en'), '', ''],
    ['cores in use, by nodes and builds', cores.toFixed(2), '', ''],
    ['failed requests', `${failures}`, '0', verdict(failures === 0)],
    [
      'least memory in the last fifth, against the median of the second',
      times(growth),
      `≤ ${times(GROWTH_MAX)}`,
      isJudged ? verdict(isLevel) : `needs ${JUDGED_MINUTES_MIN} minutes`,
    ],
  ]
  const tables = [
    table(['request', 'count', 'median', '99th percentile', 'longest'], latencyRows),
    table([`${BUILDS} builds at once for ${minutes} minutes`, 'measured', 'bar', ''], figures),
  ]
  return {
    passed: failures === 0 && (isLevel || !isJudged),
    text: ['', ...tables, ...firstFailures].join('\n'),
    report: {
      minutes,
      builds,
      requests,
      failures,
      firstFailures,
      cores,
      growth,
      latencies,
      samples,
    },
  }
}
