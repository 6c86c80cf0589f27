import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../../base/quantity.ts'
import { parseTimestamp } from '../../base/timestamp.ts'

/**
 * Parses an age (`7d`), a date (`2026-12-01`) or a date and time (`2026-12-01 14:30`, as printed in
 * tables) into epoch milliseconds. The default time zone is UTC.
 */
export function parseTime(text: string): number {
  const ageMs = parseDuration(text)
  if (ageMs !== undefined) return Math.max(0, Date.now() - ageMs)
  const [, date, time = '00:00', zone = 'Z'] = DATE_TIME.exec(text) ?? []
  if (date !== undefined) {
    const timeMs = parseTimestamp(`${date}T${time}${zone}`)
    if (timeMs >= 0) return timeMs
  }
  throw new InvalidArgumentError('Use a value such as 30m, 7d, 2026-12-01 or 2026-12-01T14:30.')
}

const DATE_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d[\d:.]*)(Z|[+-]\d\d:\d\d)?)?$/
