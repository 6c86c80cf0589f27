import { text, utf8 } from '../../base/bytes.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { parseDuration } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { Member, ProxyRepository, Repositories } from '../repositories/repository.ts'
import { describeAmount } from '../store/entry-move.ts'
import type { FoundFile } from '../store/found-file.ts'
import { JsonEntry } from '../store/json-entry.ts'
import { partitionKeyOf, type RecordKey } from '../store/partition-key.ts'
import { encodeRecord, evictedKey, type FileRecord, isFileKey } from '../store/record.ts'
import type { ArtifactStore, StoredFile } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { walkDirectories } from '../store/walk.ts'
import { SERVER, serverActor } from '../write/entry-points.ts'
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

/** The number and total size of a proxy repository's cached files, across all nodes. */
export type Usage = { readonly files: number; readonly bytes: number }

/** The stored usage entry. `tidiedMs` is the time when the latest recount started or finished. */
type StoredUsage = Usage & { readonly tidiedMs: number }

/** Precision of a file's last-use time. It is coarse because each update is a write. */
const USE_PERIOD_MS = 6 * 60 * 60_000

/** A short `keepFilesUsed` needs a finer precision: this share of its duration. */
const USE_PERIOD_SHARE = 0.1

export function usePeriodMsOf({ keepFilesUsed }: Member): number {
  const keptMs = keepFilesUsed === undefined ? undefined : parseDuration(keepFilesUsed)
  return Math.min(USE_PERIOD_MS, (keptMs ?? Infinity) * USE_PERIOD_SHARE)
}

/** Delay before usage changes are written, so that they are batched. */
const FLUSH_DELAY_MS = 1_000

/**
 * Interval of the full recount, which corrects for usage changes that were lost in a crash or a
 * failed write.
 */
const RECOUNT_INTERVAL_MS = 24 * 60 * 60_000
const POLL_INTERVAL_MS = 10 * 60_000

/**
 * Eviction stops at this share of the limit, so that the next builds do not each trigger it again.
 */
const EVICTION_TARGET_SHARE = 0.9

/** Maximum number of eviction candidates, which bounds the memory of a recount. */
const CANDIDATES_MAX = 50_000

/**
 * Maximum number of unwritten last-use updates, reached only if the store is slow. A dropped update
 * is queued again at the file's next use.
 */
const PENDING_USES_MAX = 10_000

/** Sort key of the usage entry, which is stored with the entries of the repository's root. */
const USAGE_KEY = 'usage:'

/**
 * Tracks the storage that proxy repositories use, and evicts the least recently used files above
 * `storageBytesMax`. The checksums of evicted immutable files are kept, so that a file that has
 * changed upstream is detected when it is fetched again.
 */
export class ProxyStorage {
  readonly #parts: ProxyStorageParts
  readonly #pendingChanges = new Map<string, Usage>()
  readonly #pendingUses = new Map<string, RecordKey>()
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

  /** Stops the background job. Nothing is written after the promise resolves. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#job.close()
  }

  /** Queues a change of the proxy's usage. The numbers are negative for removed files. */
  add({ name }: ProxyRepository, { files, bytes }: Usage): void {
    const pending = this.#pendingChanges.get(name) ?? NO_USAGE
    this.#pendingChanges.set(name, { files: pending.files + files, bytes: pending.bytes + bytes })
    this.#job.wake(FLUSH_DELAY_MS)
  }

  /** Queues an update of the file's last-use time, if that time is at least one period old. */
  recordUse({ repository: name, place, stored }: FoundFile): void {
    const { store, repositories } = this.#parts
    const found = repositories.find(name)
    if (!found.ok || found.value.type === 'group') return
    if (store.nowMs() - lastUseMs(stored.record) < usePeriodMsOf(found.value)) return
    if (this.#pendingUses.size >= PENDING_USES_MAX) return
    this.#pendingUses.set(`${place.partitionKey} ${place.path}`, place)
    this.#job.wake(FLUSH_DELAY_MS)
  }

  /**
   * Returns the checksums that an immutable file had when it was evicted. The result is empty for
   * any other file.
   */
  async evictedSums({ partitionKey, path }: RecordKey): Promise<Result<ExpectedSums, Refusal>> {
    const found = await this.#parts.store.artifacts.get(partitionKey, evictedKey(path))
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value === undefined) return ok({})
    return ok(JSON.parse(text(found.value.value)) as ExpectedSums)
  }

  async usage({ name }: ProxyRepository): Promise<Result<Usage, Refusal>> {
    const stored = await this.#usageEntry(name).read()
    return stored.ok ? ok(stored.value ?? NEVER_COUNTED) : stored
  }

  #proxies(): readonly ProxyRepository[] {
    return this.#parts.repositories.proxies()
  }

  async #run(): Promise<JobResult> {
    let failure = await this.flush()
    const nowMs = this.#parts.store.nowMs()
    const wasCheckedRecently = Math.abs(nowMs - this.#checkedMs) < POLL_INTERVAL_MS / 2
    if (this.#isClosed || wasCheckedRecently) return failure
    this.#checkedMs = nowMs
    for (const proxy of this.#proxies()) {
      const counted = await this.#recountIfDue(proxy, RECOUNT_INTERVAL_MS)
      if (!counted.ok) failure = counted
    }
    return failure
  }

  /**
   * Writes the queued last-use times and usage changes. If a proxy is then over its limit, evicts
   * files, unless it was recounted within `POLL_INTERVAL_MS`.
   */
  async flush(): Promise<JobResult> {
    const { store } = this.#parts
    let failure: JobResult
    for (const [key, place] of this.#pendingUses) {
      if (this.#isClosed) break
      this.#pendingUses.delete(key)
      const nowMs = store.nowMs()
      await store.changeFile(place, (record) => ({ ...record, usedMs: nowMs }))
    }
    for (const [name, change] of this.#pendingChanges) {
      if (this.#isClosed) break
      this.#pendingChanges.delete(name)
      const updated = await this.#usageEntry(name).update((usage = NEVER_COUNTED) => ({
        ...usage,
        files: Math.max(0, usage.files + change.files),
        bytes: Math.max(0, usage.bytes + change.bytes),
      }))
      if (!updated.ok) {
        failure = updated
        continue
      }
      const proxy = this.#proxies().find((each) => each.name === name)
      if (proxy === undefined || !needsEviction(updated.value ?? NEVER_COUNTED, proxy)) continue
      const recounted = await this.#recountIfDue(proxy, POLL_INTERVAL_MS)
      if (!recounted.ok) failure = recounted
    }
    return failure
  }

  /**
   * Recounts if the latest recount is at least `periodMs` old. A conditional write of the start
   * time ensures that only one node recounts.
   */
  async #recountIfDue(proxy: ProxyRepository, periodMs: number): Promise<Result<unknown, Refusal>> {
    const nowMs = this.#parts.store.nowMs()
    let isDue = false
    const updated = await this.#usageEntry(proxy.name).update((usage = NEVER_COUNTED) => {
      isDue = Math.abs(nowMs - usage.tidiedMs) >= periodMs
      return isDue ? { ...usage, tidiedMs: nowMs } : undefined
    })
    return updated.ok && isDue ? this.recount(proxy) : updated
  }

  /** Counts the files, and evicts the least recently used files if the proxy is over its limit. */
  async recount(proxy: ProxyRepository): Promise<Result<void, Refusal>> {
    const before = await this.usage(proxy)
    if (!before.ok) return before
    const counted = await this.#count(proxy)
    if (!counted.ok) return counted
    const { files, bytes, oldest } = counted.value
    let remaining = { files, bytes }
    if (needsEviction(remaining, proxy)) {
      for (const { place, stored } of oldest) {
        if (remaining.bytes <= proxy.storageBytesMax * EVICTION_TARGET_SHARE) break
        const { sizeBytes } = stored.record
        const evicted = await this.evict(proxy, place, stored)
        if (evicted.ok && evicted.value.files > 0) {
          remaining = { files: remaining.files - 1, bytes: remaining.bytes - sizeBytes }
        }
      }
    }
    this.auditEviction(proxy, { files: files - remaining.files, bytes: bytes - remaining.bytes })
    // Growth that was written during the count is added, since the count may have missed it.
    // Evictions are subtracted later, like any removal.
    const usageBefore = before.value
    const updated = await this.#usageEntry(proxy.name).update((current = NEVER_COUNTED) => ({
      files: files + Math.max(0, current.files - usageBefore.files),
      bytes: bytes + Math.max(0, current.bytes - usageBefore.bytes),
      tidiedMs: this.#parts.store.nowMs(),
    }))
    return updated.ok ? ok(undefined) : updated
  }

  async #count({
    name,
  }: ProxyRepository): Promise<Result<Usage & { oldest: CachedFile[] }, Refusal>> {
    const { store, tree } = this.#parts
    let files = 0
    let bytes = 0
    let found: CachedFile[] = []
    for await (const directory of walkDirectories(tree, name, '')) {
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
      // Trimming at twice the limit bounds the memory without a sort for each directory.
      if (found.length > 2 * CANDIDATES_MAX) found = leastRecentlyUsed(found)
    }
    return ok({ files, bytes, oldest: leastRecentlyUsed(found) })
  }

  auditEviction({ name }: Member, amount: Usage, by = SERVER): void {
    if (amount.files === 0) return
    const subject = `copies in ${name}`
    this.#parts.audit.enqueue({ by, action: 'evict', subject, detail: describeAmount(amount) })
  }

  /** Permanently deletes a cached file, unless it has been used since it was read. */
  evict(
    repository: ProxyRepository,
    { path }: RecordKey,
    { record, version }: StoredFile,
  ): Promise<Result<Usage, Refusal>> {
    const { store, removal } = this.#parts
    const layout = parseLayout(path)
    const { sha256, sha1 } = record.sums
    const sums = utf8(JSON.stringify({ sha256, sha1 }))
    return removal.remove({
      cause: newRemovalCause(store, serverActor('eviction')),
      repository,
      artifactDirectory: layout.artifactDirectory,
      version: undefined,
      path,
      entries: [{ sortKey: path, value: encodeRecord(record), version }],
      extraOperations: isImmutable(layout)
        ? [{ kind: 'put', sortKey: evictedKey(path), value: sums }]
        : [],
    })
  }

  #usageEntry(name: string): JsonEntry<StoredUsage> {
    const { store } = this.#parts
    return new JsonEntry(store, store.tree, partitionKeyOf(name, ''), USAGE_KEY)
  }
}

type CachedFile = { readonly place: RecordKey; readonly stored: StoredFile }

const NO_USAGE: Usage = { files: 0, bytes: 0 }
const NEVER_COUNTED: StoredUsage = { ...NO_USAGE, tidiedMs: 0 }

function lastUseMs({ usedMs, timeMs }: FileRecord): number {
  return usedMs ?? timeMs
}

function leastRecentlyUsed(files: CachedFile[]): CachedFile[] {
  return files
    .sort((a, b) => lastUseMs(a.stored.record) - lastUseMs(b.stored.record))
    .slice(0, CANDIDATES_MAX)
}

/**
 * Reports whether files must be evicted. An offline proxy never evicts, since it cannot refetch.
 */
function needsEviction({ bytes }: Usage, { storageBytesMax, offline }: ProxyRepository): boolean {
  return storageBytesMax > 0 && !offline && bytes > storageBytesMax
}
