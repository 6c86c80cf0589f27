import type { Origin } from './record.ts'

/** The time at which a file was stored here, and the upstream's `Last-Modified` header. */
export type FileTimes = { readonly timeMs: number; readonly lastModified?: string | undefined }

export function timesOf({
  timeMs,
  origin,
}: {
  readonly timeMs: number
  readonly origin?: Pick<Origin, 'lastModified'>
}): FileTimes {
  return { timeMs, lastModified: origin?.lastModified }
}

/**
 * Returns the upstream's `Last-Modified` time. Falls back to the time at which the file was stored
 * if the header is missing, invalid or later than that.
 */
export function publishedMs({ timeMs, lastModified }: FileTimes): number {
  if (lastModified === undefined) return timeMs
  const modifiedMs = Date.parse(lastModified) || timeMs
  return Math.min(timeMs, modifiedMs)
}
