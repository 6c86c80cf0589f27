import type { NodeId } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import type { Replica, ReplicaMessage, Role } from '../replica/index.ts'

/** The state of a node's replicas, and counters since the node started. */
export type ReplicaHealth = {
  /** Number of partitions that this node serves as the primary. */
  readonly led: number
  /** Number of partitions that this node is taking over. */
  readonly takingOver: number
  /** Local replicas that are known to be behind. */
  readonly behind: number
  /**
   * For each other node, the number of partitions led by this node in which that node has been
   * missing writes for more than a second.
   */
  readonly lagging: ReadonlyMap<NodeId, number>
  /** Partitions that this node has taken over. */
  readonly takeovers: number
  /** Reads that a local primary was asked to confirm. */
  readonly reads: number
  /** Requests from an earlier epoch that this node has rejected. */
  readonly fenced: number
  /**
   * Requests that a local replica has failed as unavailable or with an unknown outcome, usually
   * because too few replicas responded.
   */
  readonly quorumRefusals: number
}

export class HealthCounts {
  #takeovers = 0
  #fenced = 0
  #quorumRefusals = 0
  #reads = 0

  countRead(): void {
    this.#reads++
  }

  countMessage({ kind }: ReplicaMessage): void {
    if (kind === 'fenced') this.#fenced++
  }

  countReply(result: Result<unknown, { readonly kind: string }>): void {
    if (result.ok) return
    const { kind } = result.error
    if (kind === 'unavailable' || kind === 'outcome-unknown') this.#quorumRefusals++
  }

  countRoleChange(before: Role, after: Role): void {
    if (before === 'taking-over' && after === 'primary') this.#takeovers++
  }

  health(replicas: Iterable<ReplicaWithRole | undefined>): ReplicaHealth {
    const lagging = new Map<NodeId, number>()
    let led = 0
    let takingOver = 0
    let behind = 0
    for (const hosted of replicas) {
      if (hosted === undefined) continue
      const { replica, role } = hosted
      const { isComplete, isFetching } = replica.status()
      if (role === 'primary') led++
      if (role === 'taking-over') takingOver++
      if (!isComplete || isFetching) behind++
      for (const node of replica.lagging()) lagging.set(node, (lagging.get(node) ?? 0) + 1)
    }
    return {
      led,
      takingOver,
      behind,
      lagging,
      takeovers: this.#takeovers,
      reads: this.#reads,
      fenced: this.#fenced,
      quorumRefusals: this.#quorumRefusals,
    }
  }
}

type ReplicaWithRole = { readonly replica: Replica; readonly role: Role }
