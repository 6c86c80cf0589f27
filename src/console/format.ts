/** Number and time formatting for all console pages. */
import { DAY_MS, roughDuration } from '../base/duration.ts'
import { formatUtcSecond } from '../base/timestamp.ts'

export { showDuration } from '../base/duration.ts'
export { showBytes, showPercent } from '../base/quantity.ts'
export { showCount, showNumber } from '../base/text.ts'

/** Units for distant times, which the command line shows as dates. */
const CALENDAR_UNITS = [
  { name: 'years', ms: 365 * DAY_MS },
  { name: 'months', ms: 30 * DAY_MS },
]

/** Threshold for showing "just now". It hides clock skew between the browser and the node. */
const JUST_NOW_MS = 10_000

/** Formats a time relative to `nowMs`, such as `5 min ago` or `in 3 d`. */
export function showRelativeTime(timeMs: number, nowMs: number): string {
  const distanceMs = Math.abs(nowMs - timeMs)
  if (distanceMs < JUST_NOW_MS) return 'just now'
  const unit = CALENDAR_UNITS.find((each) => distanceMs >= 2 * each.ms)
  const distance = unit
    ? `${Math.round(distanceMs / unit.ms)} ${unit.name}`
    : roughDuration(distanceMs)
  return timeMs < nowMs ? `${distance} ago` : `in ${distance}`
}

/** Formats a time in the browser's time zone, such as `2026-03-01 14:05:09`. */
export function showDateTime(timeMs: number): string {
  const offsetMs = new Date(timeMs).getTimezoneOffset() * 60_000
  return formatUtcSecond(timeMs - offsetMs)
}
