/**
 * The engine's snapshots, which hold no snapshot of LevelDB. Before a key in a snapshot's range
 * first changes, its value is copied: the before-image. A scan reads the current entries, and puts
 * the before-images in their place.
 */
import { bytesOfHex, compareBytes, concat, hex } from '../base/bytes.ts'
import type { EngineBounds, EngineEntry, EngineOperation } from './engine.ts'
import type { LevelStore } from './level-store.ts'

/**
 * The memory for the before-images of all snapshots: about 150,000 changed keys. Beyond it, the
 * snapshot with the most before-images expires.
 */
export const BEFORE_IMAGE_BYTES_MAX = 64 * 1_024 * 1_024

/** What a before-image takes besides its key and value. */
const IMAGE_OVERHEAD_BYTES = 200

/** The before-images of one snapshot. */
export type ImageSet = {
  readonly bounds: EngineBounds
  /** Sealed values by their key in hex, which sorts like the key. Undefined for a key that did not exist. */
  readonly images: Map<string, Uint8Array | undefined>
  sizeBytes: number
}

export class BeforeImages {
  readonly #store: LevelStore
  readonly #open = new Set<ImageSet>()
  #writing: readonly EngineOperation[] = []
  #sizeBytes = 0

  constructor(store: LevelStore) {
    this.#store = store
  }

  /** Begins to preserve the current state of a range. */
  open(bounds: EngineBounds): ImageSet {
    const set: ImageSet = { bounds, images: new Map(), sizeBytes: 0 }
    this.#open.add(set)
    this.#preserve(set, this.#writing)
    return set
  }

  close(set: ImageSet): void {
    if (this.#open.delete(set)) this.#sizeBytes -= set.sizeBytes
    set.images.clear()
  }

  /** Writes to the store durably. All writes must take this way, one at a time. */
  async write(operations: readonly EngineOperation[]): Promise<void> {
    for (const set of this.#open) this.#preserve(set, operations)
    this.#writing = operations
    try {
      await this.#store.write(operations, { sync: true })
    } finally {
      this.#writing = []
    }
  }

  /** Returns sealed entries as they were at `open`, or undefined if the set has expired. */
  async scan(
    set: ImageSet,
    { gte, lt, limit }: EngineBounds & { readonly limit: number },
  ): Promise<EngineEntry[] | undefined> {
    let entries: EngineEntry[] = []
    for (let from = gte; entries.length < limit && compareBytes(from, lt) < 0; ) {
      const current = await this.#store.scan({ gte: from, lt, limit })
      if (!this.#open.has(set)) return undefined
      const last = current[limit - 1]
      const end = last === undefined ? lt : concat([last.key, Uint8Array.of(0)])
      entries = entries.concat(withImages(current, set, { gte: from, lt: end }))
      from = end
    }
    return entries.slice(0, limit)
  }

  #preserve(set: ImageSet, operations: readonly EngineOperation[]): void {
    for (const { key } of operations) {
      if (!this.#open.has(set)) return
      if (!contains(set.bounds, key)) continue
      try {
        this.#copy(set, key)
      } catch {
        // An unreadable value must not fail the write that replaces it.
        this.close(set)
      }
      while (this.#sizeBytes > BEFORE_IMAGE_BYTES_MAX) this.close(this.#largest())
    }
  }

  #copy(set: ImageSet, key: Uint8Array): void {
    const name = hex(key)
    if (set.images.has(name)) return
    const sealed = this.#store.get(key)
    const sizeBytes = IMAGE_OVERHEAD_BYTES + name.length + (sealed?.length ?? 0)
    set.images.set(name, sealed)
    set.sizeBytes += sizeBytes
    this.#sizeBytes += sizeBytes
  }

  #largest(): ImageSet {
    return [...this.#open].reduce((a, b) => (a.sizeBytes >= b.sizeBytes ? a : b))
  }
}

/** Replaces `current`, which are all entries within `bounds`, by their before-images. */
function withImages(
  current: EngineEntry[],
  { images }: ImageSet,
  bounds: EngineBounds,
): EngineEntry[] {
  if (images.size === 0) return current
  const entries = current.filter(({ key }) => !images.has(hex(key)))
  const [first, end] = [hex(bounds.gte), hex(bounds.lt)]
  for (const [name, value] of images) {
    if (value === undefined || name < first || name >= end) continue
    entries.push({ key: bytesOfHex(name), value })
  }
  return entries.sort((a, b) => compareBytes(a.key, b.key))
}

function contains({ gte, lt }: EngineBounds, key: Uint8Array): boolean {
  return compareBytes(gte, key) <= 0 && compareBytes(key, lt) < 0
}
