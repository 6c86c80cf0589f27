import { createHash } from 'node:crypto'
import type { Digest } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import {
  type ChunkStage,
  type ChunkStore,
  SEGMENT_BYTES,
  SegmentPool,
} from '../../../storage/index.ts'
import { type ChunkEntry, isIntact } from '../manifest.ts'
import type { BlobReplication } from '../replication/blob-replication.driver.ts'
import { segmentLength } from '../replication/index.ts'
import { RateLimit } from './rate-limit.driver.ts'

/**
 * The result of a fetch.
 *
 * - `nowhere`: every node that should have the chunk responded, and no intact copy was found.
 * - `failed`: a later attempt may succeed.
 * - `unneeded`: the chunk has been offloaded meanwhile.
 */
export type FetchOutcome = 'fetched' | 'nowhere' | 'failed' | 'unneeded'

/** A chunk's bytes from the object store, or undefined if the store does not have the chunk. */
export type Salvaged = Result<Uint8Array | 'unneeded' | undefined, unknown>

type Salvage = (digest: Digest) => Promise<Salvaged>

type ReadSegment = (into: Uint8Array, index: number) => Promise<FetchOutcome>

/**
 * Maximum number of concurrent fetches. Each has one segment in flight, or is waiting for its sync.
 */
export const FETCH_CONCURRENCY = 8

/**
 * Maximum number of queued fetches, which reads trigger. If the queue is full, the next read of the
 * chunk triggers the fetch again.
 */
const FETCHES_WAITING_MAX = 1_024

/**
 * Timeout of a segment's read. No client waits for it, and a failure discards the chunk's earlier
 * segments. On a slow link, segments wait behind the pages of the map.
 */
const READ_TIMEOUT_MS = 30_000

/** Fetch rate limit. It leaves most of a fast disk and network to clients. */
const FETCH_BYTES_PER_SECOND = 200_000_000

/**
 * Rebuilds chunks on this node. Each segment is taken from any copy in which it is intact, so a
 * chunk can be rebuilt even if all copies are damaged in different places.
 */
export class ChunkFetcher {
  readonly #chunks: ChunkStore
  readonly #replication: BlobReplication | undefined
  readonly #salvage: Salvage | undefined
  readonly #semaphore = new Semaphore(FETCH_CONCURRENCY, FETCHES_WAITING_MAX)
  readonly #rate = new RateLimit(FETCH_BYTES_PER_SECOND)
  readonly #segments = new SegmentPool()
  readonly #fetching = new Map<Digest, Promise<FetchOutcome>>()
  #fetchedCount = 0
  #isClosed = false

  /**
   * Creates a fetcher. `replication` is absent on a single node. `salvage` looks in the object
   * store for a chunk that no node has.
   */
  constructor(chunks: ChunkStore, replication: BlobReplication | undefined, salvage?: Salvage) {
    this.#salvage = salvage
    this.#chunks = chunks
    this.#replication = replication
  }

  /** Number of chunks fetched since startup. */
  get fetched(): number {
    return this.#fetchedCount
  }

  /** Fetches a chunk. Concurrent calls for the same chunk share one fetch. */
  fetch(entry: ChunkEntry): Promise<FetchOutcome> {
    const inFlight = this.#fetching.get(entry.digest)
    if (inFlight !== undefined) return inFlight
    const fetching = this.#semaphore
      .run(() => this.#fetch(entry))
      // The semaphore returns undefined if its queue is full.
      .then((outcome) => outcome ?? 'failed')
      // A disk failure stops the node separately, so the error is not rethrown.
      .catch(() => 'failed' as const)
      .finally(() => this.#fetching.delete(entry.digest))
    this.#fetching.set(entry.digest, fetching)
    return fetching
  }

  /** Writes the chunk to this node's disk from `bytes`, and reports whether that succeeded. */
  async store(entry: ChunkEntry, bytes: Uint8Array): Promise<boolean> {
    const outcome = await this.#write(entry, async (into, index) => {
      const start = index * SEGMENT_BYTES
      into.set(bytes.subarray(start, start + into.length))
      return 'fetched'
    })
    return outcome === 'fetched'
  }

  /** Makes all fetches fail from now on, and waits for running fetches to finish. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#fetching.values())
  }

  async #fetch(entry: ChunkEntry): Promise<FetchOutcome> {
    const copied = await this.#write(entry, (into, index) => this.#readSegment(entry, into, index))
    const outcome = copied === 'nowhere' ? await this.#fetchObject(entry) : copied
    if (outcome === 'fetched') this.#fetchedCount++
    return outcome
  }

  async #fetchObject(entry: ChunkEntry): Promise<FetchOutcome> {
    const salvaged = await this.#salvage?.(entry.digest)
    if (salvaged?.ok === false) return 'failed'
    const bytes = salvaged?.value
    if (bytes === undefined) return 'nowhere'
    if (bytes === 'unneeded') return 'unneeded'
    return (await this.store(entry, bytes)) ? 'fetched' : 'failed'
  }

  async #write(entry: ChunkEntry, read: ReadSegment): Promise<FetchOutcome> {
    if (this.#isClosed) return 'failed'
    const stage = this.#chunks.stage()
    const memory = this.#segments.acquire()
    let outcome: FetchOutcome = 'failed'
    try {
      outcome = await this.#assemble(entry, stage, memory, read)
    } finally {
      this.#segments.release(memory)
      await stage.end(outcome === 'fetched' ? 'kept' : 'dropped')
    }
    return outcome
  }

  async #assemble(
    entry: ChunkEntry,
    stage: ChunkStage,
    memory: Uint8Array,
    read: ReadSegment,
  ): Promise<FetchOutcome> {
    const { digest, sizeBytes } = entry
    const hash = createHash('sha256')
    for (let position = 0; position < sizeBytes; position += SEGMENT_BYTES) {
      const segment = memory.subarray(0, segmentLength(sizeBytes, position))
      if (this.#isClosed) return 'failed'
      const outcome = await read(segment, position / SEGMENT_BYTES)
      if (outcome !== 'fetched') return outcome
      hash.update(segment)
      const appended = await stage.append(segment)
      if (!appended.ok) return 'failed'
      await this.#rate.spend(segment.length)
    }
    if (hash.digest('hex') !== digest) return 'nowhere'
    const sealed = await stage.seal(digest)
    if (!sealed.ok) return 'failed'
    const published = await stage.publish()
    return published.ok ? 'fetched' : 'failed'
  }

  async #readSegment(entry: ChunkEntry, into: Uint8Array, index: number): Promise<FetchOutcome> {
    if (this.#chunks.isDamaged(entry.digest)) {
      const local = await this.#chunks.read(entry.digest, into, index * SEGMENT_BYTES)
      if (local.ok && isIntact(into, entry, index)) return 'fetched'
    }
    const read = await this.#replication?.read(
      entry,
      into,
      index,
      'a chunk is missing',
      READ_TIMEOUT_MS,
    )
    if (read?.ok) return 'fetched'
    return read?.error.kind === 'unavailable' ? 'failed' : 'nowhere'
  }
}
