/**
 * The servers that `npm run bench -- replay` compares, each with the files of the recorded builds.
 */
import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { affected, exportOf, record } from '../../maven/advisories/osv/osv.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { LAUNCHER, previousProgram, startAether } from './aether.ts'
import type { Running } from './bench.ts'
import { cpuMsOf } from './process.ts'
import type { Recorded } from './replay-requests.ts'
import { type Contender, TLS } from './server.ts'

/** A server that has the group `public`, and a token that may read it and deploy to `releases`. */
export type Side = Pick<Contender, 'name' | 'origin' | 'process'> & { readonly token?: string }

export type Setting = {
  readonly scratch: string
  readonly running: Running
  readonly upstreamUrl: string
  readonly nodeFlags: readonly string[]
  readonly requests: readonly Recorded[]
}

type Variant = {
  readonly hasTls?: boolean
  readonly hasAllRules?: boolean
  readonly isReleased?: boolean
  readonly cacheBytesMax?: number
}

export async function startNode(name: string, setting: Setting, variant: Variant = {}) {
  const directory = join(setting.scratch, name)
  mkdirSync(directory)
  const settings = join(directory, 'aether.toml')
  const tls = `tls_certificate = "${TLS.certificate}"\ntls_key = "${TLS.key}"\n`
  writeFileSync(settings, variant.hasTls ? tls : '')
  const { nodeFlags } = setting
  const node = await startAether({
    directory,
    core: 'any',
    cacheBytesMax: variant.cacheBytesMax,
    nodeFlags,
    flags: ['--config', settings],
    program: variant.isReleased ? previousProgram(directory) : undefined,
  })
  setting.running.push({ close: node.stop })
  const token = await setUp(commandFor(node.origin, node.adminToken()), setting, variant)
  return { ...node, name, token }
}

/** One of three nodes gets all requests. The processor time is that of all three. */
export async function startThreeNodes(name: string, setting: Setting): Promise<Side> {
  const directory = join(setting.scratch, name)
  mkdirSync(directory)
  const nodeFlags = () => setting.nodeFlags
  const options = { directory, host: '127.0.0.1', requestLog: true, nodeFlags }
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], options)
  setting.running.push(cluster)
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await cluster.authorize()
  const { origin } = nodes[0]
  const admin = cluster.credentials.Authorization.replace('Bearer ', '')
  const token = await setUp(commandFor(origin, admin), setting, {})
  const cpuMs = () => nodes.reduce((sum, { pid }) => sum + cpuMsOf(pid), 0)
  return { name, origin, token, process: { cpuMs, assertAlive() {} } }
}

type Command = (...args: string[]) => Promise<{ token: string }>

function commandFor(origin: string, token: string): Command {
  const env = {
    ...process.env,
    AETHER_SERVER: origin,
    AETHER_TOKEN: token,
    NODE_EXTRA_CA_CERTS: TLS.certificate,
  }
  return async (...args) => {
    const run = promisify(execFile)
    const { stdout } = await run(process.execPath, [LAUNCHER, '--json', ...args], { env })
    return JSON.parse(stdout)
  }
}

/** Resolves with a token whose rights name each repository, as those of a team's CI do. */
async function setUp(aether: Command, setting: Setting, { hasAllRules }: Variant): Promise<string> {
  const members = ['snapshots', 'central']
  if (hasAllRules) members.push(...(await addOtherMembers(aether, setting)))
  await aether('repo', 'add', 'central', '--url', setting.upstreamUrl)
  if (hasAllRules) await addRules(aether, setting)
  const deploying = ['--role', 'deploy', '--repository', 'releases', '--group', 'com.acme']
  const { token } = await aether('token', 'create', 'ci', ...deploying)
  for (const member of ['releases', ...members]) {
    await aether('grant', 'token:ci', 'read', '--repository', member)
  }
  return token
}

/** Seven, all of which are asked before `central`. */
async function addOtherMembers(aether: Command, { upstreamUrl }: Setting): Promise<string[]> {
  const hosted = ['third-party', 'plugins', 'legacy', 'partners']
  const proxies = ['vendor-a', 'vendor-b', 'vendor-c']
  for (const name of hosted) await aether('repo', 'add', name, '--type', 'hosted')
  for (const name of proxies) await aether('repo', 'add', name, '--url', `${upstreamUrl}/${name}`)
  return [...hosted, ...proxies]
}

/** Blocks and advisories name the libraries that the builds get, in versions that they do not. */
async function addRules(aether: Command, { scratch, requests }: Setting): Promise<void> {
  const jars = requests.filter(({ path }) => path.endsWith('.jar'))
  const libraries = [...new Set(jars.map(({ path }) => libraryOf(path)))]
  const records = libraries.map((library, at) =>
    record(`BENCH-${at}`, 'CRITICAL', [affected(library, 'introduced 0', 'fixed 0.0.0.1')]),
  )
  writeFileSync(join(scratch, 'advisories.zip'), await exportOf(records))
  await aether('advisories', 'update', join(scratch, 'advisories.zip'))
  await aether('repo', 'set', 'central', '--min-age', '7d', '--refuse', 'critical')
  const blocked = libraries.slice(0, 4).map((library) => `${library}:(,0.0.0.1)`)
  for (const target of [...blocked, '0'.repeat(40), '0'.repeat(64)]) {
    await aether('block', target, '--reason', 'a benchmark')
  }
}

function libraryOf(path: string): string {
  const names = path.split('/')
  return `${names.slice(0, -3).join('.')}:${names.at(-3)}`
}
