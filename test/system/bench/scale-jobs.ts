/** What `npm run bench -- scale` asks of a node. Each job gives one or more rows. */
import { hash } from 'node:crypto'
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { concurrently } from '../../../src/base/concurrently.ts'
import { affected, exportOf, record } from '../../maven/advisories/osv/osv.ts'
import { type Command, runCommand } from './command.ts'
import { LARGE } from './console-data.ts'
import { spreadOf } from './report.ts'
import {
  KEPT_VERSIONS,
  NEEDED_VERSIONS,
  type ScaleVersion,
  SHARED_SERVICES,
  scaleFiles,
  scaleVersions,
  serviceAt,
} from './scale-data.ts'
import { untilIndexed } from './scale-fill.ts'
import { sendBy, timed } from './server.ts'

/** `cpuMs` are the node's. Both are for one request or command. */
export type Row = {
  readonly name: string
  readonly ms: number
  readonly cpuMs: number
  /** Only in the rows of backups. */
  readonly backup?: {
    /** By how much the directory has grown, with the table of contents. */
    readonly addedBytes: number
    /** The size of the files that were deployed since the previous backup. */
    readonly deployedBytes: number
    readonly commandCpuMs: number
  }
}

export type Site = Command & {
  readonly files: number
  /** Those of the largest artifact. */
  readonly versions: number
  /** For what a job leaves behind. */
  readonly scratch: string
}

/** The first preview of a data directory parses every kept POM. Later previews reuse its results. */
export const PREVIEWS = ['cleanup preview, first', 'cleanup preview']
export const FIRST_BACKUP = 'first backup'

const CLIENTS = 16
const ROUNDS = 5
const CACHED_GETS = 10_000
const UNCACHED_GETS = 1_000
const DEPLOYED_VERSIONS = 250

export const SECOND_BACKUP = `second backup, after ${DEPLOYED_VERSIONS} deploys`

export const agent = new Agent({ keepAlive: true })
const send = sendBy(agent)

const RELEASES = '/repository/releases'
const LARGE_DIRECTORY = `${RELEASES}/com/acme/base/core`

/** In this order: the first meet a node that has just started, and the last change it. */
export const JOBS = { search, get, metadata, listing, cleanup, advisories, deploy, backup }

async function search(site: Site): Promise<Row[]> {
  const artifact = serviceAt(7)
  const sha1 = hash('sha1', scaleFiles({ ...artifact, version: '1.2' })[0][1])
  const find = (name: string, q: string, expected: string) =>
    repeated(site, name, `/api/v1/search?${new URLSearchParams({ q })}`, expected)
  // The console's first request, for which the node loads its API.
  await send(site.node, 'GET', '/api/v1/status')
  return [
    ...(await find('the start page', '', 'hits":[{')),
    ...(await find('search: words', 'team0 billing', 'team0')),
    ...(await find('search: SHA-1', sha1, artifact.artifactId)),
    ...(await find('search: a class', artifact.className, artifact.artifactId)),
  ]
}

async function get(site: Site): Promise<Row[]> {
  const step = Math.ceil(site.files / 4 / UNCACHED_GETS)
  const spread = scaleVersions(site.files, site.versions).filter((_, at) => at % step === 0)
  const paths = spread.map((version) => `/repository/public/${scaleFiles(version)[1][0]}`).toArray()
  const getAll = (name: string, all: readonly string[]) =>
    measured(site, name, all.length, () =>
      concurrently(all, CLIENTS, async (path) => void (await send(site.node, 'GET', path))),
    )
  const cached = Array(CACHED_GETS).fill(paths[0])
  await getAll('warm-up', cached)
  return [
    await getAll('GET of a POM, cached', cached),
    await getAll('GET of a POM, not cached by the node', paths.slice(1)),
  ]
}

async function metadata(site: Site): Promise<Row[]> {
  const path = `${LARGE_DIRECTORY}/maven-metadata.xml`
  const name = `metadata of ${site.versions} versions`
  const reads = await repeated(site, name, path, `<version>1.${site.versions - 1}<`)
  const deploys = await measured(site, 'one more version, as mvn deploys it', ROUNDS, async () => {
    for (let round = 0; round < ROUNDS; round++) {
      const version = `2.${Date.now()}`
      await deployVersion(site, { ...LARGE, version })
      // The node lists the version already, so a client sends back what it has got.
      const listed = await send(site.node, 'GET', path)
      await send(site.node, 'PUT', path, Buffer.from(listed))
      await send(site.node, 'PUT', `${path}.sha1`, Buffer.from(hash('sha1', listed)))
    }
  })
  return [
    ...reads,
    deploys,
    await measured(site, 'indexing these', 1, () => untilIndexed(site.node)),
  ]
}

async function listing(site: Site): Promise<Row[]> {
  return [
    ...(await repeated(site, 'listing: all groups', `${RELEASES}/com/acme/`, 'team0/')),
    ...(await repeated(site, 'listing: a group', `${RELEASES}/com/acme/team0/`, 'service7/')),
    ...(await repeated(site, 'browse: all groups', '/api/v1/browse?path=com/acme', 'team0')),
  ]
}

/** The one advisory concerns a library that every version has. */
async function advisories(site: Site): Promise<Row[]> {
  const file = join(site.scratch, 'all.zip')
  const versions = affected('org.slf4j:slf4j-api', 'introduced 0', 'fixed 3.0')
  writeFileSync(file, await exportOf([record('GHSA-1', 'LOW', [versions])]))
  await runCommand(site, 'advisories', 'update', file)
  return [await command(site, 'advisories list, all affected', 'advisories', 'list', '--all')]
}

async function cleanup(site: Site): Promise<Row[]> {
  const rules = ['repo', 'set', 'releases', '--keep-versions', String(KEPT_VERSIONS)]
  const preview = async () => {
    const { output } = await runCommand(site, ...rules, '--dry-run', '--json')
    const { versions, neededVersions, keptVersions, warnings } = JSON.parse(output)
    const found = `${versions} versions selected, ${keptVersions} kept, ${neededVersions} needed`
    if (versions === 0 || neededVersions !== NEEDED_VERSIONS)
      throw new Error(`cleanup preview: ${found} instead of ${NEEDED_VERSIONS}. ${warnings}`)
    console.log(`  ${found}`)
  }
  const rows: Row[] = []
  for (const name of PREVIEWS) rows.push(await measured(site, name, 1, preview))
  return rows
}

function newVersions(): ScaleVersion[] {
  const version = `2.${Date.now()}`
  return Array.from({ length: DEPLOYED_VERSIONS }, (_, at) => ({
    ...serviceAt(SHARED_SERVICES + at),
    version,
  }))
}

async function deploy(site: Site, all = newVersions()): Promise<Row[]> {
  const row = await measured(site, 'deploy of a version with four files', all.length, () =>
    concurrently(all, CLIENTS, (each) => deployVersion(site, each)),
  )
  await untilIndexed(site.node)
  return [row]
}

async function backup(site: Site): Promise<Row[]> {
  const directory = join(site.scratch, 'backup')
  let sizeBytes = 0
  async function create(name: string, deployedBytes: number): Promise<Row> {
    const took = await runCommand(site, 'backup', 'create', directory)
    const addedBytes = directoryBytes(directory) - sizeBytes
    sizeBytes += addedBytes
    const backup = { addedBytes, deployedBytes, commandCpuMs: 1_000 * took.commandCpuSeconds }
    return { name, ms: 1_000 * took.seconds, cpuMs: 1_000 * took.cpuSeconds, backup }
  }
  const first = await create(FIRST_BACKUP, 0)
  const deployed = newVersions()
  await deploy(site, deployed)
  const files = deployed.flatMap(scaleFiles)
  const second = await create(
    SECOND_BACKUP,
    files.reduce((sum, [, bytes]) => sum + bytes.length, 0),
  )
  rmSync(directory, { recursive: true })
  return [first, second]
}

function directoryBytes(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)
}

async function deployVersion({ node }: Site, version: ScaleVersion) {
  for (const [path, bytes] of scaleFiles(version))
    await send(node, 'PUT', `${RELEASES}/${path}`, bytes)
}

/** The first request, and the median of those that follow. */
async function repeated(site: Site, name: string, path: string, expected: string): Promise<Row[]> {
  const ask = async () => {
    const answer = await send(site.node, 'GET', path)
    if (!answer.includes(expected))
      throw new Error(`${name}: no ${expected} in ${answer.slice(0, 300)}`)
  }
  const first = await measured(site, `${name}, first`, 1, ask)
  const later: Row[] = []
  for (let round = 0; round < ROUNDS; round++) later.push(await measured(site, name, 1, ask))
  const cpuMs = later.reduce((sum, row) => sum + row.cpuMs, 0) / ROUNDS
  return [first, { name, ms: spreadOf(later.map(({ ms }) => ms)).median, cpuMs }]
}

function command(site: Site, name: string, ...args: string[]): Promise<Row> {
  return measured(site, name, 1, async () => void (await runCommand(site, ...args)))
}

async function measured({ node }: Site, name: string, count: number, work: () => Promise<void>) {
  const { seconds, cpuSeconds } = await timed(node, work)
  return { name, ms: (1_000 * seconds) / count, cpuMs: (1_000 * cpuSeconds) / count }
}
