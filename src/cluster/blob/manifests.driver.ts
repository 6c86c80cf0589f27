import { randomUUID } from 'node:crypto'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import type {
  Condition,
  MapOperation,
  MapSpace,
  Missing,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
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

/** A manifest as it is stored. */
export type StoredManifest = {
  readonly pages: readonly Uint8Array[]
  readonly generation: Generation | undefined
}

/**
 * The manifests of blobs in the map, with their references. Pages and references change in one
 * write.
 *
 * A manifest without references is older than references, or had too many of them. It is unknown
 * whether it is still used, so it stays for good.
 */
export class Manifests {
  readonly #space: MapSpace

  constructor(space: MapSpace) {
    this.#space = space
  }

  async page(digest: Digest, index: number): Promise<Result<Uint8Array, Missing | Unavailable>> {
    const known = this.#space.peek(digest, pageKey(index))
    if (known !== undefined) return ok(known.value)
    const found = await this.#space.get(digest, pageKey(index))
    if (!found.ok) return found
    return found.value === undefined ? err({ kind: 'missing' }) : ok(found.value.value)
  }

  /** Undefined when the blob is missing, or stays for good. */
  async references(
    digest: Digest,
  ): Promise<Result<readonly BlobReference[] | undefined, Unavailable>> {
    const found = await this.#space.get(digest, REFERENCES_KEY)
    return found.ok ? ok(found.value && decodeReferences(found.value.value)) : found
  }

  /** All pages, from the primary; undefined if there is no such blob. */
  async read(digest: Digest): Promise<Result<ReadManifest | undefined, Unavailable>> {
    const [first, stamp] = await Promise.all([
      this.#space.get(digest, pageKey(0)),
      this.#space.get(digest, GENERATION_KEY),
    ])
    if (!first.ok) return first
    if (!stamp.ok) return stamp
    if (first.value === undefined) return ok(undefined)
    const pages = [first.value.value]
    const { sizeBytes } = decodeFirstPage(digest, first.value.value).blob
    for (const sortKey of pageKeys(sizeBytes).slice(1)) {
      const page = await this.#space.get(digest, sortKey)
      if (!page.ok) return page
      if (page.value === undefined) return ok(undefined)
      pages.push(page.value.value)
    }
    const generation = stamp.value && decodeGeneration(stamp.value.value)
    return ok({ pages, generation, generationCondition: stamp.value?.version ?? 'absent' })
  }

  /** Whether the blob has a generation, or had one lately. Asks no other node. */
  seemsIndexed(digest: Digest): boolean {
    return this.#space.peek(digest, GENERATION_KEY) !== undefined
  }

  /** Undefined if there is no such blob, or it has none. */
  async generationOf(digest: Digest): Promise<Result<Generation | undefined, Unavailable>> {
    const found = await this.#space.get(digest, GENERATION_KEY)
    return found.ok ? ok(found.value && decodeGeneration(found.value.value)) : found
  }

  /** Writes a manifest. False if there is one already, or if the generation was fenced. */
  async create(
    digest: Digest,
    { pages, generation }: StoredManifest,
    reference: BlobReference,
  ): Promise<Result<boolean, ManifestRefusal>> {
    const manifest = pages.map((value, index): MapOperation => {
      const put = { kind: 'put', sortKey: pageKey(index), value } as const
      return index === 0 ? { ...put, condition: 'absent' } : put
    })
    const stamp = generation === undefined ? [] : putGeneration(generation)
    return wasWritten(
      await this.#write(digest, [...manifest, putReferences([reference]), ...stamp]),
    )
  }

  /** Gives a manifest its generation. False if it is gone or has one, or if this one was fenced. */
  async stamp(digest: Digest, generation: Generation): Promise<Result<boolean, ManifestRefusal>> {
    const first = await this.#space.get(digest, pageKey(0))
    if (!first.ok) return first
    if (first.value === undefined) return ok(false)
    const written = await this.#write(digest, [
      { kind: 'check', sortKey: pageKey(0), condition: first.value.version },
      { kind: 'check', sortKey: GENERATION_KEY, condition: 'absent' },
      ...putGeneration(generation),
    ])
    return wasWritten(written)
  }

  /** True means that the generation is not the manifest's, and can never become it. */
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

  /** Adds these references if the blob exists, and resolves with whether it does. Idempotent. */
  async retain(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    return retryOnSharing(async () => {
      const first = await this.#space.get(digest, pageKey(0))
      if (!first.ok) return first
      if (first.value === undefined) return ok(false)
      const joined = await this.#join(digest, references)
      return joined !== 'conflict' && joined.ok ? ok(true) : joined
    })
  }

  /** Resolves with the manifest if the blob is gone with these references. */
  async release(
    digest: Digest,
    released: readonly BlobReference[],
  ): Promise<Result<StoredManifest | undefined, ManifestRefusal>> {
    return retryOnSharing(async () => {
      const found = await this.#space.get(digest, REFERENCES_KEY)
      if (!found.ok) return found
      if (found.value === undefined) return ok(undefined)
      const { value, version: condition } = found.value
      const references = decodeReferences(value)
      const left = references.filter((each) => !released.includes(each))
      if (left.length === references.length) return ok(undefined)
      const isLast = left.length === 0
      return isLast
        ? await this.#remove(digest, condition)
        : await this.#write(digest, [{ ...putReferences(left), condition }])
    })
  }

  /** On the condition that its references have this version. */
  async #remove(digest: Digest, condition: Version): Promise<Outcome<StoredManifest>> {
    const found = await this.read(digest)
    if (!found.ok) return found
    if (found.value === undefined) return 'conflict'
    const { pages, generation, generationCondition } = found.value
    const kind = generation === undefined ? 'check' : 'delete'
    const written = await this.#write(digest, [
      { kind: 'delete', sortKey: REFERENCES_KEY, condition },
      ...pages.map((_, index) => ({ kind: 'delete', sortKey: pageKey(index) }) as const),
      { kind, sortKey: GENERATION_KEY, condition: generationCondition },
    ])
    return written !== 'conflict' && written.ok ? ok({ pages, generation }) : written
  }

  /** Adds references to an existing manifest. */
  async #join(digest: Digest, added: readonly BlobReference[]): Promise<Outcome> {
    const found = await this.#space.get(digest, REFERENCES_KEY)
    if (!found.ok) return found
    if (found.value === undefined) return this.#stays(digest)
    const { value, version: condition } = found.value
    const references = [...new Set([...decodeReferences(value), ...added])]
    const joined: MapOperation =
      references.length <= REFERENCES_MAX
        ? { ...putReferences(references), condition }
        : { kind: 'delete', sortKey: REFERENCES_KEY, condition }
    return this.#write(digest, [joined])
  }

  /** Whether there is a manifest without references, in one state. */
  async #stays(digest: Digest): Promise<Outcome> {
    const first = await this.#space.get(digest, pageKey(0))
    if (!first.ok) return first
    if (first.value === undefined) return 'conflict'
    return this.#write(digest, [
      { kind: 'check', sortKey: pageKey(0), condition: first.value.version },
      { kind: 'check', sortKey: REFERENCES_KEY, condition: 'absent' },
    ])
  }

  async #write(digest: Digest, operations: readonly MapOperation[]): Promise<Outcome> {
    const requestId = `blob-${randomUUID()}` as RequestId
    const written = await this.#space.write(digest, operations, { requestId })
    if (written.ok) return ok(undefined)
    const { error } = written
    return error.kind === 'conflict' ? 'conflict' : err(error)
  }
}

/** `conflict`: a condition did not hold, and nothing was written. */
type Outcome<T = undefined> = Result<T, ManifestRefusal> | 'conflict'

type ReadManifest = StoredManifest & { readonly generationCondition: Condition }

function wasWritten(outcome: Outcome): Result<boolean, ManifestRefusal> {
  if (outcome === 'conflict') return ok(false)
  return outcome.ok ? ok(true) : outcome
}

/** More uploads and releases of the same bytes than three nodes can have under way. */
const SHARERS_MAX = 1_024

/** Retries a conditional write that all uploads and releases of the same bytes compete for. */
export function retryOnSharing<T>(attempt: (conflicts: number) => Promise<T | 'conflict'>) {
  return retryOnConflict(err(CONTENDED), attempt, SHARERS_MAX)
}

/** 16 KiB of them. Blobs that this many artifacts share stay for good. */
const REFERENCES_MAX = 1_024

const CONTENDED: Unavailable = {
  kind: 'unavailable',
  reason: 'too many concurrent requests are storing or deleting the same content',
}

function putReferences(references: readonly BlobReference[]) {
  return { kind: 'put', sortKey: REFERENCES_KEY, value: encodeReferences(references) } as const
}

function putGeneration(generation: Generation): readonly MapOperation[] {
  return [
    { kind: 'check', sortKey: fenceKey(generation), condition: 'absent' },
    { kind: 'put', sortKey: GENERATION_KEY, value: encodeGeneration(generation) },
  ]
}
