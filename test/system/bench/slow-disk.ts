/**
 * `npm run bench -- slow-disk`: a node and Nexus on a disk on which each read that misses the page
 * cache, and the first open of each file, takes 2 ms. The first rounds measure the seconds after a
 * restart, and the others a server that has served cold files before. The page cache is emptied
 * before each load. Meanwhile one client requests a file that is in memory.
 * Needs root. Takes 25 minutes, or 5 with `--alone`, which leaves Nexus out.
 */
import { mkdirSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { canMountSlowDisk, SlowDisk } from '../../support/fixture/slow-disk.ts'
import { startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { runCommand } from './command.ts'
import { jarOf, pomOf, writeLibraries } from './libraries.ts'
import { describeMachine } from './machine.ts'
import { startNexusRepository } from './nexus.ts'
import { startNginx } from './nginx.ts'
import { round, spreadOf, table, times, verdict } from './report.ts'
import { type Contender, drainBy, untilQuiet } from './server.ts'
import { warmUntilSteady } from './warm-up.ts'

const { values: flags } = parseArgs({
  options: { ...FLAGS, alone: { type: 'boolean', default: false } },
})

const READ_MS = 2
const CLIENTS = 16
const ROUNDS = 3
const POMS = 12_000
const JARS = 800
const HOSTED_ARTIFACTS = 200

/** The files of each load. No other load requests them. */
const LOAD_FILES = { afterStart: 600, warmUp: 3_000, pom: 1_500, jar: 200 }

/** Requests for the file in memory after a start, which let the JIT compilers work. */
const WARM_UP_REQUESTS = 5_000

const AFTER_START = 'POMs, right after a start'

const BARS = { pomRatio: 2, medianMs: 10, p99Ms: 30 }

type Subject = {
  readonly disk: SlowDisk
  server(): Contender
  restart(): Promise<void>
  /** Background jobs, by title. */
  readonly jobs: Record<string, (round: number) => Promise<unknown>>
}

/** `rate` is in requests per second, and the times are those of the file in memory. */
type Sample = { readonly rate?: number; readonly medianMs: number; readonly p99Ms: number }

const send = drainBy(new Agent({ keepAlive: true }))

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', cc: 'gcc', mvn: 'maven' },
  lack: () => (canMountSlowDisk ? undefined : 'it needs root, /dev/fuse and libfuse3-dev'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const [directory, repository] = [join(scratch, 'nginx'), join(scratch, 'upstream')]
  mkdirSync(directory)
  const files = {
    pom: writeLibraries(repository, 'pom', POMS),
    jar: writeLibraries(repository, 'jar', JARS),
  }
  const nginx = await startNginx({ directory, repository, core: 'any' })
  const upstreamUrl = `${nginx.origin}/repository/public`
  const measureOn = async (name: string, start: typeof startNode) => {
    const disk = await SlowDisk.mount(join(scratch, name))
    running.push(disk)
    return measureSubject(await start(disk, upstreamUrl, scratch), files)
  }
  const ours = await measureOn('node', startNode)
  const theirs = flags.alone ? {} : await measureOn('nexus', startNexus)
  const rows = Object.entries(ours).map(([title, samples]) => {
    const [rate, peerRate] = [medianOf(samples, 'rate'), medianOf(theirs[title], 'rate')]
    const [medianMs, p99Ms] = [medianOf(samples, 'medianMs'), medianOf(samples, 'p99Ms')]
    const isTooSlow = title === 'POMs' && rate / peerRate < BARS.pomRatio
    const passed = !isTooSlow && medianMs <= BARS.medianMs && p99Ms <= BARS.p99Ms
    return { title, rate, peerRate, medianMs, p99Ms, passed }
  })
  const heads = ['cold', 'each second', 'Nexus', 'ratio', 'in memory: median', '99%', '']
  const cells = rows.map(({ title, rate, peerRate, medianMs, p99Ms, passed }) => [
    title,
    rate ? round(rate) : '',
    ...(peerRate ? [round(peerRate), times(rate / peerRate)] : ['', '']),
    `${round(medianMs)} ms`,
    `${round(p99Ms)} ms`,
    verdict(passed),
  ])
  const passed = rows.every((row) => row.passed)
  return { passed, text: `\n${table(heads, cells)}\n`, report: { rows, ours, theirs } }
}

async function measureSubject(subject: Subject, files: Record<'pom' | 'jar', string[]>) {
  const { disk, jobs } = subject
  const urlOf = (path: string) => `${subject.server().origin}/repository/${path}`
  const download = (paths: string[]) => load(paths, (path) => send(urlOf(`public/${path}`)))
  const deploy = (version: string) =>
    load([...Array(HOSTED_ARTIFACTS).keys()], async (artifact) => {
      const file = `releases/com/acme/app${artifact}/${version}/app${artifact}-${version}`
      await send(urlOf(`${file}.jar`), jarOf(artifact % 4 === 0 ? 200_000 : 20_000))
      await send(urlOf(`${file}.pom`), pomOf('com.acme', `app${artifact}`, version, 3_000))
    })
  console.log(`… filling ${subject.server().name}`)
  await download([...files.pom, ...files.jar])
  await deploy('1.0')
  await untilQuiet(subject.server())
  const requestHot = () => send(urlOf(`public/${files.pom.at(-1)}`))
  const unused = { pom: [...files.pom], jar: [...files.jar] }
  const samples: Record<string, Sample[]> = {}
  async function takeSample(title: string, work: () => Promise<unknown>) {
    await untilQuiet(subject.server())
    await disk.evict()
    const { result, ...latency } = await timeRequestsDuring(work(), requestHot)
    const sample = title in jobs ? latency : { rate: result, ...latency }
    console.log(`  ${title}: ${JSON.stringify(sample, (_, it) => it.toFixed?.(1) ?? it)}`)
    samples[title] = [...(samples[title] ?? []), sample]
  }
  for (let at = 0; at < ROUNDS; at++) {
    await disk.delay(0)
    await subject.restart()
    for (let count = 0; count < WARM_UP_REQUESTS; count++) await requestHot()
    await disk.delay(READ_MS)
    await takeSample(AFTER_START, () => download(unused.pom.splice(0, LOAD_FILES.afterStart)))
  }
  const loads = {
    POMs: () => download(unused.pom.splice(0, LOAD_FILES.pom)),
    jars: () => download(unused.jar.splice(0, LOAD_FILES.jar)),
    'deploys of a jar and its POM': (at: number) => deploy(`2.${at}`),
  }
  const warmUpPoms = unused.pom.splice(0, LOAD_FILES.warmUp)
  await warmUp(subject, () => download(warmUpPoms))
  await loads.jars()
  await deploy('1.1')
  for (let at = 0; at < ROUNDS; at++) {
    for (const [title, work] of Object.entries({ ...loads, ...jobs })) {
      await takeSample(title, () => work(at))
    }
  }
  await subject.server().stop()
  return samples
}

/** Serves cold POMs: once on a node, and on Nexus until its rate stops rising. */
async function warmUp(subject: Subject, downloadPoms: () => Promise<unknown>): Promise<void> {
  async function run(durationMs: number): Promise<number> {
    const endMs = performance.now() + durationMs
    let count = 0
    do {
      await subject.disk.evict()
      await downloadPoms()
      count += LOAD_FILES.warmUp
    } while (performance.now() < endMs)
    return count
  }
  if (subject.server().name === 'Nexus') await warmUntilSteady({ run })
  else await run(0)
}

/** Resolves with the items per second. */
async function load<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<number> {
  const startMs = performance.now()
  await concurrently(items, CLIENTS, work)
  return (1_000 * items.length) / (performance.now() - startMs)
}

async function timeRequestsDuring<T>(working: Promise<T>, request: () => Promise<void>) {
  const finished = Promise.allSettled([working]).then(() => true)
  const durationsMs: number[] = []
  do {
    const startMs = performance.now()
    await request()
    durationsMs.push(performance.now() - startMs)
  } while (!(await Promise.race([finished, sleep(2, false)])))
  durationsMs.sort((a, b) => a - b)
  const quantile = (share: number) => durationsMs[Math.ceil(share * durationsMs.length) - 1]
  return { result: await working, medianMs: quantile(0.5), p99Ms: quantile(0.99) }
}

function medianOf(samples: readonly Sample[] | undefined, key: keyof Sample): number {
  return samples ? spreadOf(samples.map((sample) => sample[key] ?? Number.NaN)).median : Number.NaN
}

async function startNode(disk: SlowDisk, upstreamUrl: string, scratch: string): Promise<Subject> {
  const nodeFlags = flags['node-flag']
  const start = () => startAether({ directory: disk.directory, core: 'any', nodeFlags })
  let node = await start()
  const token = node.adminToken()
  const aether = (...args: string[]) =>
    runCommand({ node, nodeFlags: [] }, ...args, '--token', token)
  await aether('repo', 'add', 'central', '--url', upstreamUrl)
  const key = join(scratch, 'backup.key')
  return {
    disk,
    server: () => node,
    async restart() {
      await node.stop()
      node = await start()
    },
    jobs: {
      'cleanup preview': () =>
        aether('repo', 'set', 'releases', '--keep-versions', '1', '--dry-run'),
      backup: (at) => aether('backup', 'create', join(scratch, `backup-${at}`), '--key', key),
    },
  }
}

async function startNexus(disk: SlowDisk, upstreamUrl: string): Promise<Subject> {
  const nexus = await startNexusRepository({ upstreamUrl, data: join(disk.directory, 'data') })
  return { disk, server: () => nexus, restart: nexus.restart, jobs: {} }
}
