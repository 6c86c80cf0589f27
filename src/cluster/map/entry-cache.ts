import { type BoundedMap, boundedMap } from '../../base/bounded-map.ts'
import type { Versioned } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'

/** `answer` is the result of `MapSpace.get`, made once. */
export type CachedEntry = {
  readonly entry: Versioned
  readonly answer: Promise<Result<Versioned, never>>
}

/** Records are smaller than this, and most file bodies are larger. */
export const RECORD_BYTES_MAX = 1_024

/** A small share is enough, because frequently downloaded bodies move to the blob cache. */
const LARGE_VALUE_SHARE = 1 / 8

/** Measured: 250 on the heap for the objects of a cached entry, and as much for its buffer. */
const ENTRY_OVERHEAD_BYTES = 512

/** Recently used map entries, by `entryName`. A large value never evicts a record. */
export class EntryCache {
  readonly #records: BoundedMap<string, CachedEntry>
  readonly #largeValues: BoundedMap<string, CachedEntry>

  constructor(capacityBytes: number) {
    const largeBytes = Math.floor(capacityBytes * LARGE_VALUE_SHARE)
    this.#records = boundedMap(Math.max(1, capacityBytes - largeBytes), sizeOf)
    this.#largeValues = boundedMap(Math.max(1, largeBytes), sizeOf)
  }

  get(name: string): CachedEntry | undefined {
    return this.#records.get(name) ?? this.#largeValues.get(name)
  }

  set(name: string, cached: CachedEntry): void {
    this.delete(name)
    const isRecord = cached.entry.value.length <= RECORD_BYTES_MAX
    const entries = isRecord ? this.#records : this.#largeValues
    entries.set(name, cached)
  }

  delete(name: string): void {
    this.#records.delete(name)
    this.#largeValues.delete(name)
  }
}

function sizeOf({ entry }: CachedEntry, name: string): number {
  return entry.value.length + 2 * name.length + ENTRY_OVERHEAD_BYTES
}
