import { assert } from '../../base/assert.ts'
import type { PartitionId } from '../../base/ids.ts'
import type { DistributedMap, MapSpace, SpaceOptions, Version } from '../../base/port.ts'
import { systemJobs } from '../../base/system-clock.driver.ts'
import type { Engine } from '../../storage/index.ts'
import { FAILOVER_WAIT_MS } from '../partition/index.ts'
import { EntryCache } from './entry-cache.ts'
import { ReplicaHost } from './host/replica-host.driver.ts'
import type { ReplicaHostOptions } from './host-options.ts'
import { entryName } from './key.ts'
import { isSpaceName } from './limit.ts'
import { LocalMap, type Staleness } from './local-map.driver.ts'
import { type MapCluster, MapRouter } from './map-router.driver.ts'
import { MapTransfer } from './map-transfer.driver.ts'
import { PartitionExport } from './partition-export.driver.ts'
import { RecordRepair } from './repair/record-repair.driver.ts'
import { upgradeRecords } from './replica/index.ts'
import { Space, type SpaceParts } from './space.driver.ts'
import { entriesIn, partitionsWith, type StoredEntry } from './stored-values.ts'
import { TombstonePurger } from './tombstone-purger.driver.ts'

/**
 * Opens the map on this node's engine. Rejects with an AetherError if the engine has lost durable
 * writes (`data-damaged`) or was written by a newer Aether (`data-format-newer`).
 */
export async function openReplicatedMap(options: ReplicatedMapOptions): Promise<ReplicatedMap> {
  const { engine, self, cluster, cacheBytes = CACHE_BYTES, waitMs = FAILOVER_WAIT_MS } = options
  const { highWater, jobs, damaged, repaired, tickMs, waitingBytesMax } = options
  await upgradeRecords(engine)
  const host = new ReplicaHost({
    engine,
    highWater,
    self,
    cluster,
    jobs,
    tickMs,
    waitingBytesMax,
    damaged: (partition, reason) => {
      damaged?.(partition, reason)
      repair.suspect(partition)
    },
  })
  const purger = new TombstonePurger({ host, engine, jobs: jobs ?? systemJobs(() => {}) })
  const repair = new RecordRepair({ self, cluster, engine, host, purger, jobs, damaged, repaired })
  const cache = new EntryCache(cacheBytes)
  host.onApplied((_, entries) => {
    for (const { space, partitionKey, sortKey } of entries) {
      cache.delete(entryName(space, partitionKey, sortKey))
    }
  })
  const local = new LocalMap({
    host,
    engine,
    cache,
    purger,
    repair,
    isAlone: cluster === undefined,
  })
  const exporter = new PartitionExport({ host, engine, repair, isAlone: cluster === undefined })
  const router = cluster && new MapRouter({ self, cluster, local, exporter, waitMs })
  await host.verify()
  return new ReplicatedMap({ host, engine, local, cache, router, exporter, purger, repair })
}

/** The cluster-wide map. Calls are routed to the primary of their partition. */
export class ReplicatedMap implements DistributedMap {
  /** Resolves with the error if the engine fails. The node must then stop. */
  readonly failed: Promise<unknown>
  /** Reads and writes whole partitions, for backups. */
  readonly transfer: MapTransfer
  /** Checks and repairs the records of this node. */
  readonly repair: RecordRepair
  readonly #parts: MapParts
  readonly #spaces = new Map<string, Space>()

  /** Use `openReplicatedMap`. */
  constructor(parts: MapParts) {
    this.failed = parts.host.failed
    this.transfer = new MapTransfer(parts)
    this.repair = parts.repair
    this.#parts = parts
  }

  space(name: string, { consistency = 'strong' }: SpaceOptions = {}): MapSpace {
    assert(isSpaceName(name), `invalid space name: ${name}`)
    const mapSpace = this.#spaces.get(name) ?? new Space(name, consistency, this.#parts)
    assert(
      mapSpace.consistency === consistency,
      `cannot open the map namespace ${name} with ${consistency} consistency: the namespace is already open with a different consistency`,
    )
    this.#spaces.set(name, mapSpace)
    return mapSpace
  }

  /**
   * Makes `peek` also return entries up to the version that `committedVersionOf` returns for their
   * partition.
   */
  assumeCommitted(committedVersionOf: (partition: PartitionId) => Version | undefined): void {
    this.#parts.local.committedBeforeStart = committedVersionOf
  }

  /** Makes `peek` ignore stale replicas. */
  useStaleness(staleness: Staleness): void {
    this.#parts.local.staleness = staleness
  }

  /** The replicas of this node. */
  get replicas(): ReplicaHost {
    return this.#parts.host
  }

  /**
   * Yields this node's entries of a space in one partition. Concurrent writes may or may not be
   * included. Rejects with `data-damaged` if the engine has lost entries.
   */
  async *entriesHere(space: string, partition: PartitionId): AsyncGenerator<StoredEntry> {
    await this.#parts.host.replica(partition)
    yield* entriesIn(this.#parts.engine, partition, space)
  }

  /** Returns the partitions in which this node may have entries of the space. */
  partitionsWith(space: string): Promise<readonly PartitionId[]> {
    return partitionsWith(this.#parts.engine, space)
  }

  /**
   * Waits for the writes in progress, and leaves the engine open. Do not use the map afterwards.
   */
  async close(): Promise<void> {
    this.#parts.router?.close()
    this.#parts.exporter.close()
    this.#parts.purger.close()
    await this.repair.close()
    await this.#parts.host.close()
  }
}

export type MapParts = SpaceParts & {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly exporter: PartitionExport
  readonly purger: TombstonePurger
  readonly repair: RecordRepair
}

export type ReplicatedMapOptions = ReplicaHostOptions & {
  readonly cluster?: MapCluster
  /** Cache size for decoded entries. Defaults to 16 MiB. With 0, every read goes to the engine. */
  readonly cacheBytes?: number
  /** Time that a call waits for a primary. Defaults to `FAILOVER_WAIT_MS`. */
  readonly waitMs?: number
}

/** Default cache size, for tools that open the map outside a node and have no cache budget. */
const CACHE_BYTES = 16 * 1_024 * 1_024
