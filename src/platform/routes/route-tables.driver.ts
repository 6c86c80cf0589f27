import { createHash } from 'node:crypto'
import { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { RouteTable } from '../../slice/route-table/index.ts'
import type { RoutingStatus } from '../../slice/service/index.ts'
import { makeInstanceToken, serviceOwner } from '../agent/instance-token.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { internalHostsOf } from './internal-routes.ts'
import { hostBlueprintsOf } from './route-hosts.ts'
import { type PlacedRoute, placedRoutes, routesOf } from './routes.ts'

export type RouteTablesOptions = {
  readonly self: NodeId
  readonly state: PlatformState
  readonly statusReports: StatusReports
}

/**
 * Builds the route table for this node's router, and tracks the router's reports. The router is
 * whichever service subscribes to routes.
 */
export class RouteTables {
  /** The router's URL. Undefined until its first report. */
  url: string | undefined
  readonly #options: RouteTablesOptions
  readonly #reportSignal = new ChangeSignal(systemClock)
  #busyInstances: ReadonlySet<string> = new Set()
  /** The version of the table that the router last reported using. */
  #inUse: string | undefined
  #cached: { readonly inputs: readonly unknown[]; readonly table: RouteTable } | undefined

  constructor(options: RouteTablesOptions) {
    this.#options = options
  }

  /** Returns the current route table. The same object is returned until its inputs change. */
  table(): RouteTable {
    const { state, statusReports } = this.#options
    const upNodes = statusReports.hosts().flatMap(({ id, downMs }) => (downMs === 0 ? id : []))
    // The inputs are compared with `===`, so values without a stable identity become strings.
    const nodesKey = `${upNodes} ${statusReports.restartingNode()}`
    const inputs = [state.records, statusReports.reports, nodesKey]
    const cached = this.#cached
    if (cached?.inputs.every((input, index) => input === inputs[index])) return cached.table
    const routes = routesOf(this.#view())
    const tokenKey = Buffer.from(state.records.key ?? '', 'hex')
    const hop = makeInstanceToken(tokenKey, serviceOwner('hop'))
    const internalHosts = internalHostsOf(state.records)
    const hostBlueprints = hostBlueprintsOf(state.records)
    const content = JSON.stringify([routes, internalHosts, hostBlueprints])
    const version = createHash('sha256').update(content).digest('hex').slice(0, VERSION_DIGITS)
    this.#cached = { inputs, table: { version, routes, hop, internalHosts, hostBlueprints } }
    return this.#cached.table
  }

  /** Records a status report from the router. */
  report({ url, version, busy }: RoutingStatus): void {
    this.#busyInstances = new Set(busy)
    this.#inUse = version
    this.#reportSignal.notify()
    if (url === this.url) return
    this.url = url
    this.#options.statusReports.publish()
  }

  /** Records that the router has exited, so none of its requests are still in flight. */
  noteRouterGone(): void {
    this.#busyInstances = new Set()
  }

  /** Reports whether the router has in-flight requests to the instance. */
  isBusy(instance: string): boolean {
    return this.#busyInstances.has(instance)
  }

  /**
   * Waits until the router, if there is one, uses the current route table, for at most
   * `APPLY_TIMEOUT_MS`.
   */
  async waitUntilApplied(): Promise<void> {
    const isApplied = () => this.#inUse === undefined || this.table().version === this.#inUse
    // On a timeout, assume that the router has exited. It reports again after a restart.
    if (!(await this.#reportSignal.until(isApplied, APPLY_TIMEOUT_MS))) this.#inUse = undefined
  }

  /** Returns the routes of all blueprints. */
  all(): readonly PlacedRoute[] {
    return placedRoutes(this.#view())
  }

  #view() {
    const { self, state, statusReports } = this.#options
    return {
      self,
      records: state.records,
      instances: statusReports.instances(),
      restarting: statusReports.restartingNode(),
      isStopping: (node: NodeId) => statusReports.hostReport(node)?.isStopping === true,
      routesOf: (node: NodeId, instance: string) => statusReports.routesOf(node, instance),
      routerOf: (node: NodeId) => statusReports.hostReport(node)?.router,
    }
  }
}

/** Time to wait for the router to apply a table. A running router needs milliseconds. */
const APPLY_TIMEOUT_MS = 1_000

/** Hex digits of the digest that identifies a table. */
const VERSION_DIGITS = 16
