import type { MonotonicClock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { ServiceStatus } from '../../slice/service/index.ts'
import type { Host } from '../blueprint/index.ts'
import { parseInstanceId } from '../data/directories.ts'
import type { NodeStatuses } from '../scheduler/scheduler.ts'
import type { PlatformPeers } from '../state/peers.driver.ts'
import type { HostReport, InstanceReport, NodeReport } from '../state/report.ts'
import { LEASE_MS } from './workloads.ts'

export type StatusReportsOptions = {
  readonly members: Pick<ClusterAdmin, 'status' | 'downMs'>
  readonly peers: PlatformPeers
  /** Returns this node's current report. */
  readonly report: () => NodeReport
  /**
   * Reports whether this node is still reconnecting to its runner. A report would then miss the
   * instances that survived the restart.
   */
  readonly isResuming?: () => boolean
  /** Detects the installed Java versions. Detection runs only when it is needed. */
  readonly findJavas: () => Promise<void>
  /** Called after this node has published a changed report, or received a published report. */
  readonly changed: () => void
  readonly clock?: MonotonicClock
}

/** The state of all instances of the cluster, from the latest report of each node. */
export class StatusReports {
  readonly #options: StatusReportsOptions
  readonly #clock: MonotonicClock
  readonly #reports = new Map<NodeId, NodeReport>()
  /** Time since which each member has been down, by this process's clock. */
  readonly #downSinceMs = new Map<NodeId, number>()
  /** Every node that has been a member or had instances since this process started. */
  readonly #knownNodes = new Set<NodeId>()
  /** Time at which this process first noticed that a node is not a member. */
  readonly #removedSinceMs = new Map<NodeId, number>()
  #cachedReports: readonly NodeReport[] | undefined
  #publishedJson = ''
  #restarting: () => string | undefined = () => undefined

  constructor(options: StatusReportsOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
  }

  /**
   * Registers a callback that returns the node that an administrator is restarting, until that node
   * is ready again.
   */
  useRestarts(restarting: () => string | undefined): void {
    this.#restarting = restarting
  }

  /**
   * Returns the node that is in a planned restart, unless it has been down for `LEASE_MS` or
   * longer.
   */
  restartingNode(): NodeId | undefined {
    const restartingId = this.#restarting()
    if (restartingId === undefined) return undefined
    return this.hosts().find(({ id, downMs }) => id === restartingId && downMs < LEASE_MS)?.id
  }

  /** Sends this node's report to the other nodes if it has changed. */
  publish(): void {
    if (this.#options.isResuming?.()) return
    const report = this.#options.report()
    this.#store(report)
    const text = JSON.stringify(report)
    if (text === this.#publishedJson) return
    this.#publishedJson = text
    for (const id of this.#otherLiveNodes())
      void this.#options.peers.ask(id, { kind: 'report', report })
    this.#options.changed()
  }

  /**
   * Restarts the downtime of a node that is marked down but has sent a heartbeat. This delays the
   * takeover of its instances.
   */
  noteHeartbeat(id: NodeId): void {
    if (this.#downSinceMs.has(id)) this.#downSinceMs.set(id, this.#clock.nowMs())
  }

  /**
   * Records that a node has instances. It then counts as a host, even if it was removed from the
   * cluster before this process started.
   */
  noteAssigned(id: NodeId): void {
    this.#knownNodes.add(id)
  }

  receive(report: NodeReport): void {
    this.#store(report)
    this.#options.changed()
  }

  /**
   * Requests a report from every node that is up. Resolves when each node has responded or timed
   * out.
   */
  async ask(): Promise<void> {
    await this.#options.findJavas()
    this.publish()
    const responses = this.#otherLiveNodes().map((id) =>
      this.#options.peers.ask<NodeReport>(id, { kind: 'tell' }),
    )
    for (const response of await Promise.all(responses)) {
      if (response.ok) this.#store(response.value)
    }
  }

  /**
   * The latest report of each node, including nodes that are down. The array keeps its identity
   * until the next report is stored.
   */
  get reports(): readonly NodeReport[] {
    this.#cachedReports ??= [...this.#reports.values()]
    return this.#cachedReports
  }

  #store(report: NodeReport): void {
    // A restarted node reports before its surviving router has reconnected, so keep the previous
    // router status.
    const router = report.host.router ?? this.hostReport(report.node)?.router
    this.#reports.set(report.node, { ...report, host: { ...report.host, router } })
    this.#cachedReports = undefined
  }

  /** Returns all reported instances, each with its node and whether that node is up. */
  instances(): readonly (InstanceReport & { readonly node: NodeId; readonly isNodeUp: boolean })[] {
    const upHosts = this.hosts().filter(({ downMs }) => downMs === 0)
    const upNodes = new Set(upHosts.map(({ id }) => id))
    return [...this.#reports.values()].flatMap(({ node, instances }) =>
      instances.map((instance) => ({ ...instance, node, isNodeUp: upNodes.has(node) })),
    )
  }

  /** Reports whether `node` is a member that is neither down nor suspected. */
  isReachable(node: NodeId): boolean {
    const { members } = this.#options.members.status()
    return members.some(({ id, state }) => id === node && state !== 'down' && state !== 'suspected')
  }

  hostReport(id: NodeId): HostReport | undefined {
    return this.#reports.get(id)?.host
  }

  /** Returns the digests of an instance's registered routes, or undefined if they are unknown. */
  routesOf(node: NodeId, instance: string): readonly string[] | undefined {
    return this.#reports.get(node)?.routes?.[instance]
  }

  /** Returns the latest status that a service has reported on the given node. */
  serviceStatus(id: NodeId, service: string): ServiceStatus | undefined {
    const services = this.hostReport(id)?.services ?? {}
    return Object.hasOwn(services, service) ? services[service] : undefined
  }

  /**
   * Returns all members as hosts, plus removed members, which may still be running instances. A
   * host that has not reported has no memory available.
   */
  hosts(): readonly Host[] {
    const nowMs = this.#clock.nowMs()
    const { members } = this.#options.members.status()
    for (const { id } of members) {
      this.#knownNodes.add(id)
      this.#removedSinceMs.delete(id)
    }
    const removed = [...this.#knownNodes]
      .filter((id) => !members.some((member) => member.id === id))
      .map((id) => ({ id, state: 'down' as const, vitals: undefined, isDraining: false }))
    return [...members, ...removed].map(({ id, state, vitals, isDraining = false }) => {
      if (state !== 'down') this.#downSinceMs.delete(id)
      else this.#noteDown(id, nowMs)
      const hostReport = this.#reports.get(id)?.host
      const downSinceMs = this.#downSinceMs.get(id)
      return {
        id,
        zone: hostReport?.zone,
        // 0 means that the host is up, so a host that is down has at least 1.
        downMs: downSinceMs === undefined ? 0 : Math.max(1, nowMs - downSinceMs),
        isReserved: state === 'leaving' || vitals?.isFull === true,
        isDraining,
        memoryBytes: hostReport?.memoryBytes ?? 0,
        javas: hostReport?.javas ?? [],
        runningJavas: hostReport?.runningJavas,
      }
    })
  }

  /**
   * Updates the time since which a member counts as down. The member may have come back and renewed
   * its lease since the last call, or while this node was stalled. So this counts only the downtime
   * that the failure detector has observed, or the time since the member's removal.
   */
  #noteDown(id: NodeId, nowMs: number): void {
    const observedMs = this.#options.members.downMs(id) ?? this.#removedMs(id, nowMs)
    const recordedSinceMs = this.#downSinceMs.get(id) ?? nowMs
    const observedSinceMs = nowMs - observedMs
    this.#downSinceMs.set(id, Math.max(recordedSinceMs, observedSinceMs))
  }

  /** Returns how long the node has not been a member. The first call starts the count. */

  #removedMs(id: NodeId, nowMs: number): number {
    const sinceMs = this.#removedSinceMs.get(id) ?? nowMs
    this.#removedSinceMs.set(id, sinceMs)
    return nowMs - sinceMs
  }

  /** Returns warnings for administrators about members whose instances have no separate OS users. */
  notes(): readonly string[] {
    const nodes = this.#options.members.status().members.map(({ id }) => id)
    const reasonOf = (id: NodeId) => this.hostReport(id)?.withoutUsers
    const reasons = new Set(nodes.flatMap((id) => reasonOf(id) ?? []))
    return [...reasons].map((reason) => {
      const nodeNames = nodes.filter((id) => reasonOf(id) === reason).join(', ')
      return `on ${nodeNames} all applications run as the node's own user (${reason}): each application can read the keys and data of the node and of the other applications`
    })
  }

  /** Returns why only administrators may release code, or undefined if `release` tokens may too. */
  async whyNoReleaseTokens(): Promise<string | undefined> {
    await this.ask()
    const { members } = this.#options.members.status()
    const refusing = members.find(({ id }) => this.hostReport(id)?.refusesReleaseTokens)?.id
    if (refusing === undefined) return undefined
    return `${refusing} cannot isolate applications (${this.hostReport(refusing)?.withoutUsers}), so a release token could become an administrator through the code that it releases`
  }

  /** Returns the instances that still run as the user of a node that isolates new instances. */
  exposedInstances() {
    return this.instances().flatMap(({ node, id, blueprint, isNodeUp }) => {
      if (!isNodeUp || !this.hostReport(node)?.exposed?.includes(id)) return []
      return { node, id, blueprint: parseInstanceId(id) && blueprint }
    })
  }

  nodes(): ReadonlyMap<NodeId, NodeStatuses> {
    return new Map(
      [...this.#reports].map(([id, { seen, instances }]) => [
        id,
        {
          seen: new Map(Object.entries(seen)),
          statuses: new Map(instances.map((instance) => [instance.id, instance])),
        },
      ]),
    )
  }

  #otherLiveNodes(): NodeId[] {
    const { self, members } = this.#options.members.status()
    return members.filter(({ id, state }) => id !== self && state !== 'down').map(({ id }) => id)
  }
}
