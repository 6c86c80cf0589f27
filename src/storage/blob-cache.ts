import { assert } from '../base/assert.ts'
import type { Digest } from '../base/ids.ts'
import { ReadCounts } from './read-counts.ts'

/**
 * Size limit of a cached blob. Larger blobs are streamed, because each would evict too many small
 * blobs. In a large cache the limit is a share of the capacity instead.
 */
export const CACHED_BLOB_BYTES_MAX = 4 * 1_024 * 1_024
const CACHED_BLOB_SHARE_MAX = 1 / 64

/** Overhead charged to each entry for its key and its index slot. */
const ENTRY_OVERHEAD_BYTES = 256

/** Factor by which a blob's read count must exceed that of the blob that it would evict. */
const ADMISSION_FACTOR = 2

/**
 * What a read from disk costs apart from its bytes, as the number of bytes that take as long to read
 * and verify.
 */
const READ_OVERHEAD_BYTES = 128 * 1_024

type Entry = { readonly bytes: Uint8Array; pinCount: number }

/**
 * An off-heap cache of small blobs, with a hard memory limit that includes reservations. The least
 * recently used blob is evicted, but only for a blob that is read far more often (TinyLFU; Einziger
 * et al., 2017). Plain LRU would thrash: builds read more than fits, always in the same order, and
 * admitting a blob costs more than serving it from disk. Reads are weighted by the time that they
 * save for each byte of the cache, so POMs are kept before jars.
 *
 * The cache never reuses memory, so returned bytes stay valid after an eviction. Pin a blob whose
 * bytes are used for a long time. Otherwise the memory held by slow clients is not counted against
 * the limit.
 */
export class BlobCache {
  /** Reads that `get` has served, and reads that were reported to `shouldCache` instead. */
  hitCount = 0
  missCount = 0
  readonly #capacityBytes: number
  /** Entries in LRU order, least recently used first. */
  readonly #entries = new Map<Digest, Entry>()
  readonly #reads: ReadCounts
  #usedBytes = 0
  #reservedBytes = 0
  #pinnedBytes = 0

  constructor(capacityBytes: number) {
    this.#reads = new ReadCounts(capacityBytes)
    this.#capacityBytes = capacityBytes
  }

  /** Bytes used by entries and reservations. Never exceeds the capacity. */
  get usedBytes(): number {
    return this.#usedBytes
  }

  get(digest: Digest): Uint8Array | undefined {
    const entry = this.#entries.get(digest)
    if (entry === undefined) return undefined
    this.hitCount++
    this.#reads.add(digest)
    this.#entries.delete(digest)
    this.#entries.set(digest, entry)
    return entry.bytes
  }

  /** Returns a blob like `get`, for a read that has been counted already. */
  peek(digest: Digest): Uint8Array | undefined {
    return this.#entries.get(digest)?.bytes
  }

  /**
   * Protects a blob from eviction until the returned function is called, exactly once. `get` or `peek`
   * must have just returned the blob.
   */
  pin(digest: Digest): () => void {
    const entry = this.#entries.get(digest)
    assert(entry !== undefined, 'cannot pin a blob that is not in the cache')
    const chargedBytes = entry.bytes.length + ENTRY_OVERHEAD_BYTES
    if (entry.pinCount === 0) this.#pinnedBytes += chargedBytes
    entry.pinCount++
    return () => {
      entry.pinCount--
      if (entry.pinCount === 0) this.#pinnedBytes -= chargedBytes
    }
  }

  /** Counts a read of an uncached blob, and reports whether the blob is worth caching. */
  shouldCache(digest: Digest, sizeBytes: number): boolean {
    this.missCount++
    if (!this.#fits(sizeBytes)) return false
    const isFull = this.#usedBytes + sizeBytes + ENTRY_OVERHEAD_BYTES > this.#capacityBytes
    const victim = isFull ? this.#findVictim() : undefined
    const victimWeight = victim
      ? savingPerByte(victim[1].bytes.length) / savingPerByte(sizeBytes)
      : 0
    const victimReads = victim ? this.#reads.of(victim[0]) * victimWeight : 0
    const reads = this.#reads.add(digest)
    // The added 1 keeps a blob out on its first read, even if nothing has to be evicted.
    return reads >= ADMISSION_FACTOR * (victimReads + 1)
  }

  /**
   * Reserves memory for a blob that is about to be read. Returns undefined if the blob is too
   * large, or too much memory is reserved or pinned. The caller must call `admit` or
   * `cancelReservation`.
   */
  reserve(sizeBytes: number): Uint8Array | undefined {
    const chargedBytes = sizeBytes + ENTRY_OVERHEAD_BYTES
    // Reservations get at most half of the cache: reads that may still fail must not evict
    // everything.
    if (!this.#fits(sizeBytes) || this.#reservedBytes + chargedBytes > this.#capacityBytes / 2) {
      return undefined
    }
    if (this.#pinnedBytes + this.#reservedBytes + chargedBytes > this.#capacityBytes)
      return undefined
    while (this.#usedBytes + chargedBytes > this.#capacityBytes) this.#evict()
    this.#usedBytes += chargedBytes
    this.#reservedBytes += chargedBytes
    return new Uint8Array(sizeBytes)
  }

  /**
   * Turns a filled reservation into an entry. Its bytes must not change afterwards. A concurrent
   * read may have admitted the blob first, so continue with the bytes that `peek` returns.
   */
  admit(digest: Digest, reserved: Uint8Array): void {
    const chargedBytes = reserved.length + ENTRY_OVERHEAD_BYTES
    this.#reservedBytes -= chargedBytes
    if (this.#entries.has(digest)) this.#usedBytes -= chargedBytes
    else this.#entries.set(digest, { bytes: reserved, pinCount: 0 })
  }

  cancelReservation(reserved: Uint8Array): void {
    const chargedBytes = reserved.length + ENTRY_OVERHEAD_BYTES
    this.#reservedBytes -= chargedBytes
    this.#usedBytes -= chargedBytes
  }

  #fits(sizeBytes: number): boolean {
    const bytesMax = Math.max(CACHED_BLOB_BYTES_MAX, this.#capacityBytes * CACHED_BLOB_SHARE_MAX)
    return sizeBytes <= bytesMax && sizeBytes + ENTRY_OVERHEAD_BYTES <= this.#capacityBytes / 2
  }

  /** Returns the least recently used entry that is not pinned. */
  #findVictim(): [Digest, Entry] | undefined {
    for (const [digest, entry] of this.#entries) {
      if (entry.pinCount === 0) return [digest, entry]
    }
    return undefined
  }

  #evict(): void {
    const victim = this.#findVictim()
    assert(victim !== undefined, 'the blob cache needs to free memory, but has no entry to evict')
    const [digest, { bytes }] = victim
    this.#entries.delete(digest)
    this.#usedBytes -= bytes.length + ENTRY_OVERHEAD_BYTES
  }
}

function savingPerByte(sizeBytes: number): number {
  return (sizeBytes + READ_OVERHEAD_BYTES) / (sizeBytes + ENTRY_OVERHEAD_BYTES)
}
