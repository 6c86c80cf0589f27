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
  /** The chunks are to return to the disks. */
  readonly isMovingBack: boolean
  /** Called with a chunk that is damaged on this node. */
  readonly suspect: (entry: ChunkEntry) => void
  /** As `OffloadedReads.markLost`. */
  readonly markLost: (name: ReferenceName) => Promise<boolean>
  /** `RETRY_MS` if absent. */
  readonly retryMs?: number | undefined
}

/** Where the chunks are, of the partitions that a node leads. */
export type OffloadTally = { offloadedBytes: number; localBytes: number }

/** An offloaded chunk, with which a check can find out whether the store answers. */
export type Sample = { readonly name: ReferenceName; readonly sizeBytes: number }

/** Each holds a chunk in memory. More would take the network from builds. */
const PARTITIONS_AT_ONCE = 4

/** For a chunk that has not arrived, or has no room. */
const RETRY_MS = 5_000

/** What was deployed lately is about to be read; a move of old files must not flush the cache. */
const RECENT_MS = 86_400_000

/**
 * Moves the chunks of the partitions that this node leads to the object store, or back. A chunk's
 * reference is marked after its object is durable, and only then do the replicas' sweeps remove
 * their copies. On the way back the mark is cleared, and the replicas' repair fetches the chunk.
 */
export class Offloader {
  readonly #options: OffloaderOptions
  /** The partitions to go through, each with the time before which that is of no use. */
  readonly #due = new Map<PartitionId, number>()
  readonly #tallies = new Map<PartitionId, OffloadTally>()
  readonly #samples = new Map<PartitionId, Sample>()
  #led = new Set<PartitionId>()
  #moved = 0

  constructor(options: OffloaderOptions) {
    this.#options = options
  }

  /** `isCounted`: the numbers are of all partitions that this node leads. */
  get totals(): OffloadTally & { readonly isCounted: boolean } {
    const totals = { offloadedBytes: 0, localBytes: 0, isCounted: true }
    for (const partition of this.#led) {
      const tally = this.#tallies.get(partition)
      totals.offloadedBytes += tally?.offloadedBytes ?? 0
      totals.localBytes += tally?.localBytes ?? 0
      totals.isCounted &&= tally !== undefined
    }
    return totals
  }

  /** Undefined while no partition that this node leads is known to have an offloaded chunk. */
  get sample(): Sample | undefined {
    for (const [partition, sample] of this.#samples) if (this.#led.has(partition)) return sample
    return undefined
  }

  /** A reference in the partition has come, changed or gone. */
  changed(partition: PartitionId): void {
    this.#due.set(partition, 0)
  }

  /** How many references it has moved since the start. */
  get moved(): number {
    return this.#moved
  }

  /** What another primary has done meanwhile is unknown, so a gained partition is counted anew. */
  tableChanged(): void {
    const led = new Set(PARTITIONS.filter((partition) => this.#options.placement.leads(partition)))
    for (const partition of led) {
      if (this.#led.has(partition)) continue
      this.#tallies.delete(partition)
      this.#samples.delete(partition)
      this.changed(partition)
    }
    this.#led = led
  }

  /** Call it regularly. Rejects when the store fails; the rest is done by the next call. */
  async advance(signal: AbortSignal): Promise<void> {
    const { placement, retryMs = RETRY_MS } = this.#options
    const due = [...this.#due].filter(([, dueMs]) => dueMs <= performance.now())
    await concurrently(due, PARTITIONS_AT_ONCE, async ([partition]) => {
      this.#due.delete(partition)
      let isDone = false
      try {
        isDone = !placement.leads(partition) || (await this.#pass(partition, signal))
      } finally {
        if (!isDone) this.#due.set(partition, performance.now() + retryMs)
      }
    })
  }

  /** Whether all chunks of the partition are where they belong. */
  async #pass(partition: PartitionId, signal: AbortSignal): Promise<boolean> {
    const { catalog, isMovingBack } = this.#options
    const tally = { offloadedBytes: 0, localBytes: 0 }
    let failure: unknown
    let sample: Sample | undefined
    for await (const { entry, references } of catalog.referencesIn(partition)) {
      for (const reference of references) {
        signal.throwIfAborted()
        let { isOffloaded } = reference
        try {
          const isMisplaced = isOffloaded === isMovingBack && failure === undefined
          if (isMisplaced && (await this.#move(entry, reference))) isOffloaded = !isOffloaded
        } catch (cause) {
          // The rest is still counted, so that the status shows what waits.
          failure = cause
        }
        if (isOffloaded !== reference.isOffloaded) this.#moved++
        tally[isOffloaded ? 'offloadedBytes' : 'localBytes'] += entry.sizeBytes
        if (!isOffloaded || sample !== undefined) continue
        const { blob, generation } = reference
        sample = { name: { blob, generation, chunk: entry.digest }, sizeBytes: entry.sizeBytes }
      }
    }
    this.#tallies.set(partition, tally)
    if (sample === undefined) this.#samples.delete(partition)
    else this.#samples.set(partition, sample)
    if (failure !== undefined) throw failure
    return (isMovingBack ? tally.offloadedBytes : tally.localBytes) === 0
  }

  #move(entry: ChunkEntry, reference: ChunkReference): Promise<boolean> {
    return reference.isOffloaded
      ? this.#bringBack(entry, reference)
      : this.#offload(entry, reference)
  }

  async #offload(entry: ChunkEntry, { blob, generation, timeMs }: ChunkReference) {
    const { chunks, objects, cache, index } = this.#options
    const name = { blob, generation, chunk: entry.digest }
    const bytes = Buffer.allocUnsafeSlow(entry.sizeBytes)
    if (!(await chunks.read(entry.digest, bytes, 0)).ok) return false
    if (!(await objects.put(name, bytes))) {
      this.#options.suspect(entry)
      return false
    }
    if (Date.now() - timeMs < RECENT_MS) await cache.add(entry.digest, bytes)
    return index.setOffloaded(name, true)
  }

  /** This node gets the chunk first, so that the others find it here. */
  async #bringBack(entry: ChunkEntry, { blob, generation }: ChunkReference) {
    const { objects, fetcher, index } = this.#options
    const name = { blob, generation, chunk: entry.digest }
    const bytes = await objects.get(name)
    if (bytes === undefined) return this.#options.markLost(name)
    if (!(await fetcher.store(entry, bytes))) throw new Error(NO_ROOM)
    return index.setOffloaded(name, false)
  }
}

const NO_ROOM = 'not enough disk space on this node to move chunks back from the object store'
