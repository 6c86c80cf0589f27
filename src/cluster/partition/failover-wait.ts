/**
 * Time that a request waits for a primary or for enough replicas. It covers a failover, a restart
 * and the handover of a slow disk, and stays below the 30 seconds after which Gradle and the
 * manual's load balancer retry.
 */
export const FAILOVER_WAIT_MS = 20_000

/**
 * Time that a request waits while this node has no quorum. No failover helps such a node, so a
 * load balancer should soon get the chance to try another node.
 */
const NO_QUORUM_WAIT_MS = 5_000

/** The deadline of one request. It is earlier while this node has no quorum. */
export class FailoverWait {
  readonly #deadlineMs: number
  #noQuorumDeadlineMs = Number.POSITIVE_INFINITY

  constructor(nowMs: number, waitMs: number) {
    this.#deadlineMs = nowMs + waitMs
  }

  remainingMs(nowMs: number): number {
    return Math.min(this.#deadlineMs, this.#noQuorumDeadlineMs) - nowMs
  }

  /** Records whether this node has a quorum. Call it after each failed attempt. */
  observe(nowMs: number, hasQuorum: boolean): void {
    this.#noQuorumDeadlineMs = hasQuorum
      ? Number.POSITIVE_INFINITY
      : Math.min(this.#noQuorumDeadlineMs, nowMs + NO_QUORUM_WAIT_MS)
  }
}
