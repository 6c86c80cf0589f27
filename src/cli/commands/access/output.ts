/** Output conventions that the access commands share. */

import { formatUtcDate } from '../../../base/timestamp.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'

/**
 * Prints a server warning to stderr, except with `--json`, where the output already contains it.
 */
export function warnUnlessJson({ json, environment }: Session, warning: string | undefined): void {
  if (warning !== undefined && !json) environment.stderr.write(`warning: ${plain(warning)}\n`)
}

/** Formats a time as a UTC date. Returns `fallback` if the time is undefined. */
export function showDay(timeMs: number | undefined, fallback: string): string {
  return timeMs === undefined ? fallback : formatUtcDate(timeMs)
}
