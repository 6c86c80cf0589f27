/**
 * `npm run bench -- cluster`: what replication costs. Three nodes beside one node, three without
 * encryption and three members of etcd, on the same machine and disk in the same run, in requests
 * for a second of processor time of all their processes; and what clients see when one node is
 * killed. `--only modules` compares deploys with those of 0.7.0.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startAether } from './aether.ts'
import {
  alternate,
  FLAGS,
  type Outcome,
  type Pair,
  type Running,
  runBench,
  unknownName,
} from './bench.ts'
import { type Death, killUnderLoad } from './cluster-death.ts'
import {
  type HttpSample,
  type Nodes,
  puttingJars,
  runLoad,
  WORKLOADS,
  type Workload,
} from './cluster-http.ts'
import { measureModules } from './cluster-modules.ts'
import {
  type CostRow,
  deathRow,
  encryptionRow,
  httpRow,
  mapRow,
  renderCluster,
} from './cluster-report.ts'
import {
  type Contender,
  etcdVersion,
  startAetherCluster,
  startEtcdCluster,
} from './consensus-cluster.ts'
import { type LoadResult, load } from './consensus-load.ts'
import { describeMachine } from './machine.ts'

/** As in `run.ts`: V8 goes on compiling for some ten seconds of load. */
const FULL = { pairs: 5, durationS: 4, deaths: 3, warmRunsMax: 20, mapWarmRuns: 5 }
/** Shows that everything runs; too short to tell how fast. */
const QUICK = { pairs: 1, durationS: 2, deaths: 1, warmRunsMax: 1, mapWarmRuns: 1 }

const MAP_CLIENTS = 128

const NAMES = [...WORKLOADS.map((each) => each.name), 'encryption', 'map', 'death', 'modules']

const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: [] } },
})

const options = flags.quick ? QUICK : FULL

process.exitCode = await runBench({
  flags,
  packages: { wrk: 'wrk', ...(isChosen('map') && { etcd: 'etcd-server' }) },
  lack: () => unknownName(flags.only, NAMES),
  machine: () => ({ ...describeMachine(), ...(isChosen('map') && { etcd: etcdVersion() }) }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const outcomes: Outcome[] = []
  if (isChosen('modules')) outcomes.push(await measureModules(scratch, running, flags))
  if (NAMES.some((name) => name !== 'modules' && isChosen(name))) {
    outcomes.push(await measureUnderLoad(scratch, running))
  }
  return {
    passed: outcomes.every(({ passed }) => passed),
    text: outcomes.map(({ text }) => text).join(''),
    report: Object.assign({}, ...outcomes.map(({ report }) => report)),
  }
}

async function measureUnderLoad(scratch: string, running: Running): Promise<Outcome> {
  const cluster = await startAetherCluster(join(scratch, 'three'), flags['node-flag'], 'map')
  running.push(cluster)
  const costs: CostRow[] = []
  const workloads = WORKLOADS.filter(({ name }) => isChosen(name))
  if (workloads.length > 0) costs.push(...(await measureHttp(scratch, cluster, workloads)))
  if (isChosen('encryption')) costs.push(await measureEncryption(scratch, cluster, running))
  if (isChosen('map')) {
    const etcd = await startEtcdCluster(join(scratch, 'etcd'))
    running.push(etcd)
    costs.push(mapRow(await measureMap(cluster, etcd)))
    await etcd.close()
  }
  const deaths: Death[] = []
  for (let round = 0; isChosen('death') && round < options.deaths; round++) {
    console.log(`… kill -9, ${round + 1} of ${options.deaths}`)
    deaths.push(await killUnderLoad(cluster, round))
  }
  const death = deaths.length > 0 ? deathRow(deaths) : undefined
  return {
    passed: costs.every((row) => row.passed) && death?.passed !== false,
    text: `\n${renderCluster(costs, death)}`,
    report: { options, costs, death },
  }
}

async function measureHttp(
  scratch: string,
  cluster: Contender,
  workloads: readonly Workload[],
): Promise<CostRow[]> {
  const directory = join(scratch, 'one')
  mkdirSync(directory)
  const node = await startAether({ directory, core: 'any' })
  const one: Nodes = { origins: [node.origin], pids: () => [node.process.pid] }
  const rows: CostRow[] = []
  for (const workload of workloads) {
    console.log(`… ${workload.title}`)
    rows.push(
      httpRow(
        workload,
        await measurePairs(workload, scratch, { ours: nodesOf(cluster), theirs: one }),
      ),
    )
  }
  await node.stop()
  return rows
}

async function measureEncryption(
  scratch: string,
  cluster: Contender,
  running: Running,
): Promise<CostRow> {
  const withoutTls = `--import=${import.meta.resolve('./clear-links.ts')}`
  const clear = await startAetherCluster(join(scratch, 'clear'), [withoutTls], 'map')
  running.push(clear)
  console.log('… encryption')
  const deploys = puttingJars('encryption')
  const pairs = await measurePairs(deploys, scratch, {
    ours: nodesOf(cluster),
    theirs: nodesOf(clear),
  })
  await clear.close()
  return encryptionRow(deploys, pairs)
}

function nodesOf({ members }: Contender): Nodes {
  return {
    origins: members.map(({ origin }) => origin),
    pids: () => members.map((member) => member.pid()),
  }
}

async function measurePairs(
  workload: Workload,
  scratch: string,
  { ours, theirs }: Pair<Nodes>,
): Promise<readonly Pair<HttpSample>[]> {
  const { pairs, durationS, warmRunsMax } = options
  const prepared = workload.prepare(scratch)
  const on = (nodes: Nodes) => (run: number) => runLoad(nodes, prepared, { run, durationS })
  for (const nodes of [ours, theirs]) {
    await prepared.begin(nodes)
    let missing = workload.warmRequests * nodes.origins.length
    // Under numbers that no pair has.
    for (let warm = 0; missing > 0 && warm < warmRunsMax; warm++) {
      missing -= (await on(nodes)(pairs + warm)).requests
    }
  }
  return alternate(pairs, on(ours), on(theirs))
}

async function measureMap(
  aether: Contender,
  etcd: Contender,
): Promise<readonly Pair<LoadResult>[]> {
  const { pairs, durationS } = options
  console.log('… map writes')
  const on = (contender: Contender) => (run: number) =>
    load(contender, { clients: MAP_CLIENTS, durationS, mark: `run${run}` })
  // Under numbers that no pair has.
  for (let warm = 0; warm < options.mapWarmRuns; warm++) {
    for (const contender of [aether, etcd]) await on(contender)(pairs + warm)
  }
  return alternate(pairs, on(aether), on(etcd))
}

function isChosen(name: string): boolean {
  return flags.only.length === 0 || flags.only.includes(name)
}
