import type { ClusterStatus } from './admin.ts'

export type MemberReadinessOptions = {
  readonly isAutoJoin: boolean
  /** Whether the node was a member when this process started. */
  readonly hasJoined: boolean
  readonly isMember: () => boolean
  readonly isDraining: () => boolean
  readonly status: () => Pick<ClusterStatus, 'partitions'>
}

/**
 * Additional reasons why a node reports not ready although it serves requests. Load balancers and
 * orchestrators such as Kubernetes act on readiness alone.
 */
export class MemberReadiness {
  readonly #options: MemberReadinessOptions
  #isNewcomer: boolean

  constructor(options: MemberReadinessOptions) {
    this.#options = options
    this.#isNewcomer = options.isAutoJoin && !options.hasJoined
  }

  /**
   * Returns a reason until a new member with `auto_join` sees all partitions fully replicated. If it
   * were ready earlier, the orchestrator could stop a node that still has the only copies.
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
    return this.#options.isDraining() ? 'is being drained' : undefined
  }
}
