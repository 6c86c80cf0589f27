/** Scans stored files and caches their inventories. Only a few files are scanned at a time. */
import type { Inventory } from '../../../api-types/contents.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Digest } from '../../../base/ids.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import { endingOf } from '../../model/coordinates.ts'
import { refusal } from '../../model/refusal.ts'
import type { PlacedFile, VersionFile } from '../../read/stored-versions.ts'
import { readPieces, type Source } from '../../store/content.ts'
import { budgeted } from '../../store/heap-budget.ts'
import { orThrow, ReadFailure } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Pieces } from '../archive/byte-reader.ts'
import { CONTENTS_FORMAT, type InventoryParts, takeInventory } from '../archive/inventory.ts'

/** A file in a repository, or a jar that the platform stores. */
export type StoredArchive = {
  /**
   * File name. For a file in the Maven layout it omits the version, as in `shop-all.jar`, so that
   * all versions have equal chains.
   */
  readonly name: string
  readonly digest: Digest
  readonly sizeBytes: number
  readonly source: () => Promise<Source>
}

/**
 * Limits on scans. A scan uses about 1 MB per nesting level, and up to tens of megabytes for names
 * and metadata.
 */
const CONCURRENT_SCANS_MAX = 2
const SCANS_WAITING_MAX = 256

/** Cache size, enough for a few thousand libraries. A cache miss costs a full scan of the file. */
const CACHE_BYTES_MAX = 48 * 1_024 * 1_024

/** Counted for each inventory, since every deployed SNAPSHOT adds a small one that is not reused. */
const ENTRY_BYTES = 4_096
const BYTES_PER_JSON_CHARACTER = 2

export class Inventories {
  readonly #store: ArtifactStore
  readonly #parts: InventoryParts
  readonly #scans = new Semaphore(CONCURRENT_SCANS_MAX, SCANS_WAITING_MAX)
  /** Scans in progress. The indexer and an advisory check often request a new file concurrently. */
  readonly #inFlight = new SingleFlight<Inventory | undefined>()
  readonly #cache = boundedMap<string, Inventory>(
    budgeted('contents', CACHE_BYTES_MAX),
    (inventory) => ENTRY_BYTES + BYTES_PER_JSON_CHARACTER * JSON.stringify(inventory).length,
  )

  constructor(store: ArtifactStore, parts: InventoryParts) {
    this.#store = store
    this.#parts = parts
  }

  archiveOf(file: VersionFile | PlacedFile): StoredArchive {
    const { place, stored } = file
    const coordinates = 'layout' in file ? file.layout.coordinates : undefined
    return {
      name: coordinates
        ? `${coordinates.artifactId}${endingOf(coordinates)}`
        : place.path.slice(place.path.lastIndexOf('/') + 1),
      digest: stored.record.sums.sha256,
      sizeBytes: stored.record.sizeBytes,
      source: async () => orThrow(await this.#store.readSource(place, stored)),
    }
  }

  /**
   * Adds inventories to the cache, each with its file's SHA-256. Ignores those in another format.
   */
  addToCache(inventories: Iterable<readonly [string, Inventory]>): void {
    for (const [digest, each] of inventories) {
      if (each.format === CONTENTS_FORMAT) this.#cache.set(`${digest}:${each.name}`, each)
    }
  }

  /**
   * Returns a file's inventory. Corrupt content becomes a gap. Rejects with `ReadFailure` if the
   * store is unavailable or too many scans are waiting.
   */
  async of(archive: StoredArchive): Promise<Inventory> {
    const key = `${archive.digest}:${archive.name}`
    const read = async () => this.#cache.get(key) ?? this.#scans.run(() => this.#scan(archive))
    const inventory = await this.#inFlight.run(key, read)
    if (inventory !== undefined) return inventory
    throw new ReadFailure(refusal('unavailable', 'Too many jars are being read. Try again.'))
  }

  async #scan({ name, digest, sizeBytes, source }: StoredArchive): Promise<Inventory> {
    try {
      const from = await source()
      const inventory = await takeInventory(this.#parts, name, {
        sizeBytes,
        pieces: copyPieces(readPieces(this.#store.blobs, from)),
      })
      this.addToCache([[digest, inventory]])
      return inventory
    } catch (cause) {
      if (!(cause instanceof ReadFailure) || cause.refusal.kind !== 'corrupt') throw cause
      return {
        name,
        archives: [],
        packages: [],
        gaps: [`${name} is corrupt`],
        isAborted: true,
      }
    }
  }
}

/** Maximum piece size. Each piece is hashed and searched synchronously, which blocks requests. */
const PIECE_BYTES = 256 * 1_024

/** Copies a stream in bounded pieces, because the blob store reuses its buffers. */
async function* copyPieces(stored: Pieces): Pieces {
  for await (const piece of stored) {
    for (let at = 0; at < piece.length; at += PIECE_BYTES) {
      yield new Uint8Array(piece.subarray(at, at + PIECE_BYTES))
    }
  }
}
