/**
 * `npm run bench -- calls`: calls between slices beside moleculer with its TCP transporter, on one
 * node and across two; and how long calls take on a node to which 1 GB is being deployed. Exit code
 * 1 when a bar is missed, 2 when the machine lacks something.
 */
import { randomBytes } from 'node:crypto'
import { request } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { alternate, FLAGS, type Outcome, type Pair, type Running, runBench } from './bench.ts'
import { type CallSample, CallSite, type Loaded, runCalls } from './calls-site.ts'
import { describeMachine } from './machine.ts'
import { Moleculer } from './moleculer.ts'
import { cpuMsOf } from './process.ts'

/** V8 goes on compiling for some seconds of load. */
const FULL = { pairs: 7, warmRuns: 3, durationMs: 2_000 }
/** Shows that everything runs; too short to tell how fast. */
const QUICK = { pairs: 1, warmRuns: 1, durationMs: 500 }

const IN_FLIGHT = 64

/** After a full load, instances go on yielding to their node for some seconds. */
const REST_MS = 8_000

const DEPLOYED_MB = 1_000

/** The least part of moleculer's rate, the most of its processor time, and the slowest of 100 calls during a deploy. */
const BARS = {
  one: { rate: 1.5, cpu: 0.45 },
  two: { rate: 1.2, cpu: 0.55 },
  p99Ms: 3,
}

const { values: flags } = parseArgs({ options: FLAGS })
const { pairs, warmRuns, durationMs } = flags.quick ? QUICK : FULL

process.exitCode = await runBench({ flags, packages: {}, machine: describeMachine, measure })

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const moleculer = await Moleculer.start(join(scratch, 'moleculer'))
  running.push(moleculer)
  const one = await CallSite.open(join(scratch, 'one'), ['n1'], flags['node-flag'])
  running.push(one)
  const here = await one.run(1, 1)
  const onOne = await compare(moleculer, here, [])
  const duringDeploy = await measureDeploy(one, here)
  await one.close()
  const two = await CallSite.open(join(scratch, 'two'), ['n1', 'n2'], flags['node-flag'])
  running.push(two)
  const everywhere = await two.run(1, 2)
  const [stock] = everywhere.filter(({ slice }) => slice === 'stock')
  const apart = everywhere.filter((it) => it === stock || it.node !== stock?.node)
  const onTwo = await compare(
    moleculer,
    apart,
    two.nodes.map(({ pid }) => pid),
  )
  const rows = [judge('on one node', onOne, BARS.one), judge('across two nodes', onTwo, BARS.two)]
  const isCalm = duringDeploy.p99Ms <= BARS.p99Ms
  const text = [
    ...rows.map((row) => row.text),
    `while 1 GB is deployed, 1,000 calls/s: p99 ${duringDeploy.p99Ms.toFixed(2)} ms, at most ${BARS.p99Ms}: ${verdict(isCalm)}`,
  ]
  const passed = rows.every((row) => row.passed) && isCalm
  return { passed, text: text.join('\n'), report: { onOne, onTwo, duringDeploy } }
}

type Instances = Awaited<ReturnType<CallSite['run']>>

async function compare(
  moleculer: Moleculer,
  instances: Instances,
  nodes: readonly number[],
): Promise<readonly Pair<CallSample>[]> {
  const load = { durationMs, inFlight: IN_FLIGHT }
  const [caller] = instances.filter(({ slice }) => slice === 'load')
  if (caller === undefined) throw new Error('no instance is on another node than the callee')
  const own = instances.map(({ pid }) => pid ?? 0)
  const pids = [...own, ...nodes]
  const ours = () => sample(pids, () => runCalls(caller, load))
  const theirs = () => sample(moleculer.pids, () => moleculer.run(load))
  for (let warm = 0; warm < warmRuns; warm++) {
    await ours()
    await theirs()
  }
  return alternate(pairs, ours, theirs)
}

async function sample(pids: readonly number[], run: () => Promise<Loaded>): Promise<CallSample> {
  const used = () => pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0)
  const before = used()
  const { calls, ms, p99Ms } = await run()
  return { rate: (1_000 * calls) / ms, cpuUs: (1_000 * (used() - before)) / calls, p99Ms }
}

function judge(
  title: string,
  measured: readonly Pair<CallSample>[],
  bar: { readonly rate: number; readonly cpu: number },
): { readonly passed: boolean; readonly text: string } {
  const ratio = (of: (sample: CallSample) => number) =>
    median(measured.map(({ ours, theirs }) => of(ours) / of(theirs)))
  const rate = ratio((it) => it.rate)
  const cpu = ratio((it) => it.cpuUs)
  const passed = rate >= bar.rate && cpu <= bar.cpu
  const own = median(measured.map(({ ours }) => ours.rate))
  const text = `${title}: ${Math.round(own)} calls/s, ${rate.toFixed(2)} × the rate of moleculer (at least ${bar.rate}) at ${cpu.toFixed(2)} × its processor time (at most ${bar.cpu}): ${verdict(passed)}`
  return { passed, text }
}

function verdict(passed: boolean): string {
  return passed ? 'ok' : 'MISSED'
}

function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] ?? Number.NaN
}

async function measureDeploy(site: CallSite, instances: Instances): Promise<Loaded> {
  const [caller] = instances.filter(({ slice }) => slice === 'load')
  if (caller === undefined) throw new Error('there is no caller')
  await sleep(REST_MS)
  const under = { isOver: false }
  const deploying = deploy(site).finally(() => {
    under.isOver = true
  })
  const runs: Loaded[] = []
  // The runs during which the deploy goes on.
  while (!under.isOver) {
    const run = await runCalls(caller, { durationMs: 500, rate: 1_000 })
    if (!under.isOver) runs.push(run)
  }
  await deploying
  const p99Ms = median(runs.map((run) => run.p99Ms))
  return { calls: runs.reduce((sum, { calls }) => sum + calls, 0), ms: 500 * runs.length, p99Ms }
}

async function deploy(site: CallSite): Promise<void> {
  const piece = randomBytes(1_000_000)
  const url = `${site.nodes[0]?.origin}/repository/releases/bench/large/1.0/large-1.0.jar`
  await new Promise<void>((resolve, reject) => {
    const outgoing = request(url, {
      method: 'PUT',
      headers: { ...site.token, 'Content-Length': DEPLOYED_MB * piece.length },
    })
    outgoing.on('error', reject)
    outgoing.on('response', (response) => {
      response.resume()
      if (response.statusCode === 201) resolve()
      else reject(new Error(`the deploy was answered with ${response.statusCode}`))
    })
    void (async () => {
      for (let sent = 0; sent < DEPLOYED_MB; sent++) {
        // Chunks of equal content would be stored once.
        piece.writeUInt32BE(sent)
        if (!outgoing.write(Buffer.from(piece)))
          await new Promise((go) => outgoing.once('drain', go))
      }
      outgoing.end()
    })()
  })
}
