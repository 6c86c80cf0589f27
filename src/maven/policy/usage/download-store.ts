import { crc32 } from 'node:zlib'
import { text, utf8 } from '../../../base/bytes.ts'
import { type DistributedMap, type MapSpace, OPERATIONS_MAX } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { DOWNLOAD_SPACE } from '../../../base/stored-names.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import type { ArtifactStore, WriteError } from '../../store/store.ts'
import { type Stream, streamPages } from '../../store/walk.ts'
import { type Downloads, mergeDownloads, NO_DOWNLOADS } from './downloads.ts'

/**
 * Identifies a version in a repository. An empty `artifactDirectory` and `version` identify the
 * repository's total.
 */
export type VersionKey = {
  readonly repository: string
  readonly artifactDirectory: string
  readonly version: string
}

export type VersionCounts = VersionKey & { readonly counts: Downloads }

/**
 * Number of partition keys that all artifacts share. With few keys a batch needs few writes, and
 * does not invalidate the cached metadata of other partitions.
 */
const BUCKETS = 16

/** Stores all nodes' download counts in the space `downloads`. Counts outlive their versions. */
export class DownloadStore {
  readonly #store: ArtifactStore
  readonly #space: MapSpace
  readonly #since: JsonEntry<number>
  readonly #otherFilesSince: JsonEntry<number>
  readonly #rawFilesSince: JsonEntry<number>

  constructor(store: ArtifactStore, map: DistributedMap) {
    this.#store = store
    this.#space = map.space(DOWNLOAD_SPACE)
    this.#since = new JsonEntry(store, this.#space, 'all', 'since')
    this.#otherFilesSince = new JsonEntry(store, this.#space, 'all', 'other-files-since')
    this.#rawFilesSince = new JsonEntry(store, this.#space, 'all', 'raw-files-since')
  }

  /** Returns the time at which counting started, or undefined until `begin` is called. */
  sinceMs(): Promise<Result<number | undefined, Refusal>> {
    return this.#since.read()
  }

  /**
   * Returns the time at which counting started for files without Maven names. Versions before 0.6.0
   * did not count these files.
   */
  otherFilesSinceMs(): Promise<Result<number | undefined, Refusal>> {
    return this.#otherFilesSince.read()
  }

  /** Returns the time since which the records of raw files have their last use. */
  rawFilesSinceMs(): Promise<Result<number | undefined, Refusal>> {
    return this.#rawFilesSince.read()
  }

  /** Stores `timeMs` as the start of counting, unless a start time is already stored. */
  async begin(timeMs: number): Promise<Result<number | undefined, Refusal>> {
    const unlessSet = (storedMs: number | undefined) =>
      storedMs === undefined ? timeMs : undefined
    for (const entry of [this.#rawFilesSince, this.#otherFilesSince]) {
      const updated = await entry.update(unlessSet)
      if (!updated.ok) return updated
    }
    return this.#since.update(unlessSet)
  }

  async of(key: VersionKey): Promise<Result<Downloads | undefined, Refusal>> {
    const found = await this.#space.get(bucketOf(key.artifactDirectory), sortKeyOf(key))
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && decode(found.value.value))
  }

  /** Streams an artifact's counts in all repositories, for all versions or for `onlyVersion`. */
  async *ofArtifact(artifactDirectory: string, onlyVersion?: string): Stream<VersionCounts> {
    const prefix =
      onlyVersion === undefined ? `${artifactDirectory}:` : `${artifactDirectory}:${onlyVersion}:`
    for await (const page of streamPages(this.#space, bucketOf(artifactDirectory), prefix)) {
      if (!page.ok) return yield page
      for (const { sortKey, value } of page.value) yield ok(decodeEntry(sortKey, value))
    }
  }

  /** Reads the counts of all versions and the repositories' totals, page by page. */
  async *all(): Stream<readonly VersionCounts[]> {
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      for await (const page of streamPages(this.#space, String(bucket), '')) {
        if (!page.ok) return yield page
        yield ok(page.value.map(({ sortKey, value }) => decodeEntry(sortKey, value)))
      }
    }
  }

  /** Adds to the stored counts, and returns the counts that must be retried. */
  async add(added: readonly VersionCounts[]): Promise<readonly VersionCounts[]> {
    const failed: VersionCounts[] = []
    const byBucket = Map.groupBy(added, ({ artifactDirectory }) => bucketOf(artifactDirectory))
    for (const [bucket, all] of byBucket) {
      for (let at = 0; at < all.length; at += OPERATIONS_MAX) {
        const batch = all.slice(at, at + OPERATIONS_MAX)
        // After a failure, skip the remaining batches: each would wait as long and fail too.
        const unwritten = failed.length > 0 ? batch : await this.#addBatch(bucket, batch)
        failed.push(...unwritten)
      }
    }
    return failed
  }

  async #addBatch(
    bucket: string,
    batch: readonly VersionCounts[],
  ): Promise<readonly VersionCounts[]> {
    return retryOnConflict(batch, async () => {
      const written = await this.#write(bucket, batch)
      if (written.ok) return []
      if (written.error.kind === 'outcome-unknown') return batch.map(withTimesOnly)
      return written.error.kind === 'conflict' ? 'conflict' : batch
    })
  }

  async #write(
    bucket: string,
    batch: readonly VersionCounts[],
  ): Promise<Result<unknown, WriteError>> {
    const reads = batch.map(async (added) => {
      return { added, found: await this.#space.get(bucket, sortKeyOf(added)) }
    })
    const operations = []
    for (const { added, found } of await Promise.all(reads)) {
      if (!found.ok) return found
      const before = found.value === undefined ? NO_DOWNLOADS : decode(found.value.value)
      const value = utf8(JSON.stringify(mergeDownloads(before, added.counts)))
      const condition = found.value?.version ?? 'absent'
      operations.push({ kind: 'put', sortKey: sortKeyOf(added), value, condition } as const)
    }
    return this.#store.write(this.#space, bucket, operations)
  }
}

/**
 * Strips the counters for the retry of a write with unknown outcome. Times are safe to apply twice,
 * and a cleanup must not miss them.
 */
function withTimesOnly(added: VersionCounts): VersionCounts {
  const { lastMs, users } = added.counts
  return { ...added, counts: { ...NO_DOWNLOADS, lastMs, users } }
}

function bucketOf(artifactDirectory: string): string {
  return String(crc32(utf8(artifactDirectory)) % BUCKETS)
}

/** Returns the sort key of a version. Paths and repository names never contain a colon. */
export function sortKeyOf({ repository, artifactDirectory, version }: VersionKey): string {
  return `${artifactDirectory}:${version}:${repository}`
}

function decodeEntry(sortKey: string, value: Uint8Array): VersionCounts {
  const [artifactDirectory = '', version = '', repository = ''] = sortKey.split(':')
  return { repository, artifactDirectory, version, counts: decode(value) }
}

function decode(bytes: Uint8Array): Downloads {
  return JSON.parse(text(bytes)) as Downloads
}
