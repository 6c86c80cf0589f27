/**
 * `npm run bench -- cache`: GET and SET of 50 clients on the caches of a node, beside redis-server.
 * The server has a core to itself, and redis-benchmark the other one. Exit code 1 when a bar is
 * missed, 2 when the machine lacks something.
 */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { freePort } from '../../support/fixture/port.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { LOAD_CORE, PinnedProcess, SERVER_CORE } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'

/** With the least part of the rate of Redis. */
const LOADS = [
  { pipeline: 1, requests: 100_000, bar: 0.75 },
  { pipeline: 16, requests: 800_000, bar: 0.5 },
]
type Load = (typeof LOADS)[number]

const run = promisify(execFile)
const { values: flags } = parseArgs({ options: FLAGS })

process.exitCode = await runBench({
  flags,
  packages: { 'redis-server': 'redis-server', 'redis-benchmark': 'redis-tools' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const redis = await freePort()
  const settings = ['--port', `${redis}`, '--bind', '127.0.0.1', '--save', '', '--dir', scratch]
  new PinnedProcess(['redis-server', ...settings], { core: SERVER_CORE })
  const caches = await startCaches(scratch, running)
  const rows = []
  for (const load of LOADS) {
    for (const command of ['SET', 'GET']) {
      const ours = () => rateOf(caches, command, load)
      // V8 compiles during the first run.
      await ours()
      const pairs = await alternate(flags.quick ? 1 : 7, ours, () => rateOf(redis, command, load))
      const ratio = spreadOf(pairs.map(({ ours, theirs }) => ours / theirs))
      const rate = spreadOf(pairs.map(({ ours }) => ours)).median
      rows.push({ command, ...load, rate, ratio, passed: asPrinted(ratio) >= load.bar })
    }
  }
  const text = table(
    ['request', 'in a pipeline', 'a second', 'compared with Redis', 'at least', ''],
    rows.map(({ command, pipeline, rate, ratio, bar, passed }) => [
      ...[command, `${pipeline}`, round(rate)],
      ...[ratioText(ratio), times(bar), verdict(passed)],
    ]),
  )
  return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
}

/** As an operator does it. Resolves with the port for Redis clients. */
async function startCaches(directory: string, running: Running): Promise<number> {
  const port = await freePort()
  const [config, data] = [join(directory, 'aether.toml'), join(directory, 'data')]
  writeFileSync(config, `[caching]\nport = ${port}\n`)
  const node = await startAether({ directory, flags: ['--config', config] })
  running.push({ close: () => node.stop().then(() => killRunner(data)) })
  const blueprint = '[blueprint]\nname = "bench"\nrequires = ["caching"]\n[slices]\n'
  writeFileSync(join(directory, 'bench.toml'), blueprint)
  const env = { ...process.env, AETHER_SERVER: node.origin }
  for (const command of ['infra install caching', 'blueprint apply bench.toml']) {
    await run(process.execPath, [LAUNCHER, ...command.split(' ')], { cwd: directory, env })
  }
  return port
}

async function rateOf(port: number, command: string, load: Load): Promise<number> {
  const { stdout } = await run('taskset', [
    ...['-c', `${LOAD_CORE}`, 'redis-benchmark', '-h', '127.0.0.1', '-p', `${port}`, '-c', '50'],
    ...['-n', `${load.requests}`, '-P', `${load.pipeline}`, '-t', command, '--csv'],
  ])
  return Number(/^"[GS]ET","([\d.]+)"/m.exec(stdout)?.[1])
}
