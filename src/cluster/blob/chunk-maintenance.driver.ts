import { BEAT_MS } from '../../base/beat.driver.ts'
import type { Digest, PartitionId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import type { ChunkStore } from '../../storage/index.ts'
import { LOST } from '../partition/index.ts'
import type { Report } from '../report.ts'
import type { BlobMap } from './blob-map.ts'
import { type ChunkPlacement, PARTITIONS } from './chunk-placement.ts'
import { isOffloadedValue, REFERENCE_SPACE } from './chunk-reference.ts'
import { MANIFEST_SPACE } from './manifest.ts'
import { Manifests } from './manifests.driver.ts'
import { MissingStore } from './offload/missing-store.driver.ts'
import { ObjectScrubber } from './offload/object-scrubber.driver.ts'
import { type ExternalStore, Offload } from './offload/offload.driver.ts'
import { ChunkIndex } from './references/chunk-index.driver.ts'
import { ChunkSweeper } from './references/chunk-sweeper.driver.ts'
import { IndexBackfill } from './references/index-backfill.driver.ts'
import { ChunkFetcher } from './repair/chunk-fetcher.driver.ts'
import { ChunkRepair } from './repair/chunk-repair.driver.ts'
import { ChunkScrubber } from './repair/chunk-scrubber.driver.ts'
import { ChunkCatalog } from './repair/index.ts'
import { MoveThrottle, type MoveThrottleOptions } from './repair/move-throttle.driver.ts'
import { ReplicaCounter, type ReplicaCounterOptions } from './repair/replica-counter.driver.ts'
import type { BlobReplication } from './replication/blob-replication.driver.ts'

export type ChunkMaintenanceOptions = {
  readonly chunks: ChunkStore
  readonly map: BlobMap
  readonly control: Pick<ControlStore, 'get' | 'write'>
  readonly placement: ChunkPlacement
  /** Replication of chunks between nodes. Absent on a single node. The caller closes it. */
  readonly replication: BlobReplication | undefined
  /** The object store. Absent without `[storage]`. `ChunkMaintenance.close` closes it. */
  readonly outside?: ExternalStore | undefined
  /** Reports whether the cluster has reached `FLOOR_LEVEL`. See `IndexBackfill`. */
  readonly mayBackfill: () => boolean
  /** Reports whether this node runs the cluster-wide tasks. */
  readonly isCoordinator: () => boolean
  readonly members: ReplicaCounterOptions['members']
  readonly busyMembers: MoveThrottleOptions['busyMembers']
  readonly jobs: Jobs
  readonly report: Report
  /** Shorter intervals for tests. */
  readonly timing?: {
    readonly tickMs: number
    readonly arrivalMs: number
    /** See `SweeperOptions.pauseMs`. */
    readonly pauseMs: number
    /** See `ChunkIndexOptions.graceMs`. */
    readonly graceMs?: number
  }
}

/** A map entry after a write. `value` is undefined if the entry was deleted. */
type ChangedEntry = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array | undefined
}

const TICK_MS = 1_000

/**
 * Time after a change of the partition table in which the jobs run at every beat, because each step
 * of a move waits for a run.
 */
const MOVING_MS = 10_000

/**
 * Retry delay of the jobs. Their typical errors, such as a damaged record, rarely clear up sooner.
 */
const BACK_OFF = { firstMs: 60_000, maxMs: 60_000 }

/**
 * Time after which the chunk of a new reference counts as missing. An upload sends a chunk before
 * or with its reference, so the chunk normally arrives sooner.
 */
const ARRIVAL_MS = 2_000

/**
 * Runs this node's background jobs for chunks: reference backfill, repair, replica counts and
 * sweeps.
 */
export class ChunkMaintenance {
  readonly index: ChunkIndex
  readonly backfill: IndexBackfill
  readonly catalog: ChunkCatalog
  readonly fetcher: ChunkFetcher
  readonly repair: ChunkRepair
  readonly sweeper: ChunkSweeper
  readonly replicaCounter: ReplicaCounter
  readonly scrubber: ChunkScrubber
  /** Offloading to the object store. Undefined without an object store. */
  readonly offload: Offload | undefined
  /**
   * Detector for offloaded chunks that this node cannot read. Undefined if it has an object store.
   */
  readonly missingStore: MissingStore | undefined
  readonly objectScrubber: ObjectScrubber
  readonly #options: ChunkMaintenanceOptions
  readonly #jobs: readonly Job[]
  /** The partitions of which this node was a replica or a learner at the last table change. */
  #followedPartitions = new Set<PartitionId>()
  /**
   * The followed partitions, and the partitions that were still moving away from this node at the
   * last table change.
   */
  #keptPartitions = new Set<PartitionId>()
  #connectedPeerCount = 0
  #movingUntilMs = 0
  /**
   * True if lost partitions may have held references, which must be restored from the manifests.
   */
  #hasLostReferences = false

  constructor(options: ChunkMaintenanceOptions) {
    const { chunks, map, control, placement, replication, report, timing } = options
    this.#options = options
    const index = new ChunkIndex({
      references: map.space(REFERENCE_SPACE),
      manifests: new Manifests(map.space(MANIFEST_SPACE)),
      graceMs: timing?.graceMs,
    })
    this.index = index
    this.backfill = new IndexBackfill({
      map,
      index,
      control,
      mayBackfill: options.mayBackfill,
      isCoordinator: options.isCoordinator,
      partitions: async () => (replication ? PARTITIONS : map.partitionsWith(MANIFEST_SPACE)),
      changed: () => this.#invalidateAll(),
      report,
    })
    const catalog = new ChunkCatalog({ map, placement, isIndexed: () => this.isIndexed })
    const salvage = async (digest: Digest) => this.offload?.reads.salvage(digest) ?? ok(undefined)
    const fetcher = new ChunkFetcher(chunks, replication, salvage)
    this.catalog = catalog
    this.fetcher = fetcher
    this.offload = this.#createOffload()
    this.missingStore = this.offload ? undefined : new MissingStore({ catalog, control, report })
    this.objectScrubber = new ObjectScrubber({ catalog, control, reads: this.offload?.reads })
    const throttle = new MoveThrottle({ placement, busyMembers: options.busyMembers })
    this.repair = new ChunkRepair({ chunks, catalog, placement, index, fetcher, throttle, report })
    const peers = replication?.peers
    const pauseMs = timing?.pauseMs
    const isOffloading = options.outside?.isMovingBack === false
    this.sweeper = new ChunkSweeper({
      chunks,
      map,
      index,
      placement,
      peers,
      report,
      isOffloading,
      pauseMs,
    })
    // An upload or a repair can deliver a copy after its chunk was offloaded and swept.
    if (isOffloading) chunks.onPublished(() => this.sweeper.schedule())
    const { members } = options
    this.replicaCounter = new ReplicaCounter({
      chunks,
      catalog,
      placement,
      index,
      peers,
      members,
      report,
    })
    const { backfill, repair } = this
    this.scrubber = new ChunkScrubber({
      catalog,
      placement,
      index,
      backfill,
      repair,
    })
    this.#jobs = this.#createJobs()
  }

  /** True once all blobs have their chunk references. Until then nothing is swept or moved. */
  get isIndexed(): boolean {
    return this.backfill.state === 'complete'
  }

  /** Returns the partitions in which this node has references or manifests. */
  async usedPartitions(): Promise<ReadonlySet<PartitionId>> {
    const { map } = this.#options
    const spaces = [REFERENCE_SPACE, MANIFEST_SPACE]
    return new Set((await Promise.all(spaces.map((space) => map.partitionsWith(space)))).flat())
  }

  start(): void {
    this.tableChanged()
    this.offload?.start()
    for (const job of this.#jobs) job.start(0)
  }

  /**
   * Handles entries that were stored in this node's replica. It only schedules work, so it is
   * cheap.
   */
  stored(partition: PartitionId, entries: readonly ChangedEntry[]): void {
    const arrivalMs = this.#options.timing?.arrivalMs ?? ARRIVAL_MS
    for (const { space, partitionKey, sortKey, value } of entries) {
      const isReference = space === REFERENCE_SPACE
      const isDeleted = value === undefined
      // After a delete or an offload, the entry no longer needs its chunks on disk.
      const isFreed = isDeleted || (isReference && isOffloadedValue(value))
      if (isReference) {
        const chunk = partitionKey as Digest
        if (isFreed) this.sweeper.schedule(chunk)
        this.missingStore?.referenceChanged(partition, value)
        this.offload?.referenceChanged(partition, chunk, sortKey, isDeleted)
      }
      if (space !== this.catalog.space) continue
      const inventory = this.repair.inventoryOf(partition)
      if (isFreed) {
        inventory.markOutdated()
        continue
      }
      for (const { digest, sizeBytes } of this.catalog.chunksOf({ partitionKey, sortKey, value })) {
        inventory.expect(digest, sizeBytes, performance.now() + arrivalMs)
      }
    }
  }

  /**
   * Stops waiting for expected chunks once the replicas have caught up, since no upload sends the
   * chunks of missed writes.
   */
  caughtUp(): void {
    for (const inventory of this.repair.inventories) inventory.stopExpecting()
  }

  /** Handles a possible change of the partition table. */
  tableChanged(): void {
    const { placement } = this.#options
    const followed = new Set(PARTITIONS.filter((partition) => placement.follows(partition)))
    const kept = new Set(PARTITIONS.filter((partition) => placement.keeps(partition)))
    const gained = difference(followed, this.#followedPartitions)
    for (const partition of gained) this.repair.inventoryOf(partition).invalidate()
    for (const partition of difference(this.#followedPartitions, followed)) {
      this.repair.inventoryOf(partition).markOutdated()
    }
    // A manifest in any partition may list chunks of the gained partitions.
    if (gained.length > 0 && !this.isIndexed) this.#invalidateAll()
    if (difference(this.#keptPartitions, kept).length > 0) this.sweeper.schedule()
    this.#followedPartitions = followed
    this.#keptPartitions = kept
    this.#hasLostReferences ||= this.#hasLostPartitions()
    this.replicaCounter.tableChanged()
    this.offload?.tableChanged()
    this.missingStore?.tableChanged()
    if (this.#options.replication === undefined) return
    this.#movingUntilMs = performance.now() + MOVING_MS
    for (const job of this.#jobs) job.wake(BEAT_MS)
  }

  /** Stops the jobs and waits for work in progress, which may include calls to other nodes. */
  async close(): Promise<void> {
    this.index.close()
    const closing = this.#jobs.map((job) => job.close())
    await Promise.all([
      ...closing,
      this.repair.close(),
      this.fetcher.close(),
      this.offload?.close(),
    ])
  }

  #createOffload(): Offload | undefined {
    const { outside, chunks, placement, control, isCoordinator, report, timing } = this.#options
    if (outside === undefined) return undefined
    return new Offload({
      ...outside,
      chunks,
      placement,
      control,
      isCoordinator,
      jobs: this.#options.jobs,
      report,
      catalog: this.catalog,
      index: this.index,
      fetcher: this.fetcher,
      suspect: (entry) => this.repair.suspect(entry),
      tickMs: timing?.tickMs,
    })
  }

  #createJobs(): readonly Job[] {
    const { jobs, timing } = this.#options
    const intervalMs = timing?.tickMs ?? TICK_MS
    const job = (name: string, failure: string, work: (signal: AbortSignal) => Promise<void>) => {
      const run = (signal: AbortSignal) => {
        if (performance.now() < this.#movingUntilMs) added.wake(BEAT_MS)
        return work(signal)
      }
      const added: Job = jobs.add({ name, intervalMs, backOff: BACK_OFF, run, failure })
      return added
    }
    return [
      job('chunk-references', 'could not record chunk references', async (signal) => {
        await this.backfill.advance(signal)
        if (this.isIndexed && this.#hasLostReferences) await this.#restoreReferences(signal)
      }),
      job('chunk-replica-count', 'could not count chunk replicas', async (signal) => {
        if (this.isIndexed) await this.replicaCounter.advance(signal)
      }),
      job('chunk-check', 'could not check the chunks on this node', async (signal) => {
        if (this.backfill.state !== 'unknown') await this.repair.count(signal)
      }),
      job('chunk-repair', 'missing chunks could not be fetched', (signal) => {
        this.#retryIfNodeReturned()
        return this.repair.fetch(signal)
      }),
      job(
        'object-store-count',
        'could not measure how much content is in the object store',
        async (signal) => {
          if (this.backfill.state !== 'unknown') await this.missingStore?.advance(signal)
        },
      ),
      job('chunk-sweep', 'could not remove unreferenced chunks; will retry', async (signal) => {
        if (this.isIndexed && !this.#hasLostReferences) await this.sweeper.advance(signal)
      }),
    ]
  }

  #hasLostPartitions(): boolean {
    const { placement } = this.#options
    return PARTITIONS.some((partition) => placement.row(partition)?.primary === LOST)
  }

  /**
   * Restores references from the manifests after a partition loss was accepted. Without them, the
   * status could not list the files that the loss has broken.
   */
  async #restoreReferences(signal: AbortSignal): Promise<void> {
    const { map, placement } = this.#options
    if (this.#hasLostPartitions()) return
    for (const partition of await map.partitionsWith(MANIFEST_SPACE)) {
      if (!placement.leads(partition)) continue
      const unreferencedBytes = await this.backfill.indexPartition(partition, signal)
      const needsRetry = unreferencedBytes === undefined
      if (needsRetry) return
    }
    this.#hasLostReferences = this.#hasLostPartitions()
  }

  #invalidateAll(): void {
    for (const inventory of this.repair.inventories) inventory.invalidate()
    for (const job of this.#jobs) job.wake()
  }

  #retryIfNodeReturned(): void {
    const { placement, replication } = this.#options
    if (replication === undefined) return
    const connected = placement.members().filter((id) => replication.peers.isConnected(id)).length
    if (connected > this.#connectedPeerCount) {
      for (const inventory of this.repair.inventories) inventory.retryNow()
    }
    this.#connectedPeerCount = connected
  }
}

function difference<T>(all: ReadonlySet<T>, excluded: ReadonlySet<T>): T[] {
  return [...all].filter((each) => !excluded.has(each))
}
