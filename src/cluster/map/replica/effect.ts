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
  /** Learners receive every write, but do not count towards any quorum. */
  readonly learners?: readonly NodeId[] | undefined
  /**
   * The node that held the data when the replica set first grew. An empty replica on any other node
   * is incomplete until it has fetched the data. Absent if the partition started empty everywhere.
   */
  readonly origin?: NodeId | undefined
}

/** A `MapSpace` write whose limits have been checked. */
export type MapWrite = {
  readonly space: string
  readonly partitionKey: string
  readonly operations: readonly MapOperation[]
  readonly requestId: RequestId
  /**
   * A version that the partition had before the first attempt of this write. All attempts carry the
   * same version. The write is executed only while the records after that version are retained,
   * because they show whether an earlier attempt succeeded. Absent if the write is never retried.
   */
  readonly since?: Version
}

/** The target of a read: one entry, or all entries of the partition key if `sortKey` is absent. */
export type MapRead = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey?: string
  readonly witness?: Witness | undefined
}

/**
 * A replica's statement that it had promised no later epoch after a read began. It is what the
 * primary would otherwise ask for, and is valid only for that read.
 */
export type Witness = { readonly node: NodeId; readonly epoch: number }

/** A read of all entries in the partition. `*` is not a valid space name. */
export const WHOLE_PARTITION: MapRead = { space: '*', partitionKey: '' }

/**
 * An input to `Replica.step`. `client` identifies the receiver of the reply. `persisted` and
 * `refused` report the results of `persist` effects, in order. After `refused`, all later commits
 * are dropped without a result of their own.
 *
 * A read takes three steps: pass the `read` input; read the engine before passing any other input;
 * and return the result if the reply is ok.
 */
export type ReplicaInput =
  | { readonly kind: 'write'; readonly write: MapWrite; readonly client: number }
  | { readonly kind: 'read'; readonly read: MapRead; readonly client: number }
  | (Maintenance & { readonly client: number })
  | { readonly kind: 'persisted'; readonly token: number }
  | { readonly kind: 'refused'; readonly token: number }
  | { readonly kind: 'scanned'; readonly token: number; readonly entries: readonly EngineEntry[] }
  /** The scan hit damaged data. `step` throws `fault` if the replica cannot do without the data. */
  | { readonly kind: 'unreadable'; readonly token: number; readonly fault: Error }
  | { readonly kind: 'configure'; readonly placement: Placement }
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: ReplicaMessage }
  /**
   * A connection to the peer is established. Earlier messages to it may have been lost, and it may
   * have restarted.
   */
  | { readonly kind: 'reached'; readonly peer: NodeId }
  /** Periodic input that resends lost messages and times out requests. */
  | { readonly kind: 'tick' }

/**
 * A maintenance request, which gets a reply like a write.
 *
 * - `purge`: removes the tombstones among these engine keys. Only a primary accepts it.
 * - `repair`: commits the result of `planRepair`. No other input may come between the two.
 */
export type Maintenance =
  | { readonly kind: 'purge'; readonly keys: readonly Uint8Array[] }
  | { readonly kind: 'repair'; readonly operations: readonly EngineOperation[] }

/** Reports whether the input reads stored data before it changes anything. */
export function readsBeforeChanging(input: ReplicaInput): boolean {
  return input.kind === 'write' || (input.kind === 'message' && input.message.kind === 'pull')
}

/**
 * An effect that the driver must perform.
 *
 * - `persist`: commit these operations atomically, and not before those of earlier tokens.
 *   `version` is the partition's last version afterwards, or undefined if that does not change.
 * - `scan`: scan the current or any later state, and respond with `scanned` or `unreadable`.
 * - `role`: the replica has a new role.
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

/** A replica's role. `primary` serves clients; `taking-over` does not serve them yet. */
export type Role = 'replica' | 'taking-over' | 'primary'

/**
 * The reply to a client. A write gets its version or an error. A read gets the version that it
 * depends on, or `unavailable`.
 *
 * - `no-space`: neither this write nor the writes that it depends on were stored.
 * - `unavailable`: nothing was written.
 * - `not-primary`, `taking-over`: nothing was written; try another replica, or retry shortly.
 * - `forgotten`: this attempt wrote nothing.
 */
export type ClientReply = {
  readonly client: number
  readonly result: Result<
    Version,
    Conflict | NoSpace | Unavailable | OutcomeUnknown | NotServing | Forgotten
  >
}

/** Error of a replica that is not the primary as far as it knows, or is still taking over. */
export type NotServing = { readonly kind: 'not-primary' | 'taking-over' }

/**
 * Error for a write whose `since` is older than the retained records, so the outcome of earlier
 * attempts is unknown. The records do reach back to `committed`.
 */
export type Forgotten = { readonly kind: 'forgotten'; readonly committed: Version }

/** A replica's status. `isComplete` means that it has every write up to `last`. */
export type ReplicaStatus = {
  readonly last: Version
  readonly promised: number
  readonly isComplete: boolean
  readonly isFetching: boolean
}
