import type { Link } from '../../api-types/links.ts'
import type { Outage, Service } from '../../api-types/services.ts'
import type { NodeId } from '../../base/ids.ts'
import { isTooOld, PREVIOUS_RELEASE } from '../../base/previous-release.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { SliceState } from '../../slice/index.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { requiredServices, SERVICE_OWNER } from '../agent/workloads.ts'
import type { Requirement } from '../blueprint/index.ts'
import { lifecycleOf } from '../deployments/overview.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import { routerDowngradeError } from '../routes/internal-routes.ts'
import {
  type CleanupRecord,
  type Deployment,
  type ServiceRecord,
  type ServiceVersion,
  versionsIn,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { isPinned, replacementFor, shouldSelect } from './bundled-version.ts'
import type { Bundled, ServiceCatalog } from './catalog.driver.ts'
import { descriptorOf } from './descriptors.ts'
import { missingService } from './missing-service.ts'
import { inProcessOutages, outagesOf } from './outages.ts'
import { requiredVersion } from './required-version.ts'
import { jarsIn, versionsOn, withNext, withRebuild } from './service-change.ts'
import type { ServiceLinks } from './service-links.ts'
import type { ServiceStore } from './service-store.driver.ts'

export type ServicesOptions = {
  readonly self: NodeId
  /** Name of the service that always runs inside each node's process. */
  readonly inside: string
  readonly store: ServiceStore
  readonly catalog: ServiceCatalog
  readonly links: ServiceLinks
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly members: Pick<ClusterAdmin, 'status'>
}

/** Availability of a required service: the nodes that serve it, its outages and its links. */
export type ServiceServing = {
  readonly service: string
  readonly serving: readonly NodeId[]
  readonly outages: readonly Outage[]
  readonly links: readonly Link[]
}

/** Lists and installs infrastructure services, and selects the version that each one runs. */
export class Services {
  readonly store: ServiceStore
  readonly #options: ServicesOptions
  /** The outcome of `selectBundled`. Undefined in a cluster. */
  #standalone: { readonly refusal?: Service['refusal'] } | undefined

  constructor(options: ServicesOptions) {
    this.#options = options
    this.store = options.store
  }

  /**
   * Returns a service's state, or undefined if it is not running. A service runs on every node, and
   * counts as active as soon as it is active on one.
   */
  lifecycleOf(name: string): SliceState | undefined {
    if (name === this.#options.inside) return 'ACTIVE'
    const states = this.#options.statusReports
      .instances()
      .filter((it) => it.blueprint === SERVICE_OWNER && it.slice === name && it.isNodeUp)
      .map(lifecycleOf)
    if (states.includes('ACTIVE')) return 'ACTIVE'
    if (states.includes('FAILED')) return 'FAILED'
    return states[0]
  }

  /**
   * Returns the availability of the required out-of-process services, sorted by name. Uses only
   * cached reports.
   */
  serving(): readonly ServiceServing[] {
    const { state, statusReports, inside, links } = this.#options
    const required = [...requiredServices(state.records)].filter((name) => name !== inside)
    if (required.length === 0) return []
    const { members } = this.#options.members.status()
    return required.sort().map((service) => {
      const outages = outagesOf(service, members, statusReports.reports)
      const serving = members.filter(({ id }) => outages.every(({ node }) => node !== id))
      return { service, serving: serving.map(({ id }) => id), outages, links: links.list(service) }
    })
  }

  /**
   * Lists all services that a blueprint can require, sorted by name: the services that are in the
   * `infra` repository, are preinstalled, or have a record. If the repository is unavailable, its
   * versions are omitted, so that the repository itself can still be replaced.
   */
  async list(): Promise<Result<readonly Service[], PlatformRefusal>> {
    const { catalog, state } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const found = await catalog.storedVersions()
    const versions = found.ok ? found.value : new Map<string, readonly string[]>()
    const bundled = await catalog.bundled()
    const preinstalled = bundled.flatMap((it) => (this.#isPreinstalled(it) ? it.name : []))
    const stored = [...versions].filter(([, list]) => list.length > 0).map(([name]) => name)
    const names = new Set([...preinstalled, ...stored, ...state.records.services.keys()])
    return ok(
      [...names].sort().map((name) => {
        const bundledJars = bundled.filter((it) => it.name === name)
        return this.#describe(name, versions.get(name) ?? [], bundledJars)
      }),
    )
  }

  /** Returns the names of the bundled services that are not installed yet. */
  async installable(installed: readonly Service[]): Promise<readonly string[]> {
    const bundled = await this.#options.catalog.bundled()
    return bundled
      .map(({ name }) => name)
      .filter((name) => installed.every((it) => it.name !== name))
  }

  /**
   * Selects a version for each required service, and returns their descriptors. A service that
   * already has a version keeps it. Others are loaded from the `infra` repository or the bundled
   * jars. Fails if a service is unknown, or its version is outside the required range.
   */
  async ensure(
    requires: readonly Requirement[],
    isDryRun: boolean,
  ): Promise<Result<ReadonlyMap<string, ServiceDescriptor>, PlatformRefusal>> {
    const { state, catalog, inside } = this.#options
    const available = await this.list()
    if (!available.ok) return available
    const descriptors = new Map<string, ServiceDescriptor>()
    for (const { service } of requires) {
      const found = available.value.find(({ name }) => name === service)
      if (found === undefined) return err(await this.#missingServiceError(service, available.value))
      const current = state.records.services.get(service)?.record.current
      const ranges = requires.flatMap((it) => (it.service === service ? (it.range ?? []) : []))
      const isSelected = current !== undefined || service === inside
      const required = await requiredVersion({ ...found, isSelected }, ranges, catalog)
      if (!required.ok) return required
      if (service === inside) continue
      if (current !== undefined) {
        descriptors.set(service, descriptorOf(current))
        continue
      }
      const version = isDryRun
        ? await catalog.inspect(service, required.value.version)
        : await this.#selectVersion(
            service,
            required.value.version,
            undefined,
            required.value.skipped,
          )
      if (!version.ok) return version
      descriptors.set(service, descriptorOf(version.value))
    }
    return ok(descriptors)
  }

  /** Reports whether the service is required, and therefore should be running. */
  isRequired(name: string): boolean {
    return requiredServices(this.#options.state.records).has(name)
  }

  /** Returns the newest version that this node runs, or undefined if the service has never run. */
  versionHere(name: string): ServiceVersion | undefined {
    const record = this.#options.state.records.services.get(name)?.record
    return record && versionsOn(this.#options.self, record).at(-1)
  }

  /** Returns the services that must be called to delete a blueprint's data, if there are any. */
  cleanupFor(blueprint: string, history: readonly Deployment[]): CleanupRecord | undefined {
    const { blueprints, retained, services: records } = this.#options.state.records
    const record = blueprints.get(blueprint)?.record
    const versions = [...history, ...(record === undefined ? [] : versionsIn(record))]
    const required = new Set(versions.flatMap(({ requires }) => requires.map((it) => it.service)))
    for (const name of retained.get(blueprint)?.record.services ?? []) required.add(name)
    const services = [...records].flatMap(([name, { record }]) =>
      required.has(name) && descriptorOf(record.current).onDelete.method ? name : [],
    )
    return services.length === 0 ? undefined : { services }
  }

  /** Stores a bundled service in the `infra` repository, so that blueprints can require it. */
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
   * Starts a rolling change of a service to `version`. Resolves when the request is committed. The
   * bundled version is pinned only on request, and any other always.
   */
  async change(
    name: string,
    version: string,
    pins = false,
  ): Promise<Result<Service, PlatformRefusal>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    const chosen = await this.#selectVersion(name, version, pins || version !== found.value.bundled)
    return chosen.ok ? this.#find(name) : chosen
  }

  /**
   * Selects the bundled version of the in-process service, unless another is pinned. Returns why
   * that was refused, if it was. Only for a standalone node, before it starts the service.
   */
  async selectBundled(): Promise<Service['refusal']> {
    const { catalog, inside } = this.#options
    this.#standalone = {}
    const bundled = (await catalog.bundled()).findLast(({ name }) => name === inside)
    const record = await this.store.read(inside)
    if (bundled === undefined || !record.ok || record.value === undefined) return undefined
    if (!shouldSelect(bundled.version, record.value)) return undefined
    const selected = await this.#selectVersion(inside, bundled.version, false)
    if (selected.ok) return undefined
    this.#standalone = { refusal: { reason: selected.error.detail, next: selected.error.next } }
    return this.#standalone.refusal
  }

  /**
   * Records the running version of the in-process service, unless it has a record. Then stores the
   * preinstalled services in the `infra` repository, from which they are loaded in the future.
   */
  async initialize(
    version: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<void, string>> {
    const { catalog, inside } = this.#options
    const record = await this.store.read(inside)
    if (!record.ok) return err(record.error.reason)
    if (record.value === undefined) {
      const jar = await catalog.keep(inside, version, bytes)
      if (!jar.ok) return err(jar.error.detail)
      const current = { version, jar: jar.value, isPinned: false }
      const written = await this.#write(inside, current, (it) => it ?? { isInside: true, current })
      if (!written.ok) return err(written.error.detail)
    }
    const stored = await catalog.storedVersions()
    if (!stored.ok) return err(stored.error.detail)
    for (const jar of await catalog.bundled()) {
      if (!this.#isPreinstalled(jar)) continue
      const storedVersions = stored.value.get(jar.name) ?? []
      // `selectBundled` cannot store its version, because the repository is not running yet.
      const isSelected = this.#standalone && jar.name === inside && jar.version === version
      const isStored = isSelected
        ? storedVersions.some((it) => catalog.compare(it, version) === 0)
        : storedVersions.some((it) => it === jar.version || !isTooOld(it))
      if (isStored) continue
      const done = await catalog.store(jar)
      if (!done.ok) return err(done.error.detail)
    }
    return ok(undefined)
  }

  /**
   * Replaces unreleased builds of the running versions with this program's bundled builds, so that
   * a developer's change to a service takes effect at the next start. Only for a single node.
   */
  async adoptBundledBuilds(): Promise<void> {
    const { catalog } = this.#options
    if (!(await this.store.hasUnreleasedBuilds())) return
    for (const { name, version, descriptor, read } of await catalog.bundled()) {
      const found = await this.store.read(name)
      if (!found.ok || found.value === undefined) continue
      if (found.value.current.version === version) continue
      const jar = await catalog.keep(name, version, read())
      if (!jar.ok) continue
      const build = { version, jar: jar.value, descriptor }
      await this.#write(name, build, (record) => record && withRebuild(record, build))
    }
  }

  /** Reports whether a service is available without being installed. */
  #isPreinstalled({ name, descriptor }: Bundled): boolean {
    return name === this.#options.inside || descriptor?.preinstalled === true
  }

  #describe(name: string, stored: readonly string[], bundledJars: readonly Bundled[]): Service {
    const bundled = bundledJars.map(({ version }) => version)
    const record = this.#options.state.records.services.get(name)?.record
    const { next, failure } = record ?? {}
    const lifecycle = this.lifecycleOf(name)
    const outages = this.#outagesOf(name)
    const version = record?.current.version ?? this.#firstVersion(stored, bundled)
    const descriptor = record?.current.descriptor ?? bundledJars[0]?.descriptor
    const isInside = name === this.#options.inside
    const pinned = record && isInside && this.#standalone ? isPinned(record) : undefined
    // A version that went away with its program is not offered again.
    const isWithdrawn = (it: string) =>
      pinned === false && record?.left?.includes(it) && it !== failure?.version
    const offered = [...stored.filter((it) => !isWithdrawn(it)), ...bundled]
    const isBehind = pinned === false && !bundled.includes(version)
    return {
      name,
      description: descriptor?.description,
      version,
      lifecycle,
      state: serviceStateOf(lifecycle),
      outages: outages.length > 0 ? [...outages] : undefined,
      isInside,
      bundled: bundled.at(-1),
      isPinned: pinned,
      refusal: isBehind ? this.#standalone?.refusal : undefined,
      newer: record && this.#upgradeCandidate(record, offered, { includeAbandoned: true }),
      deployed: record && this.#upgradeCandidate(record, stored, { includeAbandoned: false }),
      next: next && { version: next.version, nodes: next.nodes },
      failure,
    }
  }

  /** Returns the version in which a service without a record would start. */
  #firstVersion(stored: readonly string[], bundled: readonly string[]): string {
    // The sort is stable, so among the builds of one version the bundled build wins.
    return [...stored, ...bundled].sort(this.#options.catalog.compare).at(-1) ?? ''
  }

  #outagesOf(name: string): readonly Outage[] {
    const { inside, members } = this.#options
    if (name === inside) return inProcessOutages(members.status().members)
    return this.serving().find(({ service }) => service === name)?.outages ?? []
  }

  /**
   * Returns the newest of `versions` that can follow the current version. An abandoned version
   * qualifies only if `includeAbandoned` is set and it is strictly newer.
   */
  #upgradeCandidate(
    { current, next, left = [] }: ServiceRecord,
    versions: readonly string[],
    { includeAbandoned }: { readonly includeAbandoned: boolean },
  ): string | undefined {
    const { compare } = this.#options.catalog
    const found = versions
      .filter((version) => {
        const order = compare(version, current.version)
        if (left.includes(version)) return includeAbandoned && order > 0
        return order >= 0
      })
      .filter((version) => version !== current.version)
    // An upgrade in progress continues, unless there is a newer version.
    const inProgress = next === undefined ? [] : [next.version]
    return [...found, ...inProgress].sort(compare).at(-1)
  }

  /** Returns `not-found`, or `unavailable` if the repository that may have the service is down. */
  async #missingServiceError(
    name: string,
    available: readonly Service[],
  ): Promise<PlatformRefusal> {
    const stored = await this.#options.catalog.storedVersions()
    if (!stored.ok) return unavailable(stored.error.detail)
    return missingService(name, available, await this.installable(available))
  }

  async #find(name: string): Promise<Result<Service, PlatformRefusal>> {
    const all = await this.list()
    if (!all.ok) return all
    const found = all.value.find((it) => it.name === name)
    if (found !== undefined) return ok(found)
    const names = all.value.map((it) => it.name).join(', ')
    return err({ kind: 'not-found', detail: `there is no service '${name}'; available: ${names}` })
  }

  /** Records `version` as the version to run, and keeps a blob reference on its jar. */
  async #selectVersion(
    name: string,
    version: string,
    pins?: boolean,
    left?: ServiceRecord['left'],
  ): Promise<Result<ServiceVersion, PlatformRefusal>> {
    const { catalog, state, inside } = this.#options
    if (replacementFor(name, version, await catalog.bundled())) {
      const detail = `${name} ${version} is too old: these nodes run ${PREVIOUS_RELEASE} or later`
      const next = 'Choose a newer version, also in "requires". To see them: aether infra list'
      return err({ kind: 'invalid', detail, next })
    }
    const min = await this.#options.store.minVersion(name)
    if (!min.ok) return err(unavailable(min.error.reason))
    if (min.value !== undefined && catalog.compare(version, min.value) < 0) {
      const detail = `${name} has settings that versions older than ${min.value} would ignore`
      const next = 'Remove these settings first. To find them: aether config export'
      return err({ kind: 'conflict', detail, next })
    }
    const loaded = await catalog.load(name, version)
    if (!loaded.ok) return loaded
    const chosen = { ...loaded.value, isPinned: pins }
    const downgradeError = routerDowngradeError(name, chosen, state.records)
    if (downgradeError !== undefined) {
      await catalog.release(chosen.jar)
      return err(downgradeError)
    }
    const isInside = name === inside
    const written = await this.#write(name, chosen, (record) =>
      record === undefined ? { isInside, current: chosen, left } : withNext(record, chosen),
    )
    await state.read()
    return written.ok ? ok(chosen) : written
  }

  /**
   * Updates the record. If that succeeds, releases the version's jar unless the record references
   * it.
   */
  async #write(
    name: string,
    { jar }: ServiceVersion,
    change: (found: ServiceRecord | undefined) => ServiceRecord | undefined,
  ): Promise<Result<void, PlatformRefusal>> {
    const written = await this.store.change(name, change)
    if (!written.ok) return err({ kind: written.error.kind, detail: written.error.reason })
    const jars = written.value === undefined ? [] : jarsIn(written.value)
    const isReferenced = jars.some(({ reference }) => reference === jar.reference)
    if (!isReferenced) await this.#options.catalog.release(jar)
    return ok(undefined)
  }
}

function serviceStateOf(lifecycle: SliceState | undefined): Service['state'] {
  if (lifecycle === undefined) return 'AVAILABLE'
  return lifecycle === 'ACTIVE' || lifecycle === 'FAILED' ? lifecycle : 'STARTING'
}
