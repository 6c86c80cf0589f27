import { expect, test } from 'vitest'
import { expiringAmong, renewalCommand } from '../../../src/api-types/token-expiry.ts'
import { DAY_MS } from '../../../src/base/duration.ts'

test.each([
  [{ expiresMs: 14 * DAY_MS, lastUsedMs: -70 * DAY_MS }, 1],
  [{ expiresMs: 15 * DAY_MS, lastUsedMs: 0 }, 0],
  [{ expiresMs: DAY_MS, lastUsedMs: -71 * DAY_MS }, 0],
  [{ expiresMs: DAY_MS, lastUsedMs: 0, isLogin: true }, 0],
  [{ expiresMs: 0, lastUsedMs: 0 }, 0],
  [{ lastUsedMs: 0 }, 0],
])('a token with %j is announced %i times', (token, count) => {
  expect(expiringAmong([{ name: 'ci', ...token }], 0)).toHaveLength(count)
})

test('an imported password is to be replaced, since it cannot be rotated', () => {
  const [token] = expiringAmong([{ name: 'ci', userName: 'ci', expiresMs: 1, lastUsedMs: 0 }], 0)
  expect(renewalCommand(token)).toContain('token create')
})
