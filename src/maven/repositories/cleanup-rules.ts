/** Pure rules that decide which versions and files a cleanup removes. */

import { parseDuration } from '../../base/quantity.ts'
import { compareVersions, isFinalRelease, isSnapshot, sortVersions } from '../model/version.ts'
import type { CleanupRules } from './repository.ts'

/** The facts about a version on which the rules decide. */
export type Candidate = FileTimes & {
  readonly version: string
  /**
   * Whether the version is the newest SNAPSHOT, the newest release, or the newest release that is
   * not a pre-release. A version that builds cannot download does not displace a version that they
   * can.
   */
  readonly isNewest: boolean
  /**
   * Whether the version is among the newest `keepVersions` of its kind (final release,
   * pre-release or SNAPSHOT), ranked as for `isNewest`.
   */
  readonly isAmongNewest: boolean
  /** The time at which the release of this SNAPSHOT was deployed, if it exists. */
  readonly releasedMs: number | undefined
}

export type FileTimes = {
  /** The time when the last file was stored. */
  readonly deployedMs: number
  /** The time of the last download, or of a later period in which download counts were lost. */
  readonly downloadedMs: number | undefined
  /** The time when download counting began. The files may have been used until then. */
  readonly countedSinceMs: number
}

export function hasRules(rules: CleanupRules): boolean {
  return hasKeepRule(rules) || hasFileRules(rules) || rules.dropReleasedSnapshots === true
}

/** Reports whether a rule or the limit on SNAPSHOT builds is set. */
export function hasCleanup(rules: CleanupRules): boolean {
  return hasRules(rules) || rules.snapshotBuildsMax !== undefined
}

export function hasKeepRule({ keepVersions, keepAge, keepUsed }: CleanupRules): boolean {
  return keepVersions !== undefined || keepAge !== undefined || keepUsed !== undefined
}

export function hasFileRules({ keepFilesAge, keepFilesUsed }: CleanupRules): boolean {
  return keepFilesAge !== undefined || keepFilesUsed !== undefined
}

/**
 * Returns why a version stays, or undefined if a rule is set and none keeps it. With
 * `dropReleasedSnapshots`, a released SNAPSHOT goes regardless of `keepVersions` and `keepAge`.
 */
export function reasonToKeep(rules: CleanupRules, candidate: Candidate, nowMs: number) {
  const { keepVersions, keepAge, keepUsed, releasedSnapshotGrace: grace } = rules
  const { version, downloadedMs, releasedMs } = candidate
  if (candidate.isNewest) return `the newest ${kindOf(version)}`
  if (rules.keepFinalReleases && isFinalRelease(version)) return 'a final release'
  if (isWithin(keepUsed, downloadedMs, nowMs)) return `downloaded within ${keepUsed}`
  if (rules.dropReleasedSnapshots && releasedMs !== undefined) {
    return isWithin(grace, releasedMs, nowMs) ? `released within ${grace}` : undefined
  }
  if (keepVersions !== undefined && candidate.isAmongNewest) {
    return `among the ${keepVersions} newest ${kindOf(version)}s`
  }
  if (!hasKeepRule(rules)) return 'no rule removes it'
  return reasonByTime(keepAge, keepUsed, candidate, nowMs)
}

/** Returns why an age limit or a limit on the time since the last use keeps something. */
export function reasonByTime(
  age: string | undefined,
  used: string | undefined,
  { deployedMs, downloadedMs, countedSinceMs }: FileTimes,
  nowMs: number,
): string | undefined {
  const recent = [age, used].find((duration) => isWithin(duration, deployedMs, nowMs))
  if (recent !== undefined) return `deployed within ${recent}`
  if (isWithin(used, downloadedMs, nowMs)) return `downloaded within ${used}`
  return isWithin(used, countedSinceMs, nowMs) ? `downloads not yet counted for ${used}` : undefined
}

function isWithin(duration: string | undefined, timeMs: number | undefined, nowMs: number) {
  if (duration === undefined || timeMs === undefined) return false
  // A duration that cannot be parsed keeps everything.
  return nowMs - timeMs < (parseDuration(duration) ?? Number.POSITIVE_INFINITY)
}

export function kindOf(version: string): 'SNAPSHOT' | 'final release' | 'pre-release' {
  if (isSnapshot(version)) return 'SNAPSHOT'
  return isFinalRelease(version) ? 'final release' : 'pre-release'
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
