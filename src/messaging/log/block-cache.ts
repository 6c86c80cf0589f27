import type { BlobStore, Digest } from 'aether/slice'
import { boundedMap } from '../../base/bounded-map.ts'
import type { BrokerResult } from '../broker.ts'
import { type Block, readBlock } from './segment.ts'

/** Cache size: two blocks each for a dozen lagging consumers. */
const CACHE_BYTES_MAX = 24 * 1_024 ** 2

type Cached = { readonly sizeBytes: number; readonly read: Promise<BrokerResult<Uint8Array>> }

/** A cache of recently read segment blocks. Concurrent readers of a block share one read. */
export class BlockCache {
  readonly #blobs: BlobStore
  readonly #cached = boundedMap<string, Cached>(CACHE_BYTES_MAX, ({ sizeBytes }) => sizeBytes)

  constructor(blobs: BlobStore) {
    this.#blobs = blobs
  }

  async get(digest: Digest, block: Block): Promise<BrokerResult<Uint8Array>> {
    const key = `${digest} ${block.start}`
    const cached = this.#cached.get(key) ?? {
      sizeBytes: block.end - block.start,
      read: readBlock(this.#blobs, digest, block),
    }
    this.#cached.set(key, cached)
    const read = await cached.read
    if (!read.ok) this.#cached.delete(key)
    return read
  }
}
