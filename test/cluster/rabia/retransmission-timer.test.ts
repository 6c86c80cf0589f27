import { expect, test } from 'vitest'
import { RetransmissionTimer } from '../../../src/cluster/rabia/retransmission-timer.ts'
import { a, b, c } from './fixture.ts'

/** What a replica that stays at slot 1 does in so many ticks. */
function ticks(timer: RetransmissionTimer, count: number, isBusy: boolean): string[] {
  return Array.from({ length: count }, () => timer.tick(1, isBusy))
}

test('a slot that lasts is repeated less and less often, but never given up', () => {
  const timer = new RetransmissionTimer()
  timer.tick(1, true)
  const repeats = ticks(timer, 40, true).flatMap((action, i) =>
    action === 'repeat' ? [i + 1] : [],
  )
  expect(repeats).toEqual([1, 2, 4, 8, 16, 24, 32, 40])
})

test('a slot that has only just begun is not repeated, however long the one before was idle', () => {
  const timer = new RetransmissionTimer()
  ticks(timer, 100, false)
  expect(timer.tick(2, true)).toBe('wait')
  expect(timer.tick(2, true)).toBe('repeat')
})

test('an idle replica asks the others in turn, and one that has fallen behind does not wait', () => {
  const timer = new RetransmissionTimer()
  const asked: string[] = []
  for (let i = 0; i < 64; i++) {
    if (timer.tick(1, false) === 'ask') asked.push(...timer.nextPeer([a, b, c]))
  }
  expect(asked).toEqual([b, c, a, b])
  timer.reached(2)
  expect(timer.tick(1, false)).toBe('repeat')
})

test('a gap is asked about at once, but once per tick; the next slot is no gap', () => {
  const timer = new RetransmissionTimer()
  expect(timer.notePeerSlot(2, 1, true)).toBe(false)
  expect(timer.notePeerSlot(3, 1, true)).toBe(true)
  expect(timer.notePeerSlot(4, 1, true)).toBe(false)
  timer.tick(1, false)
  expect(timer.notePeerSlot(4, 1, true)).toBe(true)
})
