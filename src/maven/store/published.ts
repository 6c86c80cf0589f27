import type { Origin } from './record.ts'

/** When a file was stored here, and the `Last-Modified` of its upstream. */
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

/** The upstream's time, unless that is missing, unreadable, or later than the file was here. */
export function publishedMs({ timeMs, lastModified }: FileTimes): number {
  return lastModified === undefined ? timeMs : Math.min(timeMs, Date.parse(lastModified) || timeMs)
}
