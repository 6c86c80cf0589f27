/** Gradle's order of versions and its ranges, which differ from Maven's. */
import { compareText } from '../../../base/text.ts'
import type { VersionRange } from '../../model/version-range.ts'
import { rangeOf } from '../needs.ts'

/** The order of a version's words. All others take the place of the empty string. */
const WORDS = ['dev', '', 'rc', 'snapshot', 'final', 'ga', 'release', 'sp']

/** An interval. A bracket that faces outwards excludes its bound, like a parenthesis. */
const INTERVAL = /^([[\](])([^[\](),]*),([^[\](),]*)([[\])])$/

export function compareGradleVersions(left: string, right: string): number {
  const [a = [], b = []] = [left, right].map((version) => version.match(/\d+|[^\d._+-]+/g) ?? [])
  for (let at = 0; at < Math.max(a.length, b.length); at++) {
    const [x = '', y = ''] = [a[at], b[at]]
    const rank = rankOf(x)
    const order = rank - rankOf(y) || (WORDS[rank] === '' ? compareText(x, y) : 0)
    if (order !== 0) return order
  }
  return 0
}

/** Ranks words below the end of a version, and numbers above it. */
function rankOf(part: string): number {
  if (part === '') return WORDS.length
  if (/^\d/.test(part)) return WORDS.length + 1 + Number(part)
  const word = part.toLowerCase()
  return WORDS.indexOf(WORDS.includes(word) ? word : '')
}

/** Parses a dynamic version. An excluded upper bound also excludes all that begins with it. */
export function gradleRangeOf(text: string): VersionRange | undefined {
  const [, opening, low = '', high = '', closing] = INTERVAL.exec(text.replaceAll(' ', '')) ?? []
  if (opening === undefined) return rangeOf(text)
  return (version) => {
    const fromLow = low === '' ? 1 : compareGradleVersions(version, low)
    if (fromLow < 0 || (fromLow === 0 && opening !== '[')) return false
    if (high === '') return true
    const fromHigh = compareGradleVersions(version, high)
    return closing === ']' ? fromHigh <= 0 : fromHigh < 0 && !version.startsWith(high)
  }
}

/** Returns the highest version that none of the versions and ranges in `rejects` matches. */
export function highestForGradle(versions: readonly string[], rejects: readonly string[] = []) {
  const isRejected = (version: string) =>
    rejects.some((it) => gradleRangeOf(it)?.(version) ?? it === version)
  return versions.toSorted(compareGradleVersions).findLast((it) => !isRejected(it))
}
