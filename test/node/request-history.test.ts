import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  HISTORY_STEP_MS,
  HISTORY_WINDOW_MS,
  RequestHistory,
} from '../../src/node/metrics/request-history.ts'

const START_MS = 1_000 * HISTORY_WINDOW_MS

test('requests and server errors are counted by step, and idle steps are left out', () => {
  const history = new RequestHistory(START_MS)
  for (const status of [200, 404, 500, 503]) history.record(status, 1, START_MS + 1)
  history.record(201, 1, START_MS + 3 * HISTORY_STEP_MS)
  expect(history.read(START_MS + 4 * HISTORY_STEP_MS)).toMatchObject({
    sinceMs: START_MS,
    steps: [
      { timeMs: START_MS, requests: 4, errors: 2 },
      { timeMs: START_MS + 3 * HISTORY_STEP_MS, requests: 1, errors: 0 },
    ],
  })
})

test('percentiles are within a tenth of the true ones', async () => {
  const durations = fc.array(fc.double({ min: 0.05, max: 3e6, noNaN: true }), { minLength: 1 })
  await fc.assert(
    fc.property(durations, (all) => {
      const history = new RequestHistory(START_MS)
      for (const durationMs of all) history.record(200, durationMs, START_MS)
      const [{ p50Ms, p95Ms }] = history.read(START_MS).steps
      const exact = (share) => all.toSorted((a, b) => a - b)[Math.ceil(share * all.length) - 1]
      expect(Math.abs(p50Ms / exact(0.5) - 1)).toBeLessThan(0.1)
      expect(Math.abs(p95Ms / exact(0.95) - 1)).toBeLessThan(0.1)
    }),
  )
})

test('a request whose client left counts, but not its duration', () => {
  const history = new RequestHistory(START_MS)
  history.record(0, 60_000, START_MS)
  expect(history.read(START_MS).steps).toEqual([{ timeMs: START_MS, requests: 1, errors: 0 }])
})

test('only the last hour is kept', () => {
  const history = new RequestHistory(START_MS)
  const endMs = START_MS + 3 * HISTORY_WINDOW_MS
  for (let nowMs = START_MS; nowMs <= endMs; nowMs += 5_000) history.record(200, 1, nowMs)
  expect(history.read(endMs).steps).toHaveLength(HISTORY_WINDOW_MS / HISTORY_STEP_MS)
  expect(history.read(endMs + HISTORY_WINDOW_MS).steps).toEqual([])
})

test('steps stay in order when the clock is set back', () => {
  const history = new RequestHistory(START_MS)
  for (const step of [0, 5, 6, 2]) history.record(200, 1, START_MS + step * HISTORY_STEP_MS)
  const times = history.read(START_MS + 2 * HISTORY_STEP_MS).steps.map(({ timeMs }) => timeMs)
  expect(times).toEqual([START_MS, START_MS + 2 * HISTORY_STEP_MS])
})
