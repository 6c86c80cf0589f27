/** Formats a time in UTC, such as `2024-01-31 14:05`. */
export function showTime(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(0, 'YYYY-MM-DDThh:mm'.length).replace('T', ' ')
}
