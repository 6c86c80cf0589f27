import type { NodeId } from '../../base/ids.ts'
import type { Phase } from './ballot.ts'
import type { StateMachine } from './machine.ts'
import type { SlotNumber } from './slot-number.ts'

export type RabiaOptions = {
  readonly self: NodeId
  /** Part of the coin, so that clusters have different ones. */
  readonly cluster: string
  /** Never the same for two starts of this node. */
  readonly boot: string
  /**
   * The state machine before slot 1, owned by this replica from now on. Without a voter set the
   * replica is at slot 0 and takes part in nothing until it gets a snapshot.
   */
  readonly machine: StateMachine
  /** Nodes that a replica without a vote asks for decisions and snapshots, besides the voters. */
  readonly contacts?: readonly NodeId[]
  /**
   * Whether the voter with this node's name is this incarnation; true if absent. Asked for every
   * voter set. Otherwise the replica does not vote.
   */
  readonly isSelf?: () => boolean
  readonly limits?: Partial<RabiaLimits>
}

/** Sizes are in UTF-16 units of the commands. `sessions` must be the same on all nodes. */
export type RabiaLimits = {
  /** Requests accepted from local clients and not yet answered; more are answered `busy`. */
  readonly requests: number
  readonly requestUnits: number
  /** Requests in one batch. One that is larger than `batchUnits` has a batch of its own. */
  readonly batchRequests: number
  readonly batchUnits: number
  /** Client sessions remembered. */
  readonly sessions: number
  /** Applied decisions kept for laggards. */
  readonly decisions: number
  readonly decisionUnits: number
}

/** The state of a replica, for operators and tests. */
export type RabiaStatus = {
  /** The slot being decided; everything before it is applied. */
  readonly slot: SlotNumber
  readonly phase: Phase
  readonly epoch: number
  readonly digest: string
  /**
   * Whether this node votes in the slot, once enough members have reported what they heard from it
   * before (`isDiskChecked`).
   */
  readonly isVoter: boolean
  readonly isDiskChecked: boolean
  /** The slot of the durable snapshot; undefined without one. */
  readonly snapshot: SlotNumber | undefined
  /** The last slot that other nodes are known to have applied. */
  readonly applied: ReadonlyMap<NodeId, SlotNumber>
  /**
   * Batches waiting for a slot, requests waiting for an answer, reads waiting, sessions and
   * decisions kept.
   */
  readonly queued: number
  readonly waiting: number
  readonly reads: number
  readonly sessions: number
  readonly kept: number
}

/**
 * The default limits. A batch of 64 KiB is written and sent in about the time of an fsync; 16 MiB
 * of waiting requests are 256 of them.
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
