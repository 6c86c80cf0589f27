import type { Cluster } from '../cluster/cluster.driver.ts'

/**
 * Poll interval for conditions that change without notification: timeouts and closed connections.
 */
const RECHECK_MS = 250

/** Waits for states of the cluster. Every wait returns early when the node stops. */
export class ClusterWait {
  readonly #cluster: Cluster
  #isStopped = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Reports whether the control state can be read and written. */
  get isAvailable(): boolean {
    return this.#cluster.unavailableReason() === undefined
  }

  async until(condition: () => boolean): Promise<void> {
    while (!this.#isStopped && !condition()) await this.#cluster.progress.next(RECHECK_MS)
  }

  untilAvailable(): Promise<void> {
    return this.until(() => this.isAvailable)
  }

  stop(): void {
    this.#isStopped = true
    this.#cluster.progress.notify()
  }
}
