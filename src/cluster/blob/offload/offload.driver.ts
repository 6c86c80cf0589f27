import { setTimeout as sleep } from 'node:timers/promises'
import type { Digest, PartitionId } from '../../../base/ids.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { err } from '../../../base/result.ts'
import type { ChunkCache } from '../../../storage/chunk-cache.disk.ts'
import type { ObjectStore } from '../../../storage/s3-client/index.ts'
import type { Report } from '../../report.ts'
import { parseReferenceKey } from '../chunk-reference.ts'
import { ChunkObjects, type Control } from './chunk-objects.driver.ts'
import { type DataDirectoryId, DeletionLease } from './deletion-lease.driver.ts'
import { ObjectCollector } from './object-collector.driver.ts'
import { OffloadedReads } from './offloaded-reads.driver.ts'
import { Offloader, type OffloaderOptions } from './offloader.driver.ts'
import { ReadProbe } from './read-probe.driver.ts'
import { describeFailure } from './store-errors.ts'
import { StoreOutage } from './store-outage.driver.ts'

/** A node's external object store, with its cache and settings. */
export type ExternalStore = {
  readonly store: ObjectStore
  readonly cache: ChunkCache
  /** True if chunks are being moved from the store back to the disks. */
  readonly isMovingBack: boolean
  /** Rejects if the store is a service of the cluster that owns `control`. */
  readonly requireOutside: (control: Pick<Control, 'get'>) => Promise<void>
  readonly dataDirectory: DataDirectoryId
  /** Path of this node's copy of the installation name. */
  readonly installationFile: string
}

export type OffloadOptions = ExternalStore &
  Pick<OffloaderOptions, 'chunks' | 'catalog' | 'placement' | 'index' | 'fetcher' | 'suspect'> & {
    readonly control: Control
    readonly isCoordinator: () => boolean
    readonly jobs: Jobs
    readonly report: Report
    /** Interval that replaces the default timings, for tests. */
    readonly tickMs?: number | undefined
  }

/** Offload status of the partitions that one node leads, and of the node's cache. */
export type OffloadStatus = Offloader['totals'] & {
  readonly url: string
  readonly isMovingBack: boolean
  readonly cacheBytes: number
  /** The reason why chunks cannot be moved or read, if any. */
  readonly failure: string | undefined
  /** The reason why unused objects are not being deleted, if any. */
  readonly deletionFailure: string | undefined
  /** True once this node has probed the store, which it does every minute. */
  readonly isChecked: boolean
}

/** Job interval. Uploads within one interval share a single pass over their partition. */
const TICK_MS = 1_000

/**
 * Retry delay after a store error. It is shorter than for the other chunk jobs, because the disks
 * fill up meanwhile.
 */
const FAILURE_PAUSE_MS = 10_000

/**
 * Interval of the read probe and the lease listing. On Amazon S3 they cost about 25 cents per node
 * and month.
 */
const CHECK_MS = 60_000

/** Interval that replaces `CHECK_MS` in tests, in multiples of `tickMs`. */
const TEST_TICKS_PER_CHECK = 5

/**
 * Timeout of an on-demand check. It is below the two seconds that other nodes wait for a status.
 */
const STATUS_WAIT_MS = 1_500

/** Keeps chunks in an object store instead of on the nodes' disks. */
export class Offload {
  readonly reads: OffloadedReads
  readonly #options: OffloadOptions
  readonly #objects: ChunkObjects
  readonly #offloader: Offloader
  readonly #collector: ObjectCollector
  readonly #lease: DeletionLease
  readonly #probe: ReadProbe
  readonly #jobs: readonly Job[]
  #moveFailure: string | undefined
  #collectFailure: string | undefined
  #isUrlReleased = false

  constructor(options: OffloadOptions) {
    const { store, cache, control, catalog, index, isCoordinator, report, tickMs } = options
    const requireOutside = () => options.requireOutside(control)
    const { installationFile } = options
    const objects = new ChunkObjects({ store, control, installationFile, requireOutside })
    const checkMs = tickMs === undefined ? CHECK_MS : TEST_TICKS_PER_CHECK * tickMs
    this.#options = options
    this.#objects = objects
    const outage = new StoreOutage(store)
    this.reads = new OffloadedReads({ objects, cache, index, outage, report })
    this.#offloader = new Offloader({
      objects,
      cache,
      chunks: options.chunks,
      catalog,
      placement: options.placement,
      index,
      fetcher: options.fetcher,
      isMovingBack: options.isMovingBack,
      suspect: options.suspect,
      markLost: (name) => this.reads.markLost(name),
      retryMs: tickMs,
    })
    const { dataDirectory } = options
    this.#lease = new DeletionLease({ store, objects, control, dataDirectory, checkMs, report })
    const sample = () => this.#offloader.sample
    this.#probe = new ReadProbe({
      store,
      objects,
      reads: this.reads,
      outage,
      sample,
      checkMs,
      report,
    })
    const mayDelete = () => this.#lease.isHeld()
    this.#collector = new ObjectCollector({
      objects,
      index,
      isCoordinator,
      mayDelete,
      delayMs: tickMs,
    })
    const pauseMs = tickMs ?? FAILURE_PAUSE_MS
    const job = (name: string, failure: string, run: (signal: AbortSignal) => Promise<void>) =>
      options.jobs.add({
        name,
        intervalMs: tickMs ?? TICK_MS,
        backOff: { firstMs: pauseMs, maxMs: pauseMs },
        run: async (signal) => (catalog.isIndexed ? run(signal) : undefined),
        failure,
      })
    this.#jobs = [
      job('object-store-move', 'could not move chunks to or from the object store', (signal) =>
        this.#move(signal),
      ),
      job(
        'object-store-collect',
        'could not delete unused objects from the object store; will retry',
        (signal) => this.#collect(signal),
      ),
      options.jobs.add({
        name: 'object-store-probe',
        intervalMs: tickMs ?? TICK_MS,
        backOff: 'none',
        run: async () => {
          if (catalog.isIndexed && this.#offloader.totals.isCounted) await this.#probe.advance()
          const reason = this.#probe.failure
          return reason === undefined ? undefined : err({ reason })
        },
      }),
    ]
  }

  get isUnreadable(): boolean {
    return this.#probe.readFailure !== undefined
  }

  get status(): OffloadStatus {
    const { store, cache, isMovingBack } = this.#options
    return {
      ...this.#offloader.totals,
      url: store.url,
      isMovingBack,
      cacheBytes: cache.bytes,
      failure: this.#moveFailure ?? this.#probe.readFailure,
      deletionFailure: this.#lease.failure ?? this.#collectFailure,
      isChecked: this.#probe.isChecked,
    }
  }

  /** Checks the store again and returns the status. `isChecked` is false if the probe times out. */
  async checkedStatus(): Promise<OffloadStatus> {
    const probed = this.#probe.check().then(() => true)
    const timeout = sleep(STATUS_WAIT_MS, false, { ref: false })
    const [isProbed] = await Promise.all([
      Promise.race([probed, timeout]),
      Promise.race([this.#lease.check(), timeout]),
    ])
    return { ...this.status, isChecked: isProbed }
  }

  start(): void {
    for (const job of this.#jobs) job.start()
  }

  /** Handles a reference that was written or deleted in this node's replica. */
  referenceChanged(partition: PartitionId, chunk: Digest, sortKey: string, isDeleted: boolean) {
    if (!this.#options.placement.leads(partition)) return
    this.#offloader.changed(partition)
    if (isDeleted) this.#collector.suggest({ ...parseReferenceKey(sortKey), chunk })
  }

  tableChanged(): void {
    this.#offloader.tableChanged()
  }

  /**
   * Rejects if content is offloaded, and the configured store is the wrong store or a service of
   * this cluster.
   */
  async checkStore(): Promise<void> {
    if (this.#offloader.totals.offloadedBytes > 0) await this.#objects.checkStore()
  }

  async close(): Promise<void> {
    const closing = this.#jobs.map((job) => job.close())
    this.#options.store.close()
    await Promise.all(closing)
    this.#options.cache.close()
  }

  async #move(signal: AbortSignal): Promise<void> {
    try {
      const { isMovingBack } = this.#options
      if (isMovingBack && !this.#isUrlReleased) {
        await this.#objects.releaseUrl()
        this.#isUrlReleased = true
      }
      const movedBefore = this.#offloader.moved
      await this.#offloader.advance(signal)
      const { moved, totals } = this.#offloader
      const remainingBytes = isMovingBack ? totals.offloadedBytes : totals.localBytes
      if (moved > movedBefore || remainingBytes === 0) this.#moveFailure = undefined
    } catch (cause) {
      this.#moveFailure = describeFailure(cause)
      throw cause
    }
  }

  async #collect(signal: AbortSignal): Promise<void> {
    try {
      await this.#lease.advance()
      await this.#collector.advance(signal)
      this.#collectFailure = undefined
    } catch (cause) {
      this.#collectFailure = describeFailure(cause)
      throw cause
    }
  }
}
