/** How much each artifact is used, by which a search orders equally good matches. */
import { RECENT_DAYS } from '../../api-types/contents-text.ts'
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

/** Returns a higher number for an artifact that builds use more, and 0 for an unused one. */
export type UseOf = (artifact: ArtifactKey) => number

/**
 * The scores are kept this long for each record that was read for them: 20 seconds for a thousand
 * versions, and half an hour for 100,000. Reading a record takes about a thousandth of that.
 */
const KEPT_MS_PER_RECORD = 20

/** A search waits no longer for new scores. It then uses the previous scores. */
const WAIT_MS = 250

/** Builds read many POMs that they do not use, such as parents and the losers of conflicts. */
const POM_WEIGHT = 0.01

const DAY_MS = 24 * 60 * 60_000

/** Sums up the recent downloads when somebody searches. */
export class Popularity {
  readonly #parts: PopularityParts
  #scores: ReadonlyMap<string, number> = new Map()
  #keptUntilMs = 0
  #reading: Promise<void> | undefined

  constructor(parts: PopularityParts) {
    this.#parts = parts
  }

  async current(): Promise<UseOf> {
    const { store, sleep } = this.#parts
    if (this.#reading === undefined && store.nowMs() >= this.#keptUntilMs) {
      this.#reading = this.#read().finally(() => {
        this.#reading = undefined
      })
      await Promise.race([this.#reading, sleep(WAIT_MS)])
    }
    const scores = this.#scores
    return (artifact) => scores.get(keyOf(artifact)) ?? 0
  }

  /** Keeps the previous scores if the counts cannot be read, since they only affect the order. */
  async #read(): Promise<void> {
    const { store, downloads, pace } = this.#parts
    const firstDay = dayOf(store.nowMs() - RECENT_DAYS * DAY_MS)
    const scores = new Map<string, number>()
    let records = 0
    for await (const page of downloads.all()) {
      if (!page.ok) return
      for (const version of page.value) {
        const score = scoreOf(version.counts, firstDay)
        if (score > 0) scores.set(keyOf(version), (scores.get(keyOf(version)) ?? 0) + score)
      }
      records += page.value.length
      await pace.pause()
    }
    this.#scores = scores
    this.#keptUntilMs = store.nowMs() + records * KEPT_MS_PER_RECORD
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
