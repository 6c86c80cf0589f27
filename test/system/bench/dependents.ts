/**
 * `npm run bench -- dependents`: checks 200 Spring Boot services against SnakeYAML 2.0 and a newer
 * parent, or 20 with `--quick`. Needs 5 GB of disk. Exit code 1 when a bar is missed, 2 when the
 * machine lacks something.
 */
import { deepStrictEqual } from 'node:assert'
import { globSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { JSON_LINES } from '../../../src/base/json.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { run } from '../../maven/compare/fixture.ts'
import { deployReleases } from '../../maven/compare/money.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { table, verdict } from './report.ts'
import { fetchBytes, type Server, untilQuiet } from './server.ts'
import {
  compileService,
  fetchClassPath,
  fetchLibrary,
  LIBRARIES,
  serviceOf,
} from './spring-services.ts'

const { values: flags } = parseArgs({ options: FLAGS })

const SERVICES = flags.quick ? 20 : 200
const UPGRADE = { artifact: 'org.yaml:snakeyaml', to: '2.0', fromUsed: true }

/** This replaces most jars of every second service. */
const PARENT = {
  artifact: 'org.springframework.boot:spring-boot-starter-parent',
  to: '2.7.18',
  fromUsed: true,
}

/** The services alternate between these. The first cannot read its settings with SnakeYAML 2.0. */
const BOOT_VERSIONS = ['2.7.5', '2.7.18']

/** Every fifth service is a thin jar, and every seventh has a broken call of its own. */
const isThin = (index: number) => index % 5 === 0
const isBroken = (index: number) => index % 7 === 0
const nameOf = (index: number) => `com.acme:service-${index}:1.0`

const DURATION_MS_MAX = 60_000
const RESIDENT_BYTES_MAX = 400e6

/** After this long without news, a user doubts that anything is happening. */
const SILENCE_MS_MAX = 10_000

/** An idle node has returned the memory of its start after this time. */
const SETTLE_MS = 25_000

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven', javac: 'default-jdk-headless' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const upstream = await Upstream.start()
  running.push(upstream)
  upstream.serve(LIBRARIES)
  const filling = await startAether({ directory: scratch, core: 'any' })
  const token = savedToken(filling.origin, process.env)
  await fill(filling, token, upstream, scratch)
  // Restart, so that the deploys neither warm the caches nor count as the comparison's memory.
  await filling.stop()
  const library = await measureUpgrade(scratch, token, UPGRADE, verify)
  const parent = await measureUpgrade(
    scratch,
    token,
    PARENT,
    ({ releases, uncheckedLibraries }) => {
      const statuses = releases.map(({ status, problem }) => problem ?? status)
      deepStrictEqual([statuses, uncheckedLibraries], [Array(SERVICES / 2).fill('unaffected'), []])
    },
  )
  return {
    passed: library.passed && parent.passed,
    text: `${library.text}\n${parent.text}`,
    report: { ...library.report, parent: parent.report },
  }
}

async function measureUpgrade(scratch: string, token: string, upgrade, check): Promise<Outcome> {
  const node = await startAether({ directory: scratch, core: 'any' })
  await untilQuiet(node)
  await sleep(SETTLE_MS)

  node.process.resetResidentPeak()
  const idleBytes = node.process.residentBytes()
  const startCpuMs = node.process.cpuMs()
  const { result, durationMs, silenceMs } = await compare(node, token, upgrade)
  const cpuMs = node.process.cpuMs() - startCpuMs
  const peakBytes = node.process.residentPeakBytes()
  await node.stop()
  check(result.dependents)

  const isFast = durationMs < DURATION_MS_MAX
  const isSmall = peakBytes < RESIDENT_BYTES_MAX
  const showsProgress = silenceMs < SILENCE_MS_MAX
  const seconds = (ms) => `${(ms / 1_000).toFixed(1)} s`
  const megabytes = (bytes) => `${(bytes / 1e6).toFixed(0)} MB`
  const rows = [
    ['Duration', seconds(durationMs), verdict(isFast)],
    ["The node's CPU time", seconds(cpuMs), ''],
    ['Longest time without progress', seconds(silenceMs), verdict(showsProgress)],
    ['Resident memory before', megabytes(idleBytes), ''],
    ['Resident memory at its peak', megabytes(peakBytes), verdict(isSmall)],
  ]
  return {
    passed: isFast && isSmall && showsProgress,
    text: table(
      [`${SERVICES} services against ${upgrade.artifact} ${upgrade.to}`, '', 'Bar'],
      rows,
    ),
    report: { durationMs, cpuMs, silenceMs, idleBytes, peakBytes },
  }
}

/** Caches the libraries in a proxy, as builds would, and deploys the services. */
async function fill(node: Server, token: string, upstream: Upstream, scratch: string) {
  const env = { ...process.env, AETHER_SERVER: node.origin, AETHER_TOKEN: token }
  const aether = async (...args) =>
    JSON.parse((await run(process.execPath, [LAUNCHER, '--json', ...args], { env })).stdout)
  const classPaths = []
  for (const boot of BOOT_VERSIONS) classPaths.push(await fetchClassPath(boot))
  await fetchLibrary(`${UPGRADE.artifact}:${UPGRADE.to}`)
  await aether('repo', 'add', 'central', '--url', upstream.url)
  for (const path of globSync('**/*.{pom,jar}', { cwd: LIBRARIES })) {
    await fetchBytes(node, `/repository/public/${path}`)
  }
  const classes = await compileService(join(scratch, 'classes'), classPaths[0])
  for (let index = 0; index < SERVICES; index++) {
    if (index % 20 === 0) console.log(`deploying service ${index + 1} of ${SERVICES}`)
    const boot = index % BOOT_VERSIONS.length
    const own = isBroken(index) ? classes : classes.slice(1)
    const nested = isThin(index) ? [] : classPaths[boot]
    const files = await serviceOf(`service-${index}`, BOOT_VERSIONS[boot], own, nested)
    await deployReleases(node.origin, token, { [nameOf(index)]: files })
  }
  for (;;) {
    const { isIndexing, coverage } = await aether('affected', 'g:a')
    if (!isIndexing && coverage.notIndexed === 0) return
    console.log(`indexing ${coverage.notIndexed} more versions`)
    await sleep(10_000)
  }
}

/** Requests the comparison with progress, as the console and the command line do. */
async function compare({ origin }: Server, token: string, upgrade) {
  const startMs = performance.now()
  const response = await fetch(`${origin}/api/v1/services/artifact-repo/compare`, {
    method: 'POST',
    headers: {
      Authorization: `Bearer ${token}`,
      Accept: JSON_LINES,
      'Content-Type': 'application/json',
    },
    body: JSON.stringify(upgrade),
  })
  let last = { line: '', timeMs: startMs }
  let silenceMs = 0
  for await (const line of createInterface(Readable.fromWeb(response.body))) {
    if (line === '' || line === last.line) continue
    silenceMs = Math.max(silenceMs, performance.now() - last.timeMs)
    last = { line, timeMs: performance.now() }
  }
  // A quick response is plain JSON.
  const body = JSON.parse(last.line)
  const result = body.result ?? body
  if (result.dependents === undefined) throw new Error(last.line)
  return { result, durationMs: last.timeMs - startMs, silenceMs }
}

/** Throws unless every service was judged correctly: a fast wrong answer must not count. */
function verify({ releases, thirdParty, uncheckedLibraries = [] }): void {
  const indexes = Array.from({ length: SERVICES }, (_, index) => index)
  deepStrictEqual(
    releases.map(({ dependent, status, problem }) => [dependent, problem ?? status]).sort(),
    indexes.map((index) => [nameOf(index), isBroken(index) ? 'affected' : 'unaffected']).sort(),
  )
  deepStrictEqual(uncheckedLibraries, [])
  const oldBoot = `org.springframework.boot:spring-boot:${BOOT_VERSIONS[0]}`
  deepStrictEqual(
    thirdParty.find(({ library }) => library === oldBoot)?.dependents.sort(),
    indexes
      .filter((index) => index % BOOT_VERSIONS.length === 0)
      .map(nameOf)
      .sort(),
  )
}
