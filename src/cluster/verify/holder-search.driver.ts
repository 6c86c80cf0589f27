import { isDamage } from '../../base/fault.ts'
import type { Digest, PartitionId } from '../../base/ids.ts'
import type { BlobMap, ChunkPlacement } from '../blob/index.ts'
import type { BlobHolder } from './verifier.ts'
import type { HolderQuery, Holders } from './verify-call.ts'

/**
 * Largest value that is searched. Larger values are file contents, which may contain any digest.
 */
const RECORD_BYTES_MAX = 16 * 1_024

/** Maximum results. This many records fit into one message, even with the longest keys. */
const HOLDERS_MAX = 1_000

/**
 * Time for which a result is cached. It covers a retry after a timeout, and is short because the
 * records can change.
 */
const CACHE_MS = 60_000

const DIGEST = /[0-9a-f]{64}/g

/**
 * Finds the records that contain a blob's hex digest. There is no index from a blob to its users,
 * so the search scans whole spaces. It is needed only when data is lost.
 */
export class HolderSearch {
  readonly #map: BlobMap
  readonly #placement: ChunkPlacement
  #latest: { query: string; result: Promise<Holders>; expiresMs: number } | undefined

  constructor(map: BlobMap, placement: ChunkPlacement) {
    this.#map = map
    this.#placement = placement
  }

  /** Searches the partitions that this node leads. Reuses a running or recent identical search. */
  find(query: HolderQuery, signal: AbortSignal): Promise<Holders> {
    const cacheKey = JSON.stringify(query)
    if (this.#latest?.query === cacheKey && performance.now() < this.#latest.expiresMs) {
      return this.#latest.result
    }
    const result = this.#search(query, signal)
    const latest = { query: cacheKey, result, expiresMs: Number.POSITIVE_INFINITY }
    this.#latest = latest
    result.then(
      () => {
        latest.expiresMs = performance.now() + CACHE_MS
      },
      () => {
        // The error may be transient, so do not cache it.
        latest.expiresMs = 0
      },
    )
    return result
  }

  async #search({ spaces, blobs }: HolderQuery, signal: AbortSignal): Promise<Holders> {
    const wantedBlobs = new Set(blobs)
    const holders: BlobHolder[] = []
    let isComplete = true
    for (const space of spaces) {
      for (const partition of await this.#map.partitionsWith(space)) {
        signal.throwIfAborted()
        if (!this.#placement.leads(partition)) continue
        try {
          for await (const holder of this.#scanPartition(space, partition, wantedBlobs)) {
            holders.push(holder)
            if (holders.length === HOLDERS_MAX) return { holders, isComplete: false }
          }
        } catch (error) {
          if (!isDamage(error)) throw error
          isComplete = false
        }
      }
    }
    return { holders, isComplete }
  }

  async *#scanPartition(space: string, partition: PartitionId, wantedBlobs: ReadonlySet<Digest>) {
    for await (const { partitionKey, sortKey, value } of this.#map.entriesHere(space, partition)) {
      if (value.length > RECORD_BYTES_MAX) continue
      const digests = (Buffer.from(value).toString('latin1').match(DIGEST) ?? []) as Digest[]
      const blob = digests.find((digest) => wantedBlobs.has(digest))
      if (blob !== undefined) yield { space, partitionKey, sortKey, blob }
    }
  }
}
