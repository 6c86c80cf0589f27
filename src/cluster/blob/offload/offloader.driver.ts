import { concurrently } from '../../../base/concurrently.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { ChunkCache } from '../../../storage/chunk-cache.disk.ts'
import type { ChunkStore } from '../../../storage/index.ts'
import { type ChunkPlacement, PARTITIONS } from '../chunk-placement.ts'
import type { ChunkReference } from '../chunk-reference.ts'
import type { ChunkEntry } from '../manifest.ts'
import type { ChunkIndex, ReferenceName } from '../references/chunk-index.driver.ts'
import type { ChunkFetcher } from '../repair/chunk-fetcher.driver.ts'
import type { ChunkCatalog } from '../repair/index.ts'
import type { ChunkObjects } from './chunk-objects.driver.ts'

export type OffloaderOptions = {
  readonly objects: ChunkObjects
  readonly cache: ChunkCache
  readonly chunks: ChunkStore
  readonly catalog: ChunkCatalog
  readonly placement: ChunkPlacement
  readonly index: ChunkIndex
  readonly fetcher: ChunkFetcher
  /** True if chunks are being moved from the store back to the disks. */
  readonly isMovingBack: boolean
  /** Callback for a chunk that is damaged on this node. */
  readonly suspect: (entry: ChunkEntry) => void
  /** Marks an object as lost; see `OffloadedReads.markLost`. */
  readonly markLost: (name: ReferenceName) => Promise<boolean>
  /** Retry delay. Defaults to `RETRY_MS`. */
  readonly retryMs?: number | undefined
}

/**
 * The bytes in the object store and on disk, for partitions that this node leads. A chunk counts
 * once for each of its references.
 */
export type OffloadTally = { offloadedBytes: number; localBytes: number }

/** An offloaded chunk that the read probe can use to test the store. */
export type Sample = { readonly name: ReferenceName; readonly sizeBytes: number }

/**
 * Number of partitions processed concurrently. Each holds a chunk in memory, and more would take
 * bandwidth from builds.
 */
const PARTITION_CONCURRENCY = 4

/**
 * Retry delay for a partition that still has chunks to move, for example because a chunk has not
 * arrived yet or the store has failed.
 */
const RETRY_MS = 5_000

/**
 * Maximum age of a chunk that is cached when it is offloaded. Recent deploys are likely to be read
 * soon, while offloading old files must not flush the cache.
 */
const RECENT_MS = 86_400_000

/**
 * Moves the chunks of the partitions that this node leads to the object store, or back. A reference
 * is marked as offloaded after its object is durable, and only then do the replicas sweep their
 * copies. A move back clears the mark, and repair then fetches the chunk on each replica.
 */
export class Offloader {
  readonly #options: OffloaderOptions
  /** The partitions to process, each with the earliest time for its next pass. */
  readonly #due = new Map<PartitionId, number>()
  readonly #tallies = new Map<PartitionId, OffloadTally>()
  readonly #samples = new Map<PartitionId, Sample>()
  #ledPartitions = new Set<PartitionId>()
  #movedCount = 0

  constructor(options: OffloaderOptions) {
    this.#options = options
  }

  /** The byte totals. `isCounted` is true once they cover all partitions that this node leads. */
  get totals(): OffloadTally & { readonly isCounted: boolean } {
    const totals = { offloadedBytes: 0, localBytes: 0, isCounted: true }
    for (const partition of this.#ledPartitions) {
      const tally = this.#tallies.get(partition)
      totals.offloadedBytes += tally?.offloadedBytes ?? 0
      totals.localBytes += tally?.localBytes ?? 0
      totals.isCounted &&= tally !== undefined
    }
    return totals
  }

  /** An offloaded chunk from a partition that this node leads, or undefined if none is known. */
  get sample(): Sample | undefined {
    for (const [partition, sample] of this.#samples) {
      if (this.#ledPartitions.has(partition)) return sample
    }
    return undefined
  }

  /** Schedules a pass over a partition in which a reference was added, changed or removed. */
  changed(partition: PartitionId): void {
    this.#due.set(partition, 0)
  }

  /** Number of references moved since startup. */
  get moved(): number {
    return this.#movedCount
  }

  /** Schedules a recount of newly led partitions, which the previous primary may have changed. */
  tableChanged(): void {
    const led = new Set(PARTITIONS.filter((partition) => this.#options.placement.leads(partition)))
    for (const partition of led) {
      if (this.#ledPartitions.has(partition)) continue
      this.#tallies.delete(partition)
      this.#samples.delete(partition)
      this.changed(partition)
    }
    this.#ledPartitions = led
  }

  /**
   * Processes the due partitions; call it regularly. Rejects on a store error, and the next call
   * continues the work.
   */
  async advance(signal: AbortSignal): Promise<void> {
    const { placement, retryMs = RETRY_MS } = this.#options
    const due = [...this.#due].filter(([, dueMs]) => dueMs <= performance.now())
    await concurrently(due, PARTITION_CONCURRENCY, async ([partition]) => {
      this.#due.delete(partition)
      let isDone = false
      try {
        isDone = !placement.leads(partition) || (await this.#processPartition(partition, signal))
      } finally {
        if (!isDone) this.#due.set(partition, performance.now() + retryMs)
      }
    })
  }

  /** Moves and counts the partition's chunks. Returns true if no chunk is left to move. */
  async #processPartition(partition: PartitionId, signal: AbortSignal): Promise<boolean> {
    const { catalog, isMovingBack } = this.#options
    const shouldBeOffloaded = !isMovingBack
    const tally = { offloadedBytes: 0, localBytes: 0 }
    let failure: unknown
    let sample: Sample | undefined
    for await (const { entry, references } of catalog.referencesIn(partition)) {
      for (const reference of references) {
        signal.throwIfAborted()
        let { isOffloaded } = reference
        try {
          if (isOffloaded !== shouldBeOffloaded && failure === undefined) {
            const isMoved = await this.#move(entry, reference)
            if (isMoved) {
              isOffloaded = shouldBeOffloaded
              this.#movedCount++
            }
          }
        } catch (cause) {
          // Keep counting the remaining chunks, so that the status shows the backlog.
          failure = cause
        }
        if (!isOffloaded) {
          tally.localBytes += entry.sizeBytes
          continue
        }
        tally.offloadedBytes += entry.sizeBytes
        const { blob, generation } = reference
        sample ??= { name: { blob, generation, chunk: entry.digest }, sizeBytes: entry.sizeBytes }
      }
    }
    this.#tallies.set(partition, tally)
    if (sample === undefined) this.#samples.delete(partition)
    else this.#samples.set(partition, sample)
    if (failure !== undefined) throw failure
    const remainingBytes = isMovingBack ? tally.offloadedBytes : tally.localBytes
    return remainingBytes === 0
  }

  #move(entry: ChunkEntry, reference: ChunkReference): Promise<boolean> {
    return reference.isOffloaded
      ? this.#moveBack(entry, reference)
      : this.#offload(entry, reference)
  }

  async #offload(entry: ChunkEntry, { blob, generation, timeMs }: ChunkReference) {
    const { chunks, objects, cache, index } = this.#options
    const name = { blob, generation, chunk: entry.digest }
    const bytes = Buffer.allocUnsafeSlow(entry.sizeBytes)
    const read = await chunks.read(entry.digest, bytes, 0)
    if (!read.ok) return false
    const isIntact = await objects.put(name, bytes)
    if (!isIntact) {
      this.#options.suspect(entry)
      return false
    }
    if (Date.now() - timeMs < RECENT_MS) await cache.add(entry.digest, bytes)
    return index.setOffloaded(name, true)
  }

  /**
   * Stores the chunk on this node before clearing the mark, so that other replicas can fetch it
   * from here.
   */
  async #moveBack(entry: ChunkEntry, { blob, generation }: ChunkReference) {
    const { objects, fetcher, index } = this.#options
    const name = { blob, generation, chunk: entry.digest }
    const bytes = await objects.get(name)
    if (bytes === undefined) return this.#options.markLost(name)
    const isStored = await fetcher.store(entry, bytes)
    if (!isStored) throw new Error(NO_SPACE)
    return index.setOffloaded(name, false)
  }
}

const NO_SPACE = 'not enough disk space on this node to move chunks back from the object store'
