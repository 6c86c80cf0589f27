import type { Span } from '../engine.ts'
import { decimalIn } from './protocol/number.ts'

/**
 * How long a request waits, from seconds as clients give them; 0 for ever. Or why these are none.
 */
export function timeoutIn(span: Span): number | string {
  const seconds = decimalIn(span)
  if (seconds === undefined || !Number.isFinite(seconds) || seconds * 1_000 >= 2 ** 63) {
    return 'ERR timeout is not a float or out of range'
  }
  return seconds < 0 ? 'ERR timeout is negative' : Math.ceil(seconds * 1_000)
}
