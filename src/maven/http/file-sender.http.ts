import { memoize } from '../../base/memoize.ts'
import type { Exchange } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Generated } from '../read/metadata-reader.ts'
import type { FoundFile } from '../store/found-file.ts'
import { budgeted } from '../store/heap-budget.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import { fileHead, generatedHead, type Head } from './head.http.ts'
import { sendBytes, sendCached, sendFile } from './response.http.ts'

/**
 * The result of sending a response: undefined if it was written synchronously, otherwise a promise
 * of an optional error.
 */
export type SendResult = Promise<Refusal | undefined> | undefined

/** Limit on cached checksum responses, about 1 KB each. It covers a few dozen projects. */
const CHECKSUM_RESPONSES_MAX = 4_096

const NO_BYTES = new Uint8Array()

type CachedHead = {
  readonly path: string
  readonly isFinal: boolean
  readonly resolvedMs: number | undefined
  readonly head: Head
}

/** Sends the files that `Reader` finds, and caches their response headers. */
export class FileSender {
  readonly #store: ArtifactStore
  readonly #heads = new WeakMap<StoredFile, CachedHead>()
  readonly #metadataHeads = new WeakMap<Generated, Head>()
  readonly #checksumResponse = memoize(budgeted('checksums', CHECKSUM_RESPONSES_MAX), (sum) => {
    const bytes = new TextEncoder().encode(sum)
    return { head: generatedHead('text/plain', bytes), bytes }
  })

  constructor(store: ArtifactStore) {
    this.#store = store
  }

  /** Sends a stored file. `path` is the requested path, which may differ from the stored path. */
  file(exchange: Exchange, found: FoundFile, path: string): SendResult {
    const { inline, sums } = found.stored.record
    const { blobs } = this.#store
    const head = this.#headOf(found, path)
    if (!inline) {
      const isSent = sendCached(exchange, head, blobs, sums.sha256)
      return isSent ? undefined : sendFile(exchange, head, blobs, sums.sha256)
    }
    const inMemory = exchange.request.method === 'HEAD' ? NO_BYTES : blobs.cached(sums.sha256)
    if (inMemory !== undefined) {
      sendBytes(exchange, head, inMemory)
      return undefined
    }
    const local = this.#store.withoutBlocking(() => this.#store.peekBody(found.place, found.stored))
    return local instanceof Promise
      ? local.then((loaded) => this.#sendInline(exchange, found, head, loaded))
      : this.#sendInline(exchange, found, head, local)
  }

  checksum(exchange: Exchange, sum: string): undefined {
    const { head, bytes } = this.#checksumResponse(sum)
    sendBytes(exchange, head, bytes)
  }

  metadata(exchange: Exchange, generated: Generated): undefined {
    let head = this.#metadataHeads.get(generated)
    if (head === undefined) {
      head = generatedHead('application/xml', generated.bytes)
      this.#metadataHeads.set(generated, head)
    }
    sendBytes(exchange, head, generated.bytes)
  }

  /** Sends an inline file. `local` is its content, if this node's replica has that. */
  #sendInline(
    exchange: Exchange,
    found: FoundFile,
    head: Head,
    local: Uint8Array | undefined,
  ): SendResult {
    if (local === undefined) return this.#readAndSendInline(exchange, found, head)
    this.#store.blobs.offerToCache?.(found.stored.record.sums.sha256, local)
    sendBytes(exchange, head, local)
    return undefined
  }

  async #readAndSendInline(
    exchange: Exchange,
    found: FoundFile,
    head: Head,
  ): Promise<Refusal | undefined> {
    const source = await this.#store.readSource(found.place, found.stored)
    if (!source.ok) return source.error
    // An inline record always has an inline source, so this check only narrows the type.
    if (source.value.kind !== 'inline') return undefined
    return this.#sendInline(exchange, found, head, source.value.bytes)
  }

  /**
   * Returns a file's response headers. They depend on the requested path, because a SNAPSHOT build
   * is also served under its `-SNAPSHOT` name. Only the latest headers of each file are cached.
   */
  #headOf({ place, stored, isFinal, resolvedMs }: FoundFile, path: string): Head {
    const cached = this.#heads.get(stored)
    if (cached?.path === path && cached.isFinal === isFinal && cached.resolvedMs === resolvedMs) {
      return cached.head
    }
    const isImmutable = isFinal && place.path === path
    const head = fileHead(parseLayout(path), stored.record, isImmutable, resolvedMs)
    this.#heads.set(stored, { path, isFinal, resolvedMs, head })
    return head
  }
}
