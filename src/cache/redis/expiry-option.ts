import { ownValue } from '../../base/own-value.ts'
import type { Span } from '../engine.ts'
import { NO_INTEGER, SYNTAX } from './errors.ts'
import { INT64_LIMIT, parseInteger } from './protocol/number.ts'

/**
 * Parses an expiry option such as `PX 500`. Returns the absolute time in milliseconds, or an error
 * that names the command.
 */
export function parseExpiry(
  option: string,
  value: Span,
  nowMs: number,
  commandName: string,
): number | string {
  const unit = ownValue(UNITS, option)
  if (unit === undefined) return SYNTAX
  const amount = parseInteger(value)
  if (amount === undefined) return NO_INTEGER
  const sinceMs = unit.isAbsolute ? 0 : nowMs
  const timeMs = sinceMs + Number(amount) * unit.ms
  if (amount <= 0 || timeMs >= INT64_LIMIT) {
    return `ERR invalid expire time in '${commandName}' command`
  }
  return timeMs
}

const UNITS: Readonly<Record<string, { readonly ms: number; readonly isAbsolute: boolean }>> = {
  ex: { ms: 1_000, isAbsolute: false },
  px: { ms: 1, isAbsolute: false },
  exat: { ms: 1_000, isAbsolute: true },
  pxat: { ms: 1, isAbsolute: true },
}
