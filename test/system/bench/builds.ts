/**
 * `npm run bench -- builds`: how long real builds with an empty local repository take. The builds
 * and servers share the machine. Each figure is the median of three rounds, or one with `--quick`.
 *
 * `--only <part>` selects parts, and can be repeated. The first two run by default:
 * - `near`: Maven with nginx and with a warm node, plain and with `setup maven --parallel`.
 * - `far`: Maven with that node at a distance, directly and through a new node with five proxies.
 * - `gradle`: Gradle with nginx and with the warm node.
 *
 * `--nexus` adds a warm Nexus to `near` and `gradle`. `--maven <version>` selects another Maven.
 */
import { mkdtempSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Maven } from '../clients/maven.ts'
import { startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { atDistance } from './builds-distance.ts'
import { Project, type Tool } from './builds-project.ts'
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
    maven: { type: 'string', default: '3.9.16' },
  },
})

const ROUNDS = flags.quick ? 1 : 3

/** Typical of a VPN or a public upstream. */
const ROUND_TRIP_MS = 40

/** The proxies after Central. Their upstreams are as far away, and have none of the files. */
const VENDORS = ['a', 'b', 'c', 'd']

/** Node compiles its hot code within seconds, whereas the JVM needs minutes. */
const NODE_WARM_UP_MS = 5_000

/** A build's duration, and the server's CPU time during the build. */
type Sample = { readonly seconds: number; readonly serverSeconds: number }
type Case = { readonly title: string; readonly build: () => Promise<Sample> }
type Row = { readonly title: string; readonly samples: Sample[] }

type Site = {
  readonly scratch: string
  readonly project: Project
  readonly aether: Contender
  /** The origin at which `aether` is far away. */
  readonly farOrigin: string
  readonly servers: readonly Contender[]
}

/** The first case of each part is its baseline. */
const PARTS: Readonly<Record<string, (site: Site) => Case[]>> = {
  near: (site) => [
    ...site.servers.map((server) => near(site, 'Maven', server)),
    near(site, 'Maven --parallel', site.aether),
  ],
  far: (site) => [
    far(site, 'Maven'),
    far(site, 'Maven --parallel'),
    throughEmptyProxy(site, 'Maven'),
    throughEmptyProxy(site, 'Maven --parallel'),
  ],
  gradle: (site) => site.servers.map((server) => near(site, 'Gradle', server)),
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
  const project = new Project(scratch, program)
  const repository = join(scratch, 'upstream')
  const files = await project.fetchInto(repository, flags.only.includes('gradle'))
  const sizeBytes = files.reduce((sum, path) => sum + statSync(join(repository, path)).size, 0)
  const notes = [`The builds need ${files.length} files of ${round(sizeBytes / 1e6)} MB.`]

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

  const farOrigin = await atDistance(aether.origin, ROUND_TRIP_MS, running)
  const site = { scratch, project, aether, farOrigin, servers }
  const parts: Record<string, Row[]> = {}
  for (const name of flags.only) parts[name] = await measureCases(PARTS[name](site))
  const text = ['', ...Object.values(parts).map(tableOf), ...notes].join('\n')
  return { passed: true, text, report: { parts, notes } }
}

function startProxy(scratch: string, upstreamOrigin: string, vendors = []): Promise<Contender> {
  const directory = mkdtempSync(join(scratch, 'aether-'))
  const vendorUrls = vendors.map((name) => `${upstreamOrigin}/repository/releases/${name}`)
  const settings = writeProxySettings(directory, `${upstreamOrigin}/repository/public`, vendorUrls)
  const nodeFlags = flags['node-flag']
  return startAether({ directory, core: 'any', flags: ['--config', settings], nodeFlags })
}

function near({ project }: Site, tool: Tool, server: Contender): Case {
  return { title: `${tool}, ${server.name}`, build: () => timeBuild(project, tool, server) }
}

function far({ project, aether, farOrigin }: Site, tool: Tool): Case {
  return {
    title: `${tool}, aether at ${ROUND_TRIP_MS} ms`,
    build: () => timeBuild(project, tool, { ...aether, origin: farOrigin }),
  }
}

function throughEmptyProxy({ scratch, project, farOrigin }: Site, tool: Tool): Case {
  return {
    title: `${tool}, five empty proxies, upstreams at ${ROUND_TRIP_MS} ms`,
    async build() {
      const proxy = await startProxy(scratch, farOrigin, VENDORS)
      return timeBuild(project, tool, proxy).finally(() => proxy.stop())
    },
  }
}

async function timeBuild(project: Project, tool: Tool, server: Contender): Promise<Sample> {
  await untilQuiet(server)
  const beforeMs = server.process.cpuMs()
  const seconds = await project.build(tool, server.origin)
  return { seconds, serverSeconds: (server.process.cpuMs() - beforeMs) / 1_000 }
}

/** Runs each case once per round. A different case goes first in each round. */
async function measureCases(cases: readonly Case[]): Promise<Row[]> {
  const rows = cases.map(({ title }): Row => ({ title, samples: [] }))
  for (let turn = 0; turn < ROUNDS * cases.length; turn++) {
    const at = (turn + Math.floor(turn / cases.length)) % cases.length
    const sample = await cases[at].build()
    console.log(`… ${cases[at].title}: ${round(sample.seconds)} s`)
    rows[at].samples.push(sample)
  }
  return rows
}

function tableOf(rows: readonly Row[]): string {
  const baseline = rows[0].samples
  const cells = rows.map(({ title, samples }) => {
    const median = (key: keyof Sample) =>
      `${round(spreadOf(samples.map((it) => it[key])).median)} s`
    const ratios = samples.map(({ seconds }, at) => seconds / baseline[at].seconds)
    return [title, median('seconds'), ratioText(spreadOf(ratios)), median('serverSeconds')]
  })
  return table(['build', 'time', 'relative to the first row', 'server CPU time'], cells)
}
