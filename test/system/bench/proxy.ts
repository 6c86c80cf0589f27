/**
 * `npm run bench -- proxy`: builds that resolve through a node, beside the same builds through
 * nginx and straight from the other server, which answers after 50 ms. One core serves, the other
 * one sends. Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { execFileSync } from 'node:child_process'
import { Agent, get } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import type { Footprint } from './footprint.ts'
import { describeMachine } from './machine.ts'
import { nginxVersion } from './nginx.ts'
import { LOAD_CORE } from './process.ts'
import { type Source, startNginxProxy, startProxy, startUpstream } from './proxy-servers.ts'
import { footprintRow, renderTables, round, table } from './report.ts'

const FULL = { rounds: 5, poms: 200, jars: 100, large: 100e6, largest: 200e6 }
const QUICK = { rounds: 2, poms: 60, jars: 30, large: 20e6, largest: 20e6 }

/** As many as Maven downloads at a time. */
const DOWNLOADS = 5
const CLIENTS = 64

const NAMES = ['build', 'large', 'memory']
const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: [] } },
})
const options = flags.quick ? QUICK : FULL

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', taskset: 'util-linux' },
  lack: () => unknownName(flags.only, NAMES),
  machine: () => ({ ...describeMachine(), nginx: `nginx ${nginxVersion()}` }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  execFileSync('taskset', ['-acp', String(LOAD_CORE), String(process.pid)], { stdio: 'ignore' })
  const upstream = await startUpstream()
  const nodeFlags = flags['node-flag']
  const aether = await startProxy(join(scratch, 'aether'), upstream, nodeFlags)
  const nginx = await startNginxProxy(join(scratch, 'nginx'), upstream)
  running.push(upstream, aether, nginx)
  const isChosen = (name: string) => flags.only.length === 0 || flags.only.includes(name)
  const rows: Footprint[] = []
  const builds = isChosen('build') ? await measureBuilds({ upstream, aether, nginx }) : undefined
  if (builds !== undefined) rows.push(...builds.rows)
  if (isChosen('large')) rows.push(...(await measureLarge(upstream, aether)))
  if (isChosen('memory')) rows.push(await measureMemory(aether))
  const footprints = rows.map(footprintRow)
  return {
    passed: footprints.every(({ passed }) => passed),
    text: `\n${builds?.text ?? ''}\n${renderTables([], footprints)}`,
    report: { options, builds: builds?.rounds, footprints },
  }
}

type Servers = Readonly<Record<'upstream' | 'aether' | 'nginx', Source>>
type Round = Readonly<Record<'direct' | 'cold' | 'warm' | 'nginxCold' | 'nginxWarm', number>> & {
  readonly requests: number
}

/** Each round has files of its own, so that every proxy is cold again. */
async function measureBuilds({ upstream, aether, nginx }: Servers) {
  console.log(`… builds with ${options.poms + options.jars} files`)
  const rounds: Round[] = []
  // The first one lets all programs compile, and the upstream compute its checksums.
  for (let round = 0; round <= options.rounds; round++) {
    const paths = filesOf(round)
    const direct = await build(upstream, paths)
    await statsOf(upstream)
    const cold = await build(aether, paths)
    const { requests } = await statsOf(upstream)
    const warm = await build(aether, paths)
    const nginxCold = await build(nginx, paths)
    const nginxWarm = await build(nginx, paths)
    if (round > 0) rounds.push({ direct, cold, warm, nginxCold, nginxWarm, requests })
  }
  const median = (key: keyof Round) => medianOf(rounds.map((each) => each[key]))
  const ratio = (key: keyof Round) => medianOf(rounds.map((each) => each[key] / each.direct))
  const line = (name: string, key: keyof Round) => [name, `${round(median(key))} ms`, times(key)]
  const times = (key: keyof Round) => `${ratio(key).toFixed(2)}×`
  const text = table(
    ['a build that resolves', 'takes', 'compared with the other server'],
    [
      line('straight from the other server', 'direct'),
      line('through Aether, for the first time', 'cold'),
      line('through nginx, for the first time', 'nginxCold'),
      line('through Aether again', 'warm'),
      line('through nginx again', 'nginxWarm'),
    ],
  )
  const files = options.poms + options.jars
  const more = medianOf(rounds.map(({ requests }) => requests)) / files
  const rows: Footprint[] = [
    {
      ...{ name: 'cold', title: 'Cold build, to direct' },
      unit: '×',
      limit: 1.1,
      value: ratio('cold'),
    },
    {
      ...{ name: 'warm', title: 'Warm build, to direct' },
      unit: '×',
      limit: 0.5,
      value: ratio('warm'),
    },
    { ...{ name: 'requests', title: 'Requests a file' }, unit: '', limit: 1.001, value: more },
  ]
  return { rounds, text, rows }
}

/** POMs come before jars, as when Maven collects dependencies. Jars have from 10 KB to 3 MB. */
function filesOf(round: number): readonly string[] {
  const path = (name: string, size: number, extension: string) =>
    `bench/r${round}/s${size}/${name}/1.0/${name}-1.0.${extension}`
  const poms = Array.from({ length: options.poms }, (_, at) =>
    path(`pom${at}`, 1_000 + at * 50, 'pom'),
  )
  const jars = Array.from({ length: options.jars }, (_, at) =>
    path(`jar${at}`, Math.round(10_000 * 1.06 ** at), 'jar'),
  )
  return [...poms, ...jars]
}

async function build({ url }: Source, paths: readonly string[]): Promise<number> {
  const agent = new Agent({ keepAlive: true })
  const left = [...paths]
  const begunMs = performance.now()
  const download = async () => {
    for (let path = left.shift(); path !== undefined; path = left.shift()) {
      await read(`${url}/${path}`, agent)
    }
  }
  await Promise.all(Array.from({ length: DOWNLOADS }, download))
  agent.destroy()
  return performance.now() - begunMs
}

/** Many clients want one large file that nobody has fetched yet. */
async function measureLarge(upstream: Source, aether: Source): Promise<readonly Footprint[]> {
  console.log(`… ${CLIENTS} clients for one file`)
  const delays: number[] = []
  let requests = 0
  for (let round = 0; round < options.rounds; round++) {
    const path = `bench/l${round}/s${options.large}/large/1.0/large-1.0.jar`
    await statsOf(upstream)
    const firstBytes = await Promise.all(
      Array.from({ length: CLIENTS }, () => read(`${aether.url}/${path}`)),
    )
    const stats = await statsOf(upstream)
    requests = Math.max(requests, stats.requests)
    const sentMs = stats.firstBytes[`/maven2/${path}`] ?? Number.NaN
    delays.push(medianOf(firstBytes) - sentMs)
  }
  const what = `${CLIENTS} clients, one file of ${options.large / 1e6} MB`
  return [
    { name: 'large-requests', title: `${what}: requests`, unit: '', limit: 2, value: requests },
    {
      name: 'large-first',
      title: `${what}: first byte`,
      unit: 'ms',
      limit: 20,
      value: medianOf(delays),
    },
  ]
}

async function measureMemory(aether: Source): Promise<Footprint> {
  console.log(`… ${CLIENTS} large files at once`)
  aether.process.resetResidentPeak()
  await Promise.all(
    Array.from({ length: CLIENTS }, (_, client) =>
      read(`${aether.url}/bench/m/s${options.largest}/c${client}/1.0/c${client}-1.0.jar`),
    ),
  )
  const title = `Memory, ${CLIENTS} files of ${options.largest / 1e6} MB`
  const value = aether.process.residentPeakBytes() / 1e6
  return { name: 'memory', title, unit: 'MB', limit: 250, value }
}

/** Reads the whole body. Returns when its first byte came, in milliseconds since 1970. */
function read(url: string, agent?: Agent, triesLeft = 3): Promise<number> {
  return new Promise((resolve, reject) => {
    let firstMs: number | undefined
    const request = get(url, agent === undefined ? { agent: false } : { agent }, (response) => {
      // Its turn at the other server has not come in time; Maven asks again too.
      if (response.statusCode === 503 && triesLeft > 0) resolve(read(url, agent, triesLeft - 1))
      else if (response.statusCode !== 200) reject(new Error(`${url}: ${response.statusCode}`))
      response.on('data', () => {
        firstMs ??= performance.timeOrigin + performance.now()
      })
      response.on('error', reject).on('end', () => resolve(firstMs ?? Number.NaN))
    })
    request.on('error', reject)
  })
}

type Stats = { readonly requests: number; readonly firstBytes: Readonly<Record<string, number>> }

async function statsOf({ url }: Source): Promise<Stats> {
  const answer = await fetch(`${new URL(url).origin}/stats`)
  return (await answer.json()) as Stats
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN
}
