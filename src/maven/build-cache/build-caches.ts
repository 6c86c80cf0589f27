import { disposableReference } from '../../base/disposable-reference.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { InlineContext } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { CacheRepository, Repositories } from '../repositories/repository.ts'
import { eachPiece, type Source } from '../store/content.ts'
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

/** Backups leave this space out by its name. */
const SPACE = 'build-cache'

/** Shares its wake-ups with the trash's job, which also watches the disks. */
const POLL_INTERVAL_MS = 2_000

/** A file is checked whole before its first byte is sent, and Gradle waits 30 s for that. */
const FILE_BYTES_MAX = 1_024 * 1_024 * 1_024

/** A larger file would evict too much of what other builds need. */
const FILE_SHARE_MAX = 0.25

/** On one node. Most of the uploads that the blob store takes at a time stay free for deploys. */
const UPLOADS_MAX = 64

/** The repositories of the type `cache`. They hold what builds can make again. */
export class BuildCaches {
  readonly counts: RequestCounts
  readonly eviction: Eviction
  readonly #parts: BuildCachesParts
  readonly #entries: EntryStore
  #uploads = 0
  /** Set while the store does not answer, so that builds do not wait for it with every task. */
  #isUnavailable = false

  constructor(parts: BuildCachesParts) {
    const { store, repositories, hosting, metrics } = parts
    const space = parts.map.space(SPACE)
    const entries = new EntryStore(store, space)
    const counts = new RequestCounts(store, space, metrics)
    this.#parts = parts
    this.#entries = entries
    this.counts = counts
    this.eviction = new Eviction({ entries, counts, repositories, clock: store, hosting, metrics })
    metrics.gauge?.(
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

  /** Writes the last counts. */
  async close(): Promise<void> {
    await this.counts.flush()
  }

  /** Its job runs until the owner of `jobs` closes it. */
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

  /** A file of a complete entry, whose bytes are all intact. Undefined for any other. */
  async find({ name: cache }: CacheRepository, path: EntryPath): Promise<FoundOutput | undefined> {
    if (this.#isUnavailable) return undefined
    const { blobs } = this.#parts
    const id = { cache, key: path.key }
    const found = await this.#entries.entry(id)
    const entry = found.ok ? found.value : undefined
    const fileNamed = (name: string) => entry?.files.find((each) => each.name === name)
    const file = fileNamed(path.mainFile) && fileNamed(path.file)
    if (entry === undefined || file === undefined) return undefined
    const source = await this.#entries.source(id, file)
    if (!source.ok || source.value === undefined) return undefined
    // A download that breaks off switches Gradle's cache off for the build; a miss does not.
    const isInMemory = source.value.kind === 'inline' || blobs.cached(file.sha256) !== undefined
    const checked = isInMemory ? ok(undefined) : await eachPiece(blobs, source.value, () => {})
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

  /** Stores a file, or says why not. `body` is not opened if the answer is known without it. */
  async store(
    cache: CacheRepository,
    path: EntryPath,
    body: { readonly sizeBytes: number | undefined; open(): AsyncIterable<Uint8Array> },
  ): Promise<Result<void, Refusal>> {
    const { sizeBytes } = body
    const shareBytes = Math.floor(cache.size * FILE_SHARE_MAX)
    const maxBytes = Math.min(shareBytes, FILE_BYTES_MAX, this.#parts.uploadBytesMax)
    if ((sizeBytes ?? 0) > maxBytes) return err(tooLarge(maxBytes))
    if (this.#isUnavailable) return err(UNAVAILABLE)
    if (!this.eviction.hasRoom(cache)) return err(NO_ROOM)
    if (this.#uploads >= UPLOADS_MAX) return err(BUSY)
    this.#uploads += 1
    try {
      const limits = { maxBytes, ...(sizeBytes !== undefined && { sizeBytes }) }
      const content = await receiveBody(body.open(), { put: this.#putDisposable }, limits)
      return content.ok ? await this.#record(cache, path, content.value) : content
    } finally {
      this.#uploads -= 1
    }
  }

  /** Resolves with whether there was such an entry. */
  remove({ name }: CacheRepository, { key }: EntryPath): Promise<Result<boolean, Refusal>> {
    return this.#entries.remove({ cache: name, key })
  }

  usage(name: string): Promise<Result<Usage, Refusal>> {
    return this.#entries.usage(name)
  }

  /** What `aether repo list` and the console show of a cache; nothing that cannot be read now. */
  async figures(name: string): Promise<Readonly<Record<string, number>>> {
    const [usage, counts] = await Promise.all([this.#entries.usage(name), this.counts.read(name)])
    if (!usage.ok || !counts.ok) return {}
    const { hit: hits, miss: misses, discarded } = counts.value
    return { usedBytes: usage.value.bytes, entries: usage.value.entries, hits, misses, discarded }
  }

  /** A new cache must not serve the entries of a removed one, which may have been poisoned. */
  async checkUnused(name: string): Promise<Result<void, Refusal>> {
    const usage = await this.#entries.usage(name)
    if (!usage.ok) return usage
    if (usage.value.entries === 0) return ok(undefined)
    this.counts.register(name)
    const detail = `${usage.value.entries} entries of the removed cache '${name}' are still being deleted. Try again, or choose another name.`
    return err(refusal('unavailable', detail))
  }

  /** Maven's `buildinfo.xml` is stored only if the files that it names were. */
  async #record(cache: CacheRepository, path: EntryPath, content: Content) {
    const { blobs, store } = this.#parts
    const named = new NamedFiles()
    if (path.file === BUILD_INFO) {
      const read = await eachPiece(blobs, content.source, (piece) => named.add(piece))
      if (!read.ok) {
        await store.release(content)
        return read
      }
    }
    return this.#entries.put(cache.name, path, content, named.names)
  }

  readonly #putDisposable: BlobStore['put'] = (bytes, expected, begun) => {
    const { blobs, store } = this.#parts
    return blobs.put(bytes, expected, begun, disposableReference(store.newRequestId()))
  }
}

const NO_ROOM = refusal('no-space', 'Disk space is low, or the cache is far above its size limit.')
const UNAVAILABLE = refusal('unavailable', 'Too few nodes are responding.')
const BUSY = refusal('unavailable', `${UPLOADS_MAX} build cache uploads are already in progress.`)
