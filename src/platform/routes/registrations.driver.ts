import type { Result } from '../../base/result.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import { type RegisteredRoute, routeKey } from '../blueprint/index.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { InstanceReport, NodeReport } from '../state/report.ts'
import { InstanceRoutes } from './instance-routes.disk.ts'
import { hasRoute, routeDigests } from './route-holders.ts'
import { isFrozen, RouteRegistry, type RouteRegistryOptions } from './route-registry.driver.ts'
import { type Registrar, registrarKey } from './takeover-rules.ts'

export type RegistrationsOptions = RouteRegistryOptions & {
  /** The node's data directory. */
  readonly directory: string
  readonly statusReports: StatusReports
  /** Returns the instances on this node. */
  readonly own: () => readonly InstanceReport[]
}

/**
 * Accepts the routes of this node's instances. The control state holds the union of a build's
 * routes, and the nodes' reports say which instance has which.
 */
export class Registrations {
  readonly #options: RegistrationsOptions
  readonly #registry: RouteRegistry
  readonly #local: InstanceRoutes
  /** The instances whose registration is in progress. */
  readonly #registering = new Set<string>()
  /** The revision of each build's record that was last compared with the local instances. */
  #compared = new Map<string, number>()

  constructor(options: RegistrationsOptions) {
    this.#options = options
    this.#registry = new RouteRegistry(options)
    this.#local = new InstanceRoutes(options.directory)
    options.state.onChange(() => this.#compare())
  }

  /** Reads what surviving instances have registered. Call it before the first report. */
  load(): Promise<void> {
    return this.#local.load()
  }

  /** Returns the routes of the local applications whose routes are known. */
  report(instances: readonly InstanceReport[]): NodeReport['routes'] {
    const entries = instances.flatMap((instance) => {
      const routes = instance.blueprint === SERVICE_OWNER ? undefined : this.#local.of(instance)
      return routes === undefined ? [] : [[instance.id, routeDigests(routes)] as const]
    })
    return Object.fromEntries(entries)
  }

  /** Replaces an instance's routes with `input`. If that is refused, it keeps its routes. */
  async register(instance: InstanceReport, input: unknown): Promise<Result<void, PlatformRefusal>> {
    const { id, blueprint, slice, build } = instance
    const registrar = { blueprint, slice, build }
    const former = this.#local.of(instance)
    const announce = (routes: readonly RegisteredRoute[] | undefined) => {
      this.#local.set(instance, routes)
      this.#options.statusReports.publish()
    }
    this.#registering.add(id)
    const registered = await this.#registry
      .register(registrar, input, {
        announce,
        heldByOthers: (routes) => this.#held(registrar, routes, id),
      })
      .finally(() => this.#registering.delete(id))
    if (!registered.ok) announce(former)
    await this.#local.save(this.#options.own)
    this.#compared.delete(registrarKey(registrar))
    this.#compare()
    return registered
  }

  /** Deletes the routes of builds that cannot run, and those that have left with their instances. */
  async tidy(): Promise<void> {
    await this.#registry.tidy()
    const { records } = this.#options.state
    for (const [name, { record }] of records.routes) {
      const [blueprint = '', slice = '', build = ''] = name.split('/')
      const registrar = { blueprint, slice, build }
      if (this.#heldAsReported(registrar, record.routes).length === record.routes.length) continue
      if (isFrozen(registrar, records) || !this.#isSettled(registrar)) continue
      await this.#registry.change(registrar, [], (routes) => this.#held(registrar, routes))
    }
  }

  /** Reports whether a build has instances, and all have had the time to register their routes. */
  #isSettled(registrar: Registrar): boolean {
    const reports = this.#options.statusReports.instances()
    const assigned = this.#instancesOf(registrar)
    const isSettled = ({ id, node }: (typeof assigned)[number]) => {
      const report = reports.find((it) => it.id === id && it.node === node)
      if (report?.build !== registrar.build || !report.isNodeUp) return false
      return report.state === 'healthy' && (report.healthyMs ?? 0) >= SETTLE_MS
    }
    return assigned.length > 0 && assigned.every(isSettled)
  }

  /** Returns those of `routes` that an instance other than `except` has, by fresh reports. */
  async #held(registrar: Registrar, routes: readonly RegisteredRoute[], except?: string) {
    const isAllHeld = this.#heldAsReported(registrar, routes, except).length === routes.length
    if (isAllHeld) return routes
    await this.#options.statusReports.ask()
    return this.#heldAsReported(registrar, routes, except)
  }

  #heldAsReported(registrar: Registrar, routes: readonly RegisteredRoute[], except?: string) {
    const reported = this.#instancesOf(registrar)
      .filter(({ id }) => id !== except)
      .map(({ node, id }) => this.#options.statusReports.routesOf(node, id))
    return routes.filter((route) => reported.some((digests) => hasRoute(digests, route)))
  }

  #instancesOf({ blueprint, slice, build }: Registrar) {
    const { instances = [] } = this.#options.state.records.assignments.get(blueprint)?.record ?? {}
    return instances.filter((it) => it.slice === slice && it.build === build)
  }

  /**
   * Puts back the routes of local instances that their build's record has lost. A node of the
   * previous release replaces the whole list, and any node may remove a route at the moment at which
   * an instance here gets it.
   */
  #compare(): void {
    const { state, own } = this.#options
    const records = state.records.routes
    const previous = this.#compared
    this.#compared = new Map([...records].map(([name, { revision }]) => [name, revision]))
    if (records.size === 0) return
    const instances = own().filter(({ startedMs }) => startedMs > 0)
    if (!this.#local.isSaved && instances.length > 0) void this.#local.save(own)
    for (const instance of instances) {
      const name = registrarKey(instance)
      const stored = records.get(name)
      if (stored === undefined || stored.revision === previous.get(name)) continue
      if (this.#registering.has(instance.id)) continue
      const keys = new Set(stored.record.routes.map(routeKey))
      const lost = this.#local.of(instance)?.filter((route) => !keys.has(routeKey(route))) ?? []
      // A failure is final for this revision: another slice may own the route by now.
      if (lost.length > 0) void this.#registry.change(instance, lost, async (all) => all)
    }
  }
}

/** Time after its first health check in which an instance may still register its routes. */
const SETTLE_MS = 5_000
