/**
 * Anti-entropy for chunks: finds the chunks that are missing on this node, and fetches them from
 * other replicas.
 */
import { assert } from '../../../base/assert.ts'
import { concurrently } from '../../../base/concurrently.ts'
import type { Digest, PartitionId } from '../../../base/ids.ts'
import type { ChunkCondition, ChunkStore } from '../../../storage/index.ts'
import type { Report } from '../../report.ts'
import { type ChunkPlacement, PARTITIONS, partitionOfChunk } from '../chunk-placement.ts'
import type { ReferencedChunk } from '../chunk-reference.ts'
import type { ChunkEntry } from '../manifest.ts'
import type { ChunkIndex } from '../references/chunk-index.driver.ts'
import type { ChunkCatalog } from './chunk-catalog.ts'
import { type ChunkFetcher, FETCH_CONCURRENCY } from './chunk-fetcher.driver.ts'
import { ChunkInventory, emptyTally } from './chunk-inventory.ts'
import type { MoveThrottle } from './move-throttle.driver.ts'

export type ChunkRepairOptions = {
  readonly chunks: ChunkStore
  readonly catalog: ChunkCatalog
  readonly placement: ChunkPlacement
  readonly index: ChunkIndex
  readonly fetcher: ChunkFetcher
  readonly throttle: MoveThrottle
  readonly report: Report
}

/** The chunks of one partition on this node. */
export type PartitionChunks = {
  readonly bytes: number
  readonly missingBytes: number
  /**
   * True if this node has every referenced chunk of the partition, except chunks that no node has.
   */
  readonly isComplete: boolean
}

/**
 * Threshold for filtering out empty partitions before a count. With more due partitions than this,
 * filtering first is faster.
 */
const FILTER_EMPTY_THRESHOLD = 16

const DAMAGED =
  "a chunk on this node's disk is damaged; run aether verify to repair it or find the affected artifact"
const STILL_MISSING =
  'could not fetch chunks that are missing on this node; aether cluster status lists unreadable files'

/**
 * Keeps this node's chunks complete. `count` finds missing chunks in all partitions after startup,
 * in newly assigned partitions, and wherever the chunk of a new reference does not arrive. `fetch`
 * copies them from other nodes. The two run concurrently, so the counts are available early.
 */
export class ChunkRepair {
  readonly #options: ChunkRepairOptions
  readonly #inventories = PARTITIONS.map(() => new ChunkInventory())
  readonly #suspectRepairs = new Map<Digest, Promise<void>>()
  #reportedMissing = 0
  #isClosed = false

  constructor(options: ChunkRepairOptions) {
    this.#options = options
    options.chunks.onPublished((digest) => {
      const inventory = this.inventoryOf(partitionOfChunk(digest))
      if (inventory.tally.missing > 0 && !inventory.isBusy) inventory.markOutdated()
    })
  }

  /** The sums over all partitions. */
  get totals(): { missing: number; lost: number; isCatchingUp: boolean } {
    const totals = { missing: 0, lost: 0, isCatchingUp: !this.#options.placement.hasTable }
    for (const { tally, isCatchingUp } of this.#inventories) {
      totals.missing += tally.missing
      totals.lost += tally.lost
      totals.isCatchingUp ||= isCatchingUp
    }
    return totals
  }

  get inventories(): readonly ChunkInventory[] {
    return this.#inventories
  }

  inventoryOf(partition: PartitionId): ChunkInventory {
    const inventory = this.#inventories[partition]
    assert(inventory !== undefined, 'chunk repair has no state for the requested partition')
    return inventory
  }

  partitionChunks(partition: PartitionId): PartitionChunks {
    const { tally, isUnchecked, expected } = this.inventoryOf(partition)
    const isChecked = this.#options.catalog.isIndexed && !isUnchecked && expected.size === 0
    const { bytes, missingBytes, missing, lost } = tally
    return { bytes, missingBytes, isComplete: isChecked && missing <= lost }
  }

  /**
   * Returns a function that is true until each chunk that is expected now has arrived or is
   * overdue. It ignores later chunks, of which a busy node always has some.
   */
  watchExpected(): () => boolean {
    const watched = this.#inventories.map(({ expected }) => ({
      expected,
      digests: [...expected.keys()],
    }))
    return () => watched.some(({ expected, digests }) => digests.some((it) => expected.has(it)))
  }

  /** Verifies and repairs, in the background, a chunk that a read found damaged or missing. */
  suspect(entry: ChunkEntry): void {
    const { digest } = entry
    const partition = partitionOfChunk(digest)
    const { chunks, placement } = this.#options
    if (this.#isClosed || this.#suspectRepairs.has(digest) || !placement.follows(partition)) return
    // A repair of this chunk has already failed, and is being retried with a back-off.
    if (chunks.isDamaged(digest) && this.inventoryOf(partition).tally.missing > 0) return
    const repairing = this.verify(entry)
      .then(async (condition) => {
        if (condition === 'intact') return
        const outcome = await this.#options.fetcher.fetch(entry)
        if (outcome !== 'fetched') this.inventoryOf(partition).invalidate()
      })
      // The read that found the damage reports the error.
      .catch(() => {})
      .finally(() => this.#suspectRepairs.delete(digest))
    this.#suspectRepairs.set(digest, repairing)
  }

  /** Reads the whole chunk, and logs new damage. */
  async verify({ digest }: ChunkEntry): Promise<ChunkCondition> {
    const { chunks, report } = this.#options
    const wasDamaged = chunks.isDamaged(digest)
    const condition = await chunks.verify(digest)
    if (condition === 'damaged' && !wasDamaged) report('warn', DAMAGED, { chunk: digest })
    return condition
  }

  /** Checks whether the expected chunks have arrived, and counts the partitions that need it. */
  async count(signal: AbortSignal): Promise<void> {
    for (const inventory of this.#inventories) {
      if (inventory.expected.size > 0) await this.#checkExpected(inventory)
    }
    let due = PARTITIONS.filter((partition) => this.inventoryOf(partition).needsCount)
    if (due.length > FILTER_EMPTY_THRESHOLD) due = await this.#skipEmptyPartitions(due)
    // One damaged record must not prevent the other partitions from being checked.
    const failures: unknown[] = []
    for (const partition of due) {
      signal.throwIfAborted()
      await this.#countPartition(partition).catch((cause) => failures.push(cause))
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Fetches the chunks that `count` found missing. */
  async fetch(signal: AbortSignal): Promise<void> {
    const { fetcher, report } = this.#options
    const nowMs = performance.now()
    const due = PARTITIONS.filter((partition) => this.inventoryOf(partition).needsFetch(nowMs))
    if (due.length === 0) return
    const fetchedBefore = fetcher.fetched
    await concurrently(due, FETCH_CONCURRENCY, (partition) =>
      this.#fetchPartition(partition, signal),
    )
    const fetched = fetcher.fetched - fetchedBefore
    if (fetched > 0) report('info', 'fetched chunks that were missing on this node', { fetched })
    const { missing, lost, isCatchingUp } = this.totals
    if (isCatchingUp) return
    if (missing > this.#reportedMissing) report('warn', STILL_MISSING, { missing, lost })
    this.#reportedMissing = missing
  }

  /** Waits for the repairs that `suspect` has started. No method may be called afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true
    await Promise.all(this.#suspectRepairs.values())
  }

  async #checkExpected(inventory: ChunkInventory): Promise<void> {
    for (const [digest, dueMs] of [...inventory.expected]) {
      const isPresent = await this.#options.chunks.has(digest)
      if (!isPresent && performance.now() < dueMs) continue
      inventory.expected.delete(digest)
      if (!isPresent) inventory.invalidate()
    }
  }

  /** Records an empty count for the partitions without chunks, and returns the other partitions. */
  async #skipEmptyPartitions(due: readonly PartitionId[]): Promise<PartitionId[]> {
    const finishCounts = due.map((partition) => this.inventoryOf(partition).beginCount())
    const used = new Set(await this.#options.catalog.partitions())
    due.forEach((partition, at) => {
      if (!used.has(partition)) finishCounts[at]?.(emptyTally())
    })
    return due.filter((partition) => used.has(partition))
  }

  async #countPartition(partition: PartitionId): Promise<void> {
    const { catalog, chunks } = this.#options
    const inventory = this.inventoryOf(partition)
    if (!inventory.needsCount) return
    const finishCount = inventory.beginCount()
    const tally = emptyTally()
    inventory.isBusy = true
    try {
      for await (const { entry } of catalog.chunksIn(partition)) {
        tally.bytes += entry.sizeBytes
        if (inventory.expected.has(entry.digest) || (await chunks.has(entry.digest))) continue
        tally.missing++
        tally.missingBytes += entry.sizeBytes
      }
      finishCount(tally)
    } finally {
      inventory.isBusy = false
    }
  }

  async #fetchPartition(partition: PartitionId, signal: AbortSignal): Promise<void> {
    const { catalog, chunks } = this.#options
    const inventory = this.inventoryOf(partition)
    if (!inventory.needsFetch(performance.now())) return
    const tally = emptyTally()
    let isDone = true
    inventory.isBusy = true
    try {
      for await (const chunk of catalog.chunksIn(partition)) {
        signal.throwIfAborted()
        const { digest, sizeBytes } = chunk.entry
        tally.bytes += sizeBytes
        if (inventory.expected.has(digest) || (await chunks.has(digest))) continue
        await this.#options.throttle.wait(partition, sizeBytes)
        const outcome = await this.#restore(chunk)
        if (outcome === 'fetched') {
          inventory.tally.missingBytes = Math.max(0, inventory.tally.missingBytes - sizeBytes)
          continue
        }
        isDone = false
        if (outcome === 'unneeded') continue
        tally.missing++
        if (outcome === 'nowhere') tally.lost++
        else tally.missingBytes += sizeBytes
      }
      inventory.recordFetch(tally, isDone, performance.now())
    } finally {
      inventory.isBusy = false
    }
  }

  /**
   * Fetches a chunk. Returns `unneeded` if the fetch fails and no blob needs the chunk, because its
   * upload is unfinished or has failed.
   */
  async #restore(chunk: ReferencedChunk) {
    const { fetcher, index } = this.#options
    const outcome = await fetcher.fetch(chunk.entry)
    if (outcome === 'fetched' || chunk.references.length === 0) return outcome
    const blobs = await index.pruneAndListBlobs(chunk)
    return blobs.length === 0 ? 'unneeded' : outcome
  }
}
