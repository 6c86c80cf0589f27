/**
 * Caches which versions have a file with a given checksum. Each module of a build has mostly the
 * same dependencies as the one before, and each of their checksums is a scan of every bucket. For a
 * new checksum, filters rule out most buckets.
 */
import { boundedMap } from '../../base/bounded-map.ts'
import type { MapSpace, Version } from '../../base/port.ts'
import { compareWriteVersions } from '../../base/write-version.ts'
import { storeRefusal } from '../model/refusal.ts'
import { orThrow, ReadFailure } from '../store/read-failure.ts'
import { ChecksumFilter } from './checksum-filter.ts'
import { BUCKETS, checksumTerm, type Posting, scanPostings } from './index-store.ts'

/** Postings of a lookup. The same jar may be deployed in thousands of versions. */
const POSTINGS_MAX = 10_000

/** Cached postings, of about 300 bytes each. Several large applications have that many jars. */
const CACHED_POSTINGS_MAX = 4_000

/** All methods reject with `ReadFailure`. */
export class ChecksumPostings {
  readonly #space: MapSpace
  readonly #byTerm = boundedMap<string, readonly Posting[]>(CACHED_POSTINGS_MAX, (it) => it.length)
  /** The version of each bucket up to which the cache includes every write. */
  readonly #versions = new Map<string, Version>()
  /** Filters of the buckets whose writes this node can follow, which needs a replica. */
  readonly #filters = new Map<string, ChecksumFilter>()
  #changeCount = 0

  constructor(space: MapSpace) {
    this.#space = space
  }

  /** Drops the postings that any node has changed so far. */
  async catchUp(): Promise<void> {
    await Promise.all(BUCKETS.map((bucket) => this.#catchUp(bucket)))
  }

  /** Returns the postings of a SHA-1 or SHA-256, as of the latest `catchUp` or later. */
  async of(hex: string): Promise<readonly Posting[]> {
    const term = checksumTerm(hex)
    const cached = this.#byTerm.get(term)
    if (cached !== undefined) return cached
    const changeCount = this.#changeCount
    const postings: Posting[] = []
    const mayHave = await Promise.all(BUCKETS.map((it) => this.#filters.get(it)?.mayHave(term)))
    const buckets = BUCKETS.filter((_, at) => mayHave[at] !== false)
    for await (const found of scanPostings(this.#space, `${term}:`, undefined, buckets)) {
      if (postings.push(orThrow(found)) === POSTINGS_MAX) break
    }
    // The scan may have missed a change that `catchUp` has passed in the meantime.
    if (changeCount === this.#changeCount) this.#byTerm.set(term, postings)
    return postings
  }

  async #catchUp(bucket: string): Promise<void> {
    const space = this.#space
    const to = await space.version(bucket)
    if (!to.ok) throw new ReadFailure(storeRefusal(to.error))
    const from = this.#versions.get(bucket)
    if (from !== undefined && compareWriteVersions(from, to.value) >= 0) return
    const written =
      from && (await space.withoutBlocking?.(() => space.writtenBetween?.(bucket, from, to.value)))
    if (written === undefined) {
      this.#byTerm.clear()
      if (space.hasReplica?.(bucket)) this.#filters.set(bucket, new ChecksumFilter(space, bucket))
      else this.#filters.delete(bucket)
    }
    for (const sortKey of written ?? []) {
      this.#byTerm.delete(sortKey.split(':', 2).join(':'))
      this.#filters.get(bucket)?.add(sortKey)
    }
    this.#versions.set(bucket, to.value)
    this.#changeCount++
  }
}
