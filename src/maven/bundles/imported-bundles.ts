import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import type { BlobStore, DistributedMap, MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Listed,
  type Manifest,
  nameOf,
  parseSet,
  type Withdrawn,
} from '../../bundle-format/index.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { bytesOf } from '../store/content.ts'
import { receiveBody } from '../write/deploy/request-body.ts'
import { eachEntry } from './site-store.ts'

type ImportedBundlesParts = {
  readonly map: DistributedMap
  readonly blobs: BlobStore
  readonly newRequestId: () => RequestId
}

/** The newest list of what a site should have, as far as its parts have arrived. */
type ImportedSet = {
  readonly createdMs: number
  readonly sha256: Digest
  readonly sizeBytes: number
  readonly reference?: BlobReference
  /** The list itself when it is small. */
  readonly list?: string
}

type Withdrawal = { readonly sha256: Digest; readonly createdMs: number }

const PARTITION_KEY = 'arrivals'
const WITHDRAWALS = 'withdrawals'

/** What the parts that arrived say beyond their own files, on the side that takes them in. */
export class ImportedBundles {
  readonly #parts: ImportedBundlesParts
  readonly #space: MapSpace

  constructor(parts: ImportedBundlesParts) {
    this.#parts = parts
    this.#space = parts.map.space('mirror')
  }

  /** When the newest part for the site that has arrived was made; undefined without one. */
  async newestMs(site: string): Promise<Result<number | undefined, Refusal>> {
    const known = await this.#arrivalOf(site)
    return known.ok ? ok(known.value?.createdMs) : known
  }

  /** Keeps the list of the newest part. */
  async keepSet(
    manifest: Manifest,
    list: AsyncIterable<Uint8Array>,
  ): Promise<Result<void, Refusal>> {
    const { site, createdMs, set } = manifest
    const { sha256, sizeBytes } = set
    const { blobs, newRequestId } = this.#parts
    const taken = await receiveBody(list, blobs, { sizeBytes, maxBytes: sizeBytes })
    if (!taken.ok) return taken
    const { source, reference, sums } = taken.value
    const known = await this.#arrivalOf(site)
    const isKept = known.ok && sums.sha256 === sha256 && (known.value?.createdMs ?? 0) < createdMs
    if (!isKept) {
      if (reference !== undefined) await blobs.release(sums.sha256, reference)
      return known.ok ? ok(undefined) : known
    }
    const arrival: ImportedSet = {
      createdMs,
      sha256,
      sizeBytes,
      ...(source.kind === 'inline' ? { list: text(source.bytes) } : {}),
      ...(reference === undefined ? {} : { reference }),
    }
    const value = utf8(JSON.stringify(arrival))
    const operations = [{ kind: 'put', sortKey: site, value } as const]
    const written = await this.#space.write(PARTITION_KEY, operations, {
      requestId: newRequestId(),
    })
    if (!written.ok) return err(storeRefusal(written.error))
    const old = known.value
    if (old?.reference !== undefined) await blobs.release(old.sha256, old.reference)
    return ok(undefined)
  }

  /** All that the parts so far have promised, by the site for which they were made. */
  async sets(): Promise<Result<ReadonlyMap<string, readonly Listed[]>, Refusal>> {
    const sets = new Map<string, ImportedSet>()
    const read = await eachEntry(this.#space, PARTITION_KEY, (site, value) =>
      sets.set(site, JSON.parse(text(value)) as ImportedSet),
    )
    if (!read.ok) return read
    const lists = new Map<string, readonly Listed[]>()
    for (const [site, { list, sha256 }] of sets) {
      const source = list === undefined ? ({ kind: 'blob', digest: sha256 } as const) : undefined
      const bytes = source ? await bytesOf(this.#parts.blobs, source) : ok(utf8(list ?? ''))
      if (!bytes.ok) return bytes
      lists.set(site, parseSet(text(bytes.value)))
    }
    return ok(lists)
  }

  /** The files that were withdrawn, by name, and when. */
  async withdrawals(): Promise<Result<ReadonlyMap<string, Withdrawal>, Refusal>> {
    const known = new Map<string, Withdrawal>()
    const read = await eachEntry(this.#space, WITHDRAWALS, (name, value) =>
      known.set(name, JSON.parse(text(value)) as Withdrawal),
    )
    return read.ok ? ok(known) : read
  }

  /** Remembers a withdrawal, so that an older part does not bring the file back. */
  async withdraw(file: Withdrawn, createdMs: number): Promise<Result<void, Refusal>> {
    const withdrawal: Withdrawal = { sha256: file.sha256, createdMs }
    const value = utf8(JSON.stringify(withdrawal))
    const operations = [{ kind: 'put', sortKey: nameOf(file), value } as const]
    const requestId = this.#parts.newRequestId()
    const written = await this.#space.write(WITHDRAWALS, operations, { requestId })
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  async #arrivalOf(site: string): Promise<Result<ImportedSet | undefined, Refusal>> {
    const found = await this.#space.get(PARTITION_KEY, site)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && (JSON.parse(text(found.value.value)) as ImportedSet))
  }
}
