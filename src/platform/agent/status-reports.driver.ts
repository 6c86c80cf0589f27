import type { MonotonicClock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { releasedStatusOf } from '../../compat/index.ts'
import type { ServiceStatus } from '../../slice/service/index.ts'
import type { Host } from '../blueprint/index.ts'
import type { NodeStatuses } from '../scheduler/scheduler.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import type { HostReport, InstanceReport, NodeReport } from '../state/report.ts'
import { LEASE_MS } from './tasks.ts'

export type StatusReportsOptions = {
  readonly members: Pick<ClusterAdmin, 'status' | 'downMs'>
  readonly peers: PlatformPeers
  readonly isKnownByAll: (feature: 'instances') => boolean
  /** This node's own. */
  readonly report: () => NodeReport
  /** While true, a report would lack the instances that have outlived a restart of this node. */
  readonly isResuming?: () => boolean
  /**
   * Resolves when this node knows which versions of Java it has, which is checked only when needed.
   */
  readonly findJavas: () => Promise<void>
  /** Called after each new report. */
  readonly changed: () => void
  readonly clock?: MonotonicClock
}

/** The state of all instances of the cluster, from the latest report of each node. */
export class StatusReports {
  readonly #options: StatusReportsOptions
  readonly #clock: MonotonicClock
  readonly #reports = new Map<NodeId, NodeReport>()
  /** Since when a member is not up, by this process's clock. */
  readonly #downSince = new Map<NodeId, number>()
  /** Every node that was a member, or had instances, since this process has started. */
  readonly #known = new Set<NodeId>()
  /** When this process first found that a node is no member. */
  readonly #removedSince = new Map<NodeId, number>()
  #latest: readonly NodeReport[] | undefined
  #published = ''
  #restarting: () => string | undefined = () => undefined

  constructor(options: StatusReportsOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
  }

  /** `restarting` names the node that an administrator has asked to restart, until it is ready. */
  useRestarts(restarting: () => string | undefined): void {
    this.#restarting = restarting
  }

  /** The node that restarts by plan, for as long as its instances go on without it. */
  restartingNode(): NodeId | undefined {
    const asked = this.#restarting()
    if (asked === undefined) return undefined
    return this.hosts().find(({ id, downMs }) => id === asked && downMs < LEASE_MS)?.id
  }

  /** Sends this node's report to the others, if it has changed. */
  publish(): void {
    if (this.#options.isResuming?.()) return
    const report = this.#options.report()
    this.#keep(report)
    const text = JSON.stringify(report)
    // No blueprint exists until all nodes support `instances`. The report stays unsent until then.
    if (text === this.#published || !this.#options.isKnownByAll('instances')) return
    this.#published = text
    for (const id of this.#others()) void this.#options.peers.ask(id, { kind: 'report', report })
    this.#options.changed()
  }

  /** A node marked down sent a heartbeat: restart its takeover timer. */
  noteHeartbeat(id: NodeId): void {
    if (this.#downSince.has(id)) this.#downSince.set(id, this.#clock.nowMs())
  }

  /** A node with instances is a host, even if it was removed before this process started. */
  noteAssigned(id: NodeId): void {
    this.#known.add(id)
  }

  heard(report: NodeReport): void {
    this.#keep(report)
    this.#options.changed()
  }

  /** Asks all nodes that are up. Resolves when each has answered or taken too long. */
  async ask(): Promise<void> {
    await this.#options.findJavas()
    this.publish()
    const answers = this.#others().map((id) =>
      this.#options.peers.ask<NodeReport>(id, { kind: 'tell' }),
    )
    for (const answer of await Promise.all(answers)) {
      if (answer.ok) this.#keep(answer.value)
    }
  }

  /**
   * The latest report of each node: another array whenever one has come, and whether the node is up
   * or not.
   */
  get reports(): readonly NodeReport[] {
    this.#latest ??= [...this.#reports.values()]
    return this.#latest
  }

  #keep(report: NodeReport): void {
    // After a restart a node reports before its router, which has kept running, has reconnected.
    const router = report.host.router ?? this.hostReport(report.node)?.router
    this.#reports.set(report.node, { ...report, host: { ...report.host, router } })
    this.#latest = undefined
  }

  /** All reported instances, with whether their node is up. */
  instances(): readonly (InstanceReport & { readonly node: NodeId; readonly isNodeUp: boolean })[] {
    const up = new Set(this.hosts().flatMap(({ id, downMs }) => (downMs === 0 ? id : [])))
    return [...this.#reports.values()].flatMap(({ node, instances }) =>
      instances.map((instance) => ({ ...instance, node, isNodeUp: up.has(node) })),
    )
  }

  /** Whether it is a member with which this node has contact. */
  isReached(node: NodeId): boolean {
    const { members } = this.#options.members.status()
    return members.some(({ id, state }) => id === node && state !== 'down' && state !== 'suspected')
  }

  hostReport(id: NodeId): HostReport | undefined {
    return this.#reports.get(id)?.host
  }

  /** What the process of a service on that node has reported last. */
  serviceStatus(id: NodeId, service: string): ServiceStatus | undefined {
    const host = this.hostReport(id)
    if (host?.services === undefined) return host && releasedStatusOf(service, host)
    return Object.hasOwn(host.services, service) ? host.services[service] : undefined
  }

  /**
   * All members as hosts, and those that were removed a moment ago: they may still run something. A
   * host without a report has no room.
   */
  hosts(): readonly Host[] {
    const now = this.#clock.nowMs()
    const { members } = this.#options.members.status()
    for (const { id } of members) {
      this.#known.add(id)
      this.#removedSince.delete(id)
    }
    const removed = [...this.#known]
      .filter((id) => !members.some((member) => member.id === id))
      .map((id) => ({ id, state: 'down' as const, vitals: undefined, isDraining: false }))
    return [...members, ...removed].map(({ id, state, vitals, isDraining = false }) => {
      if (state !== 'down') this.#downSince.delete(id)
      else this.#noteDown(id, now)
      const published = this.#reports.get(id)?.host
      const since = this.#downSince.get(id)
      return {
        id,
        zone: published?.zone,
        downMs: since === undefined ? 0 : Math.max(1, now - since),
        isReserved: state === 'leaving' || vitals?.isFull === true,
        isDraining,
        memoryBytes: published?.memoryBytes ?? 0,
        javas: published?.javas ?? [],
      }
    })
  }

  /**
   * The member may have been up since the last call, or during a stall of this node, and renewed
   * its lease. So only the time counts for which the failure detector has seen it down, or
   * the time since its removal.
   */
  #noteDown(id: NodeId, nowMs: number): void {
    const observedMs = this.#options.members.downMs(id) ?? this.#removedMs(id, nowMs)
    this.#downSince.set(id, Math.max(this.#downSince.get(id) ?? nowMs, nowMs - observedMs))
  }

  #removedMs(id: NodeId, nowMs: number): number {
    const sinceMs = this.#removedSince.get(id) ?? nowMs
    this.#removedSince.set(id, sinceMs)
    return nowMs - sinceMs
  }

  /** Warnings for administrators. */
  notes(): readonly string[] {
    const nodes = this.hosts().map(({ id }) => id)
    const reasonOf = (id: NodeId) => this.hostReport(id)?.withoutUsers
    const reasons = new Set(nodes.flatMap((id) => reasonOf(id) ?? []))
    return [...reasons].map((reason) => {
      const where = nodes.filter((id) => reasonOf(id) === reason).join(', ')
      return `on ${where} all applications run as the node's own user (${reason}): each application can read the data of the node and of the other applications`
    })
  }

  nodes(): ReadonlyMap<NodeId, NodeStatuses> {
    return new Map(
      [...this.#reports].map(([id, { seen, instances }]) => [
        id,
        {
          seen: new Map(Object.entries(seen)),
          statuses: new Map(instances.map((it) => [it.id, it])),
        },
      ]),
    )
  }

  #others(): NodeId[] {
    const { self, members } = this.#options.members.status()
    return members.flatMap(({ id, state }) => (id !== self && state !== 'down' ? id : []))
  }
}
