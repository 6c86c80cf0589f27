/** Writes the entries of one artifact, so that two nodes never mix their changes. */

import { decodeJson, encodeJson } from '../../base/json.ts'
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
  /** Names this run of this node. */
  readonly serverId: string
}

type Head = {
  /** The terms of the postings that have no version. */
  readonly terms: readonly Term[]
  /** Who is in the middle of several writes. */
  readonly writer?: { readonly serverId: string; readonly timeMs: number }
}

/** A writer that has been silent for so long has died, and another may take over. */
const LEASE_MS = 10_000

/** The last write also has the head and the shard of the catalog. */
const BATCH_OPERATIONS_MAX = OPERATIONS_MAX - 2
const BATCH_BYTES_MAX = WRITE_BYTES_MAX / 2

/** Another node writes this artifact. It takes milliseconds, unless the artifact is huge. */
export const BUSY = refusal('unavailable', 'Another node is indexing this artifact. Try again.')

/** Every write is conditional on the artifact's head, as it was before the records were read. */
export class IndexWriter {
  readonly isNew: boolean
  /** An earlier writer has stopped halfway, so the entries may not agree with each other. */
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
    const { serverId = parts.serverId, timeMs = 0 } = head.writer ?? {}
    const isLeased = serverId !== parts.serverId && parts.store.nowMs() - timeMs < LEASE_MS
    if (isLeased) return err(BUSY)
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

  /** Operations become durable in their order, at the latest with `finish`. */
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

  /** Writes the rest, with the artifact's lines in the catalog. Without lines it is gone. */
  async finish(
    terms: readonly Term[],
    lines: readonly CatalogEntry[],
  ): Promise<Result<void, Refusal>> {
    const sortKey = shardKey(this.#key.artifactDirectory)
    return retryOnConflict(err(BUSY), async () => {
      const shard = await this.#parts.space.get(bucketOf(this.#key.artifactDirectory), sortKey)
      if (!shard.ok) return err(storeRefusal(shard.error))
      const value = withLines(shard.value?.value, this.#key, lines)
      if (value === undefined) return err(refusal('too-large', 'The search index is full.'))
      const condition = shard.value?.version ?? 'absent'
      const head = lines.length === 0 ? undefined : { terms }
      const written = await this.#write(head, [{ kind: 'put', sortKey, value, condition }])
      if (written.ok) return ok(undefined)
      const { error } = written
      return error.kind === 'conflict' && error.key === sortKey ? 'conflict' : err(refusalOf(error))
    })
  }

  /** Writes the rest, and last what sums the artifact up. If that is a delete, it is gone. */
  async finishWith(summary: MapOperation): Promise<Result<void, Refusal>> {
    const written = await this.#write(summary.kind === 'put' ? { terms: [] } : undefined, [summary])
    return written.ok ? ok(undefined) : err(refusalOf(written.error))
  }

  async #write(head: Head | undefined, further: readonly MapOperation[]) {
    const { store, space } = this.#parts
    const sortKey = this.#headKey
    const condition = this.#condition
    const written = await store.write(space, bucketOf(this.#key.artifactDirectory), [
      head === undefined
        ? { kind: 'delete', sortKey, condition }
        : { kind: 'put', sortKey, value: encodeJson(head), condition },
      ...this.#batch,
      ...further,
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
