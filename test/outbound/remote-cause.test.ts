import { TimeoutError } from 'got'
import { expect, test } from 'vitest'
import { remoteCauseOf } from '../../src/outbound/remotes/remote-cause.ts'

test.each([
  ['connect', 'unreachable'],
  ['response', 'slow'],
])('the cause of a direct %s timeout is %s', (event, cause) => {
  const expired = Object.assign(new Error('Timeout'), { event, code: 'ETIMEDOUT' })
  expect(remoteCauseOf(new TimeoutError(expired, {}, {}), { kind: 'direct' })).toBe(cause)
})
