/** The inventories of stored files. A file is read once, and only a few at a time. */
import { LRUCache } from 'lru-cache'
import type { Inventory } from '../../../api-types/contents.ts'
import type { Digest } from '../../../base/ids.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import { endingOf } from '../../model/coordinates.ts'
import { refusal } from '../../model/refusal.ts'
import type { PlacedFile, VersionFile } from '../../read/stored-versions.ts'
import { pieces, type Source } from '../../store/content.ts'
import { orThrow, ReadFailure } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Pieces } from '../archive/byte-reader.ts'
import { CONTENTS_FORMAT, type InventoryParts, takeInventory } from '../archive/inventory.ts'

/** A file in a repository, or a jar that the platform keeps. */
export type StoredArchive = {
  /** Without its version, so that the chains of an artifact's versions are equal: `shop-all.jar`. */
  readonly name: string
  readonly digest: Digest
  readonly sizeBytes: number
  readonly source: () => Promise<Source>
}

/** A scan holds a megabyte for each level, and at its limits some ten for names and metadata. */
const SCANS_AT_ONCE = 2
const SCANS_WAITING_MAX = 256

/** The inventories of some thousand libraries. A forgotten one has to be read in full again. */
const REMEMBERED_BYTES_MAX = 16 * 1_024 * 1_024

export class Inventories {
  readonly #store: ArtifactStore
  readonly #parts: InventoryParts
  readonly #scans = new Semaphore(SCANS_AT_ONCE, SCANS_WAITING_MAX)
  /** The index and a check ask for a new file at the same time. */
  readonly #reading = new SingleFlight<Inventory | undefined>()
  readonly #known = new LRUCache<string, Inventory>({
    maxSize: REMEMBERED_BYTES_MAX,
    sizeCalculation: (inventory) => JSON.stringify(inventory).length,
  })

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
      source: async () => orThrow(await this.#store.sourceOf(place, stored)),
    }
  }

  /** Takes inventories by the SHA-256 of their files, which then need not be read. */
  remember(inventories: Iterable<readonly [string, Inventory]>): void {
    for (const [digest, each] of inventories) {
      if (each.format === CONTENTS_FORMAT) this.#known.set(`${digest}:${each.name}`, each)
    }
  }

  /** Rejects with `ReadFailure` while the store is unavailable. Lost bytes are a gap. */
  async of(archive: StoredArchive): Promise<Inventory> {
    const key = `${archive.digest}:${archive.name}`
    const read = async () => this.#known.get(key) ?? this.#scans.take(() => this.#scan(archive))
    const inventory = await this.#reading.of(key, read)
    if (inventory !== undefined) return inventory
    throw new ReadFailure(refusal('unavailable', 'Too many jars are being read. Try again.'))
  }

  async #scan({ name, digest, sizeBytes, source }: StoredArchive): Promise<Inventory> {
    try {
      const from = await source()
      const inventory = await takeInventory(this.#parts, name, {
        sizeBytes,
        pieces: copied(pieces(this.#store.blobs, from)),
      })
      this.remember([[digest, inventory]])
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

/** A piece is hashed and searched in one go, while requests wait. */
const PIECE_BYTES = 256 * 1_024

/** The blob store reuses the memory of its pieces. */
async function* copied(stored: Pieces): Pieces {
  for await (const piece of stored) {
    for (let at = 0; at < piece.length; at += PIECE_BYTES) {
      yield new Uint8Array(piece.subarray(at, at + PIECE_BYTES))
    }
  }
}
