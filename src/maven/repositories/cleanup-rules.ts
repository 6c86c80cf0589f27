/** Pure rules that decide which versions a cleanup removes. */

import { parseDuration } from '../../base/quantity.ts'
import { compareVersions, sortVersions } from '../model/version.ts'
import type { CleanupRules } from './repository.ts'

/** The facts about a version on which the rules decide. */
export type Candidate = {
  /**
   * Whether the version is the newest SNAPSHOT, the newest release, or the newest release that is
   * not a pre-release. A version that builds cannot download does not displace a version that they
   * can.
   */
  readonly isNewest: boolean
  /**
   * Whether the version is among the newest `keepVersions` of its kind (release or SNAPSHOT),
   * ranked as for `isNewest`.
   */
  readonly isAmongNewest: boolean
  /** Whether a blueprint runs the version, or its deploy is in progress. */
  readonly isBusy: boolean
  /** The time when the version's last file was stored. */
  readonly deployedMs: number
  /** The time of the last download, or of a later period in which download counts were lost. */
  readonly downloadedMs: number | undefined
  /** The time when download counting began. The version may have been used until then. */
  readonly countedSinceMs: number
  /** Whether the version is a SNAPSHOT whose release exists. */
  readonly isReleased: boolean
}

export function hasRules(rules: CleanupRules): boolean {
  return hasKeepRule(rules) || rules.dropReleasedSnapshots === true
}

/**
 * Reports whether a version may be removed: at least one `keep` rule is set, and none keeps it.
 * With `dropReleasedSnapshots`, a released SNAPSHOT is removable regardless of `keepVersions` and
 * `keepAge`. A version with `isNewest` or `isBusy` is always kept.
 */
export function isRemovable(rules: CleanupRules, version: Candidate, nowMs: number): boolean {
  const { isNewest, isBusy, deployedMs, downloadedMs, countedSinceMs } = version
  const isWithin = (duration: string | undefined, timeMs: number | undefined) => {
    if (duration === undefined || timeMs === undefined) return false
    // A duration that cannot be parsed keeps the version.
    const durationMs = parseDuration(duration) ?? Number.POSITIVE_INFINITY
    return nowMs - timeMs < durationMs
  }
  if (isNewest || isBusy || isWithin(rules.keepUsed, downloadedMs)) return false
  if (rules.dropReleasedSnapshots && version.isReleased) return true
  if (rules.keepVersions !== undefined && version.isAmongNewest) return false
  if (isWithin(rules.keepAge, deployedMs)) return false
  const observedSinceMs = Math.max(deployedMs, countedSinceMs)
  if (isWithin(rules.keepUsed, observedSinceMs)) return false
  return hasKeepRule(rules)
}

function hasKeepRule({ keepVersions, keepAge, keepUsed }: CleanupRules): boolean {
  return keepVersions !== undefined || keepAge !== undefined || keepUsed !== undefined
}

/** Number of extra versions that are buffered between sorts. Larger batches are no faster. */
const UNSORTED_MAX = 1_000

/** Tracks the highest `count` of any number of versions, in memory proportional to `count`. */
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

  /**
   * Reports whether fewer than `count` of the added versions are higher than `version`. `count`
   * must not exceed the constructor's `count`.
   */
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
