import { type BoundedMap, boundedMap } from '../../base/bounded-map.ts'
import { CacheAdmission } from '../../base/cache-admission.ts'
import type { Versioned } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'

/** A cached entry. `result` is what `MapSpace.get` returns, allocated at its first use. */
export type CachedEntry = {
  readonly entry: Versioned
  result?: Promise<Result<Versioned, never>>
}

/**
 * Maximum size of a value that is cached as a record. Larger values, such as most file bodies, have
 * their own share of the cache.
 */
export const RECORD_BYTES_MAX = 1_024

/**
 * Share of the capacity for large values. It can be small, because frequently downloaded bodies
 * move to the blob cache.
 */
const LARGE_VALUE_SHARE = 1 / 8

/** Measured overhead per entry: about 250 bytes for its heap objects and 250 for its buffer. */
const ENTRY_OVERHEAD_BYTES = 512

const UTF16_UNIT_BYTES = 2

/**
 * Limit of remembered misses. A few suffice for one request's repeated lookups of the same keys.
 */
const MISSING_MAX = 1_024

/** Recently used map entries, by `entryName`. A large value never evicts a record. */
export class EntryCache {
  readonly #records: BoundedMap<string, CachedEntry>
  readonly #largeValues: BoundedMap<string, CachedEntry>
  readonly #admission = new CacheAdmission()
  readonly #missing = new Set<string>()
  readonly #missingMax: number

  constructor(capacityBytes: number) {
    this.#missingMax = Math.min(MISSING_MAX, capacityBytes / ENTRY_OVERHEAD_BYTES)
    const largeBytes = Math.floor(capacityBytes * LARGE_VALUE_SHARE)
    this.#records = boundedMap(Math.max(1, capacityBytes - largeBytes), sizeOf)
    this.#largeValues = boundedMap(Math.max(1, largeBytes), sizeOf)
  }

  get(name: string): CachedEntry | undefined {
    return this.#records.get(name) ?? this.#largeValues.get(name)
  }

  set(name: string, cached: CachedEntry): void {
    this.delete(name)
    this.#shareOf(cached).set(name, cached)
  }

  /** Caches an entry that was read and is not cached, if `CacheAdmission` allows it. */
  offer(name: string, cached: CachedEntry): void {
    const { calculatedSize, maxSize } = this.#shareOf(cached)
    const isFull = calculatedSize + sizeOf(cached, name) > maxSize
    if (this.#admission.admits(isFull)) this.set(name, cached)
  }

  isMissing(name: string): boolean {
    return this.#missing.has(name)
  }

  /**
   * Remembers that the entry does not exist, until `set` or `delete` is called for it. All misses
   * are forgotten when there are too many.
   */
  setMissing(name: string): void {
    this.#missing.add(name)
    if (this.#missing.size > this.#missingMax) this.#missing.clear()
  }

  delete(name: string): void {
    this.#missing.delete(name)
    this.#records.delete(name)
    this.#largeValues.delete(name)
  }

  #shareOf({ entry }: CachedEntry): BoundedMap<string, CachedEntry> {
    return entry.value.length <= RECORD_BYTES_MAX ? this.#records : this.#largeValues
  }
}

function sizeOf({ entry }: CachedEntry, name: string): number {
  return entry.value.length + UTF16_UNIT_BYTES * name.length + ENTRY_OVERHEAD_BYTES
}
