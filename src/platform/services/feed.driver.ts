import type { NodeId } from '../../base/ids.ts'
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
import { clientsOf, peerSecretOf } from './service-view.ts'

export type ServiceFeedOptions = {
  readonly self: NodeId
  readonly isAlone: boolean
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly routes: RouteTables
  readonly host: ServiceHost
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
  /** What the views were last computed from, compared by identity. */
  #inputs: readonly unknown[] = []
  #timer: NodeJS.Timeout | undefined

  constructor(options: ServiceFeedOptions) {
    this.#options = options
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
    this.#timer ??= setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
    this.#update(watcher)
    return () => {
      this.#watchers.delete(watcher)
      if (this.#watchers.size > 0) return
      clearInterval(this.#timer)
      this.#timer = undefined
    }
  }

  /** Takes what a process has sent. Returns false when that is no report. */
  report(service: string, given: unknown): boolean {
    const report = readServiceReport(given)
    if (report === undefined) return false
    const { status, routing } = report
    if (routing !== undefined && this.descriptorOf(service)?.subscribe.includes('routes')) {
      this.#options.routes.report(routing)
    }
    if (status !== undefined && !isEqual(status, this.#statuses.get(service))) {
      this.#statuses.set(service, status)
      this.#options.statusReports.publish()
    }
    return true
  }

  /** Of the newest version that this node runs; undefined for a service that has never run. */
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
      settings,
      blueprints: clientsOf(service, descriptor, state.records),
      placement: state.records.placements.get(service)?.record,
      tokens: known?.filter(({ expiresMs }) => expiresMs === undefined),
      expiringTokens: known?.filter(({ expiresMs }) => expiresMs !== undefined),
      routes: subscribe.includes('routes') ? routes.table() : undefined,
      tls: subscribe.includes('tls') ? host.tls() : undefined,
    }
  }

  #poll(): void {
    const { members, state, statusReports, tokens } = this.#options
    const states = members.status().members.map(({ id, state }) => `${id} ${state}`)
    // Certificates change without an event.
    const second = Math.floor(performance.now() / 1_000)
    const inputs = [state.records, statusReports.reports, tokens(), states.join(), second]
    const hasChanged = inputs.some((input, at) => input !== this.#inputs[at])
    this.#inputs = inputs
    for (const watcher of this.#watchers) {
      if (hasChanged || watcher.view === undefined) this.#update(watcher)
    }
  }

  #update(watcher: Watcher): void {
    const next = this.view(watcher.service)
    if (next === undefined) return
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

/** The longest that a router goes on sending requests to an instance that has left. */
const POLL_INTERVAL_MS = 50
