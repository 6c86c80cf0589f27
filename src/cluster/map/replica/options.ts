import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import type { Consistency } from '../quorum.ts'
import type { ReplicaBounds } from './bound.ts'
import type { ClientReply } from './effect.ts'
import type { RetainedRecord } from './history.ts'
import type { Log } from './log.ts'
import type { AppendedWrite, ReplicaMessage } from './message.ts'
import type { View } from './view.ts'

/** A replica's options, which are fixed while it is open. */
export type ReplicaOptions = {
  readonly partition: PartitionId
  readonly self: NodeId
  /** Reads a value from the engine. */
  readonly view: View
  /** Defaults to 'strong'. */
  readonly consistency?: Consistency
  /**
   * Whether this node has had the same disk since its partitions were created. If so, an empty
   * replica means that there never was any data.
   */
  readonly isFirstDisk?: boolean
  /**
   * Start of the request numbers. Must differ from all numbers used before a restart, so that no
   * old response matches a new request.
   */
  readonly requestNumberStart?: number
  readonly bounds?: ReplicaBounds
}

/** A primary's options, which are fixed for its epoch. */
export type PrimaryOptions = {
  readonly partition: PartitionId
  readonly epoch: number
  /** The other replicas. */
  readonly others: readonly NodeId[]
  /** Learners receive every write, but do not count towards any quorum. */
  readonly learners: readonly NodeId[]
  readonly writeQuorum: number
  readonly readQuorum: number
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  readonly nextRequestNumber: () => number
  readonly host: PrimaryHost
}

type PrimaryHost = {
  /** Appends the write to the log and persists it. */
  order(
    write: RetainedRecord,
    record: Uint8Array,
    entries: readonly EngineOperation[],
    append: AppendedWrite | undefined,
  ): void
  send(to: NodeId, message: ReplicaMessage): void
  reply(response: ClientReply): void
  /** Called when the primary starts serving clients. */
  serving(epoch: number): void
}
