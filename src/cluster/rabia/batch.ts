import type { Brand, NodeId } from '../../base/ids.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The id of a batch, in the form `origin/boot/seq`. An id is never reused. A bundle's id joins the
 * ids of its parts.
 */
export type BatchId = Brand<string, 'BatchId'>

/**
 * A client's command. `client` and `seq` ensure that it takes effect once, however often it is
 * sent: a client has one open request at a time, numbers its requests from 1, and reuses the number
 * for retries. Both strings must be well-formed UTF-16, because an unpaired surrogate would decode
 * to a different string on other nodes.
 */
export type Request = {
  readonly client: string
  readonly seq: number
  readonly command: string
}

/**
 * Requests that the node `origin` has collected, and that are decided together in one slot. The id
 * includes the node's boot id, which changes with every start, so two different batches never share
 * an id. `stamp` is the origin's current slot when it sealed the batch. Queues are ordered by
 * (stamp, origin, seq), which is a heuristic that never affects safety (R11).
 */
export type Batch = {
  readonly id: BatchId
  readonly origin: NodeId
  readonly seq: number
  readonly stamp: SlotNumber
  readonly requests: readonly Request[]
}

/**
 * Maximum batches in a bundle, which is enough for one batch from each voter. The joined ids must
 * fit the codec's limit on the length of an id.
 */
export const PARTS_MAX = 5

/** Returns the id of batch number `seq` that `origin` seals during the process run `boot`. */
export function batchId(origin: NodeId, boot: string, seq: number): BatchId {
  return `${origin}/${boot}/${seq}` as BatchId
}

/**
 * Combines batches that are decided together. The same `parts` give the same result on every node,
 * and a single part is returned unchanged. Bundles are never queued, only their parts.
 */
export function bundle(parts: readonly [Batch, ...Batch[]]): Batch {
  const [first] = parts
  if (parts.length === 1) return first
  const combined = {
    id: parts.map(({ id }) => id).join(PART_SEPARATOR) as BatchId,
    origin: first.origin,
    seq: parts.at(-1)?.seq ?? first.seq,
    // Use the oldest stamp. With a later stamp, a part could appear newer than the evicted
    // sessions, and its requests could be applied twice (R12).
    stamp: Math.min(...parts.map(({ stamp }) => stamp)),
    requests: parts.flatMap(({ requests }) => requests),
  }
  partsByBundle.set(combined, parts)
  return combined
}

/** Returns the parts of a bundle, or the batch itself if it is not a bundle. */
export function bundledIn(batch: Batch): readonly Batch[] {
  return partsByBundle.get(batch) ?? [batch]
}

/** Returns the part ids of the bundle `id`, or `id` itself if it is not a bundle. */
export function partsOf(id: BatchId): readonly BatchId[] {
  return id.split(PART_SEPARATOR) as BatchId[]
}

/** Separator between the part ids in a bundle id. It cannot occur in a node name. */
const PART_SEPARATOR = '+'

const partsByBundle = new WeakMap<Batch, readonly Batch[]>()
