import { isDamage } from '../../../base/fault.ts'
import type { PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Engine } from '../../../storage/index.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import { RECORD, recordKey } from '../key.ts'
import { consistencyOf, PARTITIONS_MAX, rowNumberOf } from '../partitioning.ts'
import {
  dropHistory,
  findRecord,
  RECORDS_RETAINED,
  readHistory,
  readOrEmpty,
} from '../replica/index.ts'

/** Reads partition histories. On a new node it needs one scan instead of one per partition. */
export class StoredHistories {
  readonly #options: ReplicaHostOptions
  /**
   * A flag per partition: 1 if it is known to have no records. It holds until the partition is
   * opened, because only an open replica writes records.
   */
  readonly #isEmpty = new Uint8Array(PARTITIONS_MAX)
  #emptyCheck: Promise<void> | undefined

  constructor(options: ReplicaHostOptions) {
    this.#options = options
  }

  async open(partition: PartitionId, mark: Version | undefined): ReturnType<typeof readHistory> {
    this.#emptyCheck ??= this.#detectEmptyEngine()
    await this.#emptyCheck
    const isEmpty = this.#isEmpty[partition] === 1 && mark === undefined
    this.#isEmpty[partition] = 0
    return isEmpty ? [] : openHistory(this.#options, partition, mark)
  }

  async #detectEmptyEngine(): Promise<void> {
    const range = { gte: Uint8Array.of(RECORD), lt: Uint8Array.of(RECORD + 1) }
    // Errors are ignored here: each partition's own scan then reports the damage.
    const found = await this.#options.engine
      .scan({ ...range, limit: 1, keysOnly: true })
      .catch(() => undefined)
    if (found?.length === 0) this.#isEmpty.fill(1)
  }
}

/**
 * Returns the history with which a replica opens. A history that has lost writes is dropped, so
 * that the replica resyncs from the other replicas. If there are no other replicas, rejects with
 * `data-damaged`.
 */
async function openHistory(
  { engine, cluster, damaged }: ReplicaHostOptions,
  partition: PartitionId,
  mark: Version | undefined,
): ReturnType<typeof readHistory> {
  try {
    return await readHistory(engine, partition, mark)
  } catch (error) {
    const row = cluster?.directory.row(rowNumberOf(partition))
    const isOnlyReplica = cluster === undefined || row?.replicas.length === 1
    if (!isDamage(error) || isOnlyReplica) throw error
    const committed = await engine.commit(await dropHistory(engine, partition, mark))
    if (!committed.ok) throw error
    damaged?.(partition, error.message)
    return []
  }
}

/** Reports whether the engine has an intact record of this write. */
export function hasRecord(engine: Engine, partition: PartitionId, version: Version): boolean {
  const view = (key: Uint8Array) => readOrEmpty((key) => engine.get(key), key)
  return findRecord(view, partition, version, RECORDS_RETAINED) !== undefined
}

/**
 * Reports whether this is an eventual partition without write records on this node. Most eventual
 * partitions are never written, and opening one would make its primary write to it.
 */
export async function isUnused(engine: Engine, partition: PartitionId): Promise<boolean> {
  if (consistencyOf(partition) === 'strong') return false
  // Later records reuse the slot of the first write, so every complete history has a record there.
  const firstRecordKey = recordKey(partition, 1, RECORDS_RETAINED)
  await engine.prefetch([firstRecordKey])
  return readOrEmpty((key) => engine.get(key), firstRecordKey) === undefined
}
