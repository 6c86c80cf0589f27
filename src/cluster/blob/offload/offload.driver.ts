import { AetherError } from '../../../base/fault.ts'
import type { Digest, PartitionId } from '../../../base/ids.ts'
import type { ControlStore } from '../../../base/port.ts'
import type { ObjectStore } from '../../../object-store/index.ts'
import type { ChunkCache } from '../../../storage/chunk-cache.disk.ts'
import type { Report } from '../../report.ts'
import { parseReferenceKey, type ReferencedChunk } from '../chunk-reference.ts'
import { PeriodicTask } from '../periodic-task.driver.ts'
import { ChunkObjects } from './chunk-objects.driver.ts'
import { ObjectCollector } from './object-collector.driver.ts'
import { OffloadedReads } from './offloaded-reads.driver.ts'
import { Offloader, type OffloaderOptions } from './offloader.driver.ts'

/** The object store of a node that has one. */
export type OutsideStore = {
  readonly store: ObjectStore
  readonly cache: ChunkCache
  /** The chunks are to return to the disks. */
  readonly isMovingBack: boolean
}

export type OffloadOptions = OutsideStore &
  Pick<OffloaderOptions, 'chunks' | 'catalog' | 'placement' | 'index' | 'fetcher' | 'suspect'> & {
    readonly control: Pick<ControlStore, 'get' | 'write'>
    readonly isCoordinator: () => boolean
    readonly report: Report
    /** For tests: the time between all steps. */
    readonly tickMs?: number | undefined
  }

/** The chunks of the partitions that one node leads, and its cache. */
export type OffloadStatus = Offloader['totals'] & {
  readonly url: string
  readonly isMovingBack: boolean
  readonly cacheBytes: number
  /** Why chunks do not move. */
  readonly failure: string | undefined
}

/** Uploads of the last second share a pass over their partition. */
const TICK_MS = 1_000

/** After the store has failed. Meanwhile the disks fill, so this is shorter than for other work. */
const FAILURE_PAUSE_MS = 10_000

/** Keeps chunks in an object store instead of on the disks of the nodes. */
export class Offload {
  readonly reads: OffloadedReads
  readonly #options: OffloadOptions
  readonly #objects: ChunkObjects
  readonly #offloader: Offloader
  readonly #collector: ObjectCollector
  readonly #tasks: readonly PeriodicTask[]
  #failure: string | undefined
  #isUrlReleased = false

  constructor(options: OffloadOptions) {
    const { store, cache, control, catalog, index, isCoordinator, report, tickMs } = options
    const objects = new ChunkObjects(store, control)
    this.#options = options
    this.#objects = objects
    this.reads = new OffloadedReads({ objects, cache, index, report })
    this.#offloader = new Offloader({
      ...options,
      objects,
      markLost: (name) => this.reads.markLost(name),
      retryMs: tickMs,
    })
    this.#collector = new ObjectCollector({ objects, index, isCoordinator, delayMs: tickMs })
    const task = (failure: string, run: (signal: AbortSignal) => Promise<void>) =>
      new PeriodicTask({
        intervalMs: tickMs ?? TICK_MS,
        failurePauseMs: tickMs ?? FAILURE_PAUSE_MS,
        run: async (signal) => (catalog.isIndexed ? run(signal) : undefined),
        report,
        failure,
      })
    this.#tasks = [
      task('chunks cannot move to or from the object store', (signal) => this.#move(signal)),
      task('unused objects stay in the object store for now', (signal) =>
        this.#collector.advance(signal),
      ),
    ]
  }

  get status(): OffloadStatus {
    const { store, cache, isMovingBack } = this.#options
    const { totals } = this.#offloader
    const failure = this.#failure
    return { ...totals, url: store.url, isMovingBack, cacheBytes: cache.bytes, failure }
  }

  start(): void {
    for (const task of this.#tasks) task.start()
  }

  /** A reference was written or deleted in this node's replica. */
  referenceChanged(partition: PartitionId, chunk: Digest, sortKey: string, isDeleted: boolean) {
    if (!this.#options.placement.leads(partition)) return
    this.#offloader.changed(partition)
    if (isDeleted) this.#collector.suggest({ ...parseReferenceKey(sortKey), chunk })
  }

  tableChanged(): void {
    this.#offloader.tableChanged()
  }

  /** Marks those of the chunk's objects as lost that do not exist with its size. */
  async check({ entry, references }: ReferencedChunk): Promise<void> {
    for (const { blob, generation, isOffloaded } of references) {
      const name = { blob, generation, chunk: entry.digest }
      const isLost = isOffloaded && !(await this.#objects.has(name, entry.sizeBytes))
      if (isLost) await this.reads.markLost(name)
    }
  }

  async close(): Promise<void> {
    const closing = this.#tasks.map((task) => task.close())
    this.#options.store.close()
    await Promise.all(closing)
    this.#options.cache.close()
  }

  async #move(signal: AbortSignal): Promise<void> {
    try {
      const { isMovingBack } = this.#options
      if (isMovingBack && !this.#isUrlReleased) await this.#objects.releaseUrl()
      this.#isUrlReleased = isMovingBack
      const movedBefore = this.#offloader.moved
      await this.#offloader.advance(signal)
      const { moved, totals } = this.#offloader
      const leftBytes = isMovingBack ? totals.offloadedBytes : totals.localBytes
      if (moved > movedBefore || leftBytes === 0) this.#failure = undefined
    } catch (cause) {
      const next = cause instanceof AetherError ? `. ${cause.next}` : ''
      this.#failure = `${(cause as Error).message}${next}`
      throw cause
    }
  }
}
