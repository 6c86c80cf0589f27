import { expect, test } from 'vitest'
import { formatUtcDate, formatUtcMinute, formatUtcSecond } from '../../src/base/timestamp.ts'
import { parseTime } from '../../src/cli/input/time-flag.ts'
import { checkPolicy } from '../../src/files/protocol/form.ts'
import { parseLifecycle } from '../../src/files/protocol/lifecycle.ts'
import { parseXml } from '../../src/files/protocol/xml.ts'

function lifecycleOf(time: string) {
  const rule = `<Status>Enabled</Status><Filter/><Expiration><Date>${time}</Date></Expiration>`
  return parseLifecycle(parseXml(Buffer.from(`<Rules><Rule>${rule}</Rule></Rules>`), 'Rules').value)
}

function policyOf(expiration: string) {
  const policy = btoa(JSON.stringify({ expiration, conditions: [] }))
  return checkPolicy(new Map([['policy', policy]]), 0)
}

test.each(['2026-02-29', '2026-02-30', '2026-04-31', '2026-13-01'])('%s is rejected', (date) => {
  expect(() => parseTime(date)).toThrow('Use a value such as')
  expect(lifecycleOf(`${date}T00:00:00Z`).ok).toBe(false)
  expect(policyOf(`${date}T00:00:00Z`).ok).toBe(false)
})

test('a leap day is accepted, also if its time is on another day in UTC', () => {
  expect(parseTime('2028-02-29 23:30-02:00')).toBe(Date.UTC(2028, 2, 1, 1, 30))
  expect(lifecycleOf('2028-02-29T00:00:00Z').ok).toBe(true)
  expect(policyOf('2028-02-29T00:00:00Z').ok).toBe(true)
})

test('a time is cut to its day, minute or second in UTC, and never rounded up', () => {
  const timeMs = Date.parse('2024-02-01T01:59:59.999+02:00')
  expect(formatUtcDate(timeMs)).toBe('2024-01-31')
  expect(formatUtcMinute(timeMs)).toBe('2024-01-31 23:59')
  expect(formatUtcSecond(timeMs)).toBe('2024-01-31 23:59:59')
})
