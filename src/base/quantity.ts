import { showNumber } from './text.ts'

/**
 * Parses a positive size such as `512MB`, `1.5 GB`, `2Gi` or a number of bytes. Returns undefined
 * for anything else. A KB has 1,024 bytes, as is usual for memory.
 */
export function parseBytes(text: string | number): number | undefined {
  if (typeof text === 'number') return Number.isSafeInteger(text) && text > 0 ? text : undefined
  const [, digits = '', unit = ''] = /^(\d+(?:\.\d+)?)\s*([kmgt]?)i?b?$/i.exec(text.trim()) ?? []
  if (digits === '') return undefined
  const power = ['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase())
  const bytes = Math.round(Number(digits) * 1_024 ** power)
  return bytes > 0 && Number.isSafeInteger(bytes) ? bytes : undefined
}

/** Formats a size such as `1.5 GB`. A KB has 1,024 bytes. */
export function showBytes(bytes: number): string {
  const magnitude = bytes < 1 ? 0 : Math.floor(Math.log(bytes) / Math.log(1_024))
  const power = Math.min(magnitude, BYTE_UNITS.length - 1)
  const size = bytes / 1_024 ** power
  const digits = power > 0 && size < 10 ? size.toFixed(1) : size.toFixed(0)
  return `${digits} ${BYTE_UNITS[power]}`
}

const BYTE_UNITS = ['B', 'KB', 'MB', 'GB', 'TB']

/**
 * Formats a ratio with at most one decimal, such as `75%` or `99.6%`. Only exactly 0 reads `0%`, and
 * only exactly 1 reads `100%`.
 */
export function showPercent(ratio: number): string {
  const percent = Math.round(ratio * 1_000) / 10
  if (percent === 0 && ratio > 0) return '<0.1%'
  if (percent === 100 && ratio < 1) return '>99.9%'
  return `${showNumber(percent)}%`
}

/**
 * Parses a positive duration such as `30s`, `500ms`, `2m`, `1h`, `7d`, `4w` or `1y`. A string needs
 * a unit, and a number counts as seconds. Returns milliseconds, or undefined for anything else.
 */
export function parseDuration(text: string | number): number | undefined {
  if (typeof text === 'number') return text > 0 ? Math.round(text * 1_000) : undefined
  const [, digits = '', unit = ''] =
    /^(\d+(?:\.\d+)?)\s*(ms|min|[smhdwy])$/i.exec(text.trim()) ?? []
  const factor = UNITS_MS[unit.toLowerCase()]
  if (factor === undefined) return undefined
  const ms = Math.round(Number(digits) * factor)
  return ms > 0 ? ms : undefined
}

/**
 * Rewrites `30 days` as `30d`, which `parseDuration` accepts in every release. A month has 30 days.
 * Returns any other text unchanged.
 */
export function abbreviateDuration(text: string): string {
  const [, digits, word = ''] = SPELT_DURATION.exec(text.trim()) ?? []
  if (digits === undefined) return text
  const unit = word.toLowerCase()
  return unit === 'month' ? `${Math.round(Number(digits) * 30)}d` : `${digits}${unit[0]}`
}

const SPELT_DURATION = /^(\d+(?:\.\d+)?)\s*(second|minute|hour|day|week|month|year)s?$/i

const UNITS_MS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 7 * 86_400_000,
  y: 365 * 86_400_000,
}
