import type { NodeId } from '../../base/ids.ts'
import type { Phase } from './ballot.ts'
import type { StateMachine } from './machine.ts'
import type { SlotNumber } from './slot-number.ts'

export type RabiaOptions = {
  readonly self: NodeId
  /** Cluster name. It is an input to the coin, so that each cluster has a different coin. */
  readonly cluster: string
  /** Id of this process run. It must differ for every start of the node. */
  readonly boot: string
  /**
   * The state machine in its state before slot 1. The replica takes ownership of it. If it has no
   * voters, the replica stays at slot 0 and is passive until it receives a snapshot.
   */
  readonly machine: StateMachine
  /** Nodes, besides the voters, from which a non-voter requests decisions and snapshots. */
  readonly contacts?: readonly NodeId[]
  /**
   * Reports whether the voter with this node's id is this incarnation. If not, the replica does not
   * vote. Called for every new voter set, and defaults to true.
   */
  readonly isSelf?: () => boolean
  readonly limits?: Partial<RabiaLimits>
}

/** A replica's limits. Sizes are command lengths in UTF-16 units. */
export type RabiaLimits = {
  /** Maximum pending requests from local clients. Further requests get the outcome `busy`. */
  readonly requests: number
  readonly requestUnits: number
  /** Maximum requests per batch. A request larger than `batchUnits` gets its own batch. */
  readonly batchRequests: number
  readonly batchUnits: number
  /** Maximum client sessions. It must be the same on all nodes. */
  readonly sessions: number
  /** Number of applied decisions that are retained for lagging members. */
  readonly decisions: number
  readonly decisionUnits: number
}

/** The state of a replica, for operators and tests. */
export type RabiaStatus = {
  /** The slot being decided. All earlier slots are applied. */
  readonly slot: SlotNumber
  readonly phase: Phase
  readonly epoch: number
  readonly digest: string
  /**
   * Whether this node is a voter in the slot. It votes only once `isDiskChecked` is true, which
   * requires enough members to report the last ballot that they received from it (R15).
   */
  readonly isVoter: boolean
  readonly isDiskChecked: boolean
  /** The slot of the durable snapshot, or undefined if there is no snapshot. */
  readonly snapshot: SlotNumber | undefined
  /** The last slot that each other node is known to have applied. */
  readonly applied: ReadonlyMap<NodeId, SlotNumber>
  /** Number of batches waiting for a slot. */
  readonly queued: number
  /** Number of requests waiting for a reply. */
  readonly waiting: number
  /** Number of waiting reads. */
  readonly reads: number
  readonly sessions: number
  /** Number of retained decisions. */
  readonly kept: number
}

/**
 * The default limits. A 64 KiB batch is written and sent in about the time of an fsync. The 16 MiB
 * of waiting requests equal 256 such batches.
 */
export const LIMITS: RabiaLimits = {
  requests: 4_096,
  requestUnits: 16 * 1_024 * 1_024,
  batchRequests: 512,
  batchUnits: 64 * 1_024,
  sessions: 65_536,
  decisions: 4_096,
  decisionUnits: 64 * 1_024 * 1_024,
}
