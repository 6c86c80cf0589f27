import { crc32 } from 'node:zlib'
import { text, utf8 } from '../../../base/bytes.ts'
import { type DistributedMap, type MapSpace, OPERATIONS_MAX } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import type { ArtifactStore, WriteError } from '../../store/store.ts'
import { pagesIn, type Stream } from '../../store/walk.ts'
import { type Downloads, mergeDownloads, NO_DOWNLOADS } from './downloads.ts'

/**
 * A version in a repository. With an empty `artifactDirectory` and `version`: the repository's
 * total.
 */
export type VersionKey = {
  readonly repository: string
  readonly artifactDirectory: string
  readonly version: string
}

export type Counted = VersionKey & { readonly counts: Downloads }

/**
 * Artifacts share these few partition keys: a batch then takes few writes, and leaves the cached
 * metadata of all other partitions valid.
 */
const BUCKETS = 16

/** The download counts of all nodes, in the space `downloads`. They outlive their versions. */
export class DownloadStore {
  readonly #store: ArtifactStore
  readonly #space: MapSpace
  readonly #since: JsonEntry<number>
  readonly #otherFilesSince: JsonEntry<number>

  constructor(store: ArtifactStore, map: DistributedMap) {
    this.#store = store
    this.#space = map.space('downloads')
    this.#since = new JsonEntry(store, this.#space, 'all', 'since')
    this.#otherFilesSince = new JsonEntry(store, this.#space, 'all', 'other-files-since')
  }

  /** Nothing is known of downloads before this time. Undefined until `begin` was called. */
  sinceMs(): Promise<Result<number | undefined, Refusal>> {
    return this.#since.read()
  }

  /** The same for files without Maven names, which releases before 0.6.0 did not count. */
  otherFilesSinceMs(): Promise<Result<number | undefined, Refusal>> {
    return this.#otherFilesSince.read()
  }

  /** Notes that downloads are counted from `timeMs` on, unless they were before. */
  async begin(timeMs: number): Promise<Result<number | undefined, Refusal>> {
    const unlessKnown = (known: number | undefined) => (known === undefined ? timeMs : undefined)
    const begun = await this.#otherFilesSince.update(unlessKnown)
    return begun.ok ? this.#since.update(unlessKnown) : begun
  }

  async of(key: VersionKey): Promise<Result<Downloads | undefined, Refusal>> {
    const found = await this.#space.get(bucketOf(key.artifactDirectory), sortKeyOf(key))
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && decode(found.value.value))
  }

  /** The versions of an artifact in all repositories, or only one version. */
  async *ofArtifact(artifactDirectory: string, only?: string): Stream<Counted> {
    const prefix = only === undefined ? `${artifactDirectory}:` : `${artifactDirectory}:${only}:`
    for await (const page of pagesIn(this.#space, bucketOf(artifactDirectory), prefix)) {
      if (!page.ok) return yield page
      for (const { sortKey, value } of page.value) yield ok(countedOf(sortKey, value))
    }
  }

  /** Reads the counts of all versions and the repositories' totals, page by page. */
  async *all(): Stream<readonly Counted[]> {
    for (let bucket = 0; bucket < BUCKETS; bucket++) {
      for await (const page of pagesIn(this.#space, String(bucket), '')) {
        if (!page.ok) return yield page
        yield ok(page.value.map(({ sortKey, value }) => countedOf(sortKey, value)))
      }
    }
  }

  /** Adds to the counts, and resolves with what has yet to be added. */
  async add(added: readonly Counted[]): Promise<readonly Counted[]> {
    const failed: Counted[] = []
    for (const [bucket, all] of Map.groupBy(added, ({ artifactDirectory }) =>
      bucketOf(artifactDirectory),
    )) {
      for (let at = 0; at < all.length; at += OPERATIONS_MAX) {
        const batch = all.slice(at, at + OPERATIONS_MAX)
        // After one failure the others would wait as long for the same answer.
        failed.push(...(failed.length > 0 ? batch : await this.#addBatch(bucket, batch)))
      }
    }
    return failed
  }

  async #addBatch(bucket: string, batch: readonly Counted[]): Promise<readonly Counted[]> {
    return retryOnConflict(batch, async () => {
      const written = await this.#write(bucket, batch)
      if (written.ok) return []
      if (written.error.kind === 'outcome-unknown') return batch.map(withTimesOnly)
      return written.error.kind === 'conflict' ? 'conflict' : batch
    })
  }

  async #write(bucket: string, batch: readonly Counted[]): Promise<Result<unknown, WriteError>> {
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

/** Times can be added twice, and a clean-up must not miss them. */
function withTimesOnly(added: Counted): Counted {
  const { lastMs, users } = added.counts
  return { ...added, counts: { ...NO_DOWNLOADS, lastMs, users } }
}

function bucketOf(artifactDirectory: string): string {
  return String(crc32(utf8(artifactDirectory)) % BUCKETS)
}

/** No path and no repository's name has a colon. */
export function sortKeyOf({ repository, artifactDirectory, version }: VersionKey): string {
  return `${artifactDirectory}:${version}:${repository}`
}

function countedOf(sortKey: string, value: Uint8Array): Counted {
  const [artifactDirectory = '', version = '', repository = ''] = sortKey.split(':')
  return { repository, artifactDirectory, version, counts: decode(value) }
}

function decode(bytes: Uint8Array): Downloads {
  return JSON.parse(text(bytes)) as Downloads
}
