/**
 * Local cache of chunks that are stored in an object store, as files named by digest. Nothing is
 * synced and errors are ignored: readers verify the bytes, and fetch a bad chunk again.
 */
import { type Digest, isDigest } from '../base/ids.ts'
import { CHUNK_BYTES } from './chunk-store.ts'
import { FileHandles } from './file-handles.ts'
import type { Disk } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'

export type ChunkCacheOptions = {
  readonly disk: Disk
  readonly directory: string
  readonly space: SpaceGuard
  readonly bytesMax: number
}

/** Open file limit: half that of the chunk store. Together they stay far below the usual 1,024. */
const HANDLES_MAX = 128

/** Disk space that the cache leaves for uploads, which stay on disk until they are offloaded. */
const UPLOAD_ROOM_BYTES = 64 * CHUNK_BYTES

/** A size-limited chunk cache that evicts the least recently read chunks first. */
export class ChunkCache {
  readonly #options: ChunkCacheOptions
  readonly #handles: FileHandles
  /** Chunk sizes in LRU order, least recently used first. */
  readonly #sizes = new Map<Digest, number>()
  readonly #writing = new Set<Digest>()
  #usedBytes = 0

  private constructor(options: ChunkCacheOptions) {
    this.#options = options
    this.#handles = new FileHandles((path) => options.disk.open(path, 'read'), HANDLES_MAX)
  }

  /** Opens the cache. Files are named `<digest>-<size>`, so one listing rebuilds the index. */
  static async open(options: ChunkCacheOptions): Promise<ChunkCache> {
    const { disk, directory } = options
    const cache = new ChunkCache(options)
    await disk.makeDirectory(directory)
    for (const name of await disk.list(directory)) {
      const [, digest = '', size] = /^(\w+)-(\d+)$/.exec(name) ?? []
      if (!isDigest(digest)) continue
      cache.#sizes.set(digest, Number(size))
      cache.#usedBytes += Number(size)
    }
    await cache.#shrinkTo(options.bytesMax)
    return cache
  }

  get bytes(): number {
    return this.#usedBytes
  }

  has(digest: Digest): boolean {
    return this.#sizes.has(digest)
  }

  /**
   * Fills `into` with the chunk's bytes, starting at `position`. Returns false on a miss or error.
   */
  async read(digest: Digest, into: Uint8Array, position: number): Promise<boolean> {
    const sizeBytes = this.#sizes.get(digest)
    if (sizeBytes === undefined) return false
    this.#sizes.delete(digest)
    this.#sizes.set(digest, sizeBytes)
    const path = this.#path(digest, sizeBytes)
    const reading = this.#handles.use(path, (file) => file.read(into, position))
    return reading.then((bytesRead) => bytesRead === into.length, treatAsMiss)
  }

  /** Stores the chunk if there is room. Replaces an existing copy, which may be damaged. */
  async add(digest: Digest, bytes: Uint8Array): Promise<void> {
    const { bytesMax } = this.#options
    if (bytes.length > bytesMax || this.#writing.has(digest)) return
    this.#writing.add(digest)
    this.#usedBytes += bytes.length
    await this.#remove(digest)
    await this.#shrinkTo(bytesMax)
    const isWritten = await this.#write(this.#path(digest, bytes.length), bytes).catch(treatAsMiss)
    if (isWritten) this.#sizes.set(digest, bytes.length)
    else this.#usedBytes -= bytes.length
    this.#writing.delete(digest)
  }

  close(): void {
    this.#handles.clear()
  }

  async #write(path: string, bytes: Uint8Array): Promise<boolean> {
    const { disk, space } = this.#options
    while (!(await space.admit(bytes.length + UPLOAD_ROOM_BYTES, 'chunks'))) {
      if (this.#sizes.size === 0) return false
      await this.#shrinkTo(this.#usedBytes - bytes.length)
    }
    const file = await disk.open(path, 'create')
    try {
      await file.write(bytes, 0)
      return true
    } catch {
      await disk.unlink(path)
      return false
    } finally {
      await file.close()
    }
  }

  async #shrinkTo(bytesMax: number): Promise<void> {
    for (const digest of this.#sizes.keys()) {
      if (this.#usedBytes <= bytesMax) return
      await this.#remove(digest)
    }
  }

  async #remove(digest: Digest): Promise<void> {
    const sizeBytes = this.#sizes.get(digest)
    if (sizeBytes === undefined) return
    this.#sizes.delete(digest)
    this.#usedBytes -= sizeBytes
    const path = this.#path(digest, sizeBytes)
    this.#handles.drop(path)
    await this.#options.disk.unlink(path).catch(treatAsMiss)
  }

  #path(digest: Digest, sizeBytes: number): string {
    return `${this.#options.directory}/${digest}-${sizeBytes}`
  }
}

function treatAsMiss(): false {
  return false
}
