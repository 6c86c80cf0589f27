import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { systemJobs } from '../../../src/base/system-clock.driver.ts'
import { openReplicatedMap } from '../../../src/cluster/map/map.driver.ts'
import { ascendingKey, monthOf } from '../../../src/node/audit/audit-entry.ts'
import { AuditLog } from '../../../src/node/audit/audit-log.ts'
import { BatchWriter } from '../../../src/node/audit/batch-writer.ts'
import { openTwinStorage } from '../../cluster/fixture.ts'
import { DiskTwin } from '../../support/twin/disk.ts'

const NOW_MS = Date.UTC(2026, 5, 15)
const DAY_MS = 24 * 60 * 60_000

async function openLog() {
  const storage = await openTwinStorage(new DiskTwin())
  const map = await openReplicatedMap({ ...storage, self: 'node-1' })
  onTestFinished(async () => {
    await map.close()
    await storage.close()
  })
  let count = 0
  const newRequestId = () => `audit ${++count}`
  const writer = new BatchWriter({
    newRequestId,
    jobs: systemJobs(() => {}),
    onDropped: () => expect.unreachable(),
  })
  const log = new AuditLog({ map, writer, newRequestId })
  const append = (timeMs, action = 'deploy', isReleasedFormat = false) => {
    const [entry, id] = [
      { timeMs, by: 'ci', from: '', action, subject: `${timeMs}` },
      newRequestId(),
    ]
    if (!isReleasedFormat) return log.append(entry, id)
    const place = { partitionKey: `audit ${monthOf(timeMs)}`, sortKey: ascendingKey(timeMs, id) }
    writer.add({ space: map.space('platform'), ...place, value: entry })
  }
  const readAll = async (query, nowMs = NOW_MS) => {
    const times = []
    let after: string | undefined
    do {
      const page = (await log.query({ ...query, after }, nowMs)).value
      expect(page.entries.length).toBeLessThanOrEqual(query.count)
      times.push(...page.entries.map(({ timeMs }) => timeMs))
      after = page.next
    } while (after !== undefined)
    return times
  }
  return { log, append, readAll, writer }
}

test.each([
  [{ byText: 'I' }, 1],
  [{ byText: 'token:ci' }, 1],
  [{ byText: 'cd' }, 0],
  [{ by: 'i' }, 0],
])('%j finds %i entries of the token ci', async (filter, count) => {
  const { append, readAll } = await openLog()
  append(NOW_MS)
  expect(await readAll({ ...filter, count: 10 })).toHaveLength(count)
})

test('pages give each matching entry once, newest first, from both formats', async () => {
  const { append, readAll } = await openLog()
  const entries = Array.from({ length: 2_500 }, (_, at) => ({
    // Most lie in the last month, so that it has several pages. Some share a millisecond.
    timeMs: NOW_MS - (at < 2_200 ? (at >> 1) * 1_000 : (at - 2_200) * DAY_MS),
    action: at % 7 === 0 ? 'delete' : 'deploy',
  }))
  entries.forEach(({ timeMs, action }, at) => {
    append(timeMs, action, at % 11 === 0)
  })
  const time = fc.option(fc.constantFrom(...entries.map((it) => it.timeMs)), { nil: undefined })
  const query = fc.record({
    count: fc.integer({ min: 200, max: 1_000 }),
    action: fc.constantFrom(undefined, 'delete'),
    sinceMs: time,
    untilMs: time,
  })
  const property = fc.property(query, async (asked) => {
    const { action, sinceMs = 0, untilMs = NOW_MS } = asked
    const expected = entries
      .filter((it) => (action ?? it.action) === it.action)
      .map(({ timeMs }) => timeMs)
      .filter((timeMs) => timeMs >= sinceMs && timeMs <= untilMs)
    expect(await readAll(asked)).toEqual(expected.sort((a, b) => b - a))
  })
  await fc.assert(property, { numRuns: 12 })
})

test('months before the thirteen that are kept are deleted', async () => {
  const { log, append, readAll, writer } = await openLog()
  const [kept, expired] = [Date.UTC(2025, 5, 1), Date.UTC(2025, 4, 31)]
  append(kept)
  for (let at = 0; at < 150; at++) append(expired + at)
  await writer.flush()
  expect(await readAll({ count: 1_000 }, kept)).toHaveLength(151)
  expect(await log.deleteExpired(NOW_MS, new AbortController().signal)).toEqual({ count: 150 })
  expect(await readAll({ count: 1_000 }, kept)).toEqual([kept])
})
