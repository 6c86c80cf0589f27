import type { NodeId } from '../base/ids.ts'
import type { BlobStore } from '../base/port.ts'
import type { BlobCache, ChunkStore } from '../storage/index.ts'
import { BlobReplication } from './blob/blob-replication.driver.ts'
import { type BlobTransfer, createBlobStore } from './blob/blob-store.driver.ts'
import { ChunkSweeper } from './blob/chunk-sweeper.driver.ts'
import { DeletionPause, PAUSE_SPACE } from './blob/deletion-pause.driver.ts'
import { MANIFEST_SPACE } from './blob/index.ts'
import { quietPeriod } from './blob/quiet-period.driver.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { Report } from './membership/index.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import type { ReplicationHealth } from './replication-health.ts'

/** The blob store of this node, with the copies on other nodes and the sweeps of unused chunks. */
export class NodeBlobs {
  readonly store: BlobStore & BlobTransfer
  readonly pause: DeletionPause
  readonly #options: NodeBlobsOptions
  readonly #replication: BlobReplication | undefined
  readonly #sweeper: ChunkSweeper
  #removed = 0
  #removedElsewhere = 0

  constructor(options: NodeBlobsOptions) {
    const { map, chunks, cache, report, isAlone } = options
    this.#options = options
    const replication = isAlone ? undefined : replicationOf(options)
    this.#replication = replication
    this.#sweeper = new ChunkSweeper({
      chunks,
      manifests: () => map.valuesHere(MANIFEST_SPACE),
      quiet: replication && ((signal) => this.#quiet(replication, signal)),
      swept: () => replication?.swept(),
      report,
    })
    const removed = () => {
      this.#removed++
      this.#sweeper.later()
    }
    this.pause = new DeletionPause({
      space: map.space(PAUSE_SPACE),
      release: (digest, reference) => this.store.releaseNow(digest, [reference]),
    })
    this.store = createBlobStore({
      manifests: map.space(MANIFEST_SPACE),
      chunks,
      cache,
      replication,
      removed,
      pause: this.pause,
    })
  }

  get health(): ReplicationHealth['chunks'] {
    return { ...(this.#replication?.health ?? ALL_CHUNKS), removed: this.#removed }
  }

  start(): void {
    this.#replication?.start()
    this.pause.checkLater()
  }

  /** The replicas have caught up. They may have got manifests whose chunks this node lacks. */
  caughtUp(): void {
    this.#replication?.caughtUp()
  }

  /** Checks whether other nodes have removed blobs. Call it regularly. */
  look(): void {
    const { member, self } = this.#options
    const removed = member.roles.liveness
      .health()
      .reduce((sum, { id, vitals }) => sum + ((id !== self && vitals?.removedBlobs) || 0), 0)
    if (removed !== this.#removedElsewhere) this.#sweeper.later()
    this.#removedElsewhere = removed
  }

  /** Uploads and reads have ended. A sweep goes on until the chunk store is closed; see `swept`. */
  async close(): Promise<void> {
    this.#sweeper.stop()
    this.pause.close()
    await this.#replication?.close()
  }

  swept(): Promise<void> {
    return this.#sweeper.ended()
  }

  #quiet(replication: BlobReplication, signal: AbortSignal): Promise<() => boolean> {
    const { roles } = this.#options.member
    const signs = () => ({
      isComplete: roles.isComplete && replication.holdsAll,
      lapses: roles.lapses,
      members: roles.liveness.health().map(({ isSteady, vitals }) => {
        if (vitals === undefined) return { isSteady, uploads: undefined }
        const { boot, uploadsBegun: begun, oldestUpload: oldest } = vitals
        return { isSteady, uploads: { boot, begun, oldest } }
      }),
    })
    return quietPeriod(signs, signal)
  }
}

export type NodeBlobsOptions = {
  readonly self: NodeId
  readonly isAlone: boolean
  readonly member: ClusterMember
  readonly map: ReplicatedMap
  readonly chunks: ChunkStore
  readonly cache: BlobCache
  readonly report: Report
}

/** The report of a single node, which cannot get chunks from anywhere. */
const ALL_CHUNKS = { missing: 0, repaired: 0, isSettled: true, uploads: { begun: 0, oldest: 1 } }

function replicationOf({ member, map, chunks, self, report }: NodeBlobsOptions): BlobReplication {
  const { network, roles } = member
  const replication = new BlobReplication({
    ...{ network, chunks, self, report },
    replicasOf: (partition) => roles.partitions.row(partition)?.replicas,
    manifests: () => map.valuesHere(MANIFEST_SPACE),
  })
  map.replicas.onApplied((_, entries) => {
    for (const { space, value } of entries) {
      if (space === MANIFEST_SPACE && value !== undefined) replication.notice(value)
    }
  })
  roles.partitions.follow(() => replication.tableChanged())
  return replication
}
