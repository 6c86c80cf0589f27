import { expect, test } from 'vitest'
import { unavailable } from '../../../src/maven/proxy/upstream-refusal.ts'

const PROXY = { name: 'central', url: 'https://upstream.example/maven2' }

test.each([
  [0, 5],
  [39_500, 40],
  [60_000, 60],
  // Maven would wait three times, and then fail all the same.
  [61_000, 5],
  [600_000, 5],
])('a client is told to wait only for a pause that soon ends: %d ms, %d s', (pauseMs, seconds) => {
  expect(unavailable(PROXY, { reason: 'it answers 429' }, pauseMs).retryAfterS).toBe(seconds)
})
