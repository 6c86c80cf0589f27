import type { Brand, NodeId } from '../../base/ids.ts'
import type { SlotNumber } from './slot-number.ts'

/** Names one batch and its content, `origin/boot/seq`; never reused. */
export type BatchId = Brand<string, 'BatchId'>

/**
 * A command on behalf of a client. `client` and `seq` make its effect happen once, however often it
 * is sent: a client has one request open at a time, counts them up from 1 and keeps the number for
 * retries. Both texts are well-formed, since half a surrogate pair would become another text on
 * other nodes.
 */
export type Request = {
  readonly client: string
  readonly seq: number
  readonly command: string
}

/**
 * Requests gathered by the node `origin`, on which one slot decides. `boot` differs for every start
 * of that node, so that an id never names two contents. `stamp` is the slot the origin worked on
 * when it sealed the batch; queues are ordered by (stamp, origin, seq), a hint that never affects
 * safety (R11).
 */
export type Batch = {
  readonly id: BatchId
  readonly origin: NodeId
  readonly seq: number
  readonly stamp: SlotNumber
  readonly requests: readonly Request[]
}

/**
 * The most batches in a bundle: one of each voter. Their names together are no longer than a name
 * may be.
 */
export const PARTS_MAX = 5

/** The id of the batch that `origin` seals as its `seq`th since it started as `boot`. */
export function batchId(origin: NodeId, boot: string, seq: number): BatchId {
  return `${origin}/${boot}/${seq}` as BatchId
}

/**
 * Joins batches that are decided together. The result is the same on every node with the same
 * `parts`; of one part it is that part. Bundles are never queued, only their parts.
 */
export function bundle(parts: readonly [Batch, ...Batch[]]): Batch {
  const [first] = parts
  if (parts.length === 1) return first
  const whole = {
    id: parts.map(({ id }) => id).join(JOINT) as BatchId,
    origin: first.origin,
    seq: parts.at(-1)?.seq ?? first.seq,
    // The oldest stamp of all parts: with a later one, a part could pass for younger than what was
    // forgotten (R12).
    stamp: Math.min(...parts.map(({ stamp }) => stamp)),
    requests: parts.flatMap(({ requests }) => requests),
  }
  bundled.set(whole, parts)
  return whole
}

/** The parts of a bundle; the batch itself if it is none. */
export function bundledIn(batch: Batch): readonly Batch[] {
  return bundled.get(batch) ?? [batch]
}

/** The ids of the parts of the bundle `id`; itself if it is none. */
export function partsOf(id: BatchId): readonly BatchId[] {
  return id.split(JOINT) as BatchId[]
}

/** No name of a node has it. */
const JOINT = '+'

const bundled = new WeakMap<Batch, readonly Batch[]>()
