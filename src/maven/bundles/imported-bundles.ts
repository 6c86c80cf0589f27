import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest, RequestId } from '../../base/ids.ts'
import type { BlobStore, DistributedMap, MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Manifest,
  nameOf,
  parseSet,
  type SetEntry,
  type WithdrawnFile,
} from '../../bundle-format/index.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { readContent } from '../store/content.ts'
import { receiveBody } from '../write/deploy/request-body.ts'
import { eachEntry } from './site-store.ts'

type ImportedBundlesParts = {
  readonly map: DistributedMap
  readonly blobs: BlobStore
  readonly newRequestId: () => RequestId
}

/** The newest imported *set* of a site: the list of all files that the site should have. */
type ImportedSet = {
  readonly createdMs: number
  readonly sha256: Digest
  readonly sizeBytes: number
  readonly reference?: BlobReference
  /** The list's text, if it is small. A larger list is stored as a blob. */
  readonly list?: string
}

type Withdrawal = { readonly sha256: Digest; readonly createdMs: number }

const SETS = 'arrivals'
const WITHDRAWALS = 'withdrawals'

/** Bundle state on the importing server: the file list of each site, and the withdrawn files. */
export class ImportedBundles {
  readonly #parts: ImportedBundlesParts
  readonly #space: MapSpace

  constructor(parts: ImportedBundlesParts) {
    this.#parts = parts
    this.#space = parts.map.space('mirror')
  }

  /**
   * Returns the creation time of the site's newest imported part, or undefined if there is none.
   */
  async newestMs(site: string): Promise<Result<number | undefined, Refusal>> {
    const stored = await this.#readSet(site)
    return stored.ok ? ok(stored.value?.createdMs) : stored
  }

  /**
   * Stores a part's file list, if the part is the newest for its site and the list's digest
   * matches.
   */
  async keepSet(
    manifest: Manifest,
    list: AsyncIterable<Uint8Array>,
  ): Promise<Result<void, Refusal>> {
    const { site, createdMs, set } = manifest
    const { sha256, sizeBytes } = set
    const { blobs, newRequestId } = this.#parts
    const received = await receiveBody(list, blobs, { sizeBytes, maxBytes: sizeBytes })
    if (!received.ok) return received
    const { source, reference, sums } = received.value
    const stored = await this.#readSet(site)
    const isNewest = stored.ok && (stored.value?.createdMs ?? 0) < createdMs
    if (!isNewest || sums.sha256 !== sha256) {
      if (reference !== undefined) await blobs.release(sums.sha256, reference)
      return stored.ok ? ok(undefined) : stored
    }
    const importedSet: ImportedSet = {
      createdMs,
      sha256,
      sizeBytes,
      ...(source.kind === 'inline' ? { list: text(source.bytes) } : {}),
      ...(reference === undefined ? {} : { reference }),
    }
    const value = utf8(JSON.stringify(importedSet))
    const operations = [{ kind: 'put', sortKey: site, value } as const]
    const written = await this.#space.write(SETS, operations, {
      requestId: newRequestId(),
    })
    if (!written.ok) {
      const mayBeStored = written.error.kind === 'outcome-unknown'
      if (reference !== undefined && !mayBeStored) await blobs.release(sha256, reference)
      return err(storeRefusal(written.error))
    }
    const old = stored.value
    if (old?.reference !== undefined) await blobs.release(old.sha256, old.reference)
    return ok(undefined)
  }

  /** Returns the newest file list of each site, by site name. */
  async sets(): Promise<Result<ReadonlyMap<string, readonly SetEntry[]>, Refusal>> {
    const sets = new Map<string, ImportedSet>()
    const read = await eachEntry(this.#space, SETS, (site, value) =>
      sets.set(site, JSON.parse(text(value)) as ImportedSet),
    )
    if (!read.ok) return read
    const lists = new Map<string, readonly SetEntry[]>()
    for (const [site, { list, sha256 }] of sets) {
      const bytes =
        list === undefined
          ? await readContent(this.#parts.blobs, { kind: 'blob', digest: sha256 })
          : ok(utf8(list))
      if (!bytes.ok) return bytes
      lists.set(site, parseSet(text(bytes.value)))
    }
    return ok(lists)
  }

  /** Returns the digest and withdrawal time of each withdrawn file, by file name. */
  async withdrawals(): Promise<Result<ReadonlyMap<string, Withdrawal>, Refusal>> {
    const withdrawals = new Map<string, Withdrawal>()
    const read = await eachEntry(this.#space, WITHDRAWALS, (name, value) =>
      withdrawals.set(name, JSON.parse(text(value)) as Withdrawal),
    )
    return read.ok ? ok(withdrawals) : read
  }

  /** Records a withdrawal, so that importing an older part does not restore the file. */
  async withdraw(file: WithdrawnFile, createdMs: number): Promise<Result<void, Refusal>> {
    const withdrawal: Withdrawal = { sha256: file.sha256, createdMs }
    const value = utf8(JSON.stringify(withdrawal))
    const operations = [{ kind: 'put', sortKey: nameOf(file), value } as const]
    const requestId = this.#parts.newRequestId()
    const written = await this.#space.write(WITHDRAWALS, operations, { requestId })
    return written.ok ? ok(undefined) : err(storeRefusal(written.error))
  }

  async #readSet(site: string): Promise<Result<ImportedSet | undefined, Refusal>> {
    const found = await this.#space.get(SETS, site)
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && (JSON.parse(text(found.value.value)) as ImportedSet))
  }
}
