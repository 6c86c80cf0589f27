import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Job, JobStatus, Jobs } from '../../base/jobs.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import {
  type RoutingStatus,
  readServiceReport,
  type ServiceDescriptor,
  type ServiceStatus,
  type ServiceToken,
  type ServiceView,
} from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { RouterHttps } from '../routes/owned-routes.ts'
import type { RouteTables } from '../routes/route-tables.driver.ts'
import type { HttpsReport } from '../state/report.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { descriptorOn } from './descriptors.ts'
import type { ServiceHost } from './service-host.ts'
import type { ServiceLinks } from './service-links.ts'
import { clientsOf, peerSecretOf } from './service-view.ts'

export type ServiceFeedOptions = {
  readonly self: NodeId
  readonly isAlone: boolean
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly routes: RouteTables
  readonly host: ServiceHost
  readonly links: ServiceLinks
  readonly jobs: Jobs
  /** Fires when the records, node reports, members or tokens change. */
  readonly changes: ChangeSignal
  /** Returns the tokens. The same array is returned until a token changes. */
  readonly tokens: () => readonly ServiceToken[]
  /** Reports whether this node knows the cluster's instances. Until then, no view is sent. */
  readonly isKnown: () => boolean
}

type Watcher = {
  readonly service: string
  readonly listener: (view: ServiceView) => void
  /** The last view passed to the listener. */
  view: ServiceView | undefined
}

/** Sends this node's service processes their view of the cluster, and receives their reports. */
export class ServiceFeed {
  readonly #options: ServiceFeedOptions
  readonly #watchers = new Set<Watcher>()
  readonly #statuses = new Map<string, ServiceStatus>()
  readonly #jobsByService = new Map<string, readonly JobStatus[]>()
  readonly #job: Job
  #routing: RoutingStatus | undefined

  constructor(options: ServiceFeedOptions) {
    this.#options = options
    this.#job = options.jobs.start({
      name: 'service-feed',
      intervalMs: INTERVAL_MS,
      run: () => {
        for (const watcher of this.#watchers) this.#update(watcher)
      },
      failure: 'the services on this node could not be notified of a change',
    })
    options.changes.listen(() => {
      if (this.#watchers.size > 0) this.#job.wake()
    })
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /** Returns the background jobs of this node's services, named `<service>/<job>`. */
  jobs(): JobStatus[] {
    const running = new Set([...this.#watchers].map(({ service }) => service))
    return [...running].flatMap((service) =>
      (this.#jobsByService.get(service) ?? []).map((job) => ({
        ...job,
        name: `${service}/${job.name}`,
      })),
    )
  }

  /** The latest report of this node's router. */
  get routing(): RoutingStatus | undefined {
    return this.#routing
  }

  get https(): HttpsReport {
    return { ...this.#options.host.https.report, challenges: this.#routing?.challenges }
  }

  get routerHttps(): RouterHttps | undefined {
    const { https } = this.#options.host
    // Routers before 0.11.0 report no port.
    const port = this.#routing?.httpsPort ?? https.configuredPort
    return port === undefined ? undefined : { port, has: https.securedHosts() }
  }

  /** The latest status of each service on this node. */
  get statuses(): Readonly<Record<string, ServiceStatus>> {
    return Object.fromEntries(this.#statuses)
  }

  /**
   * Calls `listener` as soon as a view is available, and after each change. Returns a function that
   * unsubscribes. Unchanged parts of the view keep their object identity.
   */
  watch(service: string, listener: (view: ServiceView) => void): () => void {
    const watcher: Watcher = { service, listener, view: undefined }
    this.#watchers.add(watcher)
    this.#update(watcher)
    return () => {
      this.#watchers.delete(watcher)
      const isLast = ![...this.#watchers].some((other) => other.service === service)
      if (!isLast || watcher.view?.routes === undefined) return
      this.#options.routes.noteRouterGone()
      if (this.#routing !== undefined) this.#useRouting({ ...this.#routing, challenges: undefined })
    }
  }

  /** Handles a report from a service's process. Returns false if the report is invalid. */
  report(service: string, input: unknown): boolean {
    const report = readServiceReport(input)
    if (report === undefined) return false
    const { routing, jobs } = report
    if (jobs !== undefined) this.#jobsByService.set(service, jobs)
    if (routing !== undefined && this.descriptorOf(service)?.subscribe.includes('routes')) {
      this.#useRouting(routing)
      this.#options.routes.report(routing)
    }
    const previous = this.#statuses.get(service)
    // A process that has links sends them with every status, so a bare status clears the links.
    // Links without a status are added to the previous status.
    let status = report.status
    if (report.links) status = { ...(status ?? previous), links: report.links }
    if (status !== undefined && !isEqual(status, previous)) {
      this.#statuses.set(service, status)
      this.#options.statusReports.publish()
    }
    return true
  }

  /**
   * Returns the descriptor of the newest version that this node runs, or undefined if the service
   * has never run.
   */
  descriptorOf(service: string): ServiceDescriptor | undefined {
    const { self, state } = this.#options
    const record = state.records.services.get(service)?.record
    return record && descriptorOn(self, record)
  }

  /**
   * Returns a service's current view, or undefined if this node cannot build a complete view yet.
   */
  view(service: string): ServiceView | undefined {
    const { self, isAlone, state, statusReports, routes, host, tokens, isKnown } = this.#options
    const descriptor = this.descriptorOf(service)
    const settings = host.reloadedSettings(service)
    if (descriptor === undefined || settings === undefined || !isKnown()) return undefined
    const { subscribe } = descriptor
    const allTokens = subscribe.includes('tokens') ? tokens() : undefined
    const keys = host.keysOf(service)
    const members = this.#options.members.status().members.map(({ id, state }) => ({
      node: id,
      zone: statusReports.hostReport(id)?.zone,
      isUp: state !== 'down',
      status: statusReports.serviceStatus(id, service),
    }))
    return {
      self,
      isAlone,
      members,
      peerSecret: peerSecretOf(service, state.records.key),
      links: keys && { keys, olderNodes: this.#options.links.olderNodes(service) },
      settings,
      blueprints: clientsOf(service, descriptor, state.records),
      placement: state.records.placements.get(service)?.record,
      tokens: allTokens?.filter(({ expiresMs }) => expiresMs === undefined),
      expiringTokens: allTokens?.filter(({ expiresMs }) => expiresMs !== undefined),
      routes: subscribe.includes('routes') ? routes.table() : undefined,
      challenges: subscribe.includes('routes') ? host.https.challenges : undefined,
      tls: subscribe.includes('tls') ? host.tls() : undefined,
    }
  }

  #useRouting(routing: RoutingStatus): void {
    const isConfirmation = !isEqual(routing.challenges, this.#routing?.challenges)
    this.#routing = routing
    if (isConfirmation) this.#options.statusReports.publish()
  }

  #update(watcher: Watcher): void {
    const next = this.view(watcher.service)
    if (next === undefined) {
      this.#job.wake(INCOMPLETE_RETRY_MS)
      return
    }
    const previous: Readonly<Record<string, unknown>> = watcher.view ?? {}
    const changed = Object.entries(next).filter(([part, value]) => !isEqual(value, previous[part]))
    if (changed.length === 0) return
    watcher.view = { ...previous, ...Object.fromEntries(changed) } as ServiceView
    watcher.listener(watcher.view)
  }
}

function isEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b)
}

/** Poll interval, needed because certificates change without an event. */
const INTERVAL_MS = 1_000

/** Retry delay while the node is still reading the settings of a newly connected service. */
const INCOMPLETE_RETRY_MS = 100
