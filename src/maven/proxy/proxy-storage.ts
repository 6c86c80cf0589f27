import { text, utf8 } from '../../base/bytes.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import { describeAmount } from '../store/entry-move.ts'
import { JsonEntry } from '../store/json-entry.ts'
import { partitionKeyOf, type RecordKey } from '../store/partition-key.ts'
import { encodeRecord, evictedKey, type FileRecord, isFileKey } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { directoriesIn } from '../store/walk.ts'
import { serverActor } from '../write/entry-points.ts'
import { newRemovalCause, type Removal } from '../write/removal.ts'
import type { ExpectedSums } from './download-validation.ts'

export type ProxyStorageParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly audit: Pick<AuditRecorder, 'enqueue'>
  readonly removal: Removal
  readonly jobs: Jobs
}

/** The files of one proxy repository, on all nodes together. */
export type Usage = { readonly files: number; readonly bytes: number }

/** `tidiedMs`: when the files were last counted, or began to be. */
type KnownUsage = Usage & { readonly tidiedMs: number }

/** When a file was last used is known to this precision, since each update is a write. */
export const USE_PERIOD_MS = 6 * 60 * 60_000

/** What was added is written down together. */
const NOTE_AFTER_MS = 1_000

/** Counting corrects what crashes have left out. */
const RECOUNT_INTERVAL_MS = 24 * 60 * 60_000
const POLL_INTERVAL_MS = 10 * 60_000

/** Room for the files of the next builds, so that not every one of them has to evict. */
const KEPT_SHARE = 0.9

/** Candidates for eviction in memory, each of some 200 bytes. */
const CANDIDATES_MAX = 50_000

/** Uses to be written down. More mean that the store is slow; these files are seen again. */
const USES_MAX = 10_000

/** Among the directories of the repository's root. */
const USAGE_KEY = 'usage:'

/**
 * What the files of proxy repositories take up. Beyond `storageBytesMax` those that were not used
 * for the longest time are evicted. Their checksums stay, so that a file which has changed at its
 * server is noticed when it is fetched again.
 */
export class ProxyStorage {
  readonly #parts: ProxyStorageParts
  readonly #added = new Map<string, Usage>()
  readonly #used = new Map<string, RecordKey>()
  readonly #job: Job
  #checkedMs: number
  #isClosed = false

  constructor(parts: ProxyStorageParts) {
    this.#parts = parts
    this.#checkedMs = parts.store.nowMs()
    this.#job = parts.jobs.start({
      name: 'proxy-storage',
      intervalMs: POLL_INTERVAL_MS,
      run: () => this.#run(),
      failure: 'cannot count or evict cached proxy files',
      backOff: 'none',
    })
  }

  /** When this resolves nothing more is written. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#job.close()
  }

  /** Files came, or went if the numbers are negative. */
  add({ name }: ProxyRepository, { files, bytes }: Usage): void {
    const known = this.#added.get(name) ?? NOTHING
    this.#added.set(name, { files: known.files + files, bytes: known.bytes + bytes })
    this.#job.wake(NOTE_AFTER_MS)
  }

  /** A client got the file. Cheap; it is written down at most once in `USE_PERIOD_MS`. */
  use(place: RecordKey, { record }: StoredFile): void {
    if (this.#parts.store.nowMs() - usedMs(record) < USE_PERIOD_MS) return
    if (this.#used.size >= USES_MAX) return
    this.#used.set(`${place.partitionKey} ${place.path}`, place)
    this.#job.wake(NOTE_AFTER_MS)
  }

  /** The checksums that a file had when it was evicted; empty if it never was. */
  async evicted({ partitionKey, path }: RecordKey): Promise<Result<ExpectedSums, Refusal>> {
    const found = await this.#parts.store.artifacts.get(partitionKey, evictedKey(path))
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return ok({})
    return ok(JSON.parse(text(found.value.value)) as ExpectedSums)
  }

  async usage({ name }: ProxyRepository): Promise<Result<Usage, Refusal>> {
    const known = await this.#entry(name).read()
    return known.ok ? ok(known.value ?? UNKNOWN) : known
  }

  #proxies(): readonly ProxyRepository[] {
    return this.#parts.repositories.proxies()
  }

  async #run(): Promise<JobResult> {
    let failure = await this.note()
    const nowMs = this.#parts.store.nowMs()
    if (this.#isClosed || Math.abs(nowMs - this.#checkedMs) < POLL_INTERVAL_MS / 2) return failure
    this.#checkedMs = nowMs
    for (const proxy of this.#proxies()) {
      const counted = await this.#recountIfDue(proxy, RECOUNT_INTERVAL_MS)
      if (!counted.ok) failure = counted
    }
    return failure
  }

  /** Writes down what was added and used, and evicts files if there are too many now. */
  async note(): Promise<JobResult> {
    const { store } = this.#parts
    let failure: JobResult
    for (const [key, place] of this.#used) {
      if (this.#isClosed) break
      this.#used.delete(key)
      const nowMs = store.nowMs()
      await store.changeFile(place, (record) => ({ ...record, usedMs: nowMs }))
    }
    for (const [name, added] of this.#added) {
      if (this.#isClosed) break
      this.#added.delete(name)
      const noted = await this.#entry(name).update((usage = UNKNOWN) => ({
        ...usage,
        files: Math.max(0, usage.files + added.files),
        bytes: Math.max(0, usage.bytes + added.bytes),
      }))
      const proxy = this.#proxies().find((each) => each.name === name)
      const isFull = noted.ok && isAbove(noted.value ?? UNKNOWN, proxy)
      const done = isFull && proxy ? await this.#recountIfDue(proxy, POLL_INTERVAL_MS) : noted
      if (!done.ok) failure = done
    }
    return failure
  }

  /** Only one node does this at a time. */
  async #recountIfDue(proxy: ProxyRepository, periodMs: number): Promise<Result<unknown, Refusal>> {
    const nowMs = this.#parts.store.nowMs()
    let claim: KnownUsage | undefined
    const begun = await this.#entry(proxy.name).update((usage = UNKNOWN) => {
      const isDue = Math.abs(nowMs - usage.tidiedMs) >= periodMs
      claim = isDue ? { ...usage, tidiedMs: nowMs } : undefined
      return claim
    })
    return begun.ok && claim !== undefined ? this.recount(proxy) : begun
  }

  /** Counts the files, and evicts some if they take up too much. */
  async recount(proxy: ProxyRepository): Promise<Result<void, Refusal>> {
    const before = await this.usage(proxy)
    if (!before.ok) return before
    const counted = await this.#count(proxy)
    if (!counted.ok) return counted
    const { files, bytes, oldest } = counted.value
    let left = { files, bytes }
    if (isAbove(left, proxy)) {
      for (const { place, stored } of oldest) {
        if (left.bytes <= proxy.storageBytesMax * KEPT_SHARE) break
        const { sizeBytes } = stored.record
        if (await this.#evict(proxy, place, stored)) {
          left = { files: left.files - 1, bytes: left.bytes - sizeBytes }
        }
      }
    }
    if (left.files < files) {
      const amount = describeAmount({ files: files - left.files, bytes: bytes - left.bytes })
      const subject = `copies in ${proxy.name}`
      this.#parts.audit.enqueue({ by: 'aether', action: 'evict', subject, detail: amount })
    }
    // With what came while this counted. The evictions are subtracted like any removal.
    const usage = before.value
    const noted = await this.#entry(proxy.name).update((now = UNKNOWN) => ({
      files: files + Math.max(0, now.files - usage.files),
      bytes: bytes + Math.max(0, now.bytes - usage.bytes),
      tidiedMs: this.#parts.store.nowMs(),
    }))
    return noted.ok ? ok(undefined) : noted
  }

  async #count({ name }: ProxyRepository): Promise<Result<Usage & { oldest: Cached[] }, Refusal>> {
    const { store, tree } = this.#parts
    let [files, bytes] = [0, 0]
    let found: Cached[] = []
    for await (const directory of directoriesIn(tree, name, '')) {
      if (!directory.ok) return directory
      if (this.#isClosed) return err(refusal('unavailable', 'The node is stopping.'))
      const partitionKey = partitionKeyOf(name, directory.value)
      const prefix = directory.value === '' ? '' : `${directory.value}/`
      const scanned = await store.scan(partitionKey, prefix, (entry) => {
        if (!isFileKey(entry.sortKey)) return
        const stored = store.decode(entry)
        files += 1
        bytes += stored.record.sizeBytes
        found.push({ place: { partitionKey, path: entry.sortKey }, stored })
      })
      if (!scanned.ok) return scanned
      if (found.length > 2 * CANDIDATES_MAX) found = oldestOf(found)
    }
    return ok({ files, bytes, oldest: oldestOf(found) })
  }

  async #evict(
    repository: ProxyRepository,
    { path }: RecordKey,
    { record, version }: StoredFile,
  ): Promise<boolean> {
    const { store, removal } = this.#parts
    const layout = parseLayout(path)
    const { sha256, sha1 } = record.sums
    const sums = utf8(JSON.stringify({ sha256, sha1 }))
    const removed = await removal.remove({
      cause: newRemovalCause(store, serverActor('eviction')),
      repository,
      artifactDirectory: layout.artifactDirectory,
      version: undefined,
      path,
      entries: [{ sortKey: path, value: encodeRecord(record), version }],
      further: isImmutable(layout) ? [{ kind: 'put', sortKey: evictedKey(path), value: sums }] : [],
    })
    return removed.ok && removed.value.files > 0
  }

  #entry(name: string): JsonEntry<KnownUsage> {
    const { store } = this.#parts
    return new JsonEntry(store, store.tree, partitionKeyOf(name, ''), USAGE_KEY)
  }
}

type Cached = { readonly place: RecordKey; readonly stored: StoredFile }

const NOTHING: Usage = { files: 0, bytes: 0 }
const UNKNOWN: KnownUsage = { ...NOTHING, tidiedMs: 0 }

function usedMs({ usedMs, timeMs }: FileRecord): number {
  return usedMs ?? timeMs
}

function oldestOf(files: Cached[]): Cached[] {
  return files
    .sort((a, b) => usedMs(a.stored.record) - usedMs(b.stored.record))
    .slice(0, CANDIDATES_MAX)
}

/** What an offline repository has cannot be fetched again. */
function isAbove({ bytes }: Usage, proxy: ProxyRepository | undefined): boolean {
  const { storageBytesMax = 0, offline = true } = proxy ?? {}
  return storageBytesMax > 0 && !offline && bytes > storageBytesMax
}
