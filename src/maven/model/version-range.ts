import { compareVersions } from './version.ts'

/** Whether a version is within. */
export type VersionRange = (version: string) => boolean

/**
 * One interval of a range and the comma before the next: `[1.0,2.0)`, `(,1.0]`, `[1.5]`, `[1.2.*]`.
 */
const INTERVAL = /([[(])([^[\](),]*)(?:(,)([^[\](),]*))?([\])])(,\s*(?=.)|$)/y

/**
 * Reads a range as Maven does (maven-resolver's GenericVersionScheme); undefined when it is none.
 */
export function parseVersionRange(text: string): VersionRange | undefined {
  const intervals: VersionRange[] = []
  INTERVAL.lastIndex = 0
  for (let at = 0; at < text.length; at = INTERVAL.lastIndex) {
    const matched = INTERVAL.exec(text)
    if (matched === null) return undefined
    const [, opening, low = '', comma, high = '', closing] = matched
    const interval =
      comma === undefined
        ? single(`${opening}${closing}`, low.trim())
        : between(low.trim(), high.trim(), { above: opening === '(', below: closing === ')' })
    if (interval === undefined) return undefined
    intervals.push(interval)
  }
  if (intervals.length === 0) return undefined
  return (version) => intervals.some((isWithin) => isWithin(version))
}

function single(brackets: string, version: string): VersionRange | undefined {
  if (brackets !== '[]' || version === '') return undefined
  const [, stem] = /^(.*)\*$/.exec(version) ?? []
  if (stem === undefined) return (other) => compareVersions(other, version) === 0
  return between(`${stem}min`, `${stem}max`, { above: false, below: false })
}

/** An empty end is unbounded; `above` and `below` exclude the ends. */
function between(
  low: string,
  high: string,
  { above, below }: { readonly above: boolean; readonly below: boolean },
): VersionRange | undefined {
  if (low !== '' && high !== '' && compareVersions(low, high) > 0) return undefined
  return (version) => {
    const fromLow = low === '' ? 1 : compareVersions(version, low)
    const fromHigh = high === '' ? -1 : compareVersions(version, high)
    return (above ? fromLow > 0 : fromLow >= 0) && (below ? fromHigh < 0 : fromHigh <= 0)
  }
}
