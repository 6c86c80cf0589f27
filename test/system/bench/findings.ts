/**
 * `npm run bench -- findings --advisories all.zip`: holds our findings in twenty real artifacts
 * against those that syft's lists give. Exit code 1 when one of those is neither ours nor in a gap
 * that we name, 2 when the machine lacks something.
 */
import { execFile } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { DOWNLOADS, realArtifacts } from './real-artifacts.ts'
import { table, verdict } from './report.ts'
import { sendBy } from './server.ts'

const { values: flags } = parseArgs({ options: { ...FLAGS, advisories: { type: 'string' } } })
const send = sendBy(new Agent())
const run = promisify(execFile)
const OUTPUT = { encoding: 'utf8', maxBuffer: 2 ** 28 } as const

/** The first five divide the findings of syft's lists. The others are ours alone. */
const KINDS = [
  'ours too',
  'probable',
  'in a gap',
  'not packed',
  'missed',
  'more packed',
  'more needed',
  'more probable',
]

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven', syft: 'syft' },
  lack: () => (flags.advisories ? undefined : "--advisories takes OSV's export for Maven"),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const artifacts = realArtifacts()
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const node = await startAether({ directory: scratch, core: 'any' })
  const upstream = await Upstream.start()
  running.push(upstream, { close: () => node.stop() })
  const env = {
    ...process.env,
    AETHER_SERVER: node.origin,
    AETHER_TOKEN: savedToken(node.origin, process.env),
  }
  const aether = async (...args: string[]) =>
    JSON.parse(
      (await run(process.execPath, [LAUNCHER, '--json', ...args], { ...OUTPUT, env })).stdout,
    )
  const untilIndexed = async () => {
    for (; ; await sleep(2_000)) {
      const { isIndexing, coverage } = await aether('advisories', 'gaps')
      if (!isIndexing && coverage.notIndexed === 0) return
    }
  }
  upstream.serve(DOWNLOADS)
  await aether('repo', 'add', 'central', '--url', upstream.url)
  await aether('advisories', 'update', flags.advisories)
  const own = artifacts.flatMap(({ path, pom }) => [path, pom])
  const libraries = globSync('**/*.{jar,pom}', { cwd: DOWNLOADS }).filter((it) => !own.includes(it))
  await concurrently(libraries, 8, (path) => send(node, 'GET', `/repository/central/${path}`))
  await untilIndexed()
  for (const path of own)
    await send(node, 'PUT', `/repository/releases/${path}`, readFileSync(join(DOWNLOADS, path)))
  await untilIndexed()

  const results = []
  for (const [at, { gav, path }] of artifacts.entries()) {
    const listed = await listedBySyft(join(DOWNLOADS, path))
    // As an SBOM, syft's list meets the same advisories and the same matching.
    const sbom = Buffer.from(JSON.stringify({ components: listed.map(({ purl }) => ({ purl })) }))
    await send(node, 'PUT', `/repository/releases/syft/list/${at}/list-${at}-cyclonedx.json`, sbom)
    const theirs = await aether('advisories', 'check', `syft:list:${at}`)
    const ours = await aether('advisories', 'check', gav)
    results.push({ name: basename(path), doubts: ours.doubts, ...compare(ours, theirs, listed) })
  }
  const countsOf = (some) => KINDS.map((kind) => `${some.flatMap((it) => it[kind] ?? []).length}`)
  const rows = [...results.map((it) => [it.name, ...countsOf([it])]), ['all', ...countsOf(results)]]
  const passed = results.every(({ missed }) => missed === undefined)
  const text = `${table(['', ...KINDS], rows)}\nNone is missed: ${verdict(passed)}`
  return { passed, text, report: { results } }
}

/** `file` is the innermost archive in which syft has seen the library. */
async function listedBySyft(path: string) {
  const env = { ...process.env, SYFT_CHECK_FOR_APP_UPDATE: 'false' }
  const { stdout } = await run('syft', ['-q', '-o', 'syft-json', `file:${path}`], {
    ...OUTPUT,
    env,
  })
  return JSON.parse(stdout)
    .artifacts.filter(({ purl }) => purl.startsWith('pkg:maven/'))
    .map(({ purl, metadata, locations }) => {
      const steps = (metadata.virtualPath || locations[0].path).split(':')
      const file = basename(steps.findLast((step) => /\.[jw]ar$/.test(step)) ?? steps[0])
      const component = decodeURIComponent(purl.slice('pkg:maven/'.length).split('?')[0]).replace(
        /[/@]/g,
        ':',
      )
      return { purl, component, file }
    })
}

function compare(ours, theirs, listed) {
  const isIn = (findings, { advisory, component }) =>
    findings.some((it) => it.advisory.id === advisory.id && it.component === component)
  const filesOf = ({ component }) =>
    listed.filter((it) => it.component === component).map(({ file }) => file)
  const kindOf = (finding) => {
    if (!isIn(theirs.findings, finding)) {
      if (finding.isProbable) return 'more probable'
      return /^(?:needed|direct|in \S+:)/.test(finding.where) ? 'more needed' : 'more packed'
    }
    if (isIn(ours.findings, finding)) return 'ours too'
    if (isIn(ours.probable, finding)) return 'probable'
    // syft also lists what a loose pom.xml declares, such as that of an example's source.
    if (filesOf(finding).join() === 'pom.xml') return 'not packed'
    const isNamed = (file) => ours.doubts.some((doubt) => doubt.includes(`${file} is `))
    return filesOf(finding).some(isNamed) ? 'in a gap' : 'missed'
  }
  const more = [...ours.findings, ...ours.probable].filter((it) => !isIn(theirs.findings, it))
  const located = theirs.findings.map((it) => ({ ...it, where: filesOf(it).join() }))
  return Object.groupBy([...located, ...more], kindOf)
}
