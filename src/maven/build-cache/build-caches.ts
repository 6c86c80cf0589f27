import { disposableReference } from '../../base/disposable-reference.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { BUILD_CACHE_SPACE } from '../../base/stored-names.ts'
import type { InlineContext } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { CacheRepository, Repositories } from '../repositories/repository.ts'
import { forEachPiece, type Source } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type Content, receiveBody, tooLarge } from '../write/deploy/request-body.ts'
import { BUILD_INFO, type EntryPath, NamedFiles } from './entry-path.ts'
import { type CachedFile, EntryStore, type Usage } from './entry-store.ts'
import { Eviction, type EvictionParts } from './eviction.ts'
import { RequestCounts } from './request-counts.ts'

export type BuildCachesParts = Pick<InlineContext, 'map' | 'blobs' | 'metrics'> & {
  readonly hosting: EvictionParts['hosting']
  readonly store: ArtifactStore
  readonly repositories: Repositories
  readonly uploadBytesMax: number
  readonly jobs: Jobs
}

export type FoundOutput = { readonly file: CachedFile; readonly source: Source }

/**
 * Interval of the eviction job. It equals that of the trash job, which also monitors the disks, so
 * the two jobs share wake-ups.
 */
const POLL_INTERVAL_MS = 2_000

/**
 * File size limit. A file is fully verified before its first byte is sent, and Gradle waits only 30
 * seconds for the response.
 */
const FILE_BYTES_MAX = 1_024 * 1_024 * 1_024

/**
 * Largest fraction of a cache that one file may use. A larger file would evict too many entries.
 */
const FILE_FRACTION_MAX = 0.25

/** Concurrent uploads per node. Leaves most of the blob store's upload slots free for deploys. */
const UPLOADS_MAX = 64

/** The repositories of type `cache`. They store build outputs, which can always be rebuilt. */
export class BuildCaches {
  readonly counts: RequestCounts
  readonly eviction: Eviction
  readonly #parts: BuildCachesParts
  readonly #entries: EntryStore
  #activeUploads = 0
  /**
   * True if the last eviction poll failed. Requests then skip the store, so that builds do not wait
   * for it on every task.
   */
  #isUnavailable = false

  constructor(parts: BuildCachesParts) {
    const { store, repositories, hosting, metrics } = parts
    const space = parts.map.space(BUILD_CACHE_SPACE)
    const entries = new EntryStore(store, space)
    const counts = new RequestCounts(store, space, metrics)
    this.#parts = parts
    this.#entries = entries
    this.counts = counts
    this.eviction = new Eviction({ entries, counts, repositories, clock: store, hosting, metrics })
    metrics.gauge(
      'aether_build_cache_stored_bytes',
      'Cluster-wide size of the entries in a build cache, excluding replicas.',
      ['repository'],
      async () =>
        [...repositories.caches.keys()].flatMap((repository) => {
          const value = this.eviction.usedBytes(repository)
          return value === undefined ? [] : [{ labels: { repository }, value }]
        }),
    )
  }

  /** Flushes the remaining request counts. */
  async close(): Promise<void> {
    await this.counts.flush()
  }

  /** Starts the eviction job, which runs until `jobs` is closed. */
  open(): void {
    this.#parts.jobs.start({
      name: 'build-cache-eviction',
      intervalMs: POLL_INTERVAL_MS,
      run: async (signal) => {
        const polled = await this.eviction.poll(signal)
        this.#isUnavailable = !polled.ok
        return polled
      },
      failure: 'the build caches cannot be read; requests are treated as cache misses for now',
      backOff: { firstMs: POLL_INTERVAL_MS, maxMs: 2 * POLL_INTERVAL_MS },
    })
  }

  /**
   * Returns the requested file if its entry is complete and its content is intact. Any error counts
   * as a miss, and an entry with a corrupt file is removed.
   */
  async find({ name: cache }: CacheRepository, path: EntryPath): Promise<FoundOutput | undefined> {
    if (this.#isUnavailable) return undefined
    const { blobs } = this.#parts
    const id = { cache, key: path.key }
    const found = await this.#entries.entry(id)
    if (!found.ok || found.value === undefined) return undefined
    const entry = found.value
    const isComplete = entry.files.some(({ name }) => name === path.mainFile)
    const file = entry.files.find(({ name }) => name === path.file)
    if (!isComplete || file === undefined) return undefined
    const source = await this.#entries.source(id, file)
    if (!source.ok || source.value === undefined) return undefined
    // Verify before sending: an aborted download disables Gradle's cache for the rest of the build,
    // while a miss does not.
    const isInMemory = source.value.kind === 'inline' || blobs.cached(file.sha256) !== undefined
    const checked = isInMemory ? ok(undefined) : await forEachPiece(blobs, source.value, () => {})
    if (checked.ok) {
      this.eviction.use(id, entry)
      return { file, source: source.value }
    }
    if (checked.error.kind === 'corrupt') {
      await this.#entries.remove(id, ({ files }) =>
        files.some(({ reference }) => reference === file.reference),
      )
    }
    return undefined
  }

  /** Stores a file. `body` is not opened if the upload can be rejected without reading it. */
  async store(
    cache: CacheRepository,
    path: EntryPath,
    body: { readonly sizeBytes: number | undefined; open(): AsyncIterable<Uint8Array> },
  ): Promise<Result<void, Refusal>> {
    const { sizeBytes } = body
    const fractionBytes = Math.floor(cache.size * FILE_FRACTION_MAX)
    const maxBytes = Math.min(fractionBytes, FILE_BYTES_MAX, this.#parts.uploadBytesMax)
    if ((sizeBytes ?? 0) > maxBytes) return err(tooLarge(maxBytes))
    if (this.#isUnavailable) return err(UNAVAILABLE)
    if (!this.eviction.hasRoom(cache)) return err(NO_ROOM)
    if (this.#activeUploads >= UPLOADS_MAX) return err(BUSY)
    this.#activeUploads += 1
    try {
      const limits = { maxBytes, ...(sizeBytes !== undefined && { sizeBytes }) }
      const content = await receiveBody(body.open(), { put: this.#putDisposable }, limits)
      return content.ok ? await this.#addToEntry(cache, path, content.value) : content
    } finally {
      this.#activeUploads -= 1
    }
  }

  /** Removes an entry, and reports whether it existed. */
  remove({ name }: CacheRepository, { key }: EntryPath): Promise<Result<boolean, Refusal>> {
    return this.#entries.remove({ cache: name, key })
  }

  usage(name: string): Promise<Result<Usage, Refusal>> {
    return this.#entries.usage(name)
  }

  /**
   * Returns the statistics for `aether repo list` and the console, or an empty object if they
   * cannot be read.
   */
  async figures(name: string): Promise<Readonly<Record<string, number>>> {
    const [usage, counts] = await Promise.all([this.#entries.usage(name), this.counts.read(name)])
    if (!usage.ok || !counts.ok) return {}
    const { hit: hits, miss: misses, discarded } = counts.value
    return { usedBytes: usage.value.bytes, entries: usage.value.entries, hits, misses, discarded }
  }

  /**
   * Fails if a removed cache of this name still has entries. A new cache must not serve them,
   * because they may be poisoned.
   */
  async checkUnused(name: string): Promise<Result<void, Refusal>> {
    const usage = await this.#entries.usage(name)
    if (!usage.ok) return usage
    if (usage.value.entries === 0) return ok(undefined)
    // Eviction finds a removed cache through its counts.
    this.counts.register(name)
    const detail = `${usage.value.entries} entries of the removed cache '${name}' are still being deleted. Try again, or choose another name.`
    return err(refusal('unavailable', detail))
  }

  /**
   * Adds the file to its entry. Maven's `buildinfo.xml` is accepted only if all files that it lists
   * are already stored.
   */
  async #addToEntry(cache: CacheRepository, path: EntryPath, content: Content) {
    const { blobs, store } = this.#parts
    const listedFiles = new NamedFiles()
    if (path.file === BUILD_INFO) {
      const read = await forEachPiece(blobs, content.source, (piece) => listedFiles.add(piece))
      if (!read.ok) {
        await store.release(content)
        return read
      }
    }
    return this.#entries.put(cache.name, path, content, listedFiles.names)
  }

  readonly #putDisposable: BlobStore['put'] = (bytes, expected, begun) => {
    const { blobs, store } = this.#parts
    return blobs.put(bytes, expected, begun, disposableReference(store.newRequestId()))
  }
}

const NO_ROOM = refusal('no-space', 'Disk space is low, or the cache is far above its size limit.')
const UNAVAILABLE = refusal('unavailable', 'Too few nodes are responding.')
const BUSY = refusal('unavailable', `${UPLOADS_MAX} build cache uploads are already in progress.`)
