import type { Digest } from '../../../base/ids.ts'
import type { Corrupt, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { errorMessage } from '../../../base/text.ts'
import type { ChunkCache } from '../../../storage/chunk-cache.disk.ts'
import type { Report } from '../../report.ts'
import type { ChunkIndex, ReferenceName } from '../references/chunk-index.driver.ts'
import type { Salvaged } from '../repair/chunk-fetcher.driver.ts'
import { answerOf, type ChunkObjects, describeFailure } from './chunk-objects.driver.ts'

export type OffloadedReadsOptions = {
  readonly objects: ChunkObjects
  readonly cache: ChunkCache
  readonly index: ChunkIndex
  readonly report: Report
}

/** The bytes of a chunk; undefined when it has no object. */
type Download = Result<Uint8Array | undefined, Corrupt | Unavailable>

/** Each holds a chunk in memory twice, so 128 MiB in all. */
const DOWNLOADS_AT_ONCE = 16

/** They would wait for longer than clients do. */
const DOWNLOADS_WAITING_MAX = 1_024

/** Chunks that readers keep in memory while they send them: 256 MiB at most. */
const HELD_MAX = 64

/** A read that the store has refused. */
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
  readonly #turns = new Semaphore(DOWNLOADS_AT_ONCE, DOWNLOADS_WAITING_MAX)
  readonly #downloads = new Map<string, Promise<Download>>()
  #heldCount = 0
  #failedRead: FailedRead | undefined

  constructor(options: OffloadedReadsOptions) {
    this.#options = options
    this.cache = options.cache
  }

  /** The latest read that has failed, until that same chunk was read or is no longer needed. */
  get failedRead(): FailedRead | undefined {
    return this.#failedRead
  }

  /** Whether a reader may keep a whole chunk in memory. If so, it calls `release` afterwards. */
  hold(): boolean {
    if (this.#heldCount >= HELD_MAX) return false
    this.#heldCount++
    return true
  }

  release(): void {
    this.#heldCount--
  }

  /** The verified bytes of a chunk of the blob, which are cached too. Readers share a download. */
  download(blob: Digest, digest: Digest): Promise<Download> {
    const key = `${blob}/${digest}`
    const underWay = this.#downloads.get(key)
    if (underWay !== undefined) return underWay
    const download = this.#turns
      .take(() => this.#noteOutcome(blob, digest, this.#download(blob, digest)))
      .then((outcome) => outcome ?? BUSY, unavailable)
      .finally(() => this.#downloads.delete(key))
    this.#downloads.set(key, download)
    return download
  }

  /**
   * For a chunk that belongs on the disks and is on none: its bytes from an object of any of its
   * references. Those stay after a move back, and after a reference was lost and restored.
   */
  async salvage(chunk: Digest): Promise<Salvaged> {
    const { index, objects } = this.#options
    try {
      const references = answerOf(await index.referencesOf(chunk))
      const isOffloaded = references.length > 0 && references.every((it) => it.isOffloaded)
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
   * Marks the object as lost unless it has the chunk's size, or with `readsContent` its SHA-256.
   * Rejects when that cannot be found out.
   */
  async check(name: ReferenceName, sizeBytes: number, readsContent: boolean): Promise<void> {
    const { objects, index } = this.#options
    const isIntact = readsContent ? await objects.get(name) : await objects.has(name, sizeBytes)
    if (isIntact) return
    // The blob may have been deleted since the caller has read its reference.
    const references = answerOf(await index.referencesOf(name.chunk, name.blob))
    if (!references.some((it) => it.generation === name.generation && it.isOffloaded)) return
    if (await this.markLost(name)) return
    throw new Error(`chunk ${name.chunk} is missing or damaged in ${objects.url}`)
  }

  /**
   * The object of an offloaded reference is gone or damaged. The chunk counts as missing on the
   * disks from then on, so the status names its artifact and a new deploy of it repairs it.
   * Resolves with whether that could be recorded.
   */
  async markLost(name: ReferenceName): Promise<boolean> {
    const { index, objects, report } = this.#options
    await objects.checkUrl()
    // A wrong server has none of the objects, and must not make them all count as lost.
    for await (const _ of objects.list()) {
      report('warn', LOST, { store: objects.url, sha256: name.blob, chunk: name.chunk })
      return index.setOffloaded(name, false)
    }
    throw new Error(
      `${objects.url} contains no objects from this cluster; check the s3 setting in [storage]`,
    )
  }

  async #noteOutcome(blob: Digest, chunk: Digest, download: Promise<Download>): Promise<Download> {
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
    const { index, objects, cache } = this.#options
    const references = answerOf(await index.referencesOf(chunk, blob))
    const own = references.find(({ isOffloaded }) => isOffloaded) ?? references[0]
    const name = own ? { blob, generation: own.generation, chunk } : await this.#leftOf(blob, chunk)
    const bytes = name && (await objects.get(name))
    if (bytes !== undefined) await cache.add(chunk, bytes)
    if (bytes !== undefined || name === undefined || !own?.isOffloaded) return ok(bytes)
    await this.markLost(name)
    return err({
      kind: 'corrupt',
      reason: `chunk ${chunk} is missing or damaged in ${objects.url}`,
    })
  }

  /** The objects of a deleted blob stay for a while, so that its downloads can finish. */
  async #leftOf(blob: Digest, chunk: Digest): Promise<ReferenceName | undefined> {
    for await (const { generation } of this.#options.objects.list(blob)) {
      return { blob, generation, chunk }
    }
    return undefined
  }
}

function unavailable(cause: unknown): Result<never, Unavailable> {
  return err({ kind: 'unavailable', reason: errorMessage(cause) })
}
