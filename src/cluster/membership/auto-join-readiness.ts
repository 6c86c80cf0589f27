import type { ClusterStatus } from './admin.ts'

export type AutoJoinReadinessOptions = {
  readonly isAutoJoin: boolean
  /** Whether the node was a member when this process began. */
  readonly hasJoined: boolean
  readonly isMember: () => boolean
  readonly isDraining: () => boolean
  readonly status: () => Pick<ClusterStatus, 'partitions'>
}

/**
 * Why a node with `auto_join` does not call itself ready, although it serves. Whoever runs such
 * nodes, as Kubernetes does, acts on their readiness alone.
 */
export class AutoJoinReadiness {
  readonly #options: AutoJoinReadinessOptions
  #isNewcomer: boolean

  constructor(options: AutoJoinReadinessOptions) {
    this.#options = options
    this.#isNewcomer = options.isAutoJoin && !options.hasJoined
  }

  /** A ready newcomer would permit the stop of a node that may still have the only copies. */
  newcomerReason(): string | undefined {
    const { isMember, status } = this.#options
    this.#isNewcomer &&= !isMember() || status().partitions?.underReplicated !== 0
    if (!this.#isNewcomer) return undefined
    return 'has joined and is waiting until all partitions are fully replicated'
  }

  /** A removed node can serve nothing, and load balancers would notice only seconds later. */
  drainReason(): string | undefined {
    const { isAutoJoin, isDraining } = this.#options
    return isAutoJoin && isDraining() ? 'is being drained' : undefined
  }
}
