import type { ByteRange, Corrupt, Missing, Unavailable } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { refuse, type S3Result, storeFailure } from '../refusal.ts'
import { extendGrace, GRACE_MS } from './contents.ts'
import type { Partition } from './partition.ts'
import { type Layout, type ObjectRecord, PARTS, partKey, type Segment } from './records.ts'

/**
 * An object ready for reading, with its `bytes` if it is inline, or its `layout` if it has parts.
 */
export type OpenObject = {
  readonly record: ObjectRecord
  readonly bytes?: Uint8Array
  readonly layout?: Layout
}

/** Interval at which the grace period is extended. It leaves time to retry a failed extension. */
const GRACE_RENEWAL_MS = GRACE_MS / 3

export const GONE = refuse(
  'ServiceUnavailable',
  'The object was replaced while it was being read. Try again.',
)

/**
 * Runs `work`, and meanwhile keeps extending the grace period of the object's content, so that the
 * content stays readable if the object is replaced or deleted.
 */
export async function withGrace<Value>(
  partition: Partition,
  { record }: OpenObject,
  work: () => Promise<Value>,
): Promise<Value> {
  const timer = partition.host.every(GRACE_RENEWAL_MS, () => {
    extendGrace(partition, record.content.id).catch(() => {
      // The next tick retries before the grace period expires.
    })
  })
  try {
    return await work()
  } finally {
    timer.cancel()
  }
}

/**
 * Streams a byte range of an object, and stops after the first error. Each piece is valid only
 * until the next piece is requested. Must be called within `withGrace`.
 */
export async function* readObject(
  partition: Partition,
  object: OpenObject,
  range: ByteRange,
): AsyncGenerator<S3Result<Uint8Array>> {
  if (object.bytes !== undefined) {
    yield ok(object.bytes.subarray(range.start, range.end))
    return
  }
  for await (const segment of findSegments(partition, object, range)) {
    if (!segment.ok) return yield segment
    for await (const piece of readSegment(partition, segment.value)) {
      yield piece
      if (!piece.ok) return
    }
  }
}

/** Yields the blob segments that make up a byte range of an object. An inline object has none. */
export async function* findSegments(
  partition: Partition,
  { record: { content }, layout = [] }: OpenObject,
  range: ByteRange,
): AsyncGenerator<S3Result<Segment>> {
  if (content.kind === 'blob') {
    yield ok({ id: content.id, digest: content.digest, start: range.start, end: range.end })
    return
  }
  let partEnd = 0
  for (const [number, sizeBytes] of layout) {
    let offset = partEnd
    partEnd += sizeBytes
    if (partEnd <= range.start) continue
    if (offset >= range.end) return
    const part = await partition.get(PARTS, partKey(content.id, number))
    if (!part.ok) return yield part
    if (part.value === undefined) return yield GONE
    for (const segment of part.value.segments) {
      // Clip the segment to the range. `offset` is the segment's position in the object.
      const start = segment.start + Math.max(0, range.start - offset)
      const end = Math.min(segment.end, segment.start + range.end - offset)
      offset += segment.end - segment.start
      if (start < end) yield ok({ ...segment, start, end })
    }
  }
}

async function* readSegment(
  { host }: Partition,
  { digest, start, end }: Segment,
): AsyncGenerator<S3Result<Uint8Array>> {
  const opened = await host.blobs.get(digest, { start, end })
  if (!opened.ok) return yield readFailure(opened.error)
  try {
    for (;;) {
      const piece = await opened.value.next()
      if (!piece.ok) return yield readFailure(piece.error)
      if (piece.value === undefined) return
      yield ok(piece.value)
    }
  } finally {
    opened.value.close()
  }
}

function readFailure(error: Missing | Corrupt | Unavailable): S3Result<never> {
  if (error.kind === 'unavailable') return storeFailure(error)
  if (error.kind === 'missing') return GONE
  return refuse('InternalError', `The object is damaged: ${error.reason}. Run aether verify.`)
}
