/** Parsers for durations and sizes with units. */

/** @import { Duration } from './index-types.js' */

/**
 * Converts a duration such as `'5m'`, or a number of milliseconds, to milliseconds. Returns
 * undefined unless it is valid and positive.
 * @param {Duration | undefined} duration
 */
export function msOf(duration) {
  if (typeof duration === 'number') return duration > 0 ? Math.ceil(duration) : undefined
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)\s*(ms|min|[smhdwy])$/i.exec(`${duration}`) ?? []
  const unitMs = UNITS_MS[unit.toLowerCase()]
  if (unitMs === undefined) return undefined
  const ms = Math.ceil(Number(digits) * unitMs)
  return ms > 0 ? ms : undefined
}

/**
 * Converts a size such as `'1MB'` (1,024 KB), or a number of bytes, to bytes. Returns undefined
 * unless it is valid and positive.
 * @param {number | string | undefined} size
 */
export function bytesOf(size) {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)\s*([kmgt]?)i?b?$/i.exec(`${size}`) ?? []
  if (digits === undefined) return undefined
  const exponent = ['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase())
  const bytes = Math.round(Number(digits) * 1_024 ** exponent)
  return bytes > 0 ? bytes : undefined
}

/** @type {Record<string, number>} */
const UNITS_MS = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 7 * 86_400_000,
  y: 365 * 86_400_000,
}
