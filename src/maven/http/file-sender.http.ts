import { memoize } from '../../base/memoize.ts'
import type { Exchange } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Generated } from '../read/metadata-reader.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import { fileHead, generatedHead, type Head } from './head.http.ts'
import { sendBytes, sendCached, sendFile } from './response.http.ts'

/** Undefined when the answer is on its way already. */
export type Sent = Promise<Refusal | undefined> | undefined

/** Those of the files that some dozen projects need, of about a kilobyte each. */
const CHECKSUM_ANSWERS_MAX = 4_096

const NO_BYTES = new Uint8Array()

/** Answers with what `Reader` has found, and prepares the head of each answer once. */
export class FileSender {
  readonly #store: ArtifactStore
  readonly #heads = new WeakMap<StoredFile, { path: string; isFinal: boolean; head: Head }>()
  readonly #metadataHeads = new WeakMap<Generated, Head>()
  readonly #checksumAnswer = memoize(CHECKSUM_ANSWERS_MAX, (sum) => {
    const bytes = new TextEncoder().encode(sum)
    return { head: generatedHead('text/plain', bytes), bytes }
  })

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /** `path` is the name that was asked for. */
  file(exchange: Exchange, found: FoundFile, path: string): Sent {
    const { inline, sums } = found.stored.record
    const { blobs } = this.#store
    const head = this.#headOf(found, path)
    if (!inline) {
      const isSent = sendCached(exchange, head, blobs, sums.sha256)
      return isSent ? undefined : sendFile(exchange, head, blobs, sums.sha256)
    }
    const isHead = exchange.request.method === 'HEAD'
    const bytes = isHead ? NO_BYTES : (blobs.cached(sums.sha256) ?? this.#localBody(found))
    if (bytes === undefined) return this.#sendInline(exchange, found, head)
    sendBytes(exchange, head, bytes)
    return undefined
  }

  checksum(exchange: Exchange, sum: string): undefined {
    const { head, bytes } = this.#checksumAnswer(sum)
    sendBytes(exchange, head, bytes)
  }

  metadata(exchange: Exchange, made: Generated): undefined {
    let head = this.#metadataHeads.get(made)
    if (head === undefined) {
      head = generatedHead('application/xml', made.bytes, made.modifiedMs)
      this.#metadataHeads.set(made, head)
    }
    sendBytes(exchange, head, made.bytes)
  }

  #localBody({ place, stored }: FoundFile): Uint8Array | undefined {
    const bytes = this.#store.knownBody(place, stored)
    if (bytes !== undefined) this.#store.blobs.offerToCache?.(stored.record.sums.sha256, bytes)
    return bytes
  }

  async #sendInline(
    exchange: Exchange,
    { place, stored }: FoundFile,
    head: Head,
  ): Promise<Refusal | undefined> {
    const source = await this.#store.sourceOf(place, stored)
    if (!source.ok) return source.error
    if (source.value.kind !== 'inline') return undefined
    this.#store.blobs.offerToCache?.(stored.record.sums.sha256, source.value.bytes)
    sendBytes(exchange, head, source.value.bytes)
    return undefined
  }

  /**
   * A file has one head, unless it is also read under its SNAPSHOT name; the last one used is
   * cached.
   */
  #headOf({ place, stored, isFinal }: FoundFile, path: string): Head {
    const known = this.#heads.get(stored)
    if (known?.path === path && known.isFinal === isFinal) return known.head
    const head = fileHead(parseLayout(path), stored.record, isFinal && place.path === path)
    this.#heads.set(stored, { path, isFinal, head })
    return head
  }
}
