import { randomUUID } from 'node:crypto'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import { readLocal, withoutBlocking } from '../../base/peek.ts'
import type {
  Condition,
  MapOperation,
  MapSpace,
  Missing,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
  Versioned,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { hasMetConflict, retryOnConflict } from '../../base/retry-on-conflict.ts'
import {
  decodeFirstPage,
  decodeGeneration,
  decodeReferences,
  encodeGeneration,
  encodeReferences,
  fenceKey,
  GENERATION_KEY,
  type Generation,
  pageKey,
  pageKeys,
  REFERENCES_KEY,
} from './manifest.ts'

export type ManifestRefusal = Unavailable | OutcomeUnknown | NoSpace

export type StoredManifest = {
  readonly pages: readonly Uint8Array[]
  readonly generation: Generation | undefined
}

/**
 * Reads and writes blob manifests and their references in the map. Pages and references change in
 * one atomic write.
 *
 * A manifest without references was written by an older release, or exceeded `REFERENCES_MAX`. It
 * may still be in use, so it is never deleted.
 */
export class Manifests {
  readonly #space: MapSpace

  constructor(space: MapSpace) {
    this.#space = space
  }

  async page(digest: Digest, index: number): Promise<Result<Uint8Array, Missing | Unavailable>> {
    const local = await readLocal(this.#space, digest, pageKey(index))
    if (local !== undefined) return ok(local.value)
    const found = await this.#space.get(digest, pageKey(index))
    if (!found.ok) return found
    return found.value === undefined ? err({ kind: 'missing' }) : ok(found.value.value)
  }

  /** Returns the blob's references, or undefined if the blob is missing or is kept permanently. */
  async references(
    digest: Digest,
  ): Promise<Result<readonly BlobReference[] | undefined, Unavailable>> {
    const found = await this.#space.get(digest, REFERENCES_KEY)
    return found.ok ? ok(found.value && decodeReferences(found.value.value)) : found
  }

  /** Reads the whole manifest from the primary. Returns undefined if the blob does not exist. */
  async read(digest: Digest): Promise<Result<ReadManifest | undefined, Unavailable>> {
    const [firstPage, generationEntry] = await Promise.all([
      this.#space.get(digest, pageKey(0)),
      this.#space.get(digest, GENERATION_KEY),
    ])
    if (!firstPage.ok) return firstPage
    if (!generationEntry.ok) return generationEntry
    if (firstPage.value === undefined) return ok(undefined)
    const pages = [firstPage.value.value]
    const { sizeBytes } = decodeFirstPage(digest, firstPage.value.value).blob
    for (const sortKey of pageKeys(sizeBytes).slice(1)) {
      const page = await this.#space.get(digest, sortKey)
      if (!page.ok) return page
      if (page.value === undefined) return ok(undefined)
      pages.push(page.value.value)
    }
    const entry = generationEntry.value
    const generation = entry && decodeGeneration(entry.value)
    return ok({ pages, generation, generationCondition: entry?.version ?? 'absent' })
  }

  /**
   * Reports whether the blob has a generation. Reads only local data, so the result may be stale.
   */
  async seemsIndexed(digest: Digest): Promise<boolean> {
    return (await readLocal(this.#space, digest, GENERATION_KEY)) !== undefined
  }

  /** Returns the blob's generation, or undefined if the blob is missing or has no generation. */
  async readGeneration(digest: Digest): Promise<Result<Generation | undefined, Unavailable>> {
    const found = await this.#space.get(digest, GENERATION_KEY)
    return found.ok ? ok(found.value && decodeGeneration(found.value.value)) : found
  }

  /**
   * Writes a manifest. Returns false if a manifest already exists, or if the generation was fenced.
   */
  async create(
    digest: Digest,
    { pages, generation }: StoredManifest,
    reference: BlobReference,
  ): Promise<Result<boolean, ManifestRefusal>> {
    const pagePuts = pages.map((value, index): MapOperation => {
      const put = { kind: 'put', sortKey: pageKey(index), value } as const
      return index === 0 ? { ...put, condition: 'absent' } : put
    })
    const operations = [...pagePuts, putReferences([reference])]
    if (generation !== undefined) operations.push(...putGeneration(generation))
    return wasWritten(await this.#write(digest, operations))
  }

  /**
   * Sets a manifest's generation. Returns false if the manifest is missing or already has a
   * generation, or if `generation` was fenced.
   */
  async stamp(digest: Digest, generation: Generation): Promise<Result<boolean, ManifestRefusal>> {
    const firstPage = await this.#space.get(digest, pageKey(0))
    if (!firstPage.ok) return firstPage
    if (firstPage.value === undefined) return ok(false)
    const written = await this.#write(digest, [
      { kind: 'check', sortKey: pageKey(0), condition: firstPage.value.version },
      { kind: 'check', sortKey: GENERATION_KEY, condition: 'absent' },
      ...putGeneration(generation),
    ])
    return wasWritten(written)
  }

  /**
   * Fences a generation, so that it can never become the manifest's generation. Returns false if it
   * already is, or if the manifest's generation changed concurrently.
   */
  async fence(digest: Digest, generation: Generation): Promise<Result<boolean, ManifestRefusal>> {
    const found = await this.#space.get(digest, GENERATION_KEY)
    if (!found.ok) return found
    if (found.value && decodeGeneration(found.value.value) === generation) return ok(false)
    const written = await this.#write(digest, [
      { kind: 'check', sortKey: GENERATION_KEY, condition: found.value?.version ?? 'absent' },
      { kind: 'put', sortKey: fenceKey(generation), value: encodeGeneration(generation) },
    ])
    return wasWritten(written)
  }

  /** Adds references if the blob exists, and reports whether it exists. Idempotent. */
  async retain(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    const planned = await withoutBlocking(this.#space, () =>
      this.#planRetainLocally(digest, references),
    )
    const written = planned ? await this.#write(digest, planned) : 'conflict'
    return written === 'conflict' ? this.#readAndRetain(digest, references) : wasWritten(written)
  }

  #readAndRetain(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    return retryOnContention(async () => {
      const firstPage = await this.#space.get(digest, pageKey(0))
      if (!firstPage.ok) return firstPage
      if (firstPage.value === undefined) return ok(false)
      const retained = await this.#addReferences(digest, references)
      if (retained === 'conflict') return retained
      if (retained.ok) return ok(true)
      return hasMetConflict(retained.error) ? 'conflict' : retained
    })
  }

  /** Plans `retain` from the local replica, on the condition that its entries are current. */
  #planRetainLocally(digest: Digest, added: readonly BlobReference[]): MapOperation[] | undefined {
    const firstPage = this.#space.peek(digest, pageKey(0))
    const stored = this.#space.peek(digest, REFERENCES_KEY)
    if (firstPage === undefined || stored === undefined) return undefined
    return [
      { kind: 'check', sortKey: pageKey(0), condition: firstPage.version },
      addReferences(stored, added),
    ]
  }

  /** Removes references. If none remain, deletes the manifest and returns it. */
  async release(
    digest: Digest,
    released: readonly BlobReference[],
  ): Promise<Result<StoredManifest | undefined, ManifestRefusal>> {
    return retryOnContention(async () => {
      const found = await this.#space.get(digest, REFERENCES_KEY)
      if (!found.ok) return found
      if (found.value === undefined) return ok(undefined)
      const { value, version: condition } = found.value
      const references = decodeReferences(value)
      const remaining = references.filter((each) => !released.includes(each))
      if (remaining.length === references.length) return ok(undefined)
      if (remaining.length === 0) return await this.#remove(digest, condition)
      return await this.#write(digest, [{ ...putReferences(remaining), condition }])
    })
  }

  /** Deletes the manifest, provided that its references still have the version `condition`. */
  async #remove(digest: Digest, condition: Version): Promise<WriteOutcome<StoredManifest>> {
    const found = await this.read(digest)
    if (!found.ok) return found
    if (found.value === undefined) return 'conflict'
    const { pages, generation, generationCondition } = found.value
    // If the manifest has no generation, only check that it still has none.
    const kind = generation === undefined ? 'check' : 'delete'
    const written = await this.#write(digest, [
      { kind: 'delete', sortKey: REFERENCES_KEY, condition },
      ...pages.map((_, index) => ({ kind: 'delete', sortKey: pageKey(index) }) as const),
      { kind, sortKey: GENERATION_KEY, condition: generationCondition },
    ])
    if (written === 'conflict' || !written.ok) return written
    return ok({ pages, generation })
  }

  /**
   * Adds references to an existing manifest. If they would exceed `REFERENCES_MAX`, deletes the
   * list instead, so that the blob is kept permanently.
   */
  async #addReferences(digest: Digest, added: readonly BlobReference[]): Promise<WriteOutcome> {
    const found = await this.#space.get(digest, REFERENCES_KEY)
    if (!found.ok) return found
    if (found.value === undefined) return this.#checkPermanent(digest)
    return this.#write(digest, [addReferences(found.value, added)])
  }

  /**
   * Checks atomically that the manifest exists and has no references, so that it is kept
   * permanently.
   */
  async #checkPermanent(digest: Digest): Promise<WriteOutcome> {
    const firstPage = await this.#space.get(digest, pageKey(0))
    if (!firstPage.ok) return firstPage
    if (firstPage.value === undefined) return 'conflict'
    return this.#write(digest, [
      { kind: 'check', sortKey: pageKey(0), condition: firstPage.value.version },
      { kind: 'check', sortKey: REFERENCES_KEY, condition: 'absent' },
    ])
  }

  async #write(digest: Digest, operations: readonly MapOperation[]): Promise<WriteOutcome> {
    const requestId = `blob-${randomUUID()}` as RequestId
    const written = await this.#space.write(digest, operations, { requestId })
    if (written.ok) return ok(undefined)
    const { error } = written
    return error.kind === 'conflict' ? 'conflict' : err(error)
  }
}

/**
 * The result of a conditional write. `conflict` means that a condition failed and nothing was
 * written.
 */
type WriteOutcome<T = undefined> = Result<T, ManifestRefusal> | 'conflict'

type ReadManifest = StoredManifest & { readonly generationCondition: Condition }

function wasWritten(outcome: WriteOutcome): Result<boolean, ManifestRefusal> {
  if (outcome === 'conflict') return ok(false)
  return outcome.ok ? ok(true) : outcome
}

/**
 * Retry limit. It exceeds the number of uploads of the same content that three nodes can run
 * concurrently.
 */
const ATTEMPTS_MAX = 1_024

/**
 * Retries a conditional write that competes with other uploads and releases of the same content.
 */
export function retryOnContention<T>(attempt: (conflicts: number) => Promise<T | 'conflict'>) {
  return retryOnConflict(err(CONTENDED), attempt, ATTEMPTS_MAX)
}

/** Maximum number of references per blob (16 KiB). A blob that exceeds it is kept permanently. */
const REFERENCES_MAX = 1_024

const CONTENDED: Unavailable = {
  kind: 'unavailable',
  reason: 'too many concurrent requests are storing or deleting the same content',
}

function putReferences(references: readonly BlobReference[]) {
  return { kind: 'put', sortKey: REFERENCES_KEY, value: encodeReferences(references) } as const
}

function addReferences(stored: Versioned, added: readonly BlobReference[]): MapOperation {
  const { value, version: condition } = stored
  const references = [...new Set([...decodeReferences(value), ...added])]
  return references.length <= REFERENCES_MAX
    ? { ...putReferences(references), condition }
    : { kind: 'delete', sortKey: REFERENCES_KEY, condition }
}

function putGeneration(generation: Generation): readonly MapOperation[] {
  return [
    { kind: 'check', sortKey: fenceKey(generation), condition: 'absent' },
    { kind: 'put', sortKey: GENERATION_KEY, value: encodeGeneration(generation) },
  ]
}
