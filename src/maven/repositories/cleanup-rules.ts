/** Which versions a clean-up takes. Pure. */

import { parseDuration } from '../../base/quantity.ts'
import { compareVersions, sortVersions } from '../model/version.ts'
import type { CleanupRules } from './repository.ts'

/** What the rules need to know of a version. */
export type Candidate = {
  /**
   * The version is the newest release, final release or SNAPSHOT that builds can get, or newer
   * still.
   */
  readonly isNewest: boolean
  /** The same for the newest `keepVersions`. */
  readonly isAmongNewest: boolean
  /** A blueprint runs it, or its deploy is under way. */
  readonly isBusy: boolean
  /** When its last file was stored. */
  readonly deployedMs: number
  /** When it was last used, or may have been while counts were lost. */
  readonly downloadedMs: number | undefined
  /** Since when downloads are counted: it may have been used until then. */
  readonly countedSinceMs: number
  /** The version is a SNAPSHOT, and its release exists. */
  readonly isReleased: boolean
}

export function hasRules(rules: CleanupRules): boolean {
  return hasKeepRule(rules) || rules.dropReleasedSnapshots === true
}

/** A version goes when no `keep` rule keeps it. Of a released SNAPSHOT only downloads count. */
export function isRemovable(rules: CleanupRules, version: Candidate, nowMs: number): boolean {
  const { isNewest, isBusy, deployedMs, downloadedMs, countedSinceMs } = version
  const isWithin = (duration: string | undefined, timeMs: number | undefined) =>
    duration !== undefined &&
    timeMs !== undefined &&
    nowMs - timeMs < (parseDuration(duration) ?? Number.POSITIVE_INFINITY)
  if (isNewest || isBusy || isWithin(rules.keepUsed, downloadedMs)) return false
  if (rules.dropReleasedSnapshots && version.isReleased) return true
  if (rules.keepVersions !== undefined && version.isAmongNewest) return false
  if (isWithin(rules.keepAge, deployedMs)) return false
  return hasKeepRule(rules) && !isWithin(rules.keepUsed, Math.max(deployedMs, countedSinceMs))
}

function hasKeepRule({ keepVersions, keepAge, keepUsed }: CleanupRules): boolean {
  return (keepVersions ?? keepAge ?? keepUsed) !== undefined
}

/** Sorting this many at a time is as fast as sorting all. */
const UNSORTED_MAX = 1_000

/** The highest `count` of any number of versions, in memory for little more than these. */
export class NewestVersions {
  readonly #count: number
  #versions: string[] = []
  #isSorted = true

  constructor(count: number) {
    this.#count = count
  }

  get isEmpty(): boolean {
    return this.#versions.length === 0
  }

  add(version: string): void {
    this.#versions.push(version)
    this.#isSorted = false
    if (this.#versions.length > 2 * this.#count + UNSORTED_MAX) this.#sort()
  }

  /** Whether fewer than `count` of the added versions are higher than this one. */
  isInTop(count: number, version: string): boolean {
    if (!this.#isSorted) this.#sort()
    const lowest = this.#versions.at(-count)
    return lowest === undefined || compareVersions(version, lowest) >= 0
  }

  #sort(): void {
    this.#versions = sortVersions(this.#versions).slice(-this.#count)
    this.#isSorted = true
  }
}
