/** What a team does with its repository in a month. */
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { crc32 } from 'node:zlib'
import { concurrently } from '../../../src/base/concurrently.ts'
import { zipOf } from './console-data.ts'
import type { YearNode } from './year-node.ts'

/** The numbers for one month. Each build deploys a SNAPSHOT of every module. */
export type TeamSize = {
  readonly modules: number
  readonly builds: number
  /** Of each of three services that are released with every commit. */
  readonly releases: number
  /** Libraries from the upstream, each with two misses and a build cache entry. */
  readonly libraries: number
}

type Gav = readonly [group: string, artifact: string, version: string]

export const DAY_MS = 86_400_000
export const SERVICES = 3
export const REQUESTS_AT_ONCE = 8
const PASSWORD = 'a long enough password'
const CLASSES_PER_JAR = 4

export const range = (count: number) => Array.from({ length: count }, (_, at) => at)

export class Team {
  readonly #node: YearNode
  readonly #size: TeamSize
  #token: string | undefined
  #month = 0

  constructor(node: YearNode, size: TeamSize) {
    this.#node = node
    this.#size = size
  }

  async signUp(): Promise<void> {
    const { code } = await this.#node.api('POST', 'users', { name: 'dev', groups: [] })
    const input = { username: 'dev', code, password: PASSWORD }
    await this.#node.api('POST', 'sign-in/new-password', input, '')
  }

  /** Replaces the token, signs in, fetches libraries, and publishes one stage out of two. */
  async beginMonth(): Promise<void> {
    const node = this.#node
    const month = ++this.#month
    const wanted = { name: `ci-${month}`, role: 'deploy', lifetimeMs: 20 * DAY_MS }
    this.#token = (await node.api('POST', 'tokens', wanted)).token
    await node.api('POST', 'sign-in/password', { username: 'dev', password: PASSWORD }, '')
    await concurrently(range(this.#size.libraries), REQUESTS_AT_ONCE, (at) => this.#fetch(at))
    for (const isPublished of [true, false]) {
      const { id } = await node.api('POST', 'stages', {}, this.#token)
      for (const at of range(2)) {
        const gav: Gav = ['com.acme.kit', `kit${at}`, `${month}.${Number(isPublished)}`]
        await this.#deploy(`stage-${id}`, gav, sizeAt(at), [this.#library(at)])
      }
      if (isPublished) await node.api('POST', `stages/${id}/publish`, {}, this.#token)
    }
  }

  async deploySnapshots(): Promise<void> {
    const { builds, modules } = this.#size
    for (const build of range(builds)) {
      await concurrently(range(modules), REQUESTS_AT_ONCE, async (at) => {
        const needs = [this.#library(at), ...(at > 0 ? [this.#module(at >> 1)] : [])]
        const buildNumber = 1 + build + (isLongLived(at) ? this.#month * builds : 0)
        await this.#deploy('snapshots', this.#module(at), sizeAt(at), needs, buildNumber)
      })
    }
  }

  async deployReleases(): Promise<void> {
    const { releases } = this.#size
    await concurrently(range(SERVICES), SERVICES, async (at) => {
      for (const commit of range(releases)) {
        const gav: Gav = ['com.acme.services', `service${at}`, `1.${this.#month}.${commit}`]
        await this.#deploy('releases', gav, 8_000 * 3.4 ** at, [this.#library(at)])
        await this.#send('GET', `/repository/public/${pathOf(gav, 'jar')}`)
      }
    })
  }

  /** Requests the metadata of the modules' SNAPSHOTs in a cycle, as builds do. */
  async readMetadata(count: number): Promise<void> {
    await concurrently(range(count), REQUESTS_AT_ONCE, async (at) => {
      const gav = this.#module(at % this.#size.modules)
      await this.#send('GET', `/repository/public/${folderOf(gav)}/${gav[2]}/maven-metadata.xml`)
    })
  }

  /** A third of the modules keep one version for the whole year, the others get one a month. */
  #module(at: number): Gav {
    return ['com.acme.shop', `module${at}`, `1.${isLongLived(at) ? 0 : this.#month}-SNAPSHOT`]
  }

  #library(at: number): Gav {
    return [`org.lib${at % 10}`, `part${at % this.#size.libraries}`, `${this.#month}.0`]
  }

  async #fetch(at: number): Promise<void> {
    const missing: Gav = ['net.none', `gone${at}`, `${this.#month}`]
    for (const ending of ['pom', 'jar']) {
      await this.#send('GET', `/repository/public/${pathOf(this.#library(at), ending)}`)
      await this.#send('GET', `/repository/public/${pathOf(missing, ending)}`, undefined, true)
    }
    const entry = `/repository/build-cache/${randomBytes(16).toString('hex')}`
    await this.#send('GET', entry, undefined, true)
    await this.#send('PUT', entry, randomBytes(sizeAt(at)))
  }

  /** Publishes a module as Gradle does, with one checksum in place of all. */
  async #deploy(repository: string, gav: Gav, bytes: number, needs: Gav[], build?: number) {
    const [group, name, version] = gav
    const base = `/repository/${repository}/${folderOf(gav)}`
    const time = timestampOf(Date.now() + this.#node.aheadMs)
    const own = build ? version.replace('SNAPSHOT', `${time}-${build}`) : version
    const stem = `${base}/${version}/${name}-${own}`
    const jar = jarOf(gav, bytes, 'class')
    if (build) await this.#send('GET', `${base}/${version}/maven-metadata.xml`, undefined, true)
    await this.#send('PUT', `${stem}.jar`, jar)
    await this.#send('PUT', `${stem}.jar.sha1`, hash('sha1', jar))
    await this.#send('PUT', `${stem}-sources.jar`, jarOf(gav, bytes / 2, 'java'))
    const component = { group, module: name, version }
    const createdBy = { gradle: { version: '9.0', buildId: stem.padEnd(2_000) } }
    const module = { formatVersion: '1.1', component, createdBy, variants: [] }
    await this.#send('PUT', `${stem}.module`, JSON.stringify(module))
    await this.#send('PUT', `${stem}.pom`, pomOf(gav, needs))
    if (build) {
      const snapshot = `<snapshot><timestamp>${time}</timestamp><buildNumber>${build}</buildNumber></snapshot>`
      const metadata = `<metadata>${idsOf(gav)}<versioning>${snapshot}</versioning></metadata>`
      await this.#send('PUT', `${base}/${version}/maven-metadata.xml`, metadata)
    }
    const listed = await this.#send('GET', `${base}/maven-metadata.xml`, undefined, true)
    const before = `${listed ?? '<metadata><versioning><versions></versions></versioning></metadata>'}`
    const after = before.replace('</versions>', `<version>${version}</version></versions>`)
    await this.#send('PUT', `${base}/maven-metadata.xml`, after)
  }

  #send(method: string, path: string, body?: Buffer | string, mayBeMissing = false) {
    return this.#node.send(method, path, body, { token: this.#token, mayBeMissing })
  }
}

/** Starts an upstream that has every `org.lib*:*:*`, and nothing else. */
export async function startUpstream() {
  const server = createServer(({ url }, response) => {
    const [, group, name, version, ending] =
      /^\/org\/(lib\d+)\/(\w+)\/([\d.]+)\/\w+-[\d.]+\.(pom|jar)$/.exec(url) ?? []
    if (group === undefined) return response.writeHead(404).end()
    const gav: Gav = [`org.${group}`, name, version]
    const body = ending === 'pom' ? pomOf(gav, []) : jarOf(gav, sizeAt(crc32(name)), 'class', url)
    const headers = { 'x-checksum-sha1': hash('sha1', body), 'content-length': body.length }
    return response.writeHead(200, headers).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    close: async () => void server.close().closeAllConnections(),
  }
}

function isLongLived(module: number): boolean {
  return module % 3 === 0
}

/** Spreads sizes from 2 KB to 300 KB. */
function sizeAt(at: number): number {
  return Math.round(2_048 * 150 ** ((at * 0.618 + 0.9) % 1))
}

/** Builds a jar whose bytes follow from `mark`, and hardly compress. */
function jarOf([group, name]: Gav, bytes: number, ending: string, mark = `${randomBytes(16)}`) {
  const names = range(CLASSES_PER_JAR).map(
    (at) => `${group.replaceAll('.', '/')}/${name}/Part${at}.${ending}`,
  )
  const outputLength = Math.round((0.75 * bytes) / CLASSES_PER_JAR)
  return zipOf(names, hash('shake128', mark, { outputLength, outputEncoding: 'base64' }))
}

function pomOf(gav: Gav, needs: readonly Gav[]): Buffer {
  const dependencies = needs.map((need) => `<dependency>${idsOf(need)}</dependency>`).join('')
  const head = `<modelVersion>4.0.0</modelVersion>${idsOf(gav)}<!--${' '.repeat(1_500)}-->`
  return Buffer.from(`<project>${head}<dependencies>${dependencies}</dependencies></project>`)
}

function idsOf([group, name, version]: Gav): string {
  return `<groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>`
}

function folderOf([group, name]: Gav): string {
  return `${group.replaceAll('.', '/')}/${name}`
}

function pathOf(gav: Gav, ending: string): string {
  return `${folderOf(gav)}/${gav[2]}/${gav[1]}-${gav[2]}.${ending}`
}

export function timestampOf(timeMs: number): string {
  return new Date(timeMs)
    .toISOString()
    .replace(/[-:]|\..*/g, '')
    .replace('T', '.')
}
