import type { NodeId } from '../../base/ids.ts'
import type { Phase } from './ballot.ts'
import type { BatchId, Request } from './batch.ts'
import type { Message } from './message.ts'
import type { LogRecord } from './record.ts'
import type { RequestOutcome } from './session.ts'
import type { SlotNumber } from './slot-number.ts'
import type { Snapshot } from './snapshot.ts'

/**
 * An input to a replica. The driver first passes the snapshot (`restore`), if there is one, then
 * every log record in order (`replay`), and then `start`. Other inputs follow in any order.
 *
 * - `restore`: this node's durable snapshot, or the cluster's genesis snapshot. Records up to its
 *   slot are skipped.
 * - `tick`: a timer tick, every few tens of milliseconds.
 * - `compact`: take a snapshot so that the log can be trimmed. Ignored while a save is in progress.
 * - `connected`: a connection to `peer` was established. The peer may have missed earlier messages.
 * - `request`: a request from a client of this node. It gets one `reply`, unless the node stops or
 *   the client's next request replaces it. A repeat of a waiting request gets no reply of its own.
 * - `read`: a local reader needs to see all writes acknowledged so far. It gets a `readable` with
 *   the same `id`, unless it is dropped because too many reads have piled up.
 * - `persisted`: the records of `token` and of all earlier tokens are durable.
 * - `no-space`: the log wrote none of the records of `token`. It rejects all later tokens until
 *   `token` is persisted again.
 * - `saved`: the snapshot of `slot` is durable, and the next start restores it.
 * - `not-saved`: the disk had no space for the snapshot. The previous snapshot remains in use.
 */
export type Input =
  | { readonly kind: 'restore'; readonly snapshot: Snapshot }
  | { readonly kind: 'replay'; readonly record: LogRecord }
  | { readonly kind: 'start' }
  | { readonly kind: 'tick' }
  | { readonly kind: 'compact' }
  | { readonly kind: 'connected'; readonly peer: NodeId }
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: Message }
  | { readonly kind: 'request'; readonly request: Request }
  | { readonly kind: 'read'; readonly id: number }
  | { readonly kind: 'persisted'; readonly token: number }
  | { readonly kind: 'no-space'; readonly token: number }
  | { readonly kind: 'saved'; readonly slot: SlotNumber }
  | { readonly kind: 'not-saved'; readonly slot: SlotNumber }

/**
 * An action for the driver to perform. Effects must be performed in order.
 *
 * - `persist`: append the records to the log, sync, and respond with `persisted(token)`. Tokens
 *   increase, and a token is repeated only after `no-space`. The core holds back everything that
 *   depends on the records until the response, so a `send` can always be performed immediately.
 * - `send`: send the message to each node in `to`, best effort.
 * - `save`: atomically replace the durable snapshot, and respond with `saved` or `not-saved`. Only
 *   one save is in progress at a time.
 * - `trim`: the log entries for slots lower than `below` can be deleted.
 * - `applied`: the slot was applied, or forfeited if there is no batch. `digest` covers the whole
 *   applied prefix. `phases` is the number of phases that this node needed, or 0 if it learned the
 *   decision from a peer.
 * - `restored`: the state was replaced by a snapshot, which is never older than the previous state.
 * - `violation`: a peer broke the protocol (R3). Its message is ignored, but should be logged.
 * - `stalled`: the next command, or a required snapshot, comes from a newer version. This node
 *   applies nothing further.
 * - `fatal`: this replica must stop. `rolled-back` means that a peer has received ballots that are
 *   missing from this replica's log, so the replica could contradict its earlier ballots.
 */
export type Effect =
  | { readonly kind: 'persist'; readonly token: number; readonly records: readonly LogRecord[] }
  | { readonly kind: 'send'; readonly to: readonly NodeId[]; readonly message: Message }
  | {
      readonly kind: 'applied'
      readonly slot: SlotNumber
      readonly batch: BatchId | undefined
      readonly digest: string
      readonly requests: number
      readonly phases: Phase
    }
  | { readonly kind: 'restored'; readonly slot: SlotNumber; readonly digest: string }
  | { readonly kind: 'save'; readonly snapshot: Snapshot }
  | { readonly kind: 'trim'; readonly below: SlotNumber }
  | {
      readonly kind: 'reply'
      readonly client: string
      readonly seq: number
      readonly outcome: RequestOutcome
    }
  | { readonly kind: 'readable'; readonly id: number }
  | { readonly kind: 'violation'; readonly from: NodeId; readonly reason: string }
  | { readonly kind: 'stalled'; readonly slot: SlotNumber; readonly reason: string }
  | { readonly kind: 'fatal'; readonly reason: 'rolled-back' }
