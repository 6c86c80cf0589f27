import { expect, test } from 'vitest'
import { FailureLimit } from '../../../../src/node/access/users/failure-limit.ts'

test('failures block their key until five minutes after the first, and successes do not count', () => {
  const limit = new FailureLimit(2)
  limit.begin('alice', 0)
  limit.begin('alice', 1_000)()
  expect(limit.waitMs('alice', 1_000)).toBe(0)
  limit.begin('alice', 60_000)
  expect([limit.waitMs('alice', 60_000), limit.waitMs('bob', 60_000)]).toEqual([240_000, 0])
  limit.begin('alice', 300_000)
  expect(limit.waitMs('alice', 300_000)).toBe(0)
})
