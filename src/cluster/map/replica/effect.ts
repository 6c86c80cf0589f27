import type { NodeId, RequestId } from '../../../base/ids.ts'
import type {
  Conflict,
  MapOperation,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
} from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import type { EngineEntry, EngineOperation, EngineRange } from '../../../storage/index.ts'
import type { ReplicaMessage } from './message.ts'

/** The partition's row in the partition table. */
export type Placement = {
  readonly epoch: number
  readonly primary: NodeId
  readonly replicas: readonly NodeId[]
  /** Learners get every write, and count in no quorum. */
  readonly learners?: readonly NodeId[] | undefined
  /**
   * The node that had the data when the set first grew. An empty replica on another node proves
   * nothing until it has fetched the data. Absent when the partition began empty everywhere.
   */
  readonly origin?: NodeId | undefined
}

/** A write of `MapSpace`, its limits checked. */
export type MapWrite = {
  readonly space: string
  readonly partitionKey: string
  readonly operations: readonly MapOperation[]
  readonly requestId: RequestId
  /**
   * A version that the partition had before the first attempt to make this write; all attempts name
   * the same. The write is made only while the records after that version are kept, since these
   * show whether an earlier attempt was made. Absent when there is only one attempt.
   */
  readonly since?: Version
}

/** The target of a read: one entry, or without `sortKey` all of the partition key. */
export type MapRead = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey?: string
}

/** The read of all entries of the partition. No space has this name. */
export const WHOLE_PARTITION: MapRead = { space: '*', partitionKey: '' }

/**
 * `client` names the receiver of the reply. `persisted` and `refused` answer a `persist`, in order;
 * after `refused`, later ones are dropped and get no answer of their own.
 *
 * A read has three steps: this input; then, before any other input, reading the engine; and
 * returning the result when the reply is ok.
 */
export type ReplicaInput =
  | { readonly kind: 'write'; readonly write: MapWrite; readonly client: number }
  | { readonly kind: 'read'; readonly read: MapRead; readonly client: number }
  | (Maintenance & { readonly client: number })
  | { readonly kind: 'persisted'; readonly token: number }
  | { readonly kind: 'refused'; readonly token: number }
  | { readonly kind: 'scanned'; readonly token: number; readonly entries: readonly EngineEntry[] }
  /** The scan has met damaged data. Throws `fault` when the replica cannot go on without it. */
  | { readonly kind: 'unreadable'; readonly token: number; readonly fault: Error }
  | { readonly kind: 'configure'; readonly placement: Placement }
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: ReplicaMessage }
  /**
   * Messages reach the node from now on; what was sent to it before may be lost, and it may have
   * been restarted.
   */
  | { readonly kind: 'reached'; readonly peer: NodeId }
  /** At regular intervals; repeats lost messages and gives up what takes too long. */
  | { readonly kind: 'tick' }

/**
 * Answered like a write.
 *
 * - `purge`: removes the tombstones among these engine keys, at a primary.
 * - `repair`: commits what `planRepair` has returned, with no other input in between.
 */
export type Maintenance =
  | { readonly kind: 'purge'; readonly keys: readonly Uint8Array[] }
  | { readonly kind: 'repair'; readonly operations: readonly EngineOperation[] }

/** Whether the input reads stored data before it changes anything. */
export function readsBeforeChanging(input: ReplicaInput): boolean {
  return input.kind === 'write' || (input.kind === 'message' && input.message.kind === 'pull')
}

/**
 * - `persist`: commit these operations as one, none of them before those of earlier tokens.
 *   Afterwards the partition's last version is `version`; undefined if that does not change.
 * - `scan`: answer with `scanned` or `unreadable`; any state from now on is fine.
 * - `role`: the replica's role from here on.
 */
export type ReplicaEffect =
  | {
      readonly kind: 'persist'
      readonly operations: readonly EngineOperation[]
      readonly token: number
      readonly version: Version | undefined
    }
  | ({ readonly kind: 'reply' } & ClientReply)
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: ReplicaMessage }
  | { readonly kind: 'scan'; readonly range: EngineRange; readonly token: number }
  | { readonly kind: 'role'; readonly role: Role; readonly epoch: number }

/** `primary` serves, `taking-over` does not yet. */
export type Role = 'replica' | 'taking-over' | 'primary'

/**
 * To a write: its version, or why there is none. To a read: ok with the version it rests on, or
 * `unavailable`.
 *
 * - `no-space`: nothing was written, nor was anything that it rests on.
 * - `unavailable`: nothing was written.
 * - `not-primary`, `taking-over`: the same; another replica may serve, or this one soon.
 * - `forgotten`: by this attempt nothing was written.
 */
export type ClientReply = {
  readonly client: number
  readonly result: Result<
    Version,
    Conflict | NoSpace | Unavailable | OutcomeUnknown | NotServing | Forgotten
  >
}

/** Another node is the primary as far as this one knows, or this one is taking over. */
export type NotServing = { readonly kind: 'not-primary' | 'taking-over' }

/**
 * The retained records do not reach back to the `since` of the write, so the outcome of earlier
 * attempts is unknown. They do reach back to `committed`.
 */
export type Forgotten = { readonly kind: 'forgotten'; readonly committed: Version }

/** `isComplete`: whether it has every write up to `last`. */
export type ReplicaStatus = {
  readonly last: Version
  readonly promised: number
  readonly isComplete: boolean
  readonly isFetching: boolean
}
