import type { Span } from '../engine.ts'
import { INT64_LIMIT, parseDecimal } from './protocol/number.ts'

/**
 * Parses a blocking command's timeout from seconds into milliseconds, where 0 means no timeout.
 * Returns an error message if the argument is invalid.
 */
export function parseTimeoutMs(span: Span): number | string {
  const seconds = parseDecimal(span)
  if (seconds === undefined || !Number.isFinite(seconds) || seconds * 1_000 >= INT64_LIMIT) {
    return 'ERR timeout is not a float or out of range'
  }
  if (seconds < 0) return 'ERR timeout is negative'
  return Math.ceil(seconds * 1_000)
}
