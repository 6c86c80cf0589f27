import { randomUUID } from 'node:crypto'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import type {
  Blob,
  MapOperation,
  MapSpace,
  Missing,
  NoSpace,
  OutcomeUnknown,
  Unavailable,
  Version,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  decodeFirstPage,
  decodeReferences,
  encodeReferences,
  pageKey,
  pageKeys,
  REFERENCES_KEY,
} from './manifest.ts'

export type ManifestRefusal = Unavailable | OutcomeUnknown | NoSpace

/**
 * The manifests of blobs in the map, with their references. Pages and references change in one write.
 *
 * A manifest without references is older than references, or had too many of them. It is unknown whether it is still used, so it
 * stays for good.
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

  /** Adds a reference to the blob with these manifest pages, whether or not it exists already. */
  async add(
    { digest }: Blob,
    pages: readonly Uint8Array[],
    reference: BlobReference,
  ): Promise<Result<void, ManifestRefusal>> {
    const manifest = pages.map((value, index): MapOperation => {
      const put = { kind: 'put', sortKey: pageKey(index), value } as const
      return index === 0 ? { ...put, condition: 'absent' } : put
    })
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const made = await this.#write(digest, [...manifest, putReferences([reference])])
      if (made !== 'changed') return made
      const joined = await this.#join(digest, [reference])
      if (joined !== 'changed') return joined
    }
    return err(CONTENDED)
  }

  /** Adds these references if the blob exists, and resolves with whether it does. Idempotent. */
  async retain(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const first = await this.#space.get(digest, pageKey(0))
      if (!first.ok) return first
      if (first.value === undefined) return ok(false)
      const joined = await this.#join(digest, references)
      if (joined !== 'changed') return joined.ok ? ok(true) : joined
    }
    return err(CONTENDED)
  }

  /** Resolves with whether the blob is gone with these references. */
  async release(
    digest: Digest,
    released: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const found = await this.#space.get(digest, REFERENCES_KEY)
      if (!found.ok) return found
      if (found.value === undefined) return ok(false)
      const { value, version: condition } = found.value
      const references = decodeReferences(value)
      const left = references.filter((each) => !released.includes(each))
      if (left.length === references.length) return ok(false)
      const isLast = left.length === 0
      const written = isLast
        ? await this.#remove(digest, condition)
        : await this.#write(digest, [{ ...putReferences(left), condition }])
      if (written !== 'changed') return written.ok ? ok(isLast) : written
    }
    return err(CONTENDED)
  }

  /** On the condition that its references have this version. */
  async #remove(digest: Digest, condition: Version): Promise<Outcome> {
    const first = await this.#space.get(digest, pageKey(0))
    if (!first.ok) return first
    if (first.value === undefined) return 'changed'
    const { sizeBytes } = decodeFirstPage(digest, first.value.value).blob
    return this.#write(digest, [
      { kind: 'delete', sortKey: REFERENCES_KEY, condition },
      ...pageKeys(sizeBytes).map((sortKey) => ({ kind: 'delete', sortKey }) as const),
    ])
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
    if (first.value === undefined) return 'changed'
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
    return error.kind === 'conflict' ? 'changed' : err(error)
  }
}

/** `changed`: a condition did not hold, and nothing was written. */
type Outcome = Result<void, ManifestRefusal> | 'changed'

/** Each round means that another upload or release of the same bytes was first. There are fewer uploads on three nodes. */
const ATTEMPTS_MAX = 1_024

/** 16 KiB of them. Blobs that this many artifacts share stay for good. */
const REFERENCES_MAX = 1_024

const CONTENDED: Unavailable = {
  kind: 'unavailable',
  reason: 'too many requests store or delete the same bytes at the same time',
}

function putReferences(references: readonly BlobReference[]) {
  return { kind: 'put', sortKey: REFERENCES_KEY, value: encodeReferences(references) } as const
}
