/**
 * Keeps copies of files in the blob store, where backups find them. A file is cut into pieces, so
 * that only changed pieces are stored again. The map has each piece's blob reference, under the sort
 * key `<owner> <digest>`, so the pieces of an interrupted copy can be reused or released.
 */
import { text, utf8 } from './bytes.ts'
import { sha256 } from './hash.ts'
import type { BlobReference, Digest, RequestId } from './ids.ts'
import type { BlobStore, DistributedMap, MapSpace } from './port.ts'
import type { Result } from './result.ts'
import { scanAll } from './scan.ts'

export type PieceStores = {
  readonly map: DistributedMap
  readonly blobs: Pick<BlobStore, 'put' | 'get' | 'release'>
  newRequestId(): RequestId
}

const PARTITION_KEY = 'pieces'

/** Methods reject if a store fails. An owner has no space in its name, and one writer at a time. */
export class PieceStore {
  readonly #stores: PieceStores
  readonly #space: MapSpace

  constructor(stores: PieceStores) {
    this.#stores = stores
    this.#space = stores.map.space('data-copies')
  }

  async digestsOf(owner: string): Promise<Set<Digest>> {
    return new Set((await this.#list(owner)).map(({ digest }) => digest))
  }

  /** Stores a piece unless it is in `stored`, the result of `digestsOf`, and adds it there. */
  async add(owner: string, bytes: Uint8Array, stored: Set<Digest>): Promise<Digest> {
    const digest = Buffer.from(sha256(bytes)).toString('hex') as Digest
    if (stored.has(digest)) return digest
    const { blobs } = this.#stores
    const { reference } = orThrow(await blobs.put(streamOf(bytes), { sizeBytes: bytes.length }))
    const put = { kind: 'put', sortKey: `${owner} ${digest}`, value: utf8(reference) } as const
    const written = await this.#write({ ...put, condition: 'absent' })
    if (!written.ok && written.error.kind !== 'outcome-unknown')
      await blobs.release(digest, reference)
    orThrow(written)
    stored.add(digest)
    return digest
  }

  /** Yields the bytes of the pieces. Each part is valid only until the next. */
  async *read(digests: readonly Digest[]): AsyncGenerator<Uint8Array> {
    for (const digest of digests) {
      const reader = orThrow(await this.#stores.blobs.get(digest))
      try {
        for (let part = orThrow(await reader.next()); part; part = orThrow(await reader.next())) {
          yield part
        }
      } finally {
        reader.close()
      }
    }
  }

  /** Releases the pieces of an owner, except `digests`. */
  async keepOnly(owner: string, digests: readonly Digest[]): Promise<void> {
    const kept = new Set(digests)
    await this.#release((await this.#list(owner)).filter(({ digest }) => !kept.has(digest)))
  }

  async removeOwners(isRemoved: (owner: string) => boolean): Promise<void> {
    await this.#release((await this.#list()).filter(({ owner }) => isRemoved(owner)))
  }

  async #list(owner?: string) {
    const prefix = owner === undefined ? '' : `${owner} `
    return orThrow(await scanAll(this.#space, PARTITION_KEY, prefix)).map(({ sortKey, value }) => {
      const [owner = '', digest] = sortKey.split(' ')
      return { sortKey, owner, digest: digest as Digest, reference: text(value) as BlobReference }
    })
  }

  async #release(pieces: readonly Piece[]): Promise<void> {
    for (const { sortKey, digest, reference } of pieces) {
      orThrow(await this.#write({ kind: 'delete', sortKey }))
      await this.#stores.blobs.release(digest, reference)
    }
  }

  #write(operation: Parameters<MapSpace['write']>[1][number]) {
    return this.#space.write(PARTITION_KEY, [operation], { requestId: this.#stores.newRequestId() })
  }
}

type Piece = {
  readonly sortKey: string
  readonly digest: Digest
  readonly reference: BlobReference
}

export function orThrow<T>(result: Result<T, { kind: string; reason?: string }>): T {
  if (result.ok) return result.value
  throw new Error(`the cluster's storage failed: ${result.error.reason ?? result.error.kind}`)
}

async function* streamOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
