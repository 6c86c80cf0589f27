/**
 * Implements the engine's snapshots without holding a LevelDB snapshot. Before a key in a
 * snapshot's range first changes, its value is copied. This copy is the before-image. A scan reads
 * the current entries, and replaces the changed entries with their before-images.
 */
import { compareBytes, decodeHex, hex, keyAfter } from '../base/bytes.ts'
import type { EngineBounds, EngineEntry, EngineOperation } from './engine.ts'
import type { LevelStore } from './level-store.ts'

/**
 * Memory limit for the before-images of all snapshots: about 150,000 changed keys. When it is
 * exceeded, the snapshot that uses the most memory expires.
 */
export const BEFORE_IMAGE_BYTES_MAX = 64 * 1_024 * 1_024

/** Memory overhead of a before-image, in addition to its key and value. */
const IMAGE_OVERHEAD_BYTES = 200

/** The before-images of one snapshot. */
export type ImageSet = {
  readonly bounds: EngineBounds
  /**
   * Values as LevelDB stores them (see `sealed-value.ts`), by hex-encoded key, which sorts like the
   * key. Undefined if the key did not exist.
   */
  readonly images: Map<string, Uint8Array | undefined>
  sizeBytes: number
}

export class BeforeImages {
  readonly #store: LevelStore
  readonly #openSets = new Set<ImageSet>()
  #operationsInFlight: readonly EngineOperation[] = []
  #sizeBytes = 0

  constructor(store: LevelStore) {
    this.#store = store
  }

  /** Starts to preserve the current state of a range. */
  open(bounds: EngineBounds): ImageSet {
    const set: ImageSet = { bounds, images: new Map(), sizeBytes: 0 }
    this.#openSets.add(set)
    // A write in flight is not visible yet, so it must not appear in the snapshot either.
    this.#preserve(set, this.#operationsInFlight)
    return set
  }

  close(set: ImageSet): void {
    if (this.#openSets.delete(set)) this.#sizeBytes -= set.sizeBytes
    set.images.clear()
  }

  /** Writes to the store durably. All writes must go through this method, one at a time. */
  async write(operations: readonly EngineOperation[]): Promise<void> {
    for (const set of this.#openSets) this.#preserve(set, operations)
    this.#operationsInFlight = operations
    try {
      await this.#store.write(operations, { sync: true })
    } finally {
      this.#operationsInFlight = []
    }
  }

  /** Returns sealed entries as they were at `open`, or undefined if the set has expired. */
  async scan(
    set: ImageSet,
    { gte, lt, limit }: EngineBounds & { readonly limit: number },
  ): Promise<EngineEntry[] | undefined> {
    let entries: EngineEntry[] = []
    let from = gte
    while (entries.length < limit && compareBytes(from, lt) < 0) {
      const current = await this.#store.scan({ gte: from, lt, limit })
      if (!this.#openSets.has(set)) return undefined
      // A full page covers the range only up to its last key.
      const lastOfFullPage = current[limit - 1]
      const end = lastOfFullPage === undefined ? lt : keyAfter(lastOfFullPage.key)
      entries = entries.concat(withImages(current, set, { gte: from, lt: end }))
      from = end
    }
    return entries.slice(0, limit)
  }

  #preserve(set: ImageSet, operations: readonly EngineOperation[]): void {
    for (const { key } of operations) {
      if (!this.#openSets.has(set)) return
      if (!contains(set.bounds, key)) continue
      try {
        this.#copy(set, key)
      } catch {
        // An unreadable value must not fail the write that replaces it. The set expires instead.
        this.close(set)
      }
      while (this.#sizeBytes > BEFORE_IMAGE_BYTES_MAX) this.close(this.#largestSet())
    }
  }

  #copy(set: ImageSet, key: Uint8Array): void {
    const hexKey = hex(key)
    if (set.images.has(hexKey)) return
    const sealed = this.#store.get(key)
    const sizeBytes = IMAGE_OVERHEAD_BYTES + hexKey.length + (sealed?.length ?? 0)
    set.images.set(hexKey, sealed)
    set.sizeBytes += sizeBytes
    this.#sizeBytes += sizeBytes
  }

  #largestSet(): ImageSet {
    return [...this.#openSets].reduce((a, b) => (a.sizeBytes >= b.sizeBytes ? a : b))
  }
}

/** Applies the before-images to `current`, which must hold all current entries within `bounds`. */
function withImages(
  current: EngineEntry[],
  { images }: ImageSet,
  bounds: EngineBounds,
): EngineEntry[] {
  if (images.size === 0) return current
  const entries = current.filter(({ key }) => !images.has(hex(key)))
  const first = hex(bounds.gte)
  const end = hex(bounds.lt)
  for (const [hexKey, value] of images) {
    if (value === undefined || hexKey < first || hexKey >= end) continue
    entries.push({ key: decodeHex(hexKey), value })
  }
  return entries.sort((a, b) => compareBytes(a.key, b.key))
}

function contains({ gte, lt }: EngineBounds, key: Uint8Array): boolean {
  return compareBytes(gte, key) <= 0 && compareBytes(key, lt) < 0
}
