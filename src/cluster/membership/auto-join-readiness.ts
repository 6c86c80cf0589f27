import type { ClusterStatus } from './admin.ts'

export type AutoJoinReadinessOptions = {
  readonly isAutoJoin: boolean
  /** Whether the node was a member when this process started. */
  readonly hasJoined: boolean
  readonly isMember: () => boolean
  readonly isDraining: () => boolean
  readonly status: () => Pick<ClusterStatus, 'partitions'>
}

/**
 * Additional reasons why a node with `auto_join` reports not ready although it serves requests.
 * Orchestrators such as Kubernetes act on readiness alone.
 */
export class AutoJoinReadiness {
  readonly #options: AutoJoinReadinessOptions
  #isNewcomer: boolean

  constructor(options: AutoJoinReadinessOptions) {
    this.#options = options
    this.#isNewcomer = options.isAutoJoin && !options.hasJoined
  }

  /**
   * Returns a reason until a new member sees all partitions fully replicated. If it were ready
   * earlier, the orchestrator could stop a node that still has the only copies.
   */
  newcomerReason(): string | undefined {
    const { isMember, status } = this.#options
    if (!this.#isNewcomer) return undefined
    if (isMember() && status().partitions?.underReplicated === 0) {
      this.#isNewcomer = false
      return undefined
    }
    return 'has joined and is waiting until all partitions are fully replicated'
  }

  /**
   * Returns a reason while the node is being drained. Once removed it cannot serve, and load
   * balancers would take seconds to notice.
   */
  drainReason(): string | undefined {
    const { isAutoJoin, isDraining } = this.#options
    return isAutoJoin && isDraining() ? 'is being drained' : undefined
  }
}
