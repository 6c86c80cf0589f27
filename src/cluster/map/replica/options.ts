import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import type { Consistency } from '../quorum.ts'
import type { ReplicaBounds } from './bound.ts'
import type { ClientReply } from './effect.ts'
import type { Retained } from './history.ts'
import type { Log } from './log.ts'
import type { AppendedWrite, ReplicaMessage } from './message.ts'
import type { View } from './view.ts'

/** Fixed for the life of the process. */
export type ReplicaOptions = {
  readonly partition: PartitionId
  readonly self: NodeId
  /** The engine's `get`. */
  readonly view: View
  /** 'strong' if absent. */
  readonly consistency?: Consistency
  /**
   * Whether this node's disk is as old as its partitions, so that an empty replica means that there
   * never was data.
   */
  readonly isFirstDisk?: boolean
  /**
   * Greater than any number in a request from before the restart, so that no old answer matches a
   * new request.
   */
  readonly turnFirst?: number
  /** Whether all nodes answer `compare`; always if absent. */
  readonly canCompare?: (() => boolean) | undefined
  readonly bounds?: ReplicaBounds
}

/** Fixed for the epoch. */
export type PrimaryOptions = {
  readonly partition: PartitionId
  readonly epoch: number
  /** The replicas besides this one. */
  readonly others: readonly NodeId[]
  /** Learners get every write, and count in no quorum. */
  readonly learners: readonly NodeId[]
  readonly writeQuorum: number
  readonly readQuorum: number
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  readonly nextTurn: () => number
  readonly host: PrimaryHost
}

type PrimaryHost = {
  /** Orders the write in the log and persists it. */
  order(
    write: Retained,
    record: Uint8Array,
    entries: readonly EngineOperation[],
    append: AppendedWrite | undefined,
  ): void
  send(to: NodeId, message: ReplicaMessage): void
  reply(answer: ClientReply): void
  /** From here on it serves. */
  serving(epoch: number): void
}
