import { randomBytes, randomUUID } from 'node:crypto'
import { concurrently } from '../../../base/concurrently.ts'
import type { Digest, RequestId } from '../../../base/ids.ts'
import type { MapOperation, MapSpace, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { scanAll } from '../../../base/scan.ts'
import {
  type ChunkReference,
  decodeReference,
  encodeReference,
  isOffloadedValue,
  type ReferencedChunk,
  referenceKey,
  withOffloaded,
} from '../chunk-reference.ts'
import { type ChunkEntry, distinctEntries, type Generation } from '../manifest.ts'
import { type ManifestRefusal, type Manifests, retryOnContention } from '../manifests.driver.ts'

/** The references of one generation of a blob. */
export type ReferenceSet = {
  readonly blob: Digest
  readonly generation: Generation
  readonly chunks: readonly ChunkEntry[]
}

/** Maps each chunk to the partition epoch in which its reference was committed. */
export type ReferenceEpochs = ReadonlyMap<Digest, number>

export type ChunkIndexOptions = {
  readonly references: MapSpace
  readonly manifests: Manifests
  /** Time allowed between an upload's references and its manifest. Defaults to `GRACE_MS`. */
  readonly graceMs?: number | undefined
}

/** The identity of one chunk reference. */
export type ReferenceName = {
  readonly blob: Digest
  readonly generation: Generation
  readonly chunk: Digest
}

type AsyncResult<T> = Promise<Result<T, ManifestRefusal>>

/** Concurrent writes per blob. They go to different partitions, and share disk syncs. */
const WRITE_CONCURRENCY = 32

/**
 * Age at which a reference without a manifest is removed. An upload needs only seconds, and the
 * remaining time allows for clock skew. A slower upload retries its commit.
 */
const GRACE_MS = 600_000

const RETRY_MS = 5_000

const NOT_STORED: Unavailable = {
  kind: 'unavailable',
  reason: 'could not store chunk references',
}

/** Writes, checks and removes chunk references in any partition. */
export class ChunkIndex {
  readonly #options: ChunkIndexOptions
  /**
   * Failed removals that await a retry. If the node stops first, the scrub removes their
   * references.
   */
  readonly #failedRemovals = new Set<ReferenceSet>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(options: ChunkIndexOptions) {
    this.#options = options
  }

  /** Writes the references. After an error, some of them may exist. */
  async add({ blob, generation, chunks }: ReferenceSet): AsyncResult<ReferenceEpochs> {
    const sortKey = referenceKey(blob, generation)
    const timeMs = Date.now()
    return this.#writeEach(chunks, (entry) => {
      return { kind: 'put', sortKey, value: encodeReference(entry, timeMs) }
    })
  }

  /**
   * Removes references whose generation no manifest has or will have. Failed removals are retried
   * in the background.
   */
  async remove(set: ReferenceSet): Promise<void> {
    const sortKey = referenceKey(set.blob, set.generation)
    const removed = await this.#writeEach(set.chunks, () => ({ kind: 'delete', sortKey }))
    if (removed.ok) {
      this.#failedRemovals.delete(set)
    } else if (!this.#isClosed) {
      this.#failedRemovals.add(set)
      this.#timer ??= setTimeout(() => void this.#retryRemovals(), RETRY_MS).unref()
    }
  }

  /**
   * Sets the generation of `set` on the blob's manifest. Removes the references instead if the
   * manifest is missing or already has a generation, or if this generation was fenced.
   */
  async attach(set: ReferenceSet): AsyncResult<void> {
    const stamped = await this.#options.manifests.stamp(set.blob, set.generation)
    if (!stamped.ok) return stamped
    if (!stamped.value) await this.remove(set)
    return ok(undefined)
  }

  /** Adds the missing chunk references of an existing blob. Idempotent. */
  async ensure(blob: Digest): AsyncResult<ReferenceEpochs> {
    const found = await this.#options.manifests.read(blob)
    if (!found.ok) return found
    const { pages = [], generation } = found.value ?? {}
    const chunks = distinctEntries(pages)
    if (chunks.length === 0) return ok(new Map())
    if (generation !== undefined) return this.#addMissing({ blob, generation, chunks })
    const set = { blob, generation: newGeneration(), chunks }
    const added = await this.add(set)
    if (!added.ok) {
      await this.remove(set)
      return added
    }
    const attached = await this.attach(set)
    return attached.ok ? added : attached
  }

  /** Reports whether the chunk has any reference, according to its partition's primary. */
  async isReferenced(digest: Digest): Promise<Result<boolean, Unavailable>> {
    const page = await this.#options.references.scan(digest, '', { limit: 1 })
    return page.ok ? ok(page.value.entries.length > 0) : page
  }

  /** Reads the chunk's references from its partition's primary, optionally only for one blob. */
  async readReferences(chunk: Digest, blob = ''): Promise<Result<ChunkReference[], Unavailable>> {
    const entries = await scanAll(this.#options.references, chunk, blob)
    if (!entries.ok) return entries
    const decoded = entries.value.map((entry) => decodeReference({ ...entry, partitionKey: chunk }))
    return ok(decoded.flatMap(({ references }) => references))
  }

  /**
   * Sets or clears a reference's offloaded mark. Returns true on success, or if the reference does
   * not exist. Never recreates a deleted reference.
   */
  async setOffloaded(
    { blob, generation, chunk }: ReferenceName,
    isOffloaded: boolean,
  ): Promise<boolean> {
    const { references } = this.#options
    const sortKey = referenceKey(blob, generation)
    // Uploads of the same content and the offloader may change the mark concurrently.
    const isSet = await retryOnContention(async () => {
      const found = await references.get(chunk, sortKey)
      if (!found.ok) return false
      if (found.value === undefined) return true
      if (isOffloadedValue(found.value.value) === isOffloaded) return true
      const value = withOffloaded(found.value.value, isOffloaded)
      const operation = { kind: 'put', sortKey, value, condition: found.value.version } as const
      const requestId = `chunk-${randomUUID()}` as RequestId
      const written = await references.write(chunk, [operation], { requestId })
      if (written.ok) return true
      return written.error.kind === 'conflict' ? 'conflict' : false
    })
    return isSet === true
  }

  /**
   * Clears the offloaded marks of a blob's references, so that its chunks stay on disk and are
   * offloaded again.
   */
  async clearOffloaded(blob: Digest, chunks: readonly ChunkEntry[]): AsyncResult<void> {
    let isDone = true
    await concurrently(chunks, Math.min(chunks.length, WRITE_CONCURRENCY), async ({ digest }) => {
      const references = await this.readReferences(digest, blob)
      if (!references.ok) {
        isDone = false
        return
      }
      for (const { generation, isOffloaded } of references.value) {
        const name = { blob, generation, chunk: digest }
        if (!isOffloaded) continue
        const isCleared = await this.setOffloaded(name, false)
        if (!isCleared) isDone = false
      }
    })
    return isDone ? ok(undefined) : err(NOT_STORED)
  }

  /**
   * Reports whether a reference was removed permanently. Returns false for a missing reference
   * whose generation is still in the manifest: it was lost to damage, and the scrub restores it.
   */
  async isGarbage({
    blob,
    generation,
    chunk,
  }: ReferenceName): Promise<Result<boolean, Unavailable>> {
    const found = await this.#options.references.get(chunk, referenceKey(blob, generation))
    if (!found.ok) return found
    if (found.value !== undefined) return ok(false)
    const current = await this.#options.manifests.readGeneration(blob)
    return current.ok ? ok(current.value !== generation) : current
  }

  /**
   * Returns the blobs that need the chunk, including blobs whose manifest cannot be read. Also
   * removes the other references once they are older than the grace period, since they are left
   * over from interrupted uploads or deletes.
   */
  async pruneAndListBlobs({ entry, references }: ReferencedChunk): Promise<readonly Digest[]> {
    const { manifests, graceMs = GRACE_MS } = this.#options
    const blobs: Digest[] = []
    for (const { blob, generation, timeMs } of references) {
      const current = await manifests.readGeneration(blob)
      if (!current.ok || current.value === generation) {
        blobs.push(blob)
      } else if (Math.abs(Date.now() - timeMs) >= graceMs) {
        const fenced = await manifests.fence(blob, generation)
        if (fenced.ok && fenced.value) await this.remove({ blob, generation, chunks: [entry] })
      }
    }
    return blobs
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
  }

  async #addMissing(set: ReferenceSet): AsyncResult<ReferenceEpochs> {
    const sortKey = referenceKey(set.blob, set.generation)
    const chunks: ChunkEntry[] = []
    for (const entry of set.chunks) {
      const found = await this.#options.references.get(entry.digest, sortKey)
      if (!found.ok) return found
      if (found.value === undefined) chunks.push(entry)
    }
    return this.add({ ...set, chunks })
  }

  async #writeEach(
    chunks: readonly ChunkEntry[],
    operationFor: (entry: ChunkEntry) => MapOperation,
  ): AsyncResult<ReferenceEpochs> {
    const epochs = new Map<Digest, number>()
    let refusal: ManifestRefusal | undefined
    await concurrently(chunks, Math.min(chunks.length, WRITE_CONCURRENCY), async (entry) => {
      if (refusal !== undefined) return
      const requestId = `chunk-${randomUUID()}` as RequestId
      const operations = [operationFor(entry)]
      const written = await this.#options.references.write(entry.digest, operations, { requestId })
      if (written.ok) epochs.set(entry.digest, written.value.version.epoch)
      else if (written.error.kind === 'no-space') refusal = written.error
      else refusal = NOT_STORED
    })
    return refusal === undefined ? ok(epochs) : err(refusal)
  }

  async #retryRemovals(): Promise<void> {
    this.#timer = undefined
    for (const set of [...this.#failedRemovals]) {
      // A rejection means that the node has failed and is about to stop, so it can be ignored.
      await this.remove(set).catch(() => {})
      const hasFailedAgain = this.#failedRemovals.has(set)
      if (this.#isClosed || hasFailedAgain) return
    }
  }
}

export function newGeneration(): Generation {
  return randomBytes(16).toString('hex')
}
