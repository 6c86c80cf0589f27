import { expect, test } from 'vitest'
import { SentPages } from '../../../src/cluster/map/host/sent-pages.ts'

function sent(...sizes: number[]) {
  const pages = new SentPages()
  for (const [partition, sizeBytes] of sizes.entries()) {
    pages.add('b', partition, { turn: 7, sizeBytes, sentMs: 0 })
  }
  const isAnswered = (partition, nowMs, turn = 7) =>
    pages.isAnswered('b', partition, { turn }, nowMs)
  return { pages, isAnswered }
}

test('a repeat is ignored while its page, and those before it, may be on their way', () => {
  const { isAnswered } = sent(1_000, 500_000, 1_000)
  expect([0, 1, 2].map((partition) => isAnswered(partition, 500))).toEqual([false, true, true])
  expect(isAnswered(1, 500, 8)).toBe(false)
  expect(isAnswered(1, 6_000)).toBe(false)
})

test('a page is sent again after a reconnect, and after half a minute in any case', () => {
  const { pages, isAnswered } = sent(8_000_000)
  expect([29_000, 30_000].map((nowMs) => isAnswered(0, nowMs))).toEqual([true, false])
  pages.forget('b')
  expect(isAnswered(0, 1)).toBe(false)
})
