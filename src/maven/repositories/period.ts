/** The times in the settings of repositories, which are days to years. */
import { parseDuration } from '../../base/quantity.ts'

const DAY_MS = 86_400_000

const DAYS: Readonly<Record<string, number>> = { w: 7, y: 365 }

/** As `parseDuration`, and also weeks and years: `4w`, `1y`. */
export function parsePeriod(text: string): number | undefined {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)\s*([wy])$/i.exec(text.trim()) ?? []
  const days = DAYS[unit.toLowerCase()]
  if (days === undefined) return parseDuration(text)
  return Math.round(Number(digits) * days * DAY_MS) || undefined
}

/** A sentence for a time in `m`, which people write for months. */
export function warnOfMinutes(setting: string, text: string | undefined): string | undefined {
  const [, digits] = /^(\d+(?:\.\d+)?)\s*m$/i.exec(text?.trim() ?? '') ?? []
  if (digits === undefined) return undefined
  const days = Math.round(Number(digits) * 30)
  return `${setting} ${text} means minutes. For months write ${days}d, for minutes ${digits}min.`
}
