import { firstWhere } from '../../base/binary-search.ts'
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
    const at = firstWhere(ascending, (version) => !isLowEnough(version)) - 1
    if (at > highest && isHighEnough(ascending[at] as string)) highest = at
  }
  return ascending[highest]
}
