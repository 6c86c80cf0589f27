/**
 * `npm run bench -- memory [--minutes 15]`: under a limit of 512 MB without swap, a node with five
 * proxies takes builds, deploys and searches. Meanwhile it cleans up, and gets two comparisons at
 * the size limit at once. `--launcher` names another program. Exit code 1 when anything fails, 2
 * when the machine lacks something. Needs root, and 2 GB of disk.
 */
import { setMaxListeners } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { type AetherServer, LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { MemoryLimit, missingMemoryLimit } from './memory-limit.ts'
import { Jobs, runFirstBuilds, startUpstreams } from './memory-load.ts'
import { round, table, verdict } from './report.ts'
import { memoryOf, withPeak } from './scale-memory.ts'
import { type Company, runBuilds } from './soak-build.ts'
import { Tally } from './soak-client.ts'

const LIMIT_BYTES = 512 * 1_024 ** 2
const BUILDS = 30

/** Bounds the use of the disk to 10 GB. */
const MINUTES_MAX = 120

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    minutes: { type: 'string' },
    launcher: { type: 'string', default: LAUNCHER },
  },
})
const minutes = Number(flags.minutes ?? (flags.quick ? 2 : 15))

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () =>
    minutes >= 1 && minutes <= MINUTES_MAX
      ? missingMemoryLimit()
      : `--minutes takes a number from 1 to ${MINUTES_MAX}`,
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const upstreams = await startUpstreams()
  running.push(...upstreams)
  const node = await startLimitedNode(scratch, upstreams, running)
  const tally = new Tally()
  const company: Company = {
    origins: [node.origin],
    credentials: { Authorization: `Bearer ${savedToken(node.origin, process.env)}` },
    upstream: upstreams[0],
    tally,
    latest: new Map(),
    deployedSums: new Map(),
  }
  const jobs = new Jobs(company)
  await jobs.prepare()

  const end = new AbortController()
  setMaxListeners(0, end.signal)
  const [startMs, startCpuMs] = [performance.now(), node.process.cpuMs()]
  const load = Promise.all([
    ...Array.from({ length: BUILDS }, (_, at) => runBuilds(company, at, end.signal)),
    runFirstBuilds(company, end.signal),
    jobs.search(end.signal),
    jobs.runHeavyJobs(minutes * 60_000, end.signal),
  ])
  const { peak } = await withPeak(node.process.pid, async () => {
    await watch(node, tally, scratch).finally(() => end.abort())
    await load
    assertRunning(node, scratch)
  })
  const cores = (node.process.cpuMs() - startCpuMs) / (performance.now() - startMs)

  const slowest = [...tally.latencies].map(([kind, { count, max }]) => {
    return { kind, count, slowestMs: max / 1_000 }
  })
  const rows = slowest.map(({ kind, count, slowestMs }) => [kind, `${count}`, round(slowestMs)])
  const passed = tally.failures === 0
  const text = [
    table(['Request', 'Count', 'Slowest, ms'], rows),
    `${tally.builds} builds, ${tally.failures} failures: ${verdict(passed)}`,
    `Peak memory ${round(peak.ownMB)} MB of ${round(LIMIT_BYTES / 1e6)} MB, without mapped files`,
    `The node used ${round(100 * cores)}% of a core`,
    ...tally.firstFailures,
  ].join('\n')
  const { builds, failures } = tally
  return { passed, text, report: { minutes, builds, failures, peak, cores, slowest } }
}

async function startLimitedNode(
  directory: string,
  upstreams: readonly { url: string }[],
  running: Running,
): Promise<AetherServer> {
  const names = upstreams.map((_, at) => `proxy${at}`)
  const proxies = upstreams.map(
    ({ url }, at) => `[repositories.${names[at]}]\ntype = "proxy"\nurl = "${url}"\n`,
  )
  const members = JSON.stringify(['releases', 'snapshots', ...names])
  const config = join(directory, 'aether.toml')
  const group = `[repositories.public]\ntype = "group"\nmembers = ${members}\n`
  writeFileSync(config, [...proxies, group].join(''))
  // The node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = directory
  const limit = new MemoryLimit(LIMIT_BYTES)
  const program = limit.around([process.execPath, ...flags['node-flag'], flags.launcher])
  const starting = startAether({ directory, core: 'any', program, flags: ['--config', config] })
  running.push({
    close: () =>
      starting
        .then(
          (node) => node.stop(),
          () => {},
        )
        .then(() => limit.remove()),
  })
  return starting
}

/** Prints a line each minute until the end. Rejects if the node ends. */
async function watch(node: AetherServer, tally: Tally, directory: string) {
  const startMs = performance.now()
  for (let minute = 1; minute <= minutes;) {
    await sleep(1_000)
    assertRunning(node, directory)
    if (performance.now() - startMs < minute * 60_000) continue
    const requests = `${tally.requests.toLocaleString('en')} requests, ${tally.failures} failed`
    console.log(`… minute ${minute++}: ${requests}; ${round(memoryOf(node.process.pid).ownMB)} MB`)
  }
}

function assertRunning(node: AetherServer, directory: string): void {
  const { exitCode, signalCode } = node.process.child
  if (exitCode === null && signalCode === null) return
  const log = readFileSync(join(directory, 'aether.log'), 'utf8')
  const reason = /^FATAL.*/m.exec(log)?.[0] ?? log.slice(-1_000)
  throw new Error(`the node has ended with ${signalCode ?? exitCode}: ${reason}`)
}
