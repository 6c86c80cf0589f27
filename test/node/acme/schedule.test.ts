import { expect, test } from 'vitest'
import { DAY_MS, HOUR_MS } from '../../../src/base/duration.ts'
import { LETS_ENCRYPT_DIRECTORY as directory } from '../../../src/node/acme/lets-encrypt.ts'
import {
  isObsolete,
  nextHost,
  withClaim,
  withDemand,
  withFailure,
  withoutBackOff,
  withRenewalRequest,
} from '../../../src/node/acme/schedule.ts'

const MINUTE_MS = 60_000
const REFUSED = { kind: 'refused', reason: 'no' }

const claim = (record, nowMs, node = 'n1') => withClaim(record, { directory, node, nowMs })

/** Returns the attempts of a span of virtual time. `respond` gives a failure, or a lifetime. */
function simulate(
  hosts,
  durationMs,
  respond,
  { stepMs = MINUTE_MS, records = new Map(), isAsked = () => false } = {},
) {
  const attempts = []
  for (let nowMs = 0; nowMs < durationMs; nowMs += stepMs) {
    for (const [host, record] of isAsked(nowMs) ? records : []) {
      records.set(host, withDemand(record) ?? record)
    }
    const next = () => nextHost({ directory, hosts, records, peers: [], nowMs })
    for (let host = next(); host !== undefined; host = next()) {
      attempts.push(nowMs)
      const record = claim(records.get(host), nowMs)
      const outcome = respond(nowMs)
      const certificate = { directory, receivedMs: nowMs, untilMs: nowMs + outcome }
      const issued = { certificate, orderedMs: record.orderedMs }
      records.set(host, outcome.kind ? withFailure(record, outcome, nowMs) : issued)
    }
  }
  return attempts
}

const namesOf = (count) => Array.from({ length: count }, (_, index) => `h${index}`)

test.each([1, 6, 90])('a certificate of %i days is renewed after two thirds of them', (days) => {
  const attempts = simulate(['a'], days * DAY_MS, () => days * DAY_MS, { stepMs: HOUR_MS })
  expect(attempts).toEqual([0, days * 16 * HOUR_MS])
})

test('a refused host is tried three times in the first hour, and later once a day', () => {
  const minutes = simulate(['a'], 4 * DAY_MS, () => REFUSED).map((ms) => ms / MINUTE_MS)
  expect(minutes).toEqual([0, 15, 45, 105, 225, 465, 945, 1_905, 3_345, 4_785])
})

test('a refused host is tried at once when a client asks for it days later', () => {
  const movedMs = 3 * DAY_MS
  const respond = (nowMs) => (nowMs < movedMs ? REFUSED : 90 * DAY_MS)
  const isAsked = (nowMs) => nowMs >= movedMs
  expect(simulate(['a'], 4 * DAY_MS, respond, { isAsked }).at(-1)).toBe(movedMs)
})

test('clients cause at most five attempts in an hour, and after 200 failures none', () => {
  const attempts = simulate(['a'], 12 * DAY_MS, () => REFUSED, { isAsked: () => true })
  const minutes = attempts.map((ms) => ms / MINUTE_MS)
  expect(minutes.slice(0, 8)).toEqual([0, 1, 6, 16, 36, 76, 136, 196])
  expect(attempts[201] - attempts[200]).toBe(DAY_MS)
})

test("clients do not shorten the authority's own delay", () => {
  const limited = { ...REFUSED, retryAfterMs: 5 * HOUR_MS }
  expect(simulate(['a'], 6 * HOUR_MS, () => limited, { isAsked: () => true })).toEqual([
    0,
    5 * HOUR_MS,
  ])
})

test('a failing renewal of one day is retried hourly, and keeps the certificate', () => {
  const records = new Map()
  const attempts = simulate(['a'], DAY_MS, (nowMs) => (nowMs ? REFUSED : DAY_MS), { records })
  expect(attempts).toHaveLength(11)
  expect(records.get('a').certificate.untilMs).toBe(DAY_MS)
})

test("500 refused hosts stay far below the 300 orders in three hours of Let's Encrypt", () => {
  const attempts = simulate(namesOf(500), 7 * HOUR_MS, () => REFUSED)
  const counts = attempts.map((from) =>
    attempts.filter((ms) => ms >= from && ms < from + 3 * HOUR_MS),
  )
  expect(Math.max(...counts.map(({ length }) => length))).toBe(160)
})

test('a new host does not wait for the retries of others', () => {
  const records = new Map()
  simulate(namesOf(50), HOUR_MS, () => REFUSED, { records })
  const hosts = [...records.keys(), 'new']
  expect(nextHost({ directory, hosts, records, peers: [], nowMs: HOUR_MS - 1 })).toBe('new')
})

test("an administrator can end a back-off, but not the authority's Retry-After", () => {
  const limited = { ...REFUSED, retryAfterMs: 5 * HOUR_MS }
  expect(simulate(['a'], 6 * HOUR_MS, () => limited)).toEqual([0, 5 * HOUR_MS])
  const failed = (failure) => withFailure(claim(undefined, 0), failure, 0)
  expect(withoutBackOff(failed(limited), 1)).toBeUndefined()
  expect(withoutBackOff(failed(REFUSED), 1).progress.failure).toBeUndefined()
})

test('an outage keeps the order for the next attempt, and a refusal drops it', () => {
  const record = claim({ progress: { directory, order: { url: 'u' } } }, 0)
  const afterOutage = withFailure(record, { kind: 'unavailable' }, 0).progress
  expect(afterOutage).toMatchObject({ order: { url: 'u' }, failure: { retryMs: MINUTE_MS } })
  expect(withFailure(record, REFUSED, 0).progress.order).toBeUndefined()
})

test('an order of which a part stays missing is dropped with the third failure', () => {
  let record = { progress: { directory, order: { url: 'u' } } }
  const kept = [1, 2, 3].map(() => {
    record = withFailure(claim(record, 0), { kind: 'unavailable', status: 404 }, 0)
    return record.progress.order !== undefined
  })
  expect(kept).toEqual([true, true, false])
})

const YEAR_MS = 365 * DAY_MS

test.each([
  ['a failure a year ahead', withFailure(claim(undefined, YEAR_MS), REFUSED, YEAR_MS), 'a'],
  ['a claim two hours ahead', claim(undefined, 2 * HOUR_MS, 'n2'), 'a'],
  [
    'a clock that jumps during the attempt',
    withFailure(claim(undefined, 0), REFUSED, YEAR_MS),
    'a',
  ],
  ['a claim a few minutes ahead', claim(undefined, 5 * MINUTE_MS, 'n2'), undefined],
])('the host that is due after %s', (_, record, due) => {
  const records = new Map([['a', record]])
  expect(nextHost({ directory, hosts: ['a'], records, peers: ['n2'], nowMs: 0 })).toBe(due)
})

test('orders of a wrong clock do not use up the share of new hosts', () => {
  const records = new Map(namesOf(100).map((host) => [host, { orderedMs: YEAR_MS }]))
  expect(nextHost({ directory, hosts: ['new'], records, peers: [], nowMs: 0 })).toBe('new')
})

test('a requested renewal is retried until it succeeds, and only once', () => {
  const certificate = { directory, receivedMs: 0, untilMs: 90 * DAY_MS }
  const records = new Map([['a', withRenewalRequest({ certificate, orderedMs: 0 }, 0)]])
  const respond = (nowMs) => (nowMs ? 90 * DAY_MS : REFUSED)
  expect(simulate(['a'], DAY_MS, respond, { records })).toEqual([0, 15 * MINUTE_MS])
})

test("another node's attempt is taken over when that node is down, or its time is up", () => {
  const queue = { directory, hosts: ['a'], records: new Map([['a', claim(undefined, 0, 'n2')]]) }
  expect(nextHost({ ...queue, peers: ['n2'], nowMs: MINUTE_MS })).toBeUndefined()
  expect(nextHost({ ...queue, peers: [], nowMs: 1 })).toBe('a')
  expect(nextHost({ ...queue, peers: ['n2'], nowMs: 7 * MINUTE_MS })).toBe('a')
})

test('the record of a removed host outlasts its certificate and its back-off', () => {
  const limited = withFailure(claim(undefined, 0), { ...REFUSED, retryAfterMs: 5 * DAY_MS }, 0)
  for (const record of [limited, { certificate: { untilMs: 5 * DAY_MS } }]) {
    expect([5, 7].map((days) => isObsolete(record, days * DAY_MS))).toEqual([false, true])
  }
})
