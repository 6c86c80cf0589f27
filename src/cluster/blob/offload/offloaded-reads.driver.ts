import type { Digest } from '../../../base/ids.ts'
import type { Corrupt, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { errorMessage } from '../../../base/text.ts'
import type { ChunkCache } from '../../../storage/chunk-cache.disk.ts'
import type { Report } from '../../report.ts'
import type { ChunkIndex, ReferenceName } from '../references/chunk-index.driver.ts'
import type { Salvaged } from '../repair/chunk-fetcher.driver.ts'
import type { ChunkObjects } from './chunk-objects.driver.ts'
import { describeFailure, valueOrThrow } from './store-errors.ts'
import type { StoreOutage } from './store-outage.driver.ts'

export type OffloadedReadsOptions = {
  readonly objects: ChunkObjects
  readonly cache: ChunkCache
  readonly index: ChunkIndex
  readonly outage: StoreOutage
  readonly report: Report
}

/** The bytes of a chunk, or undefined if the chunk has no object. */
type Download = Result<Uint8Array | undefined, Corrupt | Unavailable>

/**
 * Maximum number of concurrent downloads. Each holds a chunk in memory twice, so they take 128 MiB
 * in total.
 */
const CONCURRENT_DOWNLOADS_MAX = 16

/** Maximum number of queued downloads. Clients would time out before a longer queue is served. */
const DOWNLOADS_WAITING_MAX = 1_024

/** Maximum number of chunks that readers keep in memory while sending them: 256 MiB in total. */
const RESERVED_CHUNKS_MAX = 64

/** A failed read from the store. */
export type FailedRead = { readonly blob: Digest; readonly chunk: Digest; readonly reason: string }

const UNREADABLE = 'content cannot be read from the object store'

const BUSY = err({
  kind: 'unavailable',
  reason: 'too many reads are waiting for the object store',
} as const)

const LOST =
  'an object is missing or damaged in the object store; run aether verify to find the affected artifact'

/** Reads chunks from the object store, through the cache on this node's disk. */
export class OffloadedReads {
  readonly cache: ChunkCache
  readonly #options: OffloadedReadsOptions
  readonly #semaphore = new Semaphore(CONCURRENT_DOWNLOADS_MAX, DOWNLOADS_WAITING_MAX)
  readonly #downloads = new Map<string, Promise<Download>>()
  #reservedChunkCount = 0
  #failedRead: FailedRead | undefined

  constructor(options: OffloadedReadsOptions) {
    this.#options = options
    this.cache = options.cache
  }

  /**
   * The latest read that failed because the store or the cluster was unavailable. Cleared when a
   * later download of that chunk has no such error.
   */
  get failedRead(): FailedRead | undefined {
    return this.#failedRead
  }

  /**
   * Reserves memory for a whole chunk. If it returns true, the caller must call `release` later.
   */
  hold(): boolean {
    if (this.#reservedChunkCount >= RESERVED_CHUNKS_MAX) return false
    this.#reservedChunkCount++
    return true
  }

  release(): void {
    this.#reservedChunkCount--
  }

  /** Downloads, verifies and caches a chunk of the blob. Concurrent callers share one download. */
  download(blob: Digest, digest: Digest): Promise<Download> {
    const reason = this.#options.outage.check()
    if (reason !== undefined) return Promise.resolve(err({ kind: 'unavailable', reason }))
    const key = `${blob}/${digest}`
    const inFlight = this.#downloads.get(key)
    if (inFlight !== undefined) return inFlight
    const download = this.#semaphore
      .run(() => this.#trackFailure(blob, digest, this.#download(blob, digest)))
      // The semaphore returns undefined if its queue is full.
      .then((outcome) => outcome ?? BUSY, unavailable)
      .finally(() => this.#downloads.delete(key))
    this.#downloads.set(key, download)
    return download
  }

  /**
   * Recovers a chunk that should be on disk but is on no node, from the object of any of its
   * references. Such objects remain after a move back, and after a reference was lost and restored.
   * Returns `unneeded` if all references are offloaded.
   */
  async salvage(chunk: Digest): Promise<Salvaged> {
    const { index, objects } = this.#options
    try {
      const references = valueOrThrow(await index.readReferences(chunk))
      const isOffloaded =
        references.length > 0 && references.every((reference) => reference.isOffloaded)
      if (isOffloaded) return ok('unneeded')
      for (const { blob, generation } of references) {
        const bytes = await objects.get({ blob, generation, chunk })
        if (bytes !== undefined) return ok(bytes)
      }
      return ok(undefined)
    } catch (cause) {
      return unavailable(cause)
    }
  }

  /**
   * Checks the object's size or, with `readsContent`, its SHA-256, and marks the object as lost on
   * a mismatch. Rejects if the check cannot be completed.
   */
  async check(name: ReferenceName, sizeBytes: number, readsContent: boolean): Promise<void> {
    const { objects, index } = this.#options
    const isIntact = readsContent
      ? (await objects.get(name)) !== undefined
      : await objects.has(name, sizeBytes)
    if (isIntact) return
    // The blob may have been deleted since the caller read the reference.
    const references = valueOrThrow(await index.readReferences(name.chunk, name.blob))
    const isStillOffloaded = references.some(
      ({ generation, isOffloaded }) => isOffloaded && generation === name.generation,
    )
    if (!isStillOffloaded) return
    const isMarked = await this.markLost(name)
    if (isMarked) return
    throw new Error(`chunk ${name.chunk} is missing or damaged in ${objects.url}`)
  }

  /**
   * Clears the offloaded mark of a reference whose object is missing or damaged. The chunk then
   * counts as missing on disk, so the status lists its artifact and a redeploy repairs it. Returns
   * false if the change could not be written. Rejects if the store appears to be the wrong store.
   */
  async markLost(name: ReferenceName): Promise<boolean> {
    const { index, objects, report } = this.#options
    await objects.checkUrl()
    // The loop returns at the first object. Requiring an object prevents a misconfigured store from
    // marking all objects as lost.
    for await (const _ of objects.list()) {
      report('warn', LOST, { store: objects.url, sha256: name.blob, chunk: name.chunk })
      return index.setOffloaded(name, false)
    }
    throw new Error(
      `${objects.url} contains no objects from this cluster; check the s3 setting in [storage]`,
    )
  }

  async #trackFailure(blob: Digest, chunk: Digest, download: Promise<Download>): Promise<Download> {
    try {
      const outcome = await download
      if (this.#failedRead?.chunk === chunk) this.#failedRead = undefined
      return outcome
    } catch (cause) {
      const reason = describeFailure(cause)
      if (this.#failedRead === undefined) this.#options.report('warn', UNREADABLE, { reason })
      this.#failedRead = { blob, chunk, reason }
      throw cause
    }
  }

  async #download(blob: Digest, chunk: Digest): Promise<Download> {
    const { index, objects, cache, outage } = this.#options
    // The outage may have begun while this download was queued.
    if (outage.reason !== undefined) throw new Error(outage.reason)
    const references = valueOrThrow(await index.readReferences(chunk, blob))
    const reference = references.find(({ isOffloaded }) => isOffloaded) ?? references[0]
    const name = reference
      ? { blob, generation: reference.generation, chunk }
      : await this.#findLeftoverObject(blob, chunk)
    if (name === undefined) return ok(undefined)
    const bytes = await outage.observe(objects.get(name))
    if (bytes !== undefined) {
      await cache.add(chunk, bytes)
      return ok(bytes)
    }
    if (!reference?.isOffloaded) return ok(undefined)
    await this.markLost(name)
    return err({
      kind: 'corrupt',
      reason: `chunk ${chunk} is missing or damaged in ${objects.url}`,
    })
  }

  /**
   * Finds the object of a deleted blob. Objects are kept for a while, so that downloads can finish.
   */
  async #findLeftoverObject(blob: Digest, chunk: Digest): Promise<ReferenceName | undefined> {
    for await (const { generation } of this.#options.objects.list(blob)) {
      return { blob, generation, chunk }
    }
    return undefined
  }
}

function unavailable(cause: unknown): Result<never, Unavailable> {
  return err({ kind: 'unavailable', reason: errorMessage(cause) })
}
