/** A segment is a blob of sealed batches. It is read in blocks, which are aligned to batches. */
import type { BlobReference, BlobStore, Digest, MapOperation } from 'aether/slice'
import { encodeJson } from '../../base/json.ts'
import { ok } from '../../base/result.ts'
import type { BrokerResult } from '../broker.ts'
import { refuse } from '../refusal.ts'
import { batchesOf } from './batches.ts'
import { numberedKey } from './entry.ts'

export const SEGMENT_PREFIX = 's/'

/**
 * Target segment size, at which a log's tail is sealed. It limits how much a takeover reads from
 * the map. Retention deletes only whole segments.
 */
export const SEGMENT_BYTES = 8 * 1_024 ** 2

/** Target block size, equal to what Kafka consumers fetch per partition by default. */
const BLOCK_BYTES = 1_024 ** 2

export type Segment = {
  readonly digest: Digest
  readonly reference: BlobReference
  readonly sizeBytes: number
  readonly endOffset: number
  /** Time at which the last batch was appended. */
  readonly storedMs: number
  /**
   * Time at which the first batch was appended. Absent after compaction, and in segments of 0.3.0.
   */
  readonly firstStoredMs?: number | undefined
  readonly blocks: readonly Block[]
  readonly compacted?: Compacted | undefined
}

export type Block = {
  readonly start: number
  readonly end: number
  readonly endOffset: number
  readonly maxTimestampMs: number
}

/** The result of a segment's last compaction. */
export type Compacted = {
  /** Offset before which no key occurs twice in the log. */
  readonly endOffset: number
  /** Time of the compaction that removed the duplicates. */
  readonly atMs: number
  readonly hasTombstones: boolean
}

export type SegmentMetadata = Pick<
  Segment,
  'endOffset' | 'storedMs' | 'firstStoredMs' | 'compacted'
>

/** Stores batches in a blob. The caller must either record the segment or release it. */
export async function storeSegment(
  blobs: BlobStore,
  pieces: readonly Uint8Array[],
  metadata: SegmentMetadata,
): Promise<BrokerResult<Segment>> {
  const stored = await blobs.put(
    (async function* () {
      yield* pieces
    })(),
  )
  if (!stored.ok) return refuse('unavailable', `A segment was not stored: ${stored.error.kind}.`)
  const { digest, reference, sizeBytes } = stored.value
  return ok({ digest, reference, sizeBytes, blocks: splitIntoBlocks(pieces), ...metadata })
}

export async function readBlock(
  blobs: BlobStore,
  digest: Digest,
  { start, end }: Block,
): Promise<BrokerResult<Uint8Array>> {
  const opened = await blobs.get(digest, { start, end })
  if (!opened.ok) return unreadable(digest, opened.error.kind)
  const bytes = new Uint8Array(end - start)
  try {
    for (let position = 0; position < bytes.length;) {
      const piece = await opened.value.next()
      if (!piece.ok) return unreadable(digest, piece.error.kind)
      if (piece.value === undefined) return unreadable(digest, 'corrupt')
      bytes.set(piece.value, position)
      position += piece.value.length
    }
    return ok(bytes)
  } finally {
    opened.value.close()
  }
}

/** Releases the segments' blobs. The blob store retries failed releases. */
export async function releaseSegments(
  blobs: BlobStore,
  segments: readonly Segment[],
): Promise<void> {
  for (const { digest, reference } of segments) await blobs.release(digest, reference)
}

export function segmentKey({ endOffset }: Segment): string {
  return numberedKey(SEGMENT_PREFIX, endOffset)
}

export function segmentEntry(segment: Segment): MapOperation {
  return { kind: 'put', sortKey: segmentKey(segment), value: encodeJson(segment) }
}

function splitIntoBlocks(pieces: readonly Uint8Array[]): Block[] {
  const blocks: Block[] = []
  let block = { start: 0, end: 0, endOffset: 0, maxTimestampMs: -1 }
  for (const piece of pieces) {
    for (const [, { sizeBytes, lastOffset, maxTimestampMs }] of batchesOf(piece)) {
      const blockBytes = block.end - block.start
      if (blockBytes > 0 && blockBytes + sizeBytes > BLOCK_BYTES) {
        blocks.push(block)
        block = { start: block.end, end: block.end, endOffset: 0, maxTimestampMs: -1 }
      }
      block.end += sizeBytes
      block.endOffset = lastOffset + 1
      block.maxTimestampMs = Math.max(block.maxTimestampMs, maxTimestampMs)
    }
  }
  return [...blocks, block]
}

function unreadable(
  digest: Digest,
  kind: 'missing' | 'corrupt' | 'unavailable',
): BrokerResult<never> {
  if (kind === 'unavailable') {
    return refuse(kind, 'None of the nodes that store the segment is responding.')
  }
  return refuse('corrupt', `The segment ${digest} is ${kind}: run aether verify.`)
}
