/**
 * Parses a timestamp like `Date.parse`, but returns NaN for an ISO date that is not in the
 * calendar. `Date.parse` reads 2026-02-30 as 2 March.
 */
export function parseTimestamp(text: string): number {
  const [, date, day] = /^(\d{4}-\d\d-(\d\d))/.exec(text) ?? []
  if (date !== undefined && new Date(date).getUTCDate() !== Number(day)) return Number.NaN
  return Date.parse(text)
}

/** Formats a date in UTC, such as `2024-01-31`. */
export function formatUtcDate(timeMs: number): string {
  return formatUtcSecond(timeMs).slice(0, 'YYYY-MM-DD'.length)
}

/** Formats a time in UTC, such as `2024-01-31 14:05`. */
export function formatUtcMinute(timeMs: number): string {
  return formatUtcSecond(timeMs).slice(0, 'YYYY-MM-DD hh:mm'.length)
}

/** Formats a time in UTC, such as `2024-01-31 14:05:09`. */
export function formatUtcSecond(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 'YYYY-MM-DDThh:mm:ss'.length).replace('T', ' ')
}
