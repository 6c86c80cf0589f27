/**
 * Writes the index entries of one artifact, and keeps two nodes from interleaving their changes.
 */

import { decodeJson, encodeJson } from '../../base/json.ts'
import { readLocal } from '../../base/peek.ts'
import {
  type Condition,
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
  WRITE_BYTES_MAX,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type CatalogEntry, withLines } from './catalog.ts'
import { bucketOf, entryKey, type HeadKind, shardKey, type Term } from './index-store.ts'

export type WriterParts = {
  readonly store: ArtifactStore
  readonly space: MapSpace
  /** The id of this run of this node. */
  readonly serverId: string
}

type Head = {
  /** The terms of the postings that have no version. */
  readonly terms: readonly Term[]
  /** The node that holds the lease during an update that takes several writes. */
  readonly writer?: { readonly serverId: string; readonly timeMs: number }
}

/**
 * Lease duration. A writer that has not written for this long is presumed dead, and is replaced.
 */
const LEASE_MS = 10_000

/** Batch limits. Two operations are reserved for the head and the catalog shard. */
const BATCH_OPERATIONS_MAX = OPERATIONS_MAX - 2
const BATCH_BYTES_MAX = WRITE_BYTES_MAX / 2

/** The error while another node indexes the artifact, which usually takes milliseconds. */
export const BUSY = refusal('unavailable', 'Another node is indexing this artifact. Try again.')

/**
 * Batches the index writes of one artifact. Every write is conditional on the version of the
 * artifact's head. `open` reads the head before the caller reads the records, so a write fails if
 * another node has indexed the artifact since then.
 */
export class IndexWriter {
  readonly isNew: boolean
  /** Whether an earlier writer stopped halfway, so that the entries may be inconsistent. */
  readonly wasInterrupted: boolean
  readonly terms: readonly Term[]
  readonly #parts: WriterParts
  readonly #key: ArtifactKey
  readonly #headKey: string
  #condition: Condition
  #batch: MapOperation[] = []
  #batchBytes = 0

  static async open(
    parts: WriterParts,
    key: ArtifactKey,
    kind: HeadKind = 'head',
  ): Promise<Result<IndexWriter, Refusal>> {
    const headKey = entryKey(kind, key)
    const found = await parts.space.get(bucketOf(key.artifactDirectory), headKey)
    if (!found.ok) return err(storeRefusal(found.error))
    const head = found.value ? decodeJson<Head>(found.value.value) : { terms: [] }
    const { writer } = head
    const hasOtherWriter = writer !== undefined && writer.serverId !== parts.serverId
    if (hasOtherWriter && parts.store.nowMs() - writer.timeMs < LEASE_MS) return err(BUSY)
    return ok(new IndexWriter(parts, key, headKey, head, found.value?.version ?? 'absent'))
  }

  private constructor(
    parts: WriterParts,
    key: ArtifactKey,
    headKey: string,
    head: Head,
    condition: Condition,
  ) {
    this.#parts = parts
    this.#key = key
    this.#headKey = headKey
    this.#condition = condition
    this.isNew = condition === 'absent'
    this.wasInterrupted = head.writer !== undefined
    this.terms = head.terms
  }

  /** Queues operations. They become durable in order, at the latest when `finish` is called. */
  async add(operations: Iterable<MapOperation>): Promise<Result<void, Refusal>> {
    for (const operation of operations) {
      if (this.#batch.length >= BATCH_OPERATIONS_MAX || this.#batchBytes > BATCH_BYTES_MAX) {
        const writer = { serverId: this.#parts.serverId, timeMs: this.#parts.store.nowMs() }
        const written = await this.#write({ terms: this.terms, writer }, [])
        if (!written.ok) return err(refusalOf(written.error))
      }
      this.#batch.push(operation)
      if (operation.kind === 'put') this.#batchBytes += operation.value.length
    }
    return ok(undefined)
  }

  /**
   * Writes the queued operations and the artifact's catalog lines. If there are no lines, the
   * artifact is removed from the index.
   */
  async finish(
    terms: readonly Term[],
    lines: readonly CatalogEntry[],
  ): Promise<Result<void, Refusal>> {
    const sortKey = shardKey(this.#key.artifactDirectory)
    return retryOnConflict(err(BUSY), async (conflicts) => {
      const { space } = this.#parts
      const bucket = bucketOf(this.#key.artifactDirectory)
      // The write is conditional on the shard, so the first attempt may use a stale one.
      const local = conflicts === 0 ? await readLocal(space, bucket, sortKey) : undefined
      const shard = local ? ok(local) : await space.get(bucket, sortKey)
      if (!shard.ok) return err(storeRefusal(shard.error))
      const value = withLines(shard.value?.value, this.#key, lines)
      if (value === undefined && local) return 'conflict'
      if (value === undefined) return err(refusal('too-large', 'The search index is full.'))
      const condition = shard.value?.version ?? 'absent'
      const head = lines.length === 0 ? undefined : { terms }
      const written = await this.#write(head, [{ kind: 'put', sortKey, value, condition }])
      if (written.ok) return ok(undefined)
      const { error } = written
      const isShardConflict = error.kind === 'conflict' && error.key === sortKey
      return isShardConflict ? 'conflict' : err(refusalOf(error))
    })
  }

  /**
   * Writes the queued operations, followed by the artifact's summary. If `summary` is a delete, the
   * artifact is removed from the index.
   */
  async finishWith(summary: MapOperation): Promise<Result<void, Refusal>> {
    const head = summary.kind === 'put' ? { terms: [] } : undefined
    const written = await this.#write(head, [summary])
    return written.ok ? ok(undefined) : err(refusalOf(written.error))
  }

  async #write(head: Head | undefined, extraOperations: readonly MapOperation[]) {
    const { store, space } = this.#parts
    const sortKey = this.#headKey
    const condition = this.#condition
    const written = await store.write(space, bucketOf(this.#key.artifactDirectory), [
      head === undefined
        ? { kind: 'delete', sortKey, condition }
        : { kind: 'put', sortKey, value: encodeJson(head), condition },
      ...this.#batch,
      ...extraOperations,
    ])
    if (!written.ok) return written
    this.#condition = written.value.version
    this.#batch = []
    this.#batchBytes = 0
    return written
  }
}

function refusalOf(error: Parameters<typeof storeRefusal>[0]): Refusal {
  return error.kind === 'conflict' ? BUSY : storeRefusal(error)
}
