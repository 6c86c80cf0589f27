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

/** Reads the histories of partitions. A new node needs one scan instead of one per partition. */
export class StoredHistories {
  readonly #options: ReplicaHostOptions
  /** 1 for a partition that is known to have no records. Only an open replica writes records. */
  readonly #isEmpty = new Uint8Array(PARTITIONS_MAX)
  #surveyed: Promise<void> | undefined

  constructor(options: ReplicaHostOptions) {
    this.#options = options
  }

  async open(partition: PartitionId, mark: Version | undefined): ReturnType<typeof readHistory> {
    this.#surveyed ??= this.#survey()
    await this.#surveyed
    const isEmpty = this.#isEmpty[partition] === 1 && mark === undefined
    this.#isEmpty[partition] = 0
    return isEmpty ? [] : openHistory(this.#options, partition, mark)
  }

  async #survey(): Promise<void> {
    const range = { gte: Uint8Array.of(RECORD), lt: Uint8Array.of(RECORD + 1) }
    // After an error, each partition's own scan reports what is damaged.
    const found = await this.#options.engine
      .scan({ ...range, limit: 1, keysOnly: true })
      .catch(() => undefined)
    if (found?.length === 0) this.#isEmpty.fill(1)
  }
}

/**
 * The history with which a replica opens. When it has lost writes, it is dropped so that the
 * replica catches up from the others; the only replica of a partition rejects with `data-damaged`.
 */
async function openHistory(
  { engine, cluster, damaged }: ReplicaHostOptions,
  partition: PartitionId,
  mark: Version | undefined,
): ReturnType<typeof readHistory> {
  try {
    return await readHistory(engine, partition, mark)
  } catch (fault) {
    const row = cluster?.directory.row(rowNumberOf(partition))
    if (!isDamage(fault) || cluster === undefined || row?.replicas.length === 1) throw fault
    const committed = await engine.commit(await dropHistory(engine, partition, mark))
    if (!committed.ok) throw fault
    damaged?.(partition, fault.message)
    return []
  }
}

/** Whether the engine has the record of this write, intact. */
export function hasRecord(engine: Engine, partition: PartitionId, version: Version): boolean {
  const view = (key: Uint8Array) => readOrEmpty((key) => engine.get(key), key)
  return findRecord(view, partition, version, RECORDS_RETAINED) !== undefined
}

/** Few eventual partitions are ever used, and opening one would make its primary write to it. */
export function isUnused(engine: Engine, partition: PartitionId): boolean {
  if (consistencyOf(partition) === 'strong') return false
  // The first write's record is only ever replaced by a later one.
  return (
    readOrEmpty((key) => engine.get(key), recordKey(partition, 1, RECORDS_RETAINED)) === undefined
  )
}
