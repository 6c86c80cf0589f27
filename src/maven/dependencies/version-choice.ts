import { isSnapshot, sortVersions } from '../model/version.ts'
import { type Interval, parseIntervals } from '../model/version-range.ts'
import { rangeOf } from './needs.ts'

/** The versions of an artifact, sorted once so that ranges can be resolved by binary search. */
export class VersionChoice {
  readonly #all: readonly string[]
  readonly #releases: readonly string[]

  constructor(versions: Iterable<string>) {
    this.#all = sortVersions(versions)
    this.#releases = this.#all.filter((version) => !isSnapshot(version))
  }

  get size(): number {
    return this.#all.length
  }

  /**
   * Returns the versions that builds may get for a version or range: the highest match, and the
   * highest matching release for builds without SNAPSHOTs.
   */
  chosenFor(wanted: string): readonly string[] {
    const intervals = parseIntervals(wanted)
    const isWithin = rangeOf(wanted) ?? ((version: string) => version === wanted)
    const chosen = [this.#all, this.#releases].map((ascending) =>
      intervals === undefined ? ascending.findLast(isWithin) : highestIn(intervals, ascending),
    )
    return [...new Set(chosen)].filter((version) => version !== undefined)
  }
}

function highestIn(intervals: readonly Interval[], ascending: readonly string[]) {
  let highest = -1
  for (const { isHighEnough, isLowEnough } of intervals) {
    const at = countWhile(ascending, isLowEnough) - 1
    if (at > highest && isHighEnough(ascending[at] as string)) highest = at
  }
  return ascending[highest]
}

/**
 * Counts the versions that satisfy `predicate`, by binary search. They must all be at the start of
 * the list.
 */
function countWhile(versions: readonly string[], predicate: (version: string) => boolean): number {
  let [low, high] = [0, versions.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (predicate(versions[middle] as string)) low = middle + 1
    else high = middle
  }
  return low
}
