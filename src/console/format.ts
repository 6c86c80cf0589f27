/** Number and time formatting for all console pages. */
import { showNumber } from '../base/text.ts'
import { formatUtcSecond } from '../base/timestamp.ts'

export { showBytes } from '../base/quantity.ts'
export { showCount, showNumber } from '../base/text.ts'

const UNITS = [
  { name: 'years', ms: 365 * 86_400_000 },
  { name: 'months', ms: 30 * 86_400_000 },
  { name: 'days', ms: 86_400_000 },
  { name: 'h', ms: 3_600_000 },
  { name: 'min', ms: 60_000 },
  { name: 's', ms: 1_000 },
]

/** Duration from which milliseconds are shown without decimals. */
const WHOLE_MS_MIN = 10

/** Formats a duration in the largest unit that fits at least twice: `90 s`, `5 min`, `3 days`. */
export function showDuration(ms: number): string {
  const unit = UNITS.find((each) => ms >= 2 * each.ms)
  if (unit !== undefined) return `${Math.round(ms / unit.ms)} ${unit.name}`
  if (ms >= WHOLE_MS_MIN) return `${showNumber(Math.round(ms))} ms`
  return `${showNumber(Math.max(0, ms))} ms`
}

/** Threshold for showing "just now". It hides clock skew between the browser and the node. */
const JUST_NOW_MS = 10_000

/** Formats a time relative to `nowMs`, such as `5 min ago` or `in 3 days`. */
export function showRelativeTime(timeMs: number, nowMs: number): string {
  const distanceMs = Math.abs(nowMs - timeMs)
  if (distanceMs < JUST_NOW_MS) return 'just now'
  return timeMs < nowMs ? `${showDuration(distanceMs)} ago` : `in ${showDuration(distanceMs)}`
}

/** Formats a time in the browser's time zone, such as `2026-03-01 14:05:09`. */
export function showDateTime(timeMs: number): string {
  const offsetMs = new Date(timeMs).getTimezoneOffset() * 60_000
  return formatUtcSecond(timeMs - offsetMs)
}
