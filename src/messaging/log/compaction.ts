/**
 * Log compaction, which keeps the last record of each key. It rewrites segments, but never the
 * tail.
 */
import { hash } from 'node:crypto'
import { ok } from '../../base/result.ts'
import type { BrokerResult } from '../broker.ts'
import { batchHeader, decodeRecords, filterBatch, type StoredRecord } from '../records/index.ts'
import { batchesOf } from './batches.ts'
import { OPERATIONS_MAX } from './fenced-key.ts'
import type { Log } from './log.ts'
import { sizeOf } from './log-state.ts'
import { readBlock, SEGMENT_BYTES, type Segment, storeSegment } from './segment.ts'
import type { Stores } from './stores.ts'

/**
 * Key limit per pass, for an index of about 25 MB. A log with more new keys takes several passes.
 */
const KEYS_MAX = 250_000

export type CompactionSettings = {
  /** Longest time that the tail may stay unsealed, and therefore uncompacted. */
  readonly segmentMs: number
  /** Minimum age at which records are compacted. */
  readonly compactionLagMs: number
  /** Age at which records are compacted regardless of `dirtyRatio`. */
  readonly compactionLagMaxMs: number
  /** Uncompacted fraction of the log that triggers a pass. */
  readonly dirtyRatio: number
  /** Time for which tombstones are kept, so that consumers can see them. */
  readonly tombstoneMs: number
}

/** Runs one compaction pass over the log if a pass is due. */
export async function compact(
  stores: Stores,
  log: Log,
  settings: CompactionSettings,
): Promise<BrokerResult<void>> {
  const nowMs = stores.deletionClock.reachedMs()
  const sealMs = Math.min(settings.segmentMs, settings.compactionLagMaxMs)
  const tailSinceMs = log.state.tail[0]?.storedMs ?? nowMs
  if (nowMs - tailSinceMs >= sealMs) await log.seal()
  const allSegments = log.state.segments
  const firstRecentIndex = allSegments.findIndex(
    ({ storedMs }) => Math.max(0, nowMs - storedMs) < settings.compactionLagMs,
  )
  const segments = firstRecentIndex < 0 ? allSegments : allSegments.slice(0, firstRecentIndex)
  const pass = new CompactionPass(stores, log, nowMs - settings.tombstoneMs)
  const dirty = segments.filter(isDirty)
  const dirtyBytes = sizeOf(dirty)
  const dirtySinceMs = dirty[0]?.firstStoredMs ?? dirty[0]?.storedMs ?? nowMs
  const isDirtyEnough = dirtyBytes > 0 && dirtyBytes >= settings.dirtyRatio * sizeOf(segments)
  const isOverdue = nowMs - dirtySinceMs >= settings.compactionLagMaxMs
  const isDue =
    isDirtyEnough || isOverdue || segments.some((segment) => pass.dropsTombstones(segment))
  return isDue ? pass.run(segments) : ok(undefined)
}

class CompactionPass {
  readonly #stores: Stores
  readonly #log: Log
  readonly #tombstonesBeforeMs: number
  /** Offset of each key's last record before `#endOffset`, by key digest. */
  readonly #latestOffsets = new Map<string, number>()
  #endOffset = 0

  constructor(stores: Stores, log: Log, tombstonesBeforeMs: number) {
    this.#stores = stores
    this.#log = log
    this.#tombstonesBeforeMs = tombstonesBeforeMs
  }

  /** Reports whether this pass deletes the segment's tombstones, because they have expired. */
  dropsTombstones(segment: Segment): boolean {
    const { hasTombstones = false, atMs = 0 } = segment.compacted ?? {}
    return hasTombstones && !isDirty(segment) && atMs <= this.#tombstonesBeforeMs
  }

  /** Compacts segments oldest first, so that a tombstone outlives the records that it deletes. */
  async run(segments: readonly Segment[]): Promise<BrokerResult<void>> {
    const indexedSegments: Segment[] = []
    for (const segment of segments) {
      if (this.#latestOffsets.size >= KEYS_MAX) break
      const indexed = await this.#index(segment)
      if (!indexed.ok) return indexed
      indexedSegments.push(segment)
    }
    for (const group of groupSegments(indexedSegments)) {
      const rewritten = await this.#rewrite(group)
      if (!rewritten.ok) return rewritten
    }
    return ok(undefined)
  }

  /** Adds the keys of a segment's uncompacted records to the index, up to `KEYS_MAX`. */
  async #index(segment: Segment): Promise<BrokerResult<void>> {
    const cleanOffset = segment.compacted?.endOffset ?? 0
    for (const block of segment.blocks.filter(({ endOffset }) => endOffset > cleanOffset)) {
      const bytes = await readBlock(this.#stores.blobs, segment.digest, block)
      if (!bytes.ok) return bytes
      for (const [batch, header] of batchesOf(bytes.value)) {
        if (header.baseOffset < cleanOffset) continue
        if (this.#latestOffsets.size >= KEYS_MAX) return ok(undefined)
        for (const { key, offset } of decodeRecords(batch)) {
          if (key !== null) this.#latestOffsets.set(hashKey(key), offset)
        }
        this.#endOffset = header.lastOffset + 1
      }
    }
    this.#endOffset = segment.endOffset
    return ok(undefined)
  }

  async #rewrite(group: readonly Segment[]): Promise<BrokerResult<void>> {
    const { blobs, deletionClock } = this.#stores
    const pieces: Uint8Array[] = []
    const compacted = { endOffset: 0, atMs: 0, hasTombstones: false }
    let metadata = { endOffset: 0, storedMs: 0, compacted }
    for (const segment of group) {
      const { digest, blocks, endOffset, storedMs } = segment
      const keep = (record: StoredRecord) => {
        // Keep the log's last record, since consumers cannot reach the end offset without it.
        const isLast = record.offset === this.#log.endOffset - 1
        if (isLast || record.key === null) return true
        const latestOffset = this.#latestOffsets.get(hashKey(record.key))
        if (latestOffset !== undefined && latestOffset > record.offset) return false
        if (record.value !== null) return true
        if (this.dropsTombstones(segment)) return false
        compacted.hasTombstones = true
        return true
      }
      for (const block of blocks) {
        const bytes = await readBlock(blobs, digest, block)
        if (!bytes.ok) return bytes
        for (const [batch] of batchesOf(bytes.value)) {
          const kept = filterBatch(batch, keep)
          if (batchHeader(kept).recordCount > 0) pieces.push(kept)
        }
      }
      const cleanMs = isDirty(segment) ? deletionClock.stampMs() : (segment.compacted?.atMs ?? 0)
      compacted.atMs = Math.max(compacted.atMs, cleanMs)
      compacted.endOffset = Math.min(endOffset, this.#endOffset)
      metadata = { endOffset, storedMs, compacted }
    }
    if (pieces.length === 0) return this.#log.replace(group, undefined)
    if (this.#isUnchanged(group, pieces)) return ok(undefined)
    const stored = await storeSegment(blobs, pieces, metadata)
    return stored.ok ? this.#log.replace(group, stored.value) : stored
  }

  #isUnchanged([only, ...others]: readonly Segment[], pieces: readonly Uint8Array[]): boolean {
    if (only === undefined || others.length > 0) return false
    const sizeBytes = pieces.reduce((sum, { length }) => sum + length, 0)
    return !isDirty(only) && !this.dropsTombstones(only) && sizeBytes === only.sizeBytes
  }
}

/** Groups adjacent segments that fit into one segment and can be replaced in one map write. */
function groupSegments(segments: readonly Segment[]): Segment[][] {
  const groups: Segment[][] = []
  for (const segment of segments) {
    const last = groups.at(-1)
    const fits = last !== undefined && sizeOf(last) + segment.sizeBytes <= SEGMENT_BYTES
    // One operation is reserved for writing the new segment.
    if (fits && last.length < OPERATIONS_MAX - 1) last.push(segment)
    else groups.push([segment])
  }
  return groups
}

function isDirty({ compacted, endOffset }: Segment): boolean {
  return (compacted?.endOffset ?? 0) < endOffset
}

/** Hashes a key to bound the index size. Kafka's log cleaner also uses MD5. */
function hashKey(key: Uint8Array): string {
  return hash('md5', key, 'hex')
}
