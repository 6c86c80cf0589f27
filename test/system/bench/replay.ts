/**
 * `npm run bench -- replay`: the recorded requests of real Maven and Gradle builds, through
 * `public` with a token of limited rights and default settings. Client and servers share the
 * machine. Takes 40 minutes; `--only <name>` chooses comparisons.
 */
import { globSync, mkdirSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { freePort } from '../../support/fixture/port.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { startNexusRepository } from './nexus.ts'
import { nginxVersion, startNginx } from './nginx.ts'
import { Replay } from './replay-client.ts'
import { Deploys } from './replay-deploys.ts'
import { distinctBytes, recordedRequests, smallRequests, writeFiles } from './replay-requests.ts'
import { type Setting, type Side, startNode, startThreeNodes } from './replay-sides.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'
import { untilQuiet } from './server.ts'
import { warmUntilSteady } from './warm-up.ts'

const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: [] } },
})

const PAIRS = flags.quick ? 3 : 7
const RUN_MS = flags.quick ? 1_500 : 3_000
const WARM_MS = flags.quick ? 4_000 : 10_000

/** The default on a machine with 1 GiB. Ten times a larger cache would take minutes to fetch. */
const SMALL_CACHE_BYTES = 64 * 1_024 ** 2

const SMALL_FILES = smallRequests()
const BUILDS = recordedRequests()
const MANY_BUILDS = recordedRequests(Math.ceil((10 * SMALL_CACHE_BYTES) / distinctBytes(BUILDS)))

const COMPARISONS = [
  { name: 'plain', title: 'against nginx', ours: 'one', peer: 'nginx', bar: 0.6 },
  {
    name: 'small',
    title: 'small files, against nginx',
    ours: 'one',
    peer: 'nginx',
    bar: 0.6,
    requests: SMALL_FILES,
  },
  { name: 'tls', title: 'both with TLS', ours: 'tls', peer: 'nginx-tls', bar: 0.6 },
  {
    name: 'three',
    title: 'one of three nodes, against one',
    ours: 'three',
    peer: 'one',
    bar: 0.85,
  },
  {
    name: 'rules',
    title: 'ten members and all rules, against none',
    ours: 'rules',
    peer: 'one',
    bar: 0.85,
  },
  {
    name: 'large',
    title: 'ten times the cache, against nginx',
    ours: 'small-cache',
    peer: 'nginx',
    bar: 0.4,
    requests: MANY_BUILDS,
  },
  {
    name: 'released',
    title: `against ${PREVIOUS_RELEASE}`,
    ours: 'one',
    peer: 'released',
    bar: 0.95,
  },
  {
    name: 'released-deploy',
    title: `deploys, against ${PREVIOUS_RELEASE}`,
    ours: 'one',
    peer: 'released',
    bar: 0.95,
  },
  { name: 'nexus', title: 'against Nexus', ours: 'one', peer: 'nexus' },
  {
    name: 'nexus-small',
    title: 'small files, against Nexus',
    ours: 'one',
    peer: 'nexus',
    requests: SMALL_FILES,
  },
  { name: 'deploy', title: 'deploys, against Nexus', ours: 'one', peer: 'nexus' },
].filter(({ name }) => flags.only.length === 0 || flags.only.includes(name))

type Load = { run(durationMs: number): Promise<number> }
type Sample = { readonly rate: number; readonly cpuUs: number }

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx' },
  lack: () =>
    unknownName(
      flags.only,
      COMPARISONS.map(({ name }) => name),
    ),
  machine: () => ({ ...describeMachine(), nginx: `nginx ${nginxVersion()}` }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const sideOf = await prepareSides(scratch, running)
  const rows = []
  for (const { requests = BUILDS, ...comparison } of COMPARISONS) {
    console.log(`… ${comparison.title}`)
    const [ours, theirs] = [await sideOf(comparison.ours), await sideOf(comparison.peer)]
    const measureOurs = await warmedUp(ours, loadOf(comparison.name, requests, ours))
    const measureTheirs = await warmedUp(theirs, loadOf(comparison.name, requests, theirs))
    const pairs = await alternate(PAIRS, measureOurs, measureTheirs)
    const ratio = spreadOf(pairs.map((pair) => pair.ours.rate / pair.theirs.rate))
    rows.push({ ...comparison, pairs, ratio, passed: asPrinted(ratio) >= (comparison.bar ?? 0) })
  }
  const heads = ['', 'each second (server CPU)', 'peer', 'ratio', 'bar', '']
  const cells = rows.map(({ title, pairs, ratio, bar, passed }) => [
    title,
    describeSamples(pairs.map(({ ours }) => ours)),
    describeSamples(pairs.map(({ theirs }) => theirs)),
    ratioText(ratio),
    ...(bar === undefined ? ['', ''] : [`≥ ${times(bar)}`, verdict(passed)]),
  ])
  const sizes = [BUILDS, MANY_BUILDS].map((requests) => round(distinctBytes(requests) / 1e6))
  const files = `${BUILDS.length} requests for ${sizes[0]} MB; beyond the cache, ${sizes[1]} MB.`
  const text = `\n${table(heads, cells)}\n${files}\n`
  return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
}

/** Resolves with a function that starts each side when it is first needed. */
async function prepareSides(scratch: string, running: Running) {
  const [directory, repository] = [join(scratch, 'nginx'), join(scratch, 'upstream')]
  mkdirSync(directory)
  const needsMany = COMPARISONS.some(({ name }) => name === 'large')
  writeFiles(repository, needsMany ? MANY_BUILDS : BUILDS)
  writeFiles(repository, SMALL_FILES)
  // Older than any `min_age`.
  const published = new Date('2024-01-01')
  for (const path of globSync(join(repository, '**'))) utimesSync(path, published, published)
  const tlsPort = await freePort()
  const nginx = await startNginx({ directory, repository, core: 'any', tlsPort })
  const upstreamUrl = `${nginx.origin}/repository/public`
  const nodeFlags = flags['node-flag']
  const setting: Setting = { scratch, running, upstreamUrl, nodeFlags, requests: BUILDS }
  const starters: Record<string, () => Promise<Side>> = {
    nginx: async () => nginx,
    'nginx-tls': async () => ({ ...nginx, origin: `https://127.0.0.1:${tlsPort}` }),
    one: () => startNode('one', setting),
    released: () => startNode('released', setting, { isReleased: true }),
    'small-cache': () => startNode('small-cache', setting, { cacheBytesMax: SMALL_CACHE_BYTES }),
    tls: () => startNode('tls', setting, { hasTls: true }),
    rules: () => startNode('rules', setting, { hasAllRules: true }),
    three: () => startThreeNodes('three', setting),
    async nexus() {
      const nexus = await startNexusRepository({ upstreamUrl })
      running.push({ close: nexus.stop })
      return nexus
    },
  }
  const started = new Map<string, Promise<Side>>()
  return (name: string) => started.getOrInsertComputed(name, starters[name])
}

function loadOf(comparison: string, requests, side: Side): Load {
  if (comparison.endsWith('deploy')) return new Deploys(side)
  return new Replay(`${side.origin}/repository/public`, requests, side.token)
}

/** The first round fills a proxy. Resolves with a function that measures one run. */
async function warmedUp(side: Side, load: Load): Promise<() => Promise<Sample>> {
  await load.run(0)
  await untilQuiet(side)
  if (side.name === 'Nexus') await warmUntilSteady(load)
  else if (side.name !== 'nginx') await load.run(WARM_MS)
  await untilQuiet(side)
  return async () => {
    const [startMs, startCpuMs] = [performance.now(), side.process.cpuMs()]
    const count = await load.run(RUN_MS)
    const rate = (1_000 * count) / (performance.now() - startMs)
    const cpuUs = (1_000 * (side.process.cpuMs() - startCpuMs)) / count
    await untilQuiet(side)
    return { rate, cpuUs }
  }
}

function describeSamples(samples: readonly Sample[]): string {
  const median = (key: keyof Sample) => round(spreadOf(samples.map((each) => each[key])).median)
  return `${median('rate')} (${median('cpuUs')} µs)`
}
