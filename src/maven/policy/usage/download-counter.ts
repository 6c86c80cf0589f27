import type { Clock } from '../../../base/clock.ts'
import { Mutex } from '../../../base/mutex.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import type { ArtifactPath, LayoutPath } from '../../model/layout.ts'
import { versionOfFile, withCoordinates } from '../../model/version-membership.ts'
import { type PartitionKey, parsePartitionKey, partitionKeyOf } from '../../store/partition-key.ts'
import type { CountGaps } from './count-gaps.ts'
import {
  type DownloadStore,
  sortKeyOf,
  type VersionCounts,
  type VersionKey,
} from './download-store.ts'
import { type Downloads, mergeDownloads, NO_DOWNLOADS, USERS_MAX } from './downloads.ts'

/** The requests for one version since the last flush. */
type Tally = {
  downloads: number
  pomDownloads: number
  lastMs: number
  readonly users: Map<string, number>
}

/**
 * Limit on buffered versions, at about 500 bytes each. Only a store outage or a crawler reaches it.
 */
const PENDING_MAX = 50_000

/**
 * Key prefix of the platform's own services. Their downloads are not counted, and do not make the
 * server count as in use.
 */
const UNCOUNTED_PREFIX = partitionKeyOf(INFRA_REPOSITORY, '')

/** Counts downloads in memory, and writes them in batches. A crash loses the unwritten counts. */
export class DownloadCounter {
  readonly #store: DownloadStore
  readonly #clock: Clock
  readonly #gaps: CountGaps
  readonly #startedMs: number
  /** Tallies by partition key and version. */
  #pending = new Map<PartitionKey, Map<string, Tally>>()
  #pendingCount = 0
  /** Counts that the last flush failed to write. */
  #unwritten: readonly VersionCounts[] = []
  /** Whether the start time of counting needs to be stored, or has been stored. */
  #startTimeState: 'unused' | 'due' | 'written' = 'unused'
  /** Time at which a download was last dropped because the buffer was full. */
  #droppedMs: number | undefined
  readonly #flushes = new Mutex()

  constructor(store: DownloadStore, clock: Clock, gaps: CountGaps) {
    this.#gaps = gaps
    this.#store = store
    this.#clock = clock
    this.#startedMs = clock.nowMs()
  }

  /**
   * Counts a request for a file. If `isDownload` is false, as for a HEAD, it only updates the last
   * use.
   */
  count(partitionKey: PartitionKey, layout: ArtifactPath, user: string, isDownload: boolean): void {
    const tally = this.#recordUse(partitionKey, layout.baseVersion, user)
    if (tally === undefined || !isDownload || layout.signatureOf !== undefined) return
    const { extension } = layout.coordinates
    if (extension === 'pom') tally.pomDownloads += 1
    else if (extension !== 'module') tally.downloads += 1
  }

  /**
   * Counts a request for a file without a Maven name against its version. If the name has no
   * coordinates, it only updates the last use.
   */
  countOther(repository: string, layout: LayoutPath, user: string, isDownload: boolean): void {
    const ownVersion = versionOfFile(layout)
    if (ownVersion === undefined) return
    const partitionKey = partitionKeyOf(repository, ownVersion.artifactDirectory)
    const artifactLayout = withCoordinates(layout)
    if (artifactLayout === undefined) this.#recordUse(partitionKey, ownVersion.version, user)
    else this.count(partitionKey, artifactLayout, user, isDownload)
  }

  /**
   * Records that the server is in use. From then on, a missing count means that a version is
   * unused.
   */
  noteUse(partitionKey: PartitionKey): void {
    if (this.#startTimeState === 'unused' && !partitionKey.startsWith(UNCOUNTED_PREFIX))
      this.#startTimeState = 'due'
  }

  /**
   * Writes the counts collected before this call, and reports whether all were written. The next
   * flush retries the rest.
   */
  flush(): Promise<boolean> {
    return this.#flushes.run(() => this.#write())
  }

  /**
   * Reports whether a version may have been requested from this server. It misses the requests that
   * other nodes have not written yet.
   */
  async mayBeUsed(key: VersionKey): Promise<boolean> {
    if (!(await this.flush())) return true
    const counts = await this.#store.of(key)
    if (!counts.ok) return true
    // An import records the last download from its source server, which has no count or user.
    const { downloads, pomDownloads, users } = counts.value ?? NO_DOWNLOADS
    return downloads + pomDownloads + users.length > 0
  }

  #recordUse(partitionKey: PartitionKey, version: string, user: string): Tally | undefined {
    const tally =
      this.#pending.get(partitionKey)?.get(version) ?? this.#newTally(partitionKey, version)
    if (tally === undefined) return undefined
    tally.lastMs = this.#clock.nowMs()
    if (tally.users.size < USERS_MAX) tally.users.set(user, tally.lastMs)
    return tally
  }

  #newTally(partitionKey: PartitionKey, version: string): Tally | undefined {
    if (partitionKey.startsWith(UNCOUNTED_PREFIX)) return undefined
    if (this.#pendingCount + this.#unwritten.length >= PENDING_MAX) {
      this.#droppedMs = this.#clock.nowMs()
      return undefined
    }
    const tally = { downloads: 0, pomDownloads: 0, lastMs: 0, users: new Map() }
    const versions = this.#pending.get(partitionKey) ?? new Map<string, Tally>()
    versions.set(version, tally)
    this.#pending.set(partitionKey, versions)
    this.#pendingCount += 1
    this.noteUse(partitionKey)
    return tally
  }

  async #write(): Promise<boolean> {
    if (this.#startTimeState === 'due') {
      const written = await this.#store.begin(this.#startedMs)
      if (written.ok) this.#startTimeState = 'written'
    }
    const merged = new Map(this.#unwritten.map((each) => [sortKeyOf(each), each]))
    const add = (added: VersionCounts) => {
      const before = merged.get(sortKeyOf(added))?.counts ?? NO_DOWNLOADS
      merged.set(sortKeyOf(added), { ...added, counts: mergeDownloads(before, added.counts) })
    }
    for (const [partitionKey, versions] of this.#pending) {
      const { repository, artifactDirectory } = parsePartitionKey(partitionKey)
      for (const [version, tally] of versions) {
        const counts = countsIn(tally)
        add({ repository, artifactDirectory, version, counts })
        const repositoryTotal = { repository, artifactDirectory: '', version: '' }
        add({ ...repositoryTotal, counts: { ...counts, users: [] } })
      }
    }
    this.#pending = new Map()
    this.#pendingCount = 0
    this.#unwritten = await this.#store.add([...merged.values()])
    const isWritten = this.#unwritten.length === 0
    await this.#gaps.report(isWritten, this.#droppedMs)
    return isWritten
  }
}

function countsIn({ downloads, pomDownloads, lastMs, users }: Tally): Downloads {
  return {
    downloads,
    pomDownloads,
    lastMs,
    days:
      downloads + pomDownloads === 0 ? {} : { [formatUtcDate(lastMs)]: [downloads, pomDownloads] },
    users: Array.from(users, ([name, lastMs]) => ({ name, lastMs })),
  }
}
