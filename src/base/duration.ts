import { showNumber } from './text.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS

const UNITS = [
  { name: 'd', seconds: 86_400 },
  { name: 'h', seconds: 3_600 },
  { name: 'min', seconds: 60 },
]

/** Formats a duration in the largest unit that fits at least twice: `90 s`, `47 h`, `3 d`. */
export function roughDuration(durationMs: number): string {
  const seconds = Math.max(0, Math.round(durationMs / 1_000))
  const unit = UNITS.find((candidate) => seconds >= 2 * candidate.seconds)
  if (unit === undefined) return `${seconds} s`
  return `${Math.floor(seconds / unit.seconds)} ${unit.name}`
}

/** Duration from which milliseconds are shown without decimals. */
const WHOLE_MS_MIN = 10

/** Formats a duration like `roughDuration`, but one below two seconds in milliseconds. */
export function showDuration(durationMs: number): string {
  if (durationMs >= 2_000) return roughDuration(durationMs)
  const shownMs = durationMs >= WHOLE_MS_MIN ? Math.round(durationMs) : Math.max(0, durationMs)
  return `${showNumber(shownMs)} ms`
}
