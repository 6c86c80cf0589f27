/**
 * `npm run bench -- compare`: times `aether diff` on two releases of Guava, and measures downloads
 * while comparisons run. Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { deployReleases, releaseOf } from '../../maven/compare/money.ts'
import { fetchJars, PAIRS } from '../../maven/compare/real-releases.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { table, verdict } from './report.ts'
import { untilQuiet } from './server.ts'

const { values: flags } = parseArgs({ options: FLAGS })
const [GUAVA, FROM, TO] = PAIRS[0]

const RUNS = 5
const COMPARISON_MS_MAX = 3_000

const DOWNLOADS = 1_000

/** What comparisons may add to the 99th percentile of downloads: a few of their steps. */
const DELAY_MS_MAX = 20

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const node = await startAether({ directory: scratch, core: 'any' })
  running.push({ close: () => node.stop() })
  const token = savedToken(node.origin, process.env)
  for (const name of [`${GUAVA}:${FROM}`, `${GUAVA}:${TO}`]) {
    const [jar, sources] = await fetchJars([name, `${name}:sources`])
    const files = {
      ...(await releaseOf(name, 'g:a:1', [])),
      '.jar': readFileSync(jar),
      '-sources.jar': readFileSync(sources),
    }
    await deployReleases(node.origin, token, { [name]: files })
  }
  await untilQuiet(node)

  const env = { ...process.env, AETHER_SERVER: node.origin, AETHER_TOKEN: token }
  const startCpuMs = node.process.cpuMs()
  const commandMs = await sortedTimes(RUNS, async () => {
    const args = [LAUNCHER, '--json', 'diff', `${GUAVA}:${FROM}`, TO]
    const { stdout } = await promisify(execFile)(process.execPath, args, { env })
    const { api, sources, notChecked } = JSON.parse(stdout)
    if (!api?.totalBreaking || !sources?.total) throw new Error(notChecked.join('\n'))
  })
  const cpuMs = (node.process.cpuMs() - startCpuMs) / RUNS

  const get = async (path: string) => {
    const response = await fetch(node.origin + path, {
      headers: { Authorization: `Bearer ${token}` },
    })
    const text = await response.text()
    if (!response.ok) throw new Error(text)
  }
  const pom = `/repository/public/com/google/guava/guava/${TO}/guava-${TO}.pom`
  const downloadP99 = async () => (await sortedTimes(DOWNLOADS, () => get(pom)))[DOWNLOADS * 0.99]
  const idleMs = await downloadP99()
  let isDownloading = true
  const keepComparing = async () => {
    while (isDownloading) await get(`/api/v1/services/artifact-repo/compare?artifact=${GUAVA}`)
  }
  const comparing = keepComparing()
  const busyMs = await downloadP99()
  isDownloading = false
  await comparing

  const isFast = commandMs.at(-1) < COMPARISON_MS_MAX
  const yields = busyMs - idleMs < DELAY_MS_MAX
  const rows = [
    [`aether diff, slowest of ${RUNS}`, commandMs.at(-1).toFixed(0), verdict(isFast)],
    ["The node's CPU time for each", cpuMs.toFixed(0), ''],
    ['Download p99, idle', idleMs.toFixed(1), ''],
    ['Download p99, during comparisons', busyMs.toFixed(1), verdict(yields)],
  ]
  const text = table([`Guava ${FROM} to ${TO}`, 'ms', 'Bar'], rows)
  return { passed: isFast && yields, text, report: { commandMs, cpuMs, idleMs, busyMs } }
}

/** Times `work` repeatedly. The gaps keep the node idle enough for comparisons to proceed. */
async function sortedTimes(count: number, work: () => Promise<void>): Promise<number[]> {
  const times = []
  while (times.length < count) {
    const startMs = performance.now()
    await work()
    times.push(performance.now() - startMs)
    await sleep(5)
  }
  return times.sort((a, b) => a - b)
}
