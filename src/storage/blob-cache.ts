import { assert } from '../base/assert.ts'
import type { Digest } from '../base/ids.ts'
import { ReadCounts } from './read-counts.ts'

/**
 * Larger blobs are streamed, because each would evict too many small blobs. In a large cache the
 * limit is a share of the capacity.
 */
export const CACHED_BLOB_BYTES_MAX = 4 * 1_024 * 1_024
const CACHED_BLOB_SHARE_MAX = 1 / 64

/** Charged to each entry beside its bytes, for its key and its place in the index. */
const ENTRY_BYTES = 256

type Entry = { readonly bytes: Uint8Array; pinCount: number }

/**
 * Whole small blobs in memory, outside the V8 heap (the storage of typed arrays is), under a hard
 * cap that includes reservations. The least recently used blob is evicted, but only for one that is
 * read far more often (TinyLFU; Einziger et al., 2017). Builds read more than fits, each in the
 * same order, and an admission costs more than a download from the disk.
 *
 * Memory is not reused by the cache itself: bytes that were handed out stay valid after an
 * eviction. Pin bytes that are used for longer; otherwise what slow clients hold comes on top of
 * the cap.
 */
export class BlobCache {
  readonly #capacityBytes: number
  /** The least recently used first. */
  readonly #entries = new Map<Digest, Entry>()
  readonly #reads: ReadCounts
  #usedBytes = 0
  #reservedBytes = 0
  #pinnedBytes = 0

  constructor(capacityBytes: number) {
    this.#reads = new ReadCounts(capacityBytes)
    this.#capacityBytes = capacityBytes
  }

  /** Bytes of entries and reservations, never above the capacity. */
  get usedBytes(): number {
    return this.#usedBytes
  }

  get(digest: Digest): Uint8Array | undefined {
    const entry = this.#entries.get(digest)
    if (entry === undefined) return undefined
    this.#reads.add(digest)
    this.#entries.delete(digest)
    this.#entries.set(digest, entry)
    return entry.bytes
  }

  /**
   * Keeps the blob until the returned function is called, once. Only for a blob that `get` has just
   * returned.
   */
  pin(digest: Digest): () => void {
    const entry = this.#entries.get(digest)
    assert(entry !== undefined, 'cannot pin a blob that is not in the cache')
    const charge = entry.bytes.length + ENTRY_BYTES
    if (entry.pinCount++ === 0) this.#pinnedBytes += charge
    return () => {
      if (--entry.pinCount === 0) this.#pinnedBytes -= charge
    }
  }

  /** Whether to reserve memory for a blob that is being read, and admit it. Counts the read. */
  wantsRead(digest: Digest, sizeBytes: number): boolean {
    if (!this.#fits(sizeBytes)) return false
    const isFull = this.#usedBytes + sizeBytes + ENTRY_BYTES > this.#capacityBytes
    const victim = isFull ? this.#victim() : undefined
    const victimReads = victim === undefined ? 0 : this.#reads.of(victim[0])
    return this.#reads.add(digest) >= 2 * (victimReads + 1)
  }

  /**
   * Memory for a blob of this size that is about to be read, or undefined when it is too large or
   * too much is reserved. The caller either admits it or gives it up.
   */
  reserve(sizeBytes: number): Uint8Array | undefined {
    const charge = sizeBytes + ENTRY_BYTES
    // Half of the cache at most: reads that may still fail must not evict everything.
    if (!this.#fits(sizeBytes) || this.#reservedBytes + charge > this.#capacityBytes / 2) {
      return undefined
    }
    if (this.#pinnedBytes + this.#reservedBytes + charge > this.#capacityBytes) return undefined
    while (this.#usedBytes + charge > this.#capacityBytes) this.#evict()
    this.#usedBytes += charge
    this.#reservedBytes += charge
    return new Uint8Array(sizeBytes)
  }

  /**
   * Makes reserved and now filled memory an entry. From here on its bytes never change. Another
   * read may have been first, so use what `get` returns.
   */
  admit(digest: Digest, reserved: Uint8Array): void {
    const charge = reserved.length + ENTRY_BYTES
    this.#reservedBytes -= charge
    if (this.#entries.has(digest)) this.#usedBytes -= charge
    else this.#entries.set(digest, { bytes: reserved, pinCount: 0 })
  }

  giveUp(reserved: Uint8Array): void {
    const charge = reserved.length + ENTRY_BYTES
    this.#reservedBytes -= charge
    this.#usedBytes -= charge
  }

  #fits(sizeBytes: number): boolean {
    const bytesMax = Math.max(CACHED_BLOB_BYTES_MAX, this.#capacityBytes * CACHED_BLOB_SHARE_MAX)
    return sizeBytes <= bytesMax && sizeBytes + ENTRY_BYTES <= this.#capacityBytes / 2
  }

  /** The least recently used entry that is not pinned. */
  #victim(): [Digest, Entry] | undefined {
    for (const [digest, entry] of this.#entries) {
      if (entry.pinCount === 0) return [digest, entry]
    }
    return undefined
  }

  #evict(): void {
    const victim = this.#victim()
    assert(victim !== undefined, 'the blob cache needs to free memory, but has no entry to evict')
    const [digest, { bytes }] = victim
    this.#entries.delete(digest)
    this.#usedBytes -= bytes.length + ENTRY_BYTES
  }
}
