import type { DeletionClock } from '../base/deletion-clock.ts'
import type { NodeId, PartitionId } from '../base/ids.ts'
import type { Jobs } from '../base/jobs.ts'
import type { BlobCache, ChunkStore } from '../storage/index.ts'
import { createBlobStore } from './blob/blob-store.driver.ts'
import { ChunkMaintenance } from './blob/chunk-maintenance.driver.ts'
import { DeletionPause, PAUSE_SPACE } from './blob/deletion-pause.driver.ts'
import { ChunkPlacement, MANIFEST_SPACE } from './blob/index.ts'
import type { ExternalStore } from './blob/offload/offload.driver.ts'
import type { PartitionChunks } from './blob/repair/chunk-repair.driver.ts'
import type { MemberChunks } from './blob/repair/replica-counter.driver.ts'
import { BlobReplication } from './blob/replication/blob-replication.driver.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { Report } from './membership/index.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import type { ReplicationHealth } from './replication-health.ts'

export type NodeBlobsOptions = {
  readonly self: NodeId
  readonly isAlone: boolean
  readonly member: ClusterMember
  readonly map: ReplicatedMap
  readonly chunks: ChunkStore
  readonly cache: BlobCache
  readonly outside: ExternalStore | undefined
  readonly clock: DeletionClock
  readonly jobs: Jobs
  readonly report: Report
}

/**
 * Time for which the node counts as busy after a blob was used. It exceeds the one-second report
 * interval, and the pauses between the downloads of a build.
 */
const BUSY_MS = 3_000

/** This node's blob store, including its replication and background maintenance. */
export class NodeBlobs {
  readonly store: ReturnType<typeof createBlobStore>
  readonly pause: DeletionPause
  readonly #chunks: ChunkStore
  readonly #replication: BlobReplication | undefined
  readonly placement: ChunkPlacement
  readonly maintenance: ChunkMaintenance
  #lastUsedMs = Number.NEGATIVE_INFINITY

  constructor(options: NodeBlobsOptions) {
    const { self, member, map, chunks, cache, report, isAlone } = options
    const { control, network, roles } = member
    const placement = createPlacement(options)
    const replication = isAlone ? undefined : new BlobReplication({ network, chunks, placement })
    const firstUpMember = () => roles.liveness.health().find(({ state }) => state === 'up')?.id
    const maintenance = new ChunkMaintenance({
      chunks,
      map,
      control,
      placement,
      replication,
      outside: options.outside,
      mayBackfill: () => control.hasReachedFloor,
      isCoordinator: () => isAlone || firstUpMember() === self,
      members: () => (isAlone ? new Map([[self, this.#ownChunks()]]) : chunkStatesOf(member)),
      busyMembers: () => busyMembersOf(member),
      jobs: options.jobs,
      report,
    })
    map.replicas.onStored((partition, entries) => maintenance.stored(partition, entries))
    roles.partitions.follow(() => maintenance.tableChanged())
    this.#chunks = chunks
    this.#replication = replication
    this.placement = placement
    this.maintenance = maintenance
    this.pause = new DeletionPause({
      space: map.space(PAUSE_SPACE),
      clock: options.clock,
      jobs: options.jobs,
      release: (digest, reference) => this.store.releaseNow(digest, [reference]),
    })
    this.store = createBlobStore({
      manifests: map.space(MANIFEST_SPACE),
      chunks,
      cache,
      replication,
      index: maintenance.index,
      offloaded: maintenance.offload?.reads,
      suspect: (entry) => maintenance.repair.suspect(entry),
      onUse: () => {
        this.#lastUsedMs = performance.now()
      },
      pause: this.pause,
      jobs: options.jobs,
    })
  }

  get health(): ReplicationHealth['chunks'] {
    const { repair, fetcher, replicaCounter, backfill, isIndexed } = this.maintenance
    const { missing, lost, isCatchingUp } = repair.totals
    const { byCopies, lastCopies } = replicaCounter.latest
    return {
      missing,
      lost,
      damaged: this.#chunks.damagedCount,
      repaired: fetcher.fetched,
      isCatchingUp,
      isIndexed,
      isStoreUnreadable: this.maintenance.offload?.isUnreadable,
      isBusy: performance.now() - this.#lastUsedMs < BUSY_MS,
      byCopies,
      lastCopies,
      censusAgeMs: replicaCounter.ageMs,
      unreferencedBytes: backfill.unreferencedBytes,
    }
  }

  /**
   * Returns the chunk totals of a partition, and is cheap to call. No partition is complete until
   * the blobs of earlier releases have their chunk references.
   */
  partitionChunks(partition: PartitionId): PartitionChunks {
    return this.maintenance.repair.partitionChunks(partition)
  }

  start(): void {
    this.maintenance.start()
    this.pause.checkLater()
  }

  /**
   * Notifies maintenance that the replicas have caught up. They may have received references to
   * chunks that this node is missing.
   */
  caughtUp(): void {
    this.maintenance.caughtUp()
  }

  /** Stops all background work. Call it after all uploads and reads have finished. */
  async close(): Promise<void> {
    // Close concurrently, because closing the replication aborts the calls that fetches wait for.
    await Promise.all([
      this.pause.close(),
      this.store.close(),
      this.maintenance.close(),
      this.#replication?.close(),
    ])
  }

  #ownChunks(): MemberChunks {
    const { missing } = this.maintenance.repair.totals
    return { state: missing > 0 ? 'incomplete' : 'complete', missing }
  }
}

/** Creates the chunk placement. A single node has no partition table, and holds every chunk. */
function createPlacement({ self, isAlone, member: { roles } }: NodeBlobsOptions): ChunkPlacement {
  const singleNodeRow = { replicas: [self], primary: self, epoch: 0 }
  return new ChunkPlacement({
    self,
    row: (partition) => (isAlone ? singleNodeRow : roles.partitions.row(partition)),
    members: () => (isAlone ? [self] : roles.liveness.health().map(({ id }) => id)),
  })
}

/**
 * Returns the chunk state of each member. A member that is behind on records counts as incomplete,
 * because it cannot tell yet which chunks it is missing.
 */
function chunkStatesOf({ roles }: ClusterMember): ReadonlyMap<NodeId, MemberChunks> {
  const members = new Map<NodeId, MemberChunks>()
  for (const { id, state, vitals, progress } of roles.liveness.health()) {
    const isComplete = vitals?.hasAllChunks === true && progress?.behind === ''
    const chunkState = isComplete ? 'complete' : 'incomplete'
    members.set(id, {
      state: state === 'down' ? 'down' : chunkState,
      missing: vitals?.missingChunks ?? 0,
    })
  }
  return members
}

function busyMembersOf({ roles }: ClusterMember): ReadonlyMap<NodeId, boolean> {
  const running = roles.liveness.health().filter(({ state }) => state !== 'down')
  return new Map(running.map(({ id, vitals }) => [id, vitals?.storage?.isBusy === true]))
}
