/** Scores artifacts by their downloads. A search uses the scores to order equally good matches. */
import { RECENT_DAYS } from '../../api-types/contents-text.ts'
import { DAY_MS } from '../../base/duration.ts'
import type { Pace } from '../../base/pace.ts'
import type { DownloadStore } from '../policy/usage/download-store.ts'
import { type Downloads, dayOf } from '../policy/usage/downloads.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

export type PopularityParts = {
  readonly store: ArtifactStore
  readonly downloads: DownloadStore
  readonly pace: Pace
  readonly sleep: (ms: number) => Promise<void>
}

/** Returns an artifact's score, which grows with its use by builds and is 0 if it is unused. */
export type PopularityScore = (artifact: ArtifactKey) => number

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

/** Sums up recent downloads on demand, and caches the scores. */
export class Popularity {
  readonly #parts: PopularityParts
  #scores: ReadonlyMap<string, number> = new Map()
  #expiresMs = 0
  #recomputing: Promise<void> | undefined

  constructor(parts: PopularityParts) {
    this.#parts = parts
  }

  async current(): Promise<PopularityScore> {
    const { store, sleep } = this.#parts
    if (this.#recomputing === undefined && store.nowMs() >= this.#expiresMs) {
      this.#recomputing = this.#recompute().finally(() => {
        this.#recomputing = undefined
      })
      await Promise.race([this.#recomputing, sleep(WAIT_MS)])
    }
    const scores = this.#scores
    return (artifact) => scores.get(keyOf(artifact)) ?? 0
  }

  /**
   * Recomputes the scores. Keeps the old scores after an error, since they only affect the order.
   */
  async #recompute(): Promise<void> {
    const { store, downloads, pace } = this.#parts
    const firstDay = dayOf(store.nowMs() - RECENT_DAYS * DAY_MS)
    const scores = new Map<string, number>()
    let recordCount = 0
    for await (const page of downloads.all()) {
      if (!page.ok) return
      for (const version of page.value) {
        const score = scoreOf(version.counts, firstDay)
        const key = keyOf(version)
        if (score > 0) scores.set(key, (scores.get(key) ?? 0) + score)
      }
      recordCount += page.value.length
      await pace.pause()
    }
    this.#scores = scores
    this.#expiresMs = store.nowMs() + recordCount * TTL_MS_PER_RECORD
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
