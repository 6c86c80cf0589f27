/**
 * `npm run bench -- builds`: how long real builds with an empty local repository take. The builds
 * and servers share the machine. Each figure is the median of three rounds, or one with `--quick`.
 *
 * `--only <part>` selects parts, and can be repeated. The first two run by default:
 * - `near`: Maven with nginx and with a warm node, plain and with `setup maven --parallel`.
 * - `far`: Maven with Central at a distance, directly and through a new node with five proxies.
 * - `gradle`: Gradle with nginx and with the warm node.
 * - `prefetch`, `gradle-prefetch`: a build through that new node, with `prefetch` off and on.
 * - `released`: Maven through that new node, of the previous release and of this one.
 *
 * `--nexus` adds a warm Nexus to `near` and `gradle`, and an empty one to `far`.
 * `--maven <version>` selects another Maven, and `--project` its project: `quarkus` or a directory.
 * `--recording <directory>` keeps Central's files for the next run.
 */
import { existsSync, mkdtempSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { Maven } from '../clients/maven.ts'
import { previousProgram, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { atDistance } from './builds-distance.ts'
import { Project, type Tool } from './builds-project.ts'
import { type RecordedUpstream, startRecordedUpstream } from './builds-upstream.ts'
import { describeMachine } from './machine.ts'
import { startNexusRepository } from './nexus.ts'
import { nginxVersion, startNginx } from './nginx.ts'
import { writeProxySettings } from './proxy-servers.ts'
import { Replay } from './replay-client.ts'
import { ratioText, round, spreadOf, table } from './report.ts'
import { type Contender, untilQuiet } from './server.ts'
import { warmUntilSteady } from './warm-up.ts'

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    only: { type: 'string', multiple: true, default: ['near', 'far'] },
    nexus: { type: 'boolean', default: false },
    maven: { type: 'string', default: '3.10.3' },
    project: { type: 'string', default: 'bookstore' },
    recording: { type: 'string' },
  },
})

const ROUNDS = flags.quick ? 1 : 3

/** Typical of a VPN or a public upstream. */
const ROUND_TRIP_MS = 40

/** The proxies after Central. Their upstreams are as far away, and have none of the files. */
const VENDORS = ['a', 'b', 'c', 'd']

/** Node compiles its hot code within seconds, whereas the JVM needs minutes. */
const NODE_WARM_UP_MS = 5_000

/** Unmeasured builds through empty proxies, during which the JVM of Nexus compiles its code. */
const NEXUS_WARM_UP_BUILDS = 3

/** A build's duration, and the CPU time of its server, if it has one. */
type Timing = { readonly seconds: number; readonly serverSeconds?: number }

/** `files` were downloaded by the build, and `requests` reached Central. */
type Sample = Timing & { readonly files: number; readonly requests: number }
type Case = { readonly title: string; readonly tool: Tool; readonly build: () => Promise<Timing> }
type Row = { readonly title: string; readonly samples: Sample[] }

type Site = {
  readonly scratch: string
  readonly running: Running
  readonly project: Project
  readonly upstream: RecordedUpstream
  /** The origin at which `upstream` is far away. */
  readonly farOrigin: string
  /** Servers that have all files: nginx, a node, and perhaps Nexus. */
  readonly servers: readonly Contender[]
}

/** The first case of each part is its baseline. */
const PARTS: Readonly<Record<string, (site: Site) => Case[] | Promise<Case[]>>> = {
  near: (site) => [
    ...site.servers.map((server) => near(site, 'Maven', server)),
    near(site, 'Maven --parallel', site.servers[1]),
  ],
  far: async (site) => [
    far(site, 'Maven'),
    far(site, 'Maven --parallel'),
    throughEmptyProxy(site, 'Maven'),
    throughEmptyProxy(site, 'Maven --parallel'),
    ...(flags.nexus ? [await throughEmptyNexus(site)] : []),
  ],
  gradle: (site) => site.servers.map((server) => near(site, 'Gradle', server)),
  prefetch: (site) => ['off', 'on'].map((mode) => throughEmptyProxy(site, 'Maven', mode)),
  released: (site) => [throughPreviousRelease(site), throughEmptyProxy(site, 'Maven')],
  'gradle-prefetch': (site) => ['off', 'on'].map((mode) => throughEmptyProxy(site, 'Gradle', mode)),
}

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', mvn: 'maven' },
  lack: () => unknownName(flags.only, Object.keys(PARTS)),
  machine: () => ({
    ...describeMachine(),
    nginx: `nginx ${nginxVersion()}`,
    maven: `Maven ${flags.maven}`,
  }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  console.log('… fetching what the builds need')
  const { program } = await new Maven(scratch, '').fetchMaven(flags.maven)
  const project = new Project(scratch, program, flags.project)
  const repository = resolve(flags.recording ?? join(scratch, 'upstream'))
  const upstream = await startRecordedUpstream(repository, running)
  // The parallel build skips no POM, so it fetches everything that a plain build needs.
  const tools = flags.only.map((name) =>
    name.startsWith('gradle') ? 'Gradle' : 'Maven --parallel',
  )
  for (const tool of new Set(tools)) await project.build(tool, upstream.origin)
  const files = [...new Set(upstream.requests)].filter(
    (path) => /\.(?:jar|pom|module)$/.test(path) && existsSync(join(repository, path)),
  )
  const sizeBytes = files.reduce((sum, path) => sum + statSync(join(repository, path)).size, 0)
  const notes = [`The builds need ${files.length} files of ${round(sizeBytes / 1e6)} MB.`]

  const needsServers = flags.only.includes('near') || flags.only.includes('gradle')
  const servers = needsServers ? await startWarmServers(scratch, running, repository, files) : []
  const farOrigin = await atDistance(upstream.origin, ROUND_TRIP_MS, running)
  const site = { scratch, running, project, upstream, farOrigin, servers }
  const parts: Record<string, Row[]> = {}
  for (const name of flags.only) parts[name] = await measureCases(site, await PARTS[name](site))
  const text = ['', ...Object.values(parts).map(tableOf), ...notes].join('\n')
  return { passed: true, text, report: { parts, notes } }
}

async function startWarmServers(
  scratch: string,
  running: Running,
  repository: string,
  files: readonly string[],
): Promise<Contender[]> {
  console.log('… warming up')
  const directory = mkdtempSync(join(scratch, 'nginx-'))
  const nginx = await startNginx({ directory, repository, core: 'any' })
  const aether = await startProxy(scratch, nginx.origin)
  const servers: Contender[] = [nginx, aether]
  const requests = files
    .flatMap((path) => [path, `${path}.sha1`])
    .map((path) => ({
      method: 'GET',
      status: 200,
      path,
      sizeBytes: statSync(join(repository, path)).size,
    }))
  const loadOn = ({ origin }: Contender) => new Replay(`${origin}/repository/public`, requests)
  await loadOn(aether).run(0)
  await loadOn(aether).run(NODE_WARM_UP_MS)
  if (flags.nexus) {
    const nexus = await startNexusRepository({ upstreamUrl: `${nginx.origin}/repository/public` })
    running.push({ close: nexus.stop })
    servers.push(nexus)
    await warmUntilSteady(loadOn(nexus))
  }
  return servers
}

function startProxy(
  scratch: string,
  upstreamOrigin: string,
  vendors = [],
  centralSettings = {},
  program?: readonly string[],
): Promise<Contender> {
  const directory = mkdtempSync(join(scratch, 'aether-'))
  const vendorUrls = vendors.map((name) => `${upstreamOrigin}/repository/releases/${name}`)
  const settings = writeProxySettings(
    directory,
    `${upstreamOrigin}/repository/public`,
    vendorUrls,
    centralSettings,
  )
  const nodeFlags = flags['node-flag']
  return startAether({ directory, core: 'any', flags: ['--config', settings], nodeFlags, program })
}

function near({ project }: Site, tool: Tool, server: Contender): Case {
  return { title: `${tool}, ${server.name}`, tool, build: () => timeBuild(project, tool, server) }
}

function far({ project, farOrigin }: Site, tool: Tool): Case {
  return {
    title: `${tool}, Central at ${ROUND_TRIP_MS} ms`,
    tool,
    build: async () => ({ seconds: await project.build(tool, farOrigin) }),
  }
}

function throughEmptyProxy({ scratch, project, farOrigin }: Site, tool: Tool, prefetch?): Case {
  return {
    title: `${tool}, five empty proxies${prefetch ? `, prefetch ${prefetch}` : ''}`,
    tool,
    async build() {
      const proxy = await startProxy(scratch, farOrigin, VENDORS, { prefetch })
      return timeBuild(project, tool, proxy).finally(() => proxy.stop())
    },
  }
}

function throughPreviousRelease({ scratch, project, farOrigin }: Site): Case {
  const program = previousProgram(mkdtempSync(join(scratch, 'released-')))
  return {
    title: `Maven, five empty proxies of ${PREVIOUS_RELEASE}`,
    tool: 'Maven',
    async build() {
      const proxy = await startProxy(scratch, farOrigin, VENDORS, {}, program)
      return timeBuild(project, 'Maven', proxy).finally(() => proxy.stop())
    },
  }
}

async function throughEmptyNexus({ running, project, upstream, farOrigin }: Site): Promise<Case> {
  const nexus = await startNexusRepository({})
  running.push({ close: nexus.stop })
  const buildFrom = async (origin: string) => {
    await nexus.replaceProxy(`${origin}/repository/public`)
    return timeBuild(project, 'Maven', nexus)
  }
  for (let count = 0; count < NEXUS_WARM_UP_BUILDS; count++) await buildFrom(upstream.origin)
  return {
    title: 'Maven, an empty Nexus',
    tool: 'Maven',
    // Nexus indexes its new files afterwards, which must not slow the next case.
    build: () => buildFrom(farOrigin).finally(() => untilQuiet(nexus)),
  }
}

async function timeBuild(project: Project, tool: Tool, server: Contender): Promise<Timing> {
  await untilQuiet(server)
  const beforeMs = server.process.cpuMs()
  const seconds = await project.build(tool, server.origin)
  return { seconds, serverSeconds: (server.process.cpuMs() - beforeMs) / 1_000 }
}

/** Runs each case once per round. A different case goes first in each round. */
async function measureCases(site: Site, cases: readonly Case[]): Promise<Row[]> {
  console.log('… measuring')
  const rows = cases.map(({ title }): Row => ({ title, samples: [] }))
  for (let turn = 0; turn < ROUNDS * cases.length; turn++) {
    const at = (turn + Math.floor(turn / cases.length)) % cases.length
    const sample = await sampleOf(site, cases[at])
    console.log(`… ${cases[at].title}: ${round(sample.seconds)} s`)
    rows[at].samples.push(sample)
  }
  return rows
}

/** Builds once, and again as long as the upstream had to record files, which takes time. */
async function sampleOf({ project, upstream }: Site, { tool, build }: Case): Promise<Sample> {
  for (;;) {
    const { recordedCount } = upstream
    upstream.requests.length = 0
    const timing = await build()
    if (upstream.recordedCount > recordedCount) continue
    return { ...timing, files: project.countFiles(tool), requests: upstream.requests.length }
  }
}

function tableOf(rows: readonly Row[]): string {
  const baseline = rows[0].samples
  const cells = rows.map(({ title, samples }) => {
    const median = (key: keyof Sample) => spreadOf(samples.map((it) => it[key] ?? 0)).median
    const ratios = samples.map(({ seconds }, at) => seconds / baseline[at].seconds)
    return [
      title,
      `${round(median('seconds'))} s`,
      ratioText(spreadOf(ratios)),
      `${round(median('serverSeconds'))} s`,
      `${median('requests')} for ${median('files')} files`,
    ]
  })
  const headings = ['time', 'relative to the first row', 'server CPU time', 'requests to Central']
  return table(['build', ...headings], cells)
}
