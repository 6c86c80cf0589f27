import type { HostedSlices } from '../bootstrap/hosted-slices.driver.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'

/** Decides whether the node is ready for requests. */
export class NodeReadiness {
  /** Whether the node has begun to stop. */
  isStopping = false
  /** Whether the node started without a quorum and has not read the current state yet. */
  isOutdated = false
  /**
   * Whether the versions that the slices run are stored. Until then, a crash would count as a failed
   * start of a new version.
   */
  areVersionsStored = false
  /** Whether the node is about to create the admin token, without which nobody can use it. */
  awaitsAdminToken = false
  readonly #cluster: Cluster
  readonly #slices: HostedSlices

  constructor(cluster: Cluster, slices: HostedSlices) {
    this.#cluster = cluster
    this.#slices = slices
  }

  get isReady(): boolean {
    return this.notReadyReason() === undefined
  }

  /** Returns why the node is not ready, or undefined if it is ready. */
  notReadyReason(): string | undefined {
    const cluster = this.#cluster
    if (this.isStopping) return 'the node is stopping'
    if (cluster.disk.isStalled) {
      return 'the disk of this node has stalled: fsync calls or reads are not completing'
    }
    const reason =
      cluster.unavailableReason() ??
      cluster.barrierReason() ??
      cluster.catchUpReason() ??
      this.#slices.notReadyReason()
    if (reason !== undefined) return reason
    if (this.isOutdated || cluster.lease.hasFailed) return 'catching up with the other nodes'
    if (!this.areVersionsStored) return 'the node is starting its services'
    if (this.awaitsAdminToken) return 'the node is creating the admin token'
    return cluster.readiness.newcomerReason()
  }

  /**
   * Returns why a load balancer should not send requests to the node. Being drained is also such a
   * reason, although other members still count a draining node as ready.
   */
  probeFailureReason(): string | undefined {
    return this.notReadyReason() ?? this.#cluster.readiness.drainReason()
  }
}
