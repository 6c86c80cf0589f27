/**
 * `npm run bench -- cache-links`: what encryption costs SET on three nodes, beside the caches of
 * 0.4.0, whose links are in the clear. Clients write to all three nodes, so two thirds of the
 * writes are forwarded, and each is copied. Exit code 1 when a bar is missed, 2 when the machine
 * lacks something.
 */
import { execFile } from 'node:child_process'
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { NODES, Site, until } from '../../platform/cluster/site.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'

/** The least part of the rate in the clear. */
const BAR = 0.85

/** `requests` go to each node. Database 1 answers when a second node has the write. */
const LOADS = [
  { database: 0, valueBytes: 100, pipeline: 1, requests: 20_000 },
  { database: 0, valueBytes: 100, pipeline: 16, requests: 100_000 },
  { database: 0, valueBytes: 4_096, pipeline: 1, requests: 10_000 },
  { database: 1, valueBytes: 100, pipeline: 1, requests: 10_000 },
]
type Load = (typeof LOADS)[number]

const BLUEPRINT = 'requires = ["caching"]\n[slices]\n[caches.1]\nwrite_quorum = 2'

const run = promisify(execFile)
const { values: flags } = parseArgs({ options: FLAGS })

process.exitCode = await runBench({
  flags,
  packages: { 'redis-benchmark': 'redis-tools', 'redis-cli': 'redis-tools' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  chmodSync(scratch, 0o755)
  const released = join(unpackReleasedProgram('0.4.0', scratch), 'bin/aether.mjs')
  const encrypted = await startCaches(running)
  const clear = await startCaches(running, () => released)
  await until(async () => {
    return (await encrypted.run(['cluster', 'status'])).stdout.includes('up, all encrypted')
  })
  const rows = []
  for (const load of LOADS) {
    const [ours, theirs] = [() => sampleOf(encrypted, load), () => sampleOf(clear, load)]
    // V8 compiles during the first runs.
    await alternate(1, ours, theirs)
    const pairs = await alternate(flags.quick ? 3 : 7, ours, theirs)
    const ratio = spreadOf(pairs.map(({ ours, theirs }) => ours.rate / theirs.rate))
    const cpuRatio = spreadOf(pairs.map(({ ours, theirs }) => ours.cpuMs / theirs.cpuMs))
    const rate = spreadOf(pairs.map(({ ours }) => ours.rate)).median
    rows.push({ ...load, rate, ratio, cpuRatio, passed: asPrinted(ratio) >= BAR })
  }
  const text = table(
    ['bytes', 'in a pipeline', 'quorum', 'a second', 'of the clear rate', 'CPU', 'at least', ''],
    rows.map(({ valueBytes, pipeline, database, rate, ratio, cpuRatio, passed }) => [
      ...[`${valueBytes}`, `${pipeline}`, `${database + 1}`, round(rate)],
      ...[ratioText(ratio), ratioText(cpuRatio), times(BAR), verdict(passed)],
    ]),
  )
  return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
}

async function startCaches(running: Running, launcher?: () => string): Promise<Site> {
  const site = new Site()
  await site.start(NODES, launcher)
  running.push(site)
  await site.run(['infra', 'install', 'caching'])
  const { exitCode, stderr } = await site.apply('bench', BLUEPRINT)
  if (exitCode !== 0) throw new Error(stderr)
  for (const id of NODES) {
    const set = () => run('redis-cli', [...loginAt(site, id), '-n', '1', 'set', 'key', 'value'])
    await until(async () => (await set().catch(() => undefined))?.stdout === 'OK\n')
  }
  return site
}

/** redis-benchmark fails at the first error that it is answered. */
async function sampleOf(site: Site, load: Load) {
  const cpuMs = () => NODES.reduce((sum, id) => sum + cpuMsOf(site.runnerOf(id)), 0)
  const options = [
    ...['-t', 'set', '-c', '16', '-r', '1000', '--dbnum', `${load.database}`, '--csv'],
    ...['-n', `${load.requests}`, '-P', `${load.pipeline}`, '-d', `${load.valueBytes}`],
  ]
  const [cpuBeforeMs, startMs] = [cpuMs(), performance.now()]
  await Promise.all(NODES.map((id) => run('redis-benchmark', [...loginAt(site, id), ...options])))
  const seconds = (performance.now() - startMs) / 1_000
  return { rate: (NODES.length * load.requests) / seconds, cpuMs: cpuMs() - cpuBeforeMs }
}

function loginAt({ arena }: Site, id: string): string[] {
  const token = arena.cluster.credentials['Authorization'].replace('Bearer ', '')
  const port = arena.node(id).httpPort + 10_000
  return ['-h', '127.0.0.1', '-p', `${port}`, '--user', 'bench', '-a', token]
}
