/**
 * `npm run bench -- contents`: how fast `affected` answers on a node with 100,000 hosted versions
 * (`--versions`), what their index costs, and how long an update of the advisories then takes.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { affected, exportOf, record } from '../../maven/advisories/osv/osv.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { zipOf } from './console-data.ts'
import { describeMachine } from './machine.ts'
import { cpuMsOf } from './process.ts'
import { round, spreadOf, table, verdict } from './report.ts'
import { type Server, sendBy, timed } from './server.ts'

const ANSWER_MS_MAX = 1_000
const UPDATE_SECONDS_MAX = 60

/** Each project has two modules. Its framework, with 60 libraries, changes with every tenth version. */
const VERSIONS_PER_ARTIFACT = 50
const FRAMEWORK_VERSIONS = 5
const LIBRARIES = 60

/** About as many as OSV has for Maven. */
const ADVISORIES = 7_000

const { values: flags } = parseArgs({ options: { ...FLAGS, versions: { type: 'string' } } })
const versions = Number(flags.versions ?? (flags.quick ? 1_000 : 100_000))
const projects = Math.floor(versions / VERSIONS_PER_ARTIFACT / 2)
const rounds = flags.quick ? 3 : 7

const agent = new Agent({ keepAlive: true })
const send = sendBy(agent)

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () => (versions >= 1_000 ? undefined : '--versions takes a number from 1000 on'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  running.push({ close: async () => agent.destroy() })
  const directory = join(scratch, 'node')
  mkdirSync(directory)
  const start = async () => {
    const nodeFlags = flags['node-flag']
    const node = await startAether({ directory, core: 'any', nodeFlags })
    running.push({ close: () => node.stop() })
    return node
  }
  const filled = await start()
  const fill = await timed(filled, () => deployAll(filled))
  const index = await timed(filled, () => untilIndexed(filled))
  await filled.stop()
  const node = await start()
  const file = join(scratch, 'all.zip')
  writeFileSync(file, await exportOf(advisories()))
  const token = savedToken(filled.origin, process.env)
  const env = { ...process.env, AETHER_SERVER: node.origin, AETHER_TOKEN: token }
  const timedCommand = (...args: string[]) =>
    timed(node, async () => {
      execFileSync(process.execPath, [LAUNCHER, 'advisories', ...args], { env })
    })
  const update = await timedCommand('update', file)
  const answers = await measureAnswers(node)
  const list = await timedCommand('list')
  const isFast = answers.every((it) => Math.max(it.firstMs, it.medianMs) <= ANSWER_MS_MAX)
  const isUpdateFast = update.seconds <= UPDATE_SECONDS_MAX
  const took = ({ seconds, cpuSeconds }) => `${round(seconds)} s (${round(cpuSeconds)} s of CPU)`
  const rows = answers.map((it) => [
    it.name,
    `${it.artifacts}`,
    ...[it.firstMs, it.medianMs, it.cpuMs].map(round),
  ])
  const lines = [
    `Deploying ${versions} versions: ${took(fill)}. Indexing what was left: ${took(index)}.`,
    table(['affected, after a restart', 'artifacts', 'first, ms', 'median, ms', 'CPU, ms'], rows),
    `Each within ${ANSWER_MS_MAX} ms: ${verdict(isFast)}`,
    `An update to ${ADVISORIES} advisories: ${took(update)}. Within a minute: ${verdict(isUpdateFast)}`,
    `Listing all findings: ${took(list)}.`,
  ]
  const report = { versions, fill, index, update, list, answers }
  return { passed: isFast && isUpdateFast, text: lines.join('\n'), report }
}

/** Each version as its coordinates, followed by those of its dependencies. */
function* libraries(): Generator<string[]> {
  for (let major = 1; major <= FRAMEWORK_VERSIONS; major++) {
    const nameAt = (at: number) => `org.framework:part${at}:${major}.0`
    for (let at = LIBRARIES - 1; at >= 0; at--) {
      const below = [1, 2, 3].map((child) => 3 * at + child).filter((it) => it < LIBRARIES)
      yield [nameAt(at), ...below.map(nameAt)]
    }
  }
  yield ['org.rare:parser:1.0']
}

function* modules(): Generator<string[]> {
  for (let project = 0; project < projects; project++) {
    for (let at = 0; at < VERSIONS_PER_ARTIFACT; at++) {
      const [core, app] = ['core', 'app'].map((name) => `com.acme.p${project}:${name}:7.${at}`)
      const major = 1 + Math.floor((at * FRAMEWORK_VERSIONS) / VERSIONS_PER_ARTIFACT)
      const rare = project % 100 === 0 ? ['org.rare:parser:1.0'] : []
      yield [core, `org.framework:part0:${major}.0`, ...rare]
      yield [app, core]
    }
  }
}

async function deployAll(node: Server): Promise<void> {
  let count = 0
  const deploy = async ([name, ...needs]: string[]) => {
    const [groupId, artifactId, version] = name.split(':')
    const directory = groupId.replaceAll('.', '/')
    const stem = `/repository/releases/${directory}/${artifactId}/${version}/${artifactId}-${version}`
    const dependencies = needs.map((each) => `<dependency>${idsOf(each)}</dependency>`).join('')
    const pom = `<project>${idsOf(name)}<dependencies>${dependencies}</dependencies></project>`
    await send(node, 'PUT', `${stem}.jar`, zipOf([`${directory}/Main.class`], name))
    await send(node, 'PUT', `${stem}.pom`, Buffer.from(pom))
    if (++count % Math.floor(versions / 10) === 0) console.log(`deployed ${count} versions`)
  }
  await concurrently(libraries(), 128, deploy)
  await concurrently(modules(), 128, deploy)
}

function idsOf(name: string): string {
  const [groupId, artifactId, version] = name.split(':')
  return `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>`
}

async function ask(node: Server, target: string) {
  return JSON.parse(await send(node, 'GET', `/api/v1/affected?${new URLSearchParams({ target })}`))
}

async function untilIndexed(node: Server): Promise<void> {
  for (; ; await sleep(flags.quick ? 1_000 : 10_000)) {
    const { coverage, isIndexing } = await ask(node, 'org.none:none')
    console.log(`indexed ${coverage.versions - coverage.notIndexed} versions`)
    if (!isIndexing && coverage.notIndexed + coverage.incomplete === 0) return
  }
}

function advisories() {
  return Array.from({ length: ADVISORIES }, (_, at) => {
    const name = at < LIBRARIES ? `org.framework:part${at}` : `org.other:lib${at % 2_500}`
    const more = { details: 'A flaw. '.repeat(200) }
    return record(`GHSA-${at}`, 'HIGH', [affected(name, 'introduced 0', 'fixed 3.0')], more)
  })
}

async function measureAnswers(node: Server) {
  const questions = [
    ['a library that nothing has', 'org.none:none', 0],
    ['one project in a hundred', 'org.rare:parser', 2 * Math.ceil(projects / 100) + 1],
    ['a range that all projects had', 'org.framework:part59:[1,3)', 2 * projects],
    ['the same by its advisory', 'GHSA-59', 2 * projects],
    ['a library in every version', 'org.framework:part58', 2 * projects],
  ] as const
  const measured = []
  for (const [name, target, least] of questions) {
    const times = []
    const startCpuMs = cpuMsOf(node.process.pid)
    let artifacts = 0
    for (let count = 0; count < rounds; count++) {
      const startMs = performance.now()
      artifacts = (await ask(node, target)).totalArtifacts
      times.push(performance.now() - startMs)
      if (artifacts < least) throw new Error(`${name}: ${artifacts} artifacts of ${least}`)
    }
    const cpuMs = (cpuMsOf(node.process.pid) - startCpuMs) / rounds
    measured.push({ name, artifacts, firstMs: times[0], medianMs: spreadOf(times).median, cpuMs })
  }
  return measured
}
