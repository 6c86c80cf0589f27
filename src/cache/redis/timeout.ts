import type { Span } from '../engine.ts'
import { decimalIn, INT64_LIMIT } from './protocol/number.ts'

/**
 * Parses a blocking command's timeout from seconds into milliseconds, where 0 means no timeout.
 * Returns an error message if the argument is invalid.
 */
export function timeoutIn(span: Span): number | string {
  const seconds = decimalIn(span)
  if (seconds === undefined || !Number.isFinite(seconds) || seconds * 1_000 >= INT64_LIMIT) {
    return 'ERR timeout is not a float or out of range'
  }
  if (seconds < 0) return 'ERR timeout is negative'
  return Math.ceil(seconds * 1_000)
}
