import { ownValue } from '../../base/own-value.ts'
import type { Span } from '../engine.ts'
import { NO_INTEGER, SYNTAX } from './errors.ts'
import { integerIn } from './protocol/number.ts'

/**
 * Parses an expiry option such as `PX 500`. Returns the absolute time in milliseconds, or an error
 * that names the command.
 */
export function expiryIn(
  option: string,
  value: Span,
  nowMs: number,
  commandName: string,
): number | string {
  const unit = ownValue(UNITS, option)
  if (unit === undefined) return SYNTAX
  const given = integerIn(value)
  if (given === undefined) return NO_INTEGER
  const timeMs = Number(given) * unit.ms + (unit.isAbsolute ? 0 : nowMs)
  const isValid = given > 0 && timeMs < 2 ** 63
  return isValid ? timeMs : `ERR invalid expire time in '${commandName}' command`
}

const UNITS: Readonly<Record<string, { readonly ms: number; readonly isAbsolute: boolean }>> = {
  ex: { ms: 1_000, isAbsolute: false },
  px: { ms: 1, isAbsolute: false },
  exat: { ms: 1_000, isAbsolute: true },
  pxat: { ms: 1, isAbsolute: true },
}
