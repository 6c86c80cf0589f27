/** What `npm run bench -- memory` adds to ordinary builds, to fill the caches and run heavy jobs. */
import { setTimeout as sleep } from 'node:timers/promises'
import { JSON_LINES } from '../../../src/base/json.ts'
import { largeJar, SHAPES } from '../../maven/compare/large-jar.ts'
import type { Company } from './soak-build.ts'
import { BuildClient } from './soak-client.ts'
import {
  type Coordinates,
  libraryFileAt,
  libraryOf,
  pomFor,
  startUpstream,
  stemOf,
  type Upstream,
} from './soak-files.ts'

const PROXIES = 5

/** The libraries of first builds have these numbers and above, and POMs like those of BOMs. */
const FIRST_NEW_LIBRARY = 10_000
const MANAGED_VERSIONS = 200

/** A first build follows one of the dependencies, so most of what is prefetched stays unused. */
const DEPENDENCIES = 3
const FIRST_BUILD_PAUSE_MS = 300

/** The libraries without dependencies, which the builds of the others do not reach, begin here. */
const FIRST_LEAF_LIBRARY = 1_000_000

const SEARCH_PAUSE_MS = 2_000

/** The versions that each cleanup removes. */
const OLD_VERSIONS = 100

/** The heavy jobs begin at these shares of the run, when the caches have filled. */
const ROUNDS = [0.25, 0.5, 0.75]

/** Starts upstreams that each have a fifth of the groups. */
export function startUpstreams(): Promise<Upstream[]> {
  const sums = new Map<string, string>()
  const start = (upstream: number) =>
    startUpstream(async (path) => {
      const number = Number(/\/lib(\d+)\//.exec(path)?.[1])
      if (number % PROXIES !== upstream) return undefined
      const isNew = number >= FIRST_NEW_LIBRARY && path.endsWith('.pom')
      return isNew ? largePom(number) : libraryFileAt(path)
    }, sums)
  return Promise.all(Array.from({ length: PROXIES }, (_, at) => start(at)))
}

function largePom(number: number): Buffer {
  const idsOf = ({ groupId, artifactId, version }: Coordinates) =>
    `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>`
  const list = (length: number, libraryAt: (at: number) => Coordinates) => {
    const all = Array.from(
      { length },
      (_, at) => `<dependency>${idsOf(libraryAt(at))}</dependency>`,
    )
    return `<dependencies>${all.join('\n')}</dependencies>`
  }
  const managed = list(MANAGED_VERSIONS, (at) => libraryOf(at, `3.${number}`))
  const dependencies = list(number < FIRST_LEAF_LIBRARY ? DEPENDENCIES : 0, (at) =>
    libraryOf(number + (at === 0 ? PROXIES : at * FIRST_LEAF_LIBRARY), '1.0'),
  )
  const management = `<dependencyManagement>${managed}</dependencyManagement>`
  return Buffer.from(
    `<project>${idsOf(libraryOf(number, '1.0'))}${management}${dependencies}</project>`,
  )
}

/** Requests POMs that no build has requested before, from one upstream after the other. */
export async function runFirstBuilds(
  { origins, credentials, tally }: Company,
  signal: AbortSignal,
) {
  const client = new BuildClient(origins[0], tally)
  for (let number = FIRST_NEW_LIBRARY; !signal.aborted; number++) {
    const stem = `public/${stemOf(libraryOf(number, '1.0'))}`
    await client.send({ kind: 'new POM', path: `${stem}.pom`, headers: credentials })
    const path = `${stem}.module`
    await client.send({ kind: 'missing file', path, headers: credentials, statuses: [404] })
    await sleep(FIRST_BUILD_PAUSE_MS)
  }
  client.close()
}

/** What people and schedules ask of the node. Each call counts as a request. */
export class Jobs {
  readonly #company: Company

  constructor(company: Company) {
    this.#company = company
  }

  async prepare(): Promise<void> {
    for (const [at, shape] of Object.values(SHAPES).entries()) {
      for (const release of [1, 2])
        await this.#deploy(`sdk${at}`, release, largeJar(shape, release))
    }
    const rules = { keepVersions: 1, keepUsed: '1ms', cleanupInclude: ['com.acme:old'] }
    await this.#call('PATCH', 'repositories/releases', rules)
  }

  async search(signal: AbortSignal): Promise<void> {
    for (let turn = 0; !signal.aborted; turn++) {
      const q = [`lib${turn}`, `project${turn % 30}`, 'com.acme', `Part${turn % 10}`][turn % 4]
      await this.#count('search', () => this.#call('GET', `search?q=${q}`))
      await sleep(SEARCH_PAUSE_MS)
    }
  }

  /** Runs a round for each shape of jar. A short run ends with the round that is under way. */
  async runHeavyJobs(durationMs: number, signal: AbortSignal): Promise<void> {
    const startMs = performance.now()
    for (const [round, name] of Object.keys(SHAPES).entries()) {
      const waitMs = Math.max(0, startMs + ROUNDS[round] * durationMs - performance.now())
      await sleep(waitMs, undefined, { signal }).catch(() => {})
      if (signal.aborted) return
      const compare = () => this.#count(`comparison: ${name}`, () => this.#compare(`sdk${round}`))
      await Promise.all([compare(), compare(), this.#count('cleanup', () => this.#cleanUp(round))])
    }
  }

  async #compare(artifactId: string): Promise<void> {
    const request = { artifact: `com.acme:${artifactId}`, from: '1', to: '2' }
    const { api, notChecked } = await this.#call('POST', 'services/artifact-repo/compare', request)
    if (!api?.totalBreaking) throw new Error(notChecked.join(' '))
  }

  async #cleanUp(round: number): Promise<void> {
    for (let at = 0; at < OLD_VERSIONS; at++) await this.#deploy('old', round * OLD_VERSIONS + at)
    const input = { repository: 'releases' }
    const { versions } = await this.#call('POST', 'services/artifact-repo/clean-up', input)
    if (!(versions >= OLD_VERSIONS - 1)) throw new Error(`it removed ${versions} versions`)
  }

  async #deploy(artifactId: string, release: number, jar = largeJar(SHAPES.sdk, release, 0.001)) {
    const { origins, credentials: headers } = this.#company
    const project = { groupId: 'com.acme', artifactId, version: `${release}` }
    for (const [extension, body] of Object.entries({ jar, pom: pomFor(project) })) {
      const url = `${origins[0]}/repository/releases/${stemOf(project)}.${extension}`
      const response = await fetch(url, { method: 'PUT', headers, body })
      const text = await response.text()
      if (!response.ok) throw new Error(`PUT ${url}: ${text}`)
    }
  }

  /** Asks for progress, as the command line does, since `fetch` gives up on a silent server. */
  async #call(method: string, path: string, input?: object) {
    const { origins, credentials } = this.#company
    const headers = { ...credentials, Accept: JSON_LINES, 'Content-Type': 'application/json' }
    const body = input && JSON.stringify(input)
    const response = await fetch(`${origins[0]}/api/v1/${path}`, { method, headers, body })
    const text = await response.text()
    const isStream = response.headers.get('content-type')?.startsWith(JSON_LINES)
    const last = JSON.parse(isStream ? text.trim().split('\n').at(-1) : text)
    if (!response.ok || (isStream && !last.result))
      throw new Error(`${path}: ${JSON.stringify(last)}`)
    return isStream ? last.result : last
  }

  async #count(kind: string, work: () => Promise<unknown>): Promise<void> {
    const { tally } = this.#company
    const startMs = performance.now()
    await work().catch((cause) => tally.fail(`${kind}: ${cause.message}`))
    tally.count(kind, performance.now() - startMs)
  }
}
