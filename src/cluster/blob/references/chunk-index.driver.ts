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
import { type ManifestRefusal, type Manifests, retryOnSharing } from '../manifests.driver.ts'

/** The references of one generation of a blob. */
export type ReferenceSet = {
  readonly blob: Digest
  readonly generation: Generation
  readonly chunks: readonly ChunkEntry[]
}

/** For each chunk, the epoch of its partition in which its reference was committed. */
export type ReferenceEpochs = ReadonlyMap<Digest, number>

export type ChunkIndexOptions = {
  readonly references: MapSpace
  readonly manifests: Manifests
  /** Whether all members know chunk references, as far as this node has heard. */
  readonly isEnabled: () => boolean
  /** Resolves with true once `isEnabled` is as recent as the call. */
  readonly refresh: () => Promise<boolean>
  /** How long an upload may take from its references to its manifest; ten minutes if absent. */
  readonly graceMs?: number | undefined
}

/** One reference of one chunk. */
export type ReferenceName = {
  readonly blob: Digest
  readonly generation: Generation
  readonly chunk: Digest
}

type Outcome<T> = Promise<Result<T, ManifestRefusal>>

/** The writes of one blob go to different partitions, and share their syncs. */
const WRITES_AT_ONCE = 32

/** An upload needs seconds; the rest is for clocks that differ. A slower one only starts over. */
const GRACE_MS = 600_000

const RETRY_MS = 5_000

const NOT_STORED: Unavailable = {
  kind: 'unavailable',
  reason: 'could not store chunk references',
}

/** Writes, checks and removes the references of chunks, wherever their partitions are. */
export class ChunkIndex {
  readonly #options: ChunkIndexOptions
  /** Removals that were refused. If the node stops first, the scrub collects their references. */
  readonly #unremoved = new Set<ReferenceSet>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(options: ChunkIndexOptions) {
    this.#options = options
  }

  get isEnabled(): boolean {
    return this.#options.isEnabled()
  }

  /** As `isEnabled`, confirmed by a quorum. Undefined without one. */
  async isEnabledNow(): Promise<boolean | undefined> {
    return (await this.#options.refresh()) ? this.isEnabled : undefined
  }

  /** Writes the references. After a refusal some of them may exist. */
  async add({ blob, generation, chunks }: ReferenceSet): Outcome<ReferenceEpochs> {
    const sortKey = referenceKey(blob, generation)
    const timeMs = Date.now()
    return this.#writeEach(chunks, (entry) => {
      return { kind: 'put', sortKey, value: encodeReference(entry, timeMs) }
    })
  }

  /** Removes references whose generation no manifest has or will have. Retries by itself. */
  async remove(set: ReferenceSet): Promise<void> {
    const sortKey = referenceKey(set.blob, set.generation)
    const removed = await this.#writeEach(set.chunks, () => ({ kind: 'delete', sortKey }))
    if (removed.ok) {
      this.#unremoved.delete(set)
    } else if (!this.#isClosed) {
      this.#unremoved.add(set)
      this.#timer ??= setTimeout(() => void this.#retry(), RETRY_MS).unref()
    }
  }

  /** Makes `set` the references of a manifest that has none; otherwise removes them. */
  async attach(set: ReferenceSet): Outcome<void> {
    const stamped = await this.#options.manifests.stamp(set.blob, set.generation)
    if (!stamped.ok) return stamped
    if (!stamped.value) await this.remove(set)
    return ok(undefined)
  }

  /** Gives an existing blob the references that it lacks. Idempotent. */
  async ensure(blob: Digest): Outcome<ReferenceEpochs> {
    const found = await this.#options.manifests.read(blob)
    if (!found.ok) return found
    const { pages = [], generation } = found.value ?? {}
    const chunks = distinctEntries(pages)
    if (chunks.length === 0) return ok(new Map())
    if (generation !== undefined) return this.#addMissing({ blob, generation, chunks })
    const set = { blob, generation: newGeneration(), chunks }
    const added = await this.add(set)
    if (!added.ok) await this.remove(set)
    const attached = added.ok ? await this.attach(set) : added
    return attached.ok ? added : attached
  }

  /** Whether the chunk has any reference, as its partition's primary knows. */
  async isReferenced(digest: Digest): Promise<Result<boolean, Unavailable>> {
    const page = await this.#options.references.scan(digest, '', { limit: 1 })
    return page.ok ? ok(page.value.entries.length > 0) : page
  }

  /** The chunk's references as its partition's primary knows them, or those of one blob. */
  async referencesOf(chunk: Digest, blob = ''): Promise<Result<ChunkReference[], Unavailable>> {
    const entries = await scanAll(this.#options.references, chunk, blob)
    if (!entries.ok) return entries
    const decoded = entries.value.map((entry) => decodeReference({ ...entry, partitionKey: chunk }))
    return ok(decoded.flatMap(({ references }) => references))
  }

  /** Whether the mark is as wanted now, or the reference is gone. It never brings one back. */
  async setOffloaded(
    { blob, generation, chunk }: ReferenceName,
    isOffloaded: boolean,
  ): Promise<boolean> {
    const { references } = this.#options
    const sortKey = referenceKey(blob, generation)
    // Uploads of the same bytes, and the offloader, may change it at the same time.
    const isSet = await retryOnSharing(async () => {
      const found = await references.get(chunk, sortKey)
      if (!found.ok || found.value === undefined) return found.ok
      if (isOffloadedValue(found.value.value) === isOffloaded) return true
      const value = withOffloaded(found.value.value, isOffloaded)
      const operation = { kind: 'put', sortKey, value, condition: found.value.version } as const
      const requestId = `chunk-${randomUUID()}` as RequestId
      const written = await references.write(chunk, [operation], { requestId })
      return written.ok || (written.error.kind === 'conflict' && 'conflict')
    })
    return isSet === true
  }

  /** Clears the marks of a blob's references, so that its chunks are kept and offloaded again. */
  async clearOffloaded(blob: Digest, chunks: readonly ChunkEntry[]): Outcome<void> {
    let isDone = true
    await concurrently(chunks, Math.min(chunks.length, WRITES_AT_ONCE), async ({ digest }) => {
      const references = await this.referencesOf(digest, blob)
      if (!references.ok) isDone = false
      for (const { generation, isOffloaded } of references.ok ? references.value : []) {
        const name = { blob, generation, chunk: digest }
        if (isOffloaded && !(await this.setOffloaded(name, false))) isDone = false
      }
    })
    return isDone ? ok(undefined) : err(NOT_STORED)
  }

  /**
   * Whether a reference that once existed is gone for good. One that a manifest still names was
   * lost to damage, and the scrub restores it.
   */
  async isGarbage({
    blob,
    generation,
    chunk,
  }: ReferenceName): Promise<Result<boolean, Unavailable>> {
    const found = await this.#options.references.get(chunk, referenceKey(blob, generation))
    if (!found.ok) return found
    if (found.value !== undefined) return ok(false)
    const current = await this.#options.manifests.generationOf(blob)
    return current.ok ? ok(current.value !== generation) : current
  }

  /**
   * The blobs that need the chunk, or may: one whose manifest cannot be read counts. The other
   * references are of uploads that have not finished, or were left by a crash; old ones are
   * removed.
   */
  async blobsNeeding({ entry, references }: ReferencedChunk): Promise<readonly Digest[]> {
    const { manifests, graceMs = GRACE_MS } = this.#options
    const blobs: Digest[] = []
    for (const { blob, generation, timeMs } of references) {
      const current = await manifests.generationOf(blob)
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

  async #addMissing(set: ReferenceSet): Outcome<ReferenceEpochs> {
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
  ): Outcome<ReferenceEpochs> {
    const epochs = new Map<Digest, number>()
    let refusal: ManifestRefusal | undefined
    await concurrently(chunks, Math.min(chunks.length, WRITES_AT_ONCE), async (entry) => {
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

  async #retry(): Promise<void> {
    this.#timer = undefined
    for (const set of [...this.#unremoved]) {
      // A rejection means that the node has failed and is about to stop.
      await this.remove(set).catch(() => {})
      if (this.#isClosed || this.#unremoved.has(set)) return
    }
  }
}

export function newGeneration(): Generation {
  return randomBytes(16).toString('hex')
}
