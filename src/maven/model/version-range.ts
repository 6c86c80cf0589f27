import { compareVersions } from './version.ts'

/** Reports whether a version is in the range. */
export type VersionRange = (version: string) => boolean

/** One interval of a range with its trailing comma: `[1.0,2.0)`, `(,1.0]`, `[1.5]` or `[1.2.*]`. */
const INTERVAL = /([[(])([^[\](),]*)(?:(,)([^[\](),]*))?([\])])(,\s*(?=.)|$)/y

/** One interval of a range, as a predicate for each bound. A version in it satisfies both. */
export type Interval = {
  readonly isHighEnough: (version: string) => boolean
  readonly isLowEnough: (version: string) => boolean
}

/**
 * Parses a range like maven-resolver's `GenericVersionScheme`. Returns undefined if `text` is not a
 * range.
 */
export function parseVersionRange(text: string): VersionRange | undefined {
  const intervals = parseIntervals(text)
  if (intervals === undefined) return undefined
  return (version) =>
    intervals.some((each) => each.isHighEnough(version) && each.isLowEnough(version))
}

/** Returns the intervals of a range, or undefined if `text` is not a range. */
export function parseIntervals(text: string): readonly Interval[] | undefined {
  const intervals: Interval[] = []
  // The pattern is sticky, so each match begins where the previous match ended.
  INTERVAL.lastIndex = 0
  while (INTERVAL.lastIndex < text.length) {
    const matched = INTERVAL.exec(text)
    if (matched === null) return undefined
    const [, opening, low = '', comma, high = '', closing] = matched
    const interval =
      comma === undefined
        ? singleVersionInterval(`${opening}${closing}`, low.trim())
        : intervalBetween(low.trim(), high.trim(), {
            excludesLow: opening === '(',
            excludesHigh: closing === ')',
          })
    if (interval === undefined) return undefined
    intervals.push(interval)
  }
  return intervals.length === 0 ? undefined : intervals
}

function singleVersionInterval(brackets: string, version: string): Interval | undefined {
  if (brackets !== '[]' || version === '') return undefined
  // `[1.2.*]` means `[1.2.min,1.2.max]`.
  const [, stem] = /^(.*)\*$/.exec(version) ?? []
  const [low, high] = stem === undefined ? [version, version] : [`${stem}min`, `${stem}max`]
  return intervalBetween(low, high, { excludesLow: false, excludesHigh: false })
}

/** Creates an interval. An empty bound is unlimited. Returns undefined if `low` exceeds `high`. */
function intervalBetween(
  low: string,
  high: string,
  { excludesLow, excludesHigh }: { readonly excludesLow: boolean; readonly excludesHigh: boolean },
): Interval | undefined {
  if (low !== '' && high !== '' && compareVersions(low, high) > 0) return undefined
  return {
    isHighEnough(version) {
      if (low === '') return true
      const order = compareVersions(version, low)
      return excludesLow ? order > 0 : order >= 0
    },
    isLowEnough(version) {
      if (high === '') return true
      const order = compareVersions(version, high)
      return excludesHigh ? order < 0 : order <= 0
    },
  }
}
