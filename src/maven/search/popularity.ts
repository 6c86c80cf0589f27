/** Sums up the recent downloads of each artifact, for the order of search results and for Home. */
import { RECENT_DAYS } from '../../api-types/contents-text.ts'
import { DAY_MS } from '../../base/duration.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { Pace } from '../../base/pace.ts'
import { ok, type Result } from '../../base/result.ts'
import { formatUtcDate } from '../../base/timestamp.ts'
import type { Refusal } from '../model/refusal.ts'
import type { DownloadStore } from '../policy/usage/download-store.ts'
import type { Downloads } from '../policy/usage/downloads.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

export type PopularityParts = {
  readonly store: ArtifactStore
  readonly downloads: DownloadStore
  readonly jobs: Jobs
  readonly pace: Pace
  readonly sleep: (ms: number) => Promise<void>
}

/** Returns an artifact's score, which grows with its use by builds and is 0 if it is unused. */
export type PopularityScore = (artifact: ArtifactKey) => number

/** The use of all versions of an artifact in one repository. */
export type ArtifactUse = ArtifactKey & {
  score: number
  /** File downloads on each of the scan's `days`. Absent if there were none. */
  daily?: number[]
}

export type DownloadScan = {
  readonly timeMs: number
  /** UTC dates, oldest first. */
  readonly days: readonly string[]
  readonly artifacts: ReadonlyMap<string, Readonly<ArtifactUse>>
}

const CHART_DAYS = 30

/** Interval of the check for new downloads, which reads one record for each repository. */
const CHECK_INTERVAL_MS = 60_000

/** Keeps the first scan out of the node's start. */
const FIRST_CHECK_MS = 2_000

/**
 * Cache lifetime of the scores per record that was read: 20 seconds for a thousand versions, and
 * half an hour for 100,000. Reading the records takes about a thousandth of that time.
 */
const TTL_MS_PER_RECORD = 20

/** Maximum time that a search waits for new scores before it uses the previous scores. */
const WAIT_MS = 250

/**
 * Weight of a POM download. Builds read many POMs whose artifacts they do not use, such as parents
 * and versions that lose a conflict.
 */
const POM_WEIGHT = 0.01

/** Scans the download counts when they have changed, and caches the sums. */
export class Popularity {
  readonly #parts: PopularityParts
  #scan: DownloadScan | undefined
  /** The date and the repositories' totals at the start of the job's last scan. */
  #scannedState = ''
  #expiresMs = 0
  #scanning: Promise<Result<void, Refusal>> | undefined

  constructor(parts: PopularityParts) {
    this.#parts = parts
  }

  /** The last finished scan, if there is one. */
  get lastScan(): DownloadScan | undefined {
    return this.#scan
  }

  open(): void {
    const run = (signal: AbortSignal) => this.#scanIfChanged(signal)
    const job = { name: 'popularity', intervalMs: CHECK_INTERVAL_MS, run }
    this.#parts.jobs.start(job, FIRST_CHECK_MS)
  }

  /** Returns the scores. After an error they are the old ones, since they only affect the order. */
  async current(): Promise<PopularityScore> {
    if (this.#isDue()) await Promise.race([this.#startScan(), this.#parts.sleep(WAIT_MS)])
    const artifacts = this.#scan?.artifacts
    return (artifact) => artifacts?.get(keyOf(artifact))?.score ?? 0
  }

  #isDue(): boolean {
    return this.#scanning === undefined && this.#parts.store.nowMs() >= this.#expiresMs
  }

  async #scanIfChanged(signal: AbortSignal): Promise<Result<void, Refusal>> {
    const { store, downloads } = this.#parts
    let state = formatUtcDate(store.nowMs())
    for await (const total of downloads.ofArtifact('')) {
      if (!total.ok) return total
      state += ` ${total.value.counts.downloads}`
    }
    if (state === this.#scannedState || !this.#isDue()) return ok(undefined)
    const scanned = await this.#startScan(signal)
    if (scanned.ok) this.#scannedState = state
    return scanned
  }

  #startScan(signal?: AbortSignal): Promise<Result<void, Refusal>> {
    this.#scanning = this.#readAll(signal).finally(() => {
      this.#scanning = undefined
    })
    return this.#scanning
  }

  async #readAll(signal: AbortSignal | undefined): Promise<Result<void, Refusal>> {
    const { store, downloads, pace } = this.#parts
    const timeMs = store.nowMs()
    const firstDay = formatUtcDate(timeMs - RECENT_DAYS * DAY_MS)
    const days = Array.from({ length: CHART_DAYS }, (_, age) =>
      formatUtcDate(timeMs - age * DAY_MS),
    ).reverse()
    const artifacts = new Map<string, ArtifactUse>()
    let recordCount = 0
    for await (const page of downloads.all()) {
      if (!page.ok) return page
      for (const { repository, artifactDirectory, counts } of page.value) {
        const score = scoreOf(counts, firstDay)
        const isRepositoryTotal = artifactDirectory === ''
        if (score === 0 || isRepositoryTotal) continue
        const key = keyOf({ repository, artifactDirectory })
        const use = artifacts.get(key) ?? { repository, artifactDirectory, score: 0 }
        artifacts.set(key, use)
        use.score += score
        const daily = days.map((day, at) => (use.daily?.[at] ?? 0) + (counts.days[day]?.[0] ?? 0))
        if (daily.some((count) => count > 0)) use.daily = daily
      }
      recordCount += page.value.length
      await pace.pause()
      signal?.throwIfAborted()
    }
    this.#scan = { timeMs, days, artifacts }
    this.#expiresMs = store.nowMs() + recordCount * TTL_MS_PER_RECORD
    return ok(undefined)
  }
}

function scoreOf({ days }: Downloads, firstDay: string): number {
  return Object.entries(days)
    .filter(([day]) => day >= firstDay)
    .reduce((sum, [, [files, poms]]) => sum + files + poms * POM_WEIGHT, 0)
}

function keyOf({ repository, artifactDirectory }: ArtifactKey): string {
  return `${repository}:${artifactDirectory}`
}
