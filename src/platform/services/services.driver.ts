import type { Link } from '../../api-types/links.ts'
import type { Outage, Service } from '../../api-types/services.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { SliceState } from '../../slice/index.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { requiredBy, SERVICE_OWNER } from '../agent/tasks.ts'
import type { Requirement } from '../blueprint/index.ts'
import { lifecycleOf } from '../deployments/overview.ts'
import { mixedCluster, type PlatformRefusal, unavailable } from '../refusal.ts'
import {
  type CleanupRecord,
  type Deployment,
  type ServiceRecord,
  type ServiceVersion,
  versionsIn,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { waitForFeature } from '../state/wait-for-feature.driver.ts'
import type { Bundled, ServiceCatalog } from './catalog.driver.ts'
import { descriptorOf } from './descriptors.ts'
import { outagesInside, outagesOf } from './outages.ts'
import { jarsIn, rebuilt, versionsOn, withNext } from './service-change.ts'
import type { ServiceLinks } from './service-links.ts'
import type { ServiceStore } from './service-store.driver.ts'

export type ServicesOptions = {
  readonly self: NodeId
  /** The service that runs inside each node, always. */
  readonly inside: string
  readonly store: ServiceStore
  readonly catalog: ServiceCatalog
  readonly links: ServiceLinks
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly isKnownByAll: (feature: 'service-descriptors') => boolean
}

/** A service that is to run, with the members on which it serves, and the others. */
export type ServiceServing = {
  readonly service: string
  readonly serving: readonly NodeId[]
  readonly outages: readonly Outage[]
  readonly links: readonly Link[]
}

/** The infrastructure services: which there are, and which version of each runs. */
export class Services {
  readonly store: ServiceStore
  readonly #options: ServicesOptions

  constructor(options: ServicesOptions) {
    this.#options = options
    this.store = options.store
  }

  /**
   * The state of the service; undefined when it does not run. It runs on every node, and is there
   * as soon as one of them has it.
   */
  lifecycleOf(name: string): SliceState | undefined {
    if (name === this.#options.inside) return 'ACTIVE'
    const found = this.#options.statusReports
      .instances()
      .filter((it) => it.blueprint === SERVICE_OWNER && it.slice === name && it.isNodeUp)
      .map(lifecycleOf)
    return (['ACTIVE', 'FAILED'] as const).find((it) => found.includes(it)) ?? found[0]
  }

  /** The required services that run in processes of their own, ascending by name. Asks nobody. */
  serving(): readonly ServiceServing[] {
    const { state, statusReports, inside, links } = this.#options
    const required = [...requiredBy(state.records)].filter((name) => name !== inside)
    if (required.length === 0) return []
    const { members } = this.#options.members.status()
    return required.sort().map((service) => {
      const outages = outagesOf(service, members, statusReports.reports)
      const serving = members.filter(({ id }) => outages.every(({ node }) => node !== id))
      return { service, serving: serving.map(({ id }) => id), outages, links: links.list(service) }
    })
  }

  /**
   * All services that a blueprint can require, ascending by name: those in the repository `infra`,
   * and the bundled ones. Without the repository it has only what runs and what is bundled, so that
   * the repository itself can be replaced.
   */
  async list(): Promise<Result<readonly Service[], PlatformRefusal>> {
    const { catalog, state } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const found = await catalog.storedVersions()
    const versions = found.ok ? found.value : new Map<string, readonly string[]>()
    const bundled = await catalog.bundled()
    const core = bundled.flatMap((it) => (this.#isPreinstalled(it) ? it.name : []))
    const stored = [...versions].flatMap(([name, { length }]) => (length > 0 ? name : []))
    const names = new Set([...core, ...stored, ...state.records.services.keys()])
    return ok(
      [...names].sort().map((name) => {
        const own = bundled.filter((it) => it.name === name)
        return this.#describe(name, versions.get(name) ?? [], own)
      }),
    )
  }

  /** Names of services that came with this node and have to be installed first. */
  async installable(known: readonly Service[]): Promise<readonly string[]> {
    const bundled = await this.#options.catalog.bundled()
    return bundled.map(({ name }) => name).filter((name) => known.every((it) => it.name !== name))
  }

  /**
   * Has each required service run before what needs it: one that runs already is left as it is;
   * others are loaded from the repository `infra`, or from what came with this node. Resolves with
   * their descriptors. Refused when there is none of that name.
   */
  async ensure(
    requires: readonly Requirement[],
    isDryRun: boolean,
  ): Promise<Result<ReadonlyMap<string, ServiceDescriptor>, PlatformRefusal>> {
    const { state, catalog, inside } = this.#options
    const available = await this.list()
    if (!available.ok) return available
    const descriptors = new Map<string, ServiceDescriptor>()
    for (const { service, range } of requires) {
      const found = available.value.find(({ name }) => name === service)
      if (found === undefined) return err(await this.#missing(service, available.value))
      if (range !== undefined && !catalog.satisfies(found.version, range)) {
        const detail = `'${service}' has version ${found.version}, but ${range} is required`
        return err({ kind: 'invalid', detail, next: `aether infra upgrade ${shellWord(service)}` })
      }
      if (service === inside) continue
      const current = state.records.services.get(service)?.record.current
      const load = () =>
        isDryRun ? catalog.inspect(service, found.version) : this.#choose(service, found.version)
      const version = current === undefined ? await load() : ok(current)
      if (!version.ok) return version
      descriptors.set(service, descriptorOf(service, version.value))
    }
    return ok(descriptors)
  }

  /** Whether it is to run. */
  isRequired(name: string): boolean {
    return requiredBy(this.#options.state.records).has(name)
  }

  /** The newest version that this node runs; undefined for a service that has never run. */
  versionHere(name: string): ServiceVersion | undefined {
    const record = this.#options.state.records.services.get(name)?.record
    return record && versionsOn(this.#options.self, record).at(-1)
  }

  /** The services that have to be called when the blueprint's data is deleted, if there are any. */
  cleanupFor(blueprint: string, history: readonly Deployment[]): CleanupRecord | undefined {
    const { blueprints, retained, services: records } = this.#options.state.records
    const record = blueprints.get(blueprint)?.record
    const versions = [...history, ...(record === undefined ? [] : versionsIn(record))]
    const required = new Set(versions.flatMap(({ requires }) => requires.map((it) => it.service)))
    for (const name of retained.get(blueprint)?.record.services ?? []) required.add(name)
    const services = [...records].flatMap(([name, { record }]) =>
      required.has(name) && descriptorOf(name, record.current).onDelete.method ? name : [],
    )
    return services.length === 0 ? undefined : { services }
  }

  /**
   * Stores a service that came with this distribution in the repository `infra`, from where
   * blueprints get it.
   */
  async install(name: string): Promise<Result<Service, PlatformRefusal>> {
    const bundled = await this.#options.catalog.bundled()
    const jar = bundled.find((it) => it.name === name)
    if (jar === undefined) {
      const names = bundled.map((it) => it.name).join(', ')
      const detail = `there is no service '${name}' to install; available: ${names}`
      const next =
        'To install a service of your own, specify its jar: aether infra install my-service.jar'
      return err({ kind: 'not-found', detail, next })
    }
    const stored = await this.#options.catalog.store(jar)
    return stored.ok ? this.#find(name) : stored
  }

  /**
   * Has all nodes run this version from now on, one after the other; resolves when that is
   * committed.
   */
  async change(name: string, version: string): Promise<Result<Service, PlatformRefusal>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    const chosen = await this.#choose(name, version)
    return chosen.ok ? this.#find(name) : chosen
  }

  /**
   * Writes down what runs, if nobody has so far: the service inside this node. Then stores the
   * services for the cold start in the repository `infra`, from where they are loaded from then on.
   */
  async settle(version: string, bytes: AsyncIterable<Uint8Array>): Promise<Result<void, string>> {
    const { catalog, inside } = this.#options
    const known = await this.store.read(inside)
    if (!known.ok) return err(known.error.reason)
    if (known.value === undefined) {
      const jar = await catalog.keep(inside, version, bytes)
      if (!jar.ok) return err(jar.error.detail)
      const current = { version, jar: jar.value }
      const written = await this.#write(inside, current, (it) => it ?? { isInside: true, current })
      if (!written.ok) return err(written.error.detail)
    }
    const stored = await catalog.storedVersions()
    if (!stored.ok) return err(stored.error.detail)
    for (const jar of await catalog.bundled()) {
      if (!this.#isPreinstalled(jar) || (stored.value.get(jar.name)?.length ?? 0) > 0) continue
      const done = await catalog.store(jar)
      if (!done.ok) return err(done.error.detail)
    }
    return ok(undefined)
  }

  /**
   * For a node that is alone: other builds of the versions that run, which nobody has released, are
   * replaced by those of its program. So whoever changes a service sees the change with the next
   * start.
   */
  async takeBuilds(): Promise<void> {
    const { catalog } = this.#options
    if (!(await this.store.hasUnreleasedBuilds())) return
    for (const { name, version, descriptor, read } of await catalog.bundled()) {
      const found = await this.store.read(name)
      if (!found.ok || (found.value?.current.version ?? version) === version) continue
      const jar = await catalog.keep(name, version, read())
      if (!jar.ok) continue
      const build = { version, jar: jar.value, descriptor }
      await this.#write(name, build, (record) => record && rebuilt(record, build))
    }
  }

  /** Whether it is there without having been installed. */
  #isPreinstalled({ name, descriptor }: Bundled): boolean {
    return name === this.#options.inside || descriptor?.preinstalled === true
  }

  #describe(name: string, stored: readonly string[], own: readonly Bundled[]): Service {
    const bundled = own.map(({ version }) => version)
    const record = this.#options.state.records.services.get(name)?.record
    const { next, failure } = record ?? {}
    const lifecycle = this.lifecycleOf(name)
    const outages = this.#outagesOf(name)
    const { compare } = this.#options.catalog
    const newest = stored.at(-1) ?? bundled.at(-1) ?? ''
    // Of several builds of one version that of this program.
    const build = bundled.find((it) => compare(it, newest) === 0)
    const version = record?.current.version ?? build ?? newest
    return {
      name,
      description: (record?.current.descriptor ?? own[0]?.descriptor)?.description,
      version,
      lifecycle,
      state: lifecycle === undefined ? 'AVAILABLE' : isFinal(lifecycle) ? lifecycle : 'STARTING',
      outages: outages.length > 0 ? [...outages] : undefined,
      isInside: name === this.#options.inside,
      newer: record && this.#newest(record, [...stored, ...bundled], true),
      deployed: record && this.#newest(record, stored, false),
      next: next && { version: next.version, nodes: next.nodes },
      failure,
    }
  }

  #outagesOf(name: string): readonly Outage[] {
    const { inside, members } = this.#options
    if (name === inside) return outagesInside(members.status().members)
    return this.serving().find(({ service }) => service === name)?.outages ?? []
  }

  /**
   * The version that may follow the current one; `isAgain`: also one that was tried before, if it
   * is really newer.
   */
  #newest(
    { current, next, left = [] }: ServiceRecord,
    versions: readonly string[],
    isAgain: boolean,
  ): string | undefined {
    const { compare } = this.#options.catalog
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
    const found = await this.#options.catalog.storedVersions()
    return found.ok ? notFound(name, known) : unavailable(found.error.detail)
  }

  async #find(name: string): Promise<Result<Service, PlatformRefusal>> {
    const all = await this.list()
    if (!all.ok) return all
    const found = all.value.find((it) => it.name === name)
    if (found !== undefined) return ok(found)
    const names = all.value.map((it) => it.name).join(', ')
    return err({ kind: 'not-found', detail: `there is no service '${name}'; available: ${names}` })
  }

  /** Writes down that this version is to run, and keeps its jar for as long as it may. */
  async #choose(name: string, version: string): Promise<Result<ServiceVersion, PlatformRefusal>> {
    const { catalog, state, inside, isKnownByAll } = this.#options
    const min = await this.#options.store.minVersion(name)
    if (!min.ok) return err(unavailable(min.error.reason))
    if (min.value !== undefined && catalog.compare(version, min.value) < 0) {
      const detail = `${name} has settings that versions older than ${min.value} would ignore`
      const next =
        'Remove these settings first. To find them, see aether block list and aether repo list.'
      return err({ kind: 'conflict', detail, next })
    }
    const loaded = await catalog.load(name, version)
    if (!loaded.ok) return loaded
    const chosen = loaded.value
    const isInside = name === inside
    const needsFeature = chosen.descriptor !== undefined && !isInside
    if (needsFeature && !(await waitForFeature(() => isKnownByAll('service-descriptors')))) {
      await catalog.release(chosen.jar)
      return err(mixedCluster('service-descriptors'))
    }
    const written = await this.#write(name, chosen, (record) =>
      record === undefined ? { isInside, current: chosen } : withNext(record, chosen),
    )
    await state.read()
    return written.ok ? ok(chosen) : written
  }

  /** Changes the record, and releases the jar of `version` unless the record has taken it. */
  async #write(
    name: string,
    { jar }: ServiceVersion,
    change: (found: ServiceRecord | undefined) => ServiceRecord | undefined,
  ): Promise<Result<void, PlatformRefusal>> {
    const written = await this.store.change(name, change)
    if (!written.ok) return err({ kind: written.error.kind, detail: written.error.reason })
    const kept = written.value === undefined ? [] : jarsIn(written.value)
    if (kept.every((it) => it.reference !== jar.reference)) await this.#options.catalog.release(jar)
    return ok(undefined)
  }
}

function isFinal(state: SliceState): state is 'ACTIVE' | 'FAILED' {
  return state === 'ACTIVE' || state === 'FAILED'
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
  aether infra install ${shellWord(name)}`,
  }
}
