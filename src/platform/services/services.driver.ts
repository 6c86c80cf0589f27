import { utf8 } from '../../base/bytes.ts'
import type { Digest, RequestId } from '../../base/ids.ts'
import type { BlobStore, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Requirement } from '../../blueprint/index.ts'
import { SERVICE_GROUP, type SliceState } from '../../slice/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { SERVICE_OWNER } from '../agent/tasks.ts'
import { lifecycleOf, type Service } from '../deployments/overview.ts'
import type { PlatformRefusal } from '../refusal.ts'
import { type Jar, SERVICES, type ServiceRecord, type ServiceVersion } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { rebuilt, withNext } from './service-change.ts'
import { ServiceStore } from './service-store.driver.ts'

/** The artifacts of the repository, as the platform reads and writes them. */
export type Artifacts = {
  /** An artifact's main jar, from any hosted repository or from the one that is named. */
  open(artifact: string, repository?: string): Promise<Result<Opened, { readonly detail: string }>>
  /** Stores a jar, as an administrator would. */
  store(
    repository: string,
    artifact: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<void, { readonly detail: string }>>
  /** The versions of each artifact of a group in the repository, ascending. */
  list(
    repository: string,
    groupId: string,
  ): Promise<Result<ReadonlyMap<string, readonly string[]>, { readonly detail: string }>>
}

export type Opened = {
  readonly bytes: AsyncIterable<Uint8Array>
  readonly sha256: Digest
}

/** A jar that came with this distribution. */
export type Bundled = {
  readonly name: string
  readonly version: string
  /** For the cold start: there without having been installed. */
  readonly isCore: boolean
  read(): AsyncIterable<Uint8Array>
}

export type ServicesOptions = {
  readonly control: ControlStore
  readonly blobs: BlobStore
  readonly newRequestId: () => RequestId
  readonly statusReports: StatusReports
  readonly state: PlatformState
  readonly artifacts: Artifacts
  /** Those beside this program, read when they are needed. */
  readonly bundled: () => Promise<readonly Bundled[]>
  readonly satisfies: (version: string, range: string) => boolean
  /** Below 0 when `a` is older than `b`; two builds of one version are equal. */
  readonly compare: (a: string, b: string) => number
}

/** The infrastructure services: which there are, and which version of each runs. */
export class Services {
  readonly store: ServiceStore
  readonly #options: ServicesOptions

  constructor(options: ServicesOptions) {
    this.#options = options
    this.store = new ServiceStore(options)
  }

  /** How the service fares; undefined when it does not run. It runs on every node, and is there as soon as one of them has it. */
  lifecycleOf(name: string): SliceState | undefined {
    if (name === INSIDE) return 'ACTIVE'
    const found = this.#options.statusReports
      .instances()
      .filter((it) => it.blueprint === SERVICE_OWNER && it.slice === name && it.isNodeUp)
      .map(lifecycleOf)
    return (['ACTIVE', 'FAILED'] as const).find((it) => found.includes(it)) ?? found[0]
  }

  /**
   * All services that a blueprint can require, ascending by name: those in the repository `infra`, and the bundled ones. Without the
   * repository it has only what runs and what is bundled, so that `artifact-repo` itself can be replaced.
   */
  async list(): Promise<Result<readonly Service[], PlatformRefusal>> {
    const { artifacts, state } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const found = await artifacts.list(REPOSITORY, GROUP)
    const versions = found.ok ? found.value : new Map<string, readonly string[]>()
    const bundled = await this.#options.bundled()
    const core = bundled.flatMap(({ name, isCore }) => (isCore ? name : []))
    const stored = [...versions].flatMap(([name, { length }]) => (length > 0 ? name : []))
    const names = new Set([...core, ...stored, ...state.records.services.keys()])
    return ok(
      [...names].sort().map((name) => {
        const own = bundled.flatMap((it) => (it.name === name ? it.version : []))
        return this.#describe(name, versions.get(name) ?? [], own)
      }),
    )
  }

  /** Names of services that came with this node and have to be installed first. */
  async installable(known: readonly Service[]): Promise<readonly string[]> {
    const bundled = await this.#options.bundled()
    return bundled.map(({ name }) => name).filter((name) => known.every((it) => it.name !== name))
  }

  /**
   * Has each required service run before what needs it: one that runs already is left as it is; others are loaded from the
   * repository `infra`, or from what came with this node. Refused when there is none of that name.
   */
  async ensure(
    requires: readonly Requirement[],
    isDryRun: boolean,
  ): Promise<Result<void, PlatformRefusal>> {
    const { state, satisfies } = this.#options
    const available = await this.list()
    if (!available.ok) return available
    for (const { service, range } of requires) {
      const found = available.value.find(({ name }) => name === service)
      if (found === undefined) return err(await this.#missing(service, available.value))
      if (range !== undefined && !satisfies(found.version, range)) {
        const detail = `'${service}' has version ${found.version}, but ${range} is required`
        return err({ kind: 'invalid', detail, next: `aether infra upgrade ${service}` })
      }
      if (service === INSIDE || state.records.services.has(service) || isDryRun) continue
      const loaded = await this.#choose(service, found.version)
      if (!loaded.ok) return loaded
    }
    return ok(undefined)
  }

  /** Stores a service that came with this distribution in the repository `infra`, from where blueprints get it. */
  async install(name: string): Promise<Result<Service, PlatformRefusal>> {
    const bundled = await this.#options.bundled()
    const jar = bundled.find((it) => it.name === name)
    if (jar === undefined) {
      const names = bundled.map((it) => it.name).join(', ')
      const detail = `there is no service '${name}' to install; there are ${names}`
      const next =
        'To install a service of your own, name its jar: aether infra install my-service.jar'
      return err({ kind: 'not-found', detail, next })
    }
    const stored = await this.#store(jar)
    return stored.ok ? this.#find(name) : stored
  }

  /** Has all nodes run this version from now on, one after the other; resolves when that is committed. */
  async change(name: string, version: string): Promise<Result<Service, PlatformRefusal>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    const chosen = await this.#choose(name, version)
    return chosen.ok ? this.#find(name) : chosen
  }

  /**
   * Writes down what runs, if nobody has so far: `artifact-repo` as it is inside this node. Then stores the services for the cold start in
   * the repository `infra`, from where they are loaded from then on.
   */
  async settle(version: string, bytes: AsyncIterable<Uint8Array>): Promise<Result<void, string>> {
    const { artifacts, blobs } = this.#options
    const known = await this.store.read(INSIDE)
    if (!known.ok) return err(known.error.reason)
    if (known.value === undefined) {
      const jar = await this.#keep(`${GROUP}:${INSIDE}:${version}`, bytes)
      if (!jar.ok) return err(jar.error.detail)
      const current = { version, jar: jar.value }
      const written = await this.store.change(
        INSIDE,
        (other) => other ?? { isInside: true, current },
      )
      if (!written.ok) return err(written.error.reason)
      const { digest, reference } = jar.value
      const isTaken = written.value?.current.jar.reference === reference
      if (!isTaken) await blobs.release(digest, reference)
    }
    const stored = await artifacts.list(REPOSITORY, GROUP)
    if (!stored.ok) return err(stored.error.detail)
    for (const jar of await this.#options.bundled()) {
      if (!jar.isCore || (stored.value.get(jar.name)?.length ?? 0) > 0) continue
      const done = await this.#store(jar)
      if (!done.ok) return err(done.error.detail)
    }
    return ok(undefined)
  }

  /**
   * For a node that is alone: other builds of the versions that run, which nobody has released, are replaced by those of its program. So
   * whoever changes a service sees the change with the next start.
   */
  async takeBuilds(): Promise<void> {
    const records = await this.#options.control.list(SERVICES)
    if (!records.ok || !records.value.some(({ value }) => value.includes('+'))) return
    for (const { name, version, read } of await this.#options.bundled()) {
      const found = await this.store.read(name)
      if (!found.ok || found.value === undefined || found.value.current.version === version)
        continue
      const jar = await this.#keep(`${GROUP}:${name}:${version}`, read())
      if (!jar.ok) continue
      const build = { version, jar: jar.value }
      const written = await this.store.change(name, (record) => record && rebuilt(record, build))
      const isTaken = written.ok && written.value?.current.version === version
      if (!isTaken) await this.#options.blobs.release(jar.value.digest, jar.value.reference)
    }
  }

  #describe(name: string, stored: readonly string[], bundled: readonly string[]): Service {
    const record = this.#options.state.records.services.get(name)?.record
    const { next, failure } = record ?? {}
    const lifecycle = this.lifecycleOf(name)
    const { compare } = this.#options
    const newest = stored.at(-1) ?? bundled.at(-1) ?? ''
    // Of several builds of one version that of this program.
    const build = bundled.find((it) => compare(it, newest) === 0)
    const version = record?.current.version ?? build ?? newest
    return {
      name,
      version,
      lifecycle,
      state: lifecycle === undefined ? 'AVAILABLE' : isFinal(lifecycle) ? lifecycle : 'STARTING',
      isInside: name === INSIDE,
      newer: record && this.#newest(record, [...stored, ...bundled], true),
      deployed: record && this.#newest(record, stored, false),
      next: next && { version: next.version, nodes: next.nodes },
      failure,
    }
  }

  /** What may follow the current version; `isAgain`: also one that was tried before, if it is really newer. */
  #newest(
    { current, next, left = [] }: ServiceRecord,
    versions: readonly string[],
    isAgain: boolean,
  ): string | undefined {
    const { compare } = this.#options
    const found = versions
      .filter((version) => {
        const order = compare(version, current.version)
        return left.includes(version) ? isAgain && order > 0 : order >= 0
      })
      .filter((version) => version !== current.version)
    // A change that is half-way goes on, unless there is something newer by now.
    const begun = next === undefined ? [] : [next.version]
    return [...found, ...begun].sort(compare).at(-1)
  }

  async #missing(name: string, known: readonly Service[]): Promise<PlatformRefusal> {
    const found = await this.#options.artifacts.list(REPOSITORY, GROUP)
    return found.ok ? notFound(name, known) : unavailable(found.error.detail)
  }

  async #find(name: string): Promise<Result<Service, PlatformRefusal>> {
    const all = await this.list()
    if (!all.ok) return all
    const found = all.value.find((it) => it.name === name)
    if (found !== undefined) return ok(found)
    const names = all.value.map((it) => it.name).join(', ')
    return err({ kind: 'not-found', detail: `there is no service '${name}'; there are ${names}` })
  }

  /** With a POM, without which the repository does not list the version. */
  async #store({ name, version, read }: Bundled): Promise<Result<void, PlatformRefusal>> {
    const { artifacts } = this.#options
    const jar = await artifacts.store(REPOSITORY, `${GROUP}:${name}:${version}`, read())
    if (!jar.ok) return err(unavailable(jar.error.detail))
    const pom = await artifacts.store(
      REPOSITORY,
      `${GROUP}:${name}:pom:${version}`,
      pomOf(name, version),
    )
    return pom.ok ? pom : err(unavailable(pom.error.detail))
  }

  /** Writes down that this version is to run, and keeps its jar for as long as it may. */
  async #choose(name: string, version: string): Promise<Result<void, PlatformRefusal>> {
    const { blobs, state } = this.#options
    const found = await this.#open(name, version)
    if (!found.ok) return found
    const jar = await this.#keep(`${GROUP}:${name}:${version}`, found.value)
    if (!jar.ok) return jar
    const chosen: ServiceVersion = { version, jar: jar.value }
    const written = await this.store.change(name, (record) =>
      record === undefined
        ? { isInside: name === INSIDE, current: chosen }
        : withNext(record, chosen),
    )
    await state.read()
    if (!written.ok) return err({ kind: written.error.kind, detail: written.error.reason })
    const { current, next } = written.value ?? {}
    const { digest, reference } = jar.value
    const isTaken = [current, next].some((it) => it?.jar.reference === reference)
    if (!isTaken) await blobs.release(digest, reference)
    return ok(undefined)
  }

  /** The jar from the repository `infra`, where one that came with this node is stored first. */
  async #open(
    name: string,
    version: string,
  ): Promise<Result<AsyncIterable<Uint8Array>, PlatformRefusal>> {
    const { artifacts } = this.#options
    const artifact = `${GROUP}:${name}:${version}`
    const stored = await artifacts.open(artifact, REPOSITORY)
    if (stored.ok) return ok(stored.value.bytes)
    const bundled = await this.#options.bundled()
    const brought = bundled.find((it) => it.name === name && it.version === version)
    if (brought === undefined) {
      const listed = await artifacts.list(REPOSITORY, GROUP)
      const own = bundled.flatMap((it) => (it.name === name ? it.version : []))
      const versions = new Set([...(listed.ok ? (listed.value.get(name) ?? []) : []), ...own])
      const known = `there is no ${name} ${version}; there are ${[...versions].join(', ')}`
      const detail = versions.size > 0 ? known : stored.error.detail
      return err({ kind: 'not-found', detail })
    }
    // Without the repository it is stored when that is back.
    await this.#store(brought)
    return ok(brought.read())
  }

  async #keep(
    artifact: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<Jar, PlatformRefusal>> {
    const kept = await this.#options.blobs.put(bytes)
    if (!kept.ok) return err(unavailable(`${artifact}: ${kept.error.kind}`))
    const { digest, reference, sizeBytes } = kept.value
    return ok({ artifact, digest, reference, sizeBytes })
  }
}

/** It runs inside each node, always. */
const INSIDE = 'artifact-repo'

/** Where infrastructure services are kept, as any artifacts. */
const REPOSITORY = 'infra'
const GROUP = SERVICE_GROUP

async function* pomOf(name: string, version: string): AsyncIterable<Uint8Array> {
  yield utf8(
    `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion><groupId>${GROUP}</groupId><artifactId>${name}</artifactId><version>${version}</version></project>\n`,
  )
}

function isFinal(state: SliceState): state is 'ACTIVE' | 'FAILED' {
  return state === 'ACTIVE' || state === 'FAILED'
}

function unavailable(detail: string): PlatformRefusal {
  return { kind: 'unavailable', detail }
}

function notFound(name: string, available: readonly Service[]): PlatformRefusal {
  const list = available.map((service) => `  - ${service.name} (v${service.version})`).join('\n')
  return {
    kind: 'not-found',
    detail: `Blueprint deployment failed:

Required infrastructure service '${name}' not found.

Available services in infrastructure repository:
${list}

To add ${name} service:
  aether infra install ${name}`,
  }
}
