/**
 * The builds of `npm run bench -- soak`: the requests of Maven and Gradle in their order, with the
 * pauses in which a build compiles. Each builder has a project, and resolves those that others have
 * deployed.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../../src/base/concurrently.ts'
import { hex, metadataNaming, noise } from '../../maven/protocol/client.ts'
import { type Answer, BuildClient, CONNECTIONS, type Request, type Tally } from './soak-client.ts'
import {
  type Coordinates,
  directoryOf,
  jarFor,
  LIBRARIES,
  libraryOf,
  pomFor,
  stemOf,
  type Upstream,
} from './soak-files.ts'

/** Maven 3.8 asks for each checksum file; the others read the header. Gradle deploys four. */
const TOOLS = [
  { agent: 'Apache-Maven/3.8.7', asksForSums: true, sums: ['sha1', 'md5'] },
  { agent: 'Apache-Maven/3.9.11', asksForSums: false, sums: ['sha1', 'md5'] },
  { agent: 'Gradle/8.14', asksForSums: false, sums: ['sha1', 'md5', 'sha256', 'sha512'] },
]

/** A build resolves the dependencies of each module, and then compiles and tests it. */
const MODULES = 3
const LIBRARIES_A_MODULE = 10
const COMPILE_MS_MIN = 10_000
const COMPILE_MS_MAX = 30_000

/** The builders begin within the time of one build, so that they are at all stages of it. */
const RAMP_UP_MS = 60_000

/** These shares bound the growth of each node's data to about 15 MB a minute. */
const NEW_LIBRARY_SHARE = 0.1
const SNAPSHOT_SHARE = 0.15
const RELEASE_SHARE = 0.05
const DEPLOYED_JAR_BYTES = 150_000

const METADATA = 'maven-metadata.xml'

/** The latest release or snapshot of a project. `name` is the version in its files' names. */
type Deployed = { readonly project: Coordinates; readonly name: string }

/** What all builders share. */
export type Company = {
  readonly origins: readonly string[]
  readonly credentials: Readonly<Record<string, string>>
  readonly upstream: Upstream
  readonly tally: Tally
  /** By the directory of a project and whether it is a snapshot. */
  readonly latest: Map<string, Deployed>
  /** The SHA-1 of each deployed file, by its path. */
  readonly deployedSums: Map<string, string>
}

/** Runs one build after the other until the signal, each on the next node. */
export async function runBuilds(company: Company, builder: number, signal: AbortSignal) {
  for (let turn = 0; !signal.aborted; turn++) {
    await new Build(company, builder, turn).run(signal)
  }
}

class Build {
  readonly #company: Company
  readonly #builder: number
  readonly #turn: number
  readonly #tool: (typeof TOOLS)[number]
  readonly #client: BuildClient
  /** Seeded by the builder and its turn, so that all runs send the same. */
  readonly #dice: Buffer
  #throws = 0

  constructor(company: Company, builder: number, turn: number) {
    const { origins, tally } = company
    this.#company = company
    this.#builder = builder
    this.#turn = turn
    this.#tool = TOOLS[builder % TOOLS.length]!
    this.#client = new BuildClient(origins[(builder + turn) % origins.length]!, tally)
    this.#dice = noise(1_024, `${builder} ${turn}`)
  }

  async run(signal: AbortSignal): Promise<void> {
    const pause = (ms: number) => sleep(ms, undefined, { signal }).catch(() => {})
    if (this.#turn === 0) await pause(this.#random() * RAMP_UP_MS)
    for (let module = 0; module < MODULES && !signal.aborted; module++) {
      await this.#resolve()
      await pause(COMPILE_MS_MIN + this.#random() * (COMPILE_MS_MAX - COMPILE_MS_MIN))
    }
    if (!signal.aborted) {
      const chance = this.#random()
      if (chance < RELEASE_SHARE) await this.#deployRelease()
      else if (chance < RELEASE_SHARE + SNAPSHOT_SHARE) await this.#deploySnapshot()
      this.#company.tally.builds++
    }
    this.#client.close()
  }

  /** Metadata first, then all POMs, then the jars. */
  async #resolve(): Promise<void> {
    const libraries = Array.from({ length: LIBRARIES_A_MODULE }, () => this.#library('1.0'))
    if (this.#random() < NEW_LIBRARY_SHARE) {
      libraries.push(this.#library(`2.${this.#builder}.${this.#turn}`))
    }
    const stems = libraries.map((library) => stemOf(library))
    await this.#metadata(`public/${directoryOf(libraries[0]!)}`, '1.0')
    const latest = [...this.#company.latest.values()]
    const deployed = latest[Math.floor(this.#random() * latest.length)]
    if (deployed !== undefined) stems.push(await this.#findDeployed(deployed))
    for (const extension of ['pom', 'jar']) {
      await concurrently(stems, CONNECTIONS, (stem) => this.#download(stem, extension))
    }
    await this.#get('missing file', `public/${stems[0]}-sources.jar`, { statuses: [404] })
  }

  /** Some libraries are in nearly every build, and most are in few. */
  #library(version: string): Coordinates {
    return libraryOf(Math.floor(this.#random() ** 2 * LIBRARIES), version)
  }

  /** A deploy that has ended must show in the metadata on every node. */
  async #findDeployed({ project, name }: Deployed): Promise<string> {
    const directory = `public/${directoryOf(project)}`
    if (name === project.version) await this.#metadata(directory, name)
    else {
      const buildOf = (text: string) => Number(/<buildNumber>(\d+)</.exec(text)?.[1])
      const wanted = Number(name.split('-').at(-1))
      await this.#getMetadata(`${directory}/${project.version}`, [200], ({ text }) =>
        buildOf(text) >= wanted ? undefined : `it lacks build ${wanted}`,
      )
    }
    return stemOf(project, name)
  }

  async #download(stem: string, extension: string): Promise<void> {
    const { upstream, deployedSums } = this.#company
    const file = `${stem}.${extension}`
    const path = `public/${file}`
    const differs = (sha1: unknown) =>
      sha1 === (deployedSums.get(file) ?? upstream.sums.get(file)) ? undefined : 'other bytes'
    // Gradle compares the checksum first if it has a file of that name from elsewhere.
    if (this.#isGradle && extension === 'jar' && this.#random() < 0.3) {
      const faultOf = ({ headers }: Answer) => differs(headers['x-checksum-sha1'])
      await this.#get('HEAD', path, { method: 'HEAD', faultOf })
      return
    }
    await this.#get(extension, path, { faultOf: ({ sha1 }) => differs(sha1) })
    if (!this.#tool.asksForSums) return
    await this.#get('checksum', `${path}.sha1`, { faultOf: ({ text }) => differs(text) })
  }

  async #deployRelease(): Promise<void> {
    const project = this.#project(`1.${this.#turn}`)
    const directory = `releases/${directoryOf(project)}`
    await this.#uploadFiles('releases', stemOf(project), project)
    await this.#getMetadata(directory, [200, 404])
    await this.#upload(`${directory}/${METADATA}`, metadataNaming(project.version))
    this.#announce({ project, name: project.version })
  }

  async #deploySnapshot(): Promise<void> {
    const project = this.#project('2.0-SNAPSHOT')
    const directory = `snapshots/${directoryOf(project)}`
    const before = await this.#getMetadata(`${directory}/${project.version}`, [200, 404])
    const build = Number(/<buildNumber>(\d+)</.exec(before?.text ?? '')?.[1] ?? 0) + 1
    const time = new Date().toISOString().replace(/[-:]/g, '').replace('T', '.').slice(0, 15)
    const name = `2.0-${time}-${build}`
    await this.#uploadFiles('snapshots', stemOf(project, name), project)
    await this.#getMetadata(directory, [200, 404])
    const builds = snapshotMetadata(time, build, name)
    await this.#upload(`${directory}/${project.version}/${METADATA}`, builds)
    await this.#upload(`${directory}/${METADATA}`, metadataNaming(project.version))
    this.#announce({ project, name })
  }

  #project(version: string): Coordinates {
    return { groupId: 'com.acme', artifactId: `project${this.#builder}`, version }
  }

  /** What a failed build has left is not resolved, so that one failure counts once. */
  #announce(deployed: Deployed): void {
    const { project, name } = deployed
    const key = `${directoryOf(project)} ${name === project.version}`
    if (this.#client.isSound) this.#company.latest.set(key, deployed)
  }

  async #uploadFiles(repository: string, stem: string, project: Coordinates): Promise<void> {
    const files = { jar: await jarFor(stem, DEPLOYED_JAR_BYTES), pom: pomFor(project) }
    for (const [extension, bytes] of Object.entries(files)) {
      this.#company.deployedSums.set(`${stem}.${extension}`, hex('sha1', bytes))
      await this.#upload(`${repository}/${stem}.${extension}`, bytes)
    }
  }

  async #upload(path: string, content: Buffer | string): Promise<void> {
    const expect = this.#isGradle ? {} : { Expect: '100-continue' }
    const headers = { ...this.#headers, ...expect }
    const put = (to: string, body: Buffer) =>
      this.#client.send({ kind: 'PUT', method: 'PUT', path: to, headers, body, statuses: STORED })
    await put(path, Buffer.from(content))
    for (const algorithm of this.#tool.sums) {
      await put(`${path}.${algorithm}`, Buffer.from(hex(algorithm, content)))
    }
  }

  async #metadata(directory: string, version: string): Promise<void> {
    await this.#getMetadata(directory, [200], ({ text }) =>
      text.includes(`<version>${version}</version>`) ? undefined : `it lacks ${version}`,
    )
  }

  /** Metadata may change before their checksum file is read, so the header is compared. */
  async #getMetadata(
    directory: string,
    statuses: readonly number[],
    lackOf?: (answer: Answer) => string | undefined,
  ): Promise<Answer | undefined> {
    const path = `${directory}/${METADATA}`
    const faultOf = (answer: Answer) =>
      answer.status === 200 && answer.sha1 !== answer.headers['x-checksum-sha1']
        ? 'other bytes than its checksum says'
        : lackOf?.(answer)
    const answer = await this.#get('metadata', path, { statuses, faultOf })
    if (answer?.status === 200 && this.#tool.asksForSums)
      await this.#get('checksum', `${path}.sha1`)
    return answer
  }

  #get(kind: string, path: string, more: Pick<Request, 'method' | 'statuses' | 'faultOf'> = {}) {
    return this.#client.send({ kind, path, headers: this.#headers, ...more })
  }

  get #headers(): Readonly<Record<string, string>> {
    return { ...this.#company.credentials, 'User-Agent': this.#tool.agent }
  }

  get #isGradle(): boolean {
    return this.#tool.agent.startsWith('Gradle')
  }

  #random(): number {
    return this.#dice.readUInt32BE((4 * this.#throws++) % this.#dice.length) / 2 ** 32
  }
}

const STORED = [200, 201, 202, 204]

function snapshotMetadata(time: string, build: number, name: string): string {
  const files = ['jar', 'pom'].map(
    (extension) =>
      `<snapshotVersion><extension>${extension}</extension><value>${name}</value></snapshotVersion>`,
  )
  return (
    `<metadata><versioning><snapshot><timestamp>${time}</timestamp>` +
    `<buildNumber>${build}</buildNumber></snapshot>` +
    `<snapshotVersions>${files.join('')}</snapshotVersions></versioning></metadata>`
  )
}
