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
import { Offload, type OutsideStore } from './offload/offload.driver.ts'
import { ChunkIndex } from './references/chunk-index.driver.ts'
import { ChunkSweeper } from './references/chunk-sweeper.driver.ts'
import { INDEXED_KEY, IndexBackfill } from './references/index-backfill.driver.ts'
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
  /** Absent on a single node. Its owner closes it. */
  readonly replication: BlobReplication | undefined
  /** Absent without `[storage]`. It is closed with this. */
  readonly outside?: OutsideStore | undefined
  /** Whether all members know the feature `chunk-references`. */
  readonly isEnabled: () => boolean
  /** Whether work that one node does for all is this one's. */
  readonly isCoordinator: () => boolean
  readonly members: ReplicaCounterOptions['members']
  readonly busyMembers: MoveThrottleOptions['busyMembers']
  readonly jobs: Jobs
  readonly report: Report
  /** Shorter times, for tests. */
  readonly timing?: {
    readonly tickMs: number
    readonly arrivalMs: number
    /** As in `SweeperOptions`. */
    readonly pauseMs: number
    /** As in `ChunkIndexOptions`. */
    readonly graceMs?: number
  }
}

/** An entry of the map after a write; without a value it was deleted. */
type ChangedEntry = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array | undefined
}

/** A move waits for a tick at each step; an idle one costs some microseconds. */
const TICK_MS = 250

/** A single node moves nothing. */
const ALONE_TICK_MS = 1_000

/** What makes this work fail, such as a damaged record, seldom passes sooner. */
const BACK_OFF = { firstMs: 60_000, maxMs: 60_000 }

/** A chunk is sent together with its reference, so it is overdue after this time. */
const ARRIVAL_MS = 2_000

/** The background work on the chunks of this node: references, repair, counts and sweeps. */
export class ChunkMaintenance {
  readonly index: ChunkIndex
  readonly backfill: IndexBackfill
  readonly catalog: ChunkCatalog
  readonly fetcher: ChunkFetcher
  readonly repair: ChunkRepair
  readonly sweeper: ChunkSweeper
  readonly replicaCounter: ReplicaCounter
  readonly scrubber: ChunkScrubber
  /** Undefined without an object store. */
  readonly offload: Offload | undefined
  /** Undefined with an object store. */
  readonly missingStore: MissingStore | undefined
  readonly objectScrubber: ObjectScrubber
  readonly #options: ChunkMaintenanceOptions
  readonly #jobs: readonly Job[]
  #followed = new Set<PartitionId>()
  #kept = new Set<PartitionId>()
  #connected = 0
  /** Partitions were lost with references in them, which the manifests have to restore. */
  #hasLostReferences = false

  constructor(options: ChunkMaintenanceOptions) {
    const { chunks, map, control, placement, replication, report, timing } = options
    this.#options = options
    const index = new ChunkIndex({
      references: map.space(REFERENCE_SPACE),
      manifests: new Manifests(map.space(MANIFEST_SPACE)),
      isEnabled: options.isEnabled,
      refresh: async () => (await control.get(INDEXED_KEY)).ok,
      graceMs: timing?.graceMs,
    })
    this.index = index
    this.backfill = new IndexBackfill({
      map,
      index,
      control,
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

  /** Whether all blobs have their chunk references. Nothing is swept or moved before. */
  get isIndexed(): boolean {
    return this.backfill.state === 'complete'
  }

  /** The partitions in which this node has references or manifests. */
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

  /** Entries were stored in this node's replica. Cheap. */
  stored(partition: PartitionId, entries: readonly ChangedEntry[]): void {
    const arrivalMs = this.#options.timing?.arrivalMs ?? ARRIVAL_MS
    for (const { space, partitionKey, sortKey, value } of entries) {
      const isReference = space === REFERENCE_SPACE
      const isFreed = value === undefined || (isReference && isOffloadedValue(value))
      if (isReference && isFreed) this.sweeper.schedule(partitionKey as Digest)
      if (isReference) this.missingStore?.referenceChanged(partition, value)
      if (isReference) {
        this.offload?.referenceChanged(
          partition,
          partitionKey as Digest,
          sortKey,
          value === undefined,
        )
      }
      if (space !== this.catalog.space) continue
      const inventory = this.repair.inventoryOf(partition)
      if (isFreed) {
        inventory.outdate()
        continue
      }
      for (const { digest, sizeBytes } of this.catalog.chunksOf({ partitionKey, sortKey, value })) {
        inventory.expect(digest, sizeBytes, performance.now() + arrivalMs)
      }
    }
  }

  /** The replicas have caught up: nobody sends the chunks of what they had missed. */
  caughtUp(): void {
    for (const inventory of this.repair.inventories) inventory.stopExpecting()
  }

  /** The partition table may have changed. */
  tableChanged(): void {
    const { placement } = this.#options
    const followed = new Set(PARTITIONS.filter((partition) => placement.follows(partition)))
    const kept = new Set(PARTITIONS.filter((partition) => placement.keeps(partition)))
    const gained = without(followed, this.#followed)
    for (const partition of gained) this.repair.inventoryOf(partition).invalidate()
    for (const partition of without(this.#followed, followed)) {
      this.repair.inventoryOf(partition).outdate()
    }
    // A manifest in any partition may name chunks of the gained ones.
    if (gained.length > 0 && !this.isIndexed) this.#invalidateAll()
    if (without(this.#kept, kept).length > 0) this.sweeper.schedule()
    this.#followed = followed
    this.#kept = kept
    this.#hasLostReferences ||= this.#hasLostPartitions()
    this.replicaCounter.tableChanged()
    this.offload?.tableChanged()
    this.missingStore?.tableChanged()
  }

  /** Resolves when the work under way has ended, which may wait for calls to other nodes. */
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
    const { jobs, timing, replication } = this.#options
    const intervalMs = timing?.tickMs ?? (replication === undefined ? ALONE_TICK_MS : TICK_MS)
    const job = (name: string, failure: string, run: (signal: AbortSignal) => Promise<void>) =>
      jobs.add({ name, intervalMs, backOff: BACK_OFF, run, failure })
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

  /** Once a loss is accepted. Otherwise the status would not know the files that it has broken. */
  async #restoreReferences(signal: AbortSignal): Promise<void> {
    const { map, placement } = this.#options
    if (this.#hasLostPartitions()) return
    for (const partition of await map.partitionsWith(MANIFEST_SPACE)) {
      if (!placement.leads(partition)) continue
      if ((await this.backfill.indexPartition(partition, signal)) === undefined) return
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
    if (connected > this.#connected)
      for (const inventory of this.repair.inventories) inventory.retryNow()
    this.#connected = connected
  }
}

function without<T>(all: ReadonlySet<T>, left: ReadonlySet<T>): T[] {
  return [...all].filter((each) => !left.has(each))
}
