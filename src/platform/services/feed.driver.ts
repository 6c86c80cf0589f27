import type { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Job, JobStatus, Jobs } from '../../base/jobs.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import {
  readServiceReport,
  type ServiceDescriptor,
  type ServiceStatus,
  type ServiceToken,
  type ServiceView,
} from '../../slice/service/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import type { RouteTables } from '../routes/route-tables.driver.ts'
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
  /** Of the records, the reports, the members or the tokens. */
  readonly changes: ChangeSignal
  /** The same array while no token changes. */
  readonly tokens: () => readonly ServiceToken[]
  /** Until this node has heard of the cluster's instances, processes keep the view they have. */
  readonly isKnown: () => boolean
}

type Watcher = {
  readonly service: string
  readonly listener: (view: ServiceView) => void
  /** What it has got last. */
  view: ServiceView | undefined
}

/** What the processes of services on this node learn of the cluster, and what they report. */
export class ServiceFeed {
  readonly #options: ServiceFeedOptions
  readonly #watchers = new Set<Watcher>()
  readonly #statuses = new Map<string, ServiceStatus>()
  readonly #jobs = new Map<string, readonly JobStatus[]>()
  readonly #job: Job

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
    options.changes.listen(() => this.#watchers.size > 0 && this.#job.wake())
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /** The background jobs of the services that run on this node, as `<service>/<job>`. */
  jobs(): JobStatus[] {
    const running = new Set([...this.#watchers].map(({ service }) => service))
    return [...running].flatMap((service) =>
      (this.#jobs.get(service) ?? []).map((job) => ({ ...job, name: `${service}/${job.name}` })),
    )
  }

  /** What the processes on this node have reported last, by service. */
  get statuses(): Readonly<Record<string, ServiceStatus>> {
    return Object.fromEntries(this.#statuses)
  }

  /**
   * Calls `listener` as soon as there is a view, and after each change, until the returned
   * function is called. A part that has not changed is the same object as before.
   */
  watch(service: string, listener: (view: ServiceView) => void): () => void {
    const watcher: Watcher = { service, listener, view: undefined }
    this.#watchers.add(watcher)
    this.#update(watcher)
    return () => {
      this.#watchers.delete(watcher)
      const isLast = ![...this.#watchers].some((other) => other.service === service)
      if (isLast && watcher.view?.routes !== undefined) this.#options.routes.noteRouterGone()
    }
  }

  /** Takes what a process has sent. Returns false when that is no report. */
  report(service: string, given: unknown): boolean {
    const report = readServiceReport(given)
    if (report === undefined) return false
    const { routing, jobs } = report
    if (jobs !== undefined) this.#jobs.set(service, jobs)
    if (routing !== undefined && this.descriptorOf(service)?.subscribe.includes('routes')) {
      this.#options.routes.report(routing)
    }
    const before = this.#statuses.get(service)
    // A process sends its links with every status, so a status alone is of one that has none.
    const status = report.links
      ? { ...(report.status ?? before), links: report.links }
      : report.status
    if (status !== undefined && !isEqual(status, before)) {
      this.#statuses.set(service, status)
      this.#options.statusReports.publish()
    }
    return true
  }

  /**
   * The descriptor of the newest version that this node runs; undefined for a service that has
   * never run.
   */
  descriptorOf(service: string): ServiceDescriptor | undefined {
    const { self, state } = this.#options
    const record = state.records.services.get(service)?.record
    return record && descriptorOn(self, service, record)
  }

  /** Undefined while this node cannot give a complete one. */
  view(service: string): ServiceView | undefined {
    const { self, isAlone, state, statusReports, routes, host, tokens, isKnown } = this.#options
    const descriptor = this.descriptorOf(service)
    const settings = host.reloadedSettings(service)
    if (descriptor === undefined || settings === undefined || !isKnown()) return undefined
    const { subscribe } = descriptor
    const known = subscribe.includes('tokens') ? tokens() : undefined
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
      tokens: known?.filter(({ expiresMs }) => expiresMs === undefined),
      expiringTokens: known?.filter(({ expiresMs }) => expiresMs !== undefined),
      routes: subscribe.includes('routes') ? routes.table() : undefined,
      tls: subscribe.includes('tls') ? host.tls() : undefined,
    }
  }

  #update(watcher: Watcher): void {
    const next = this.view(watcher.service)
    if (next === undefined) {
      this.#job.wake(INCOMPLETE_RETRY_MS)
      return
    }
    const before: Readonly<Record<string, unknown>> = watcher.view ?? {}
    const changed = Object.entries(next).filter(([part, value]) => !isEqual(value, before[part]))
    if (changed.length === 0) return
    watcher.view = { ...before, ...Object.fromEntries(changed) } as ServiceView
    watcher.listener(watcher.view)
  }
}

function isEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b)
}

/** Certificates change without an event. */
const INTERVAL_MS = 1_000

/** While the node reads the settings of a service that has connected. */
const INCOMPLETE_RETRY_MS = 100
