import { expect, test } from 'vitest'
import {
  afterCheck,
  suspendIfUnconfirmed,
  suspensionReason,
} from '../../../../src/node/access/users/suspension.ts'
import { afterSignIn } from '../../../../src/node/access/users/user.ts'

const DAY = 86_400_000
const ACCOUNT = { name: 'alice', subject: '1', groups: ['a'] }
const BUILDS = { name: 'builds', expiresMs: 90 * DAY }
const ALICE = afterSignIn(undefined, { ...ACCOUNT, refreshToken: 'r' }, BUILDS, 0, 0).value
const REFUSED = afterCheck(ALICE, { kind: 'refused', reason: 'gone' }, 1)

test('seven days without a confirmation suspend, counted from the check that was due', () => {
  const failed = afterCheck(ALICE, { kind: 'unavailable', reason: 'down' }, 7 * DAY)
  expect(suspendIfUnconfirmed(failed, DAY, 8 * DAY - 1)).toBe(failed)
  expect(suspensionReason(suspendIfUnconfirmed(failed, DAY, 8 * DAY))).toContain('seven days')
})

test('someone without a valid token is not suspended, since nobody asks about them', () => {
  expect(suspendIfUnconfirmed(ALICE, DAY, 91 * DAY)).toBe(ALICE)
})

test('a refusal holds through an outage, and a confirmation brings all tokens back', () => {
  const later = afterCheck(REFUSED, { kind: 'unavailable', reason: 'down' }, 2)
  expect(suspensionReason(later)).toBe('gone')
  const confirmed = afterCheck(later, { kind: 'active', groups: ['b'] }, 3)
  expect([suspensionReason(confirmed), confirmed.tokens]).toEqual([undefined, [BUILDS]])
})

test('a sign-in of the same person ends a suspension, and forgets the refused token', () => {
  const login = { name: 'login', isLogin: true }
  const { value: user } = afterSignIn(REFUSED, ACCOUNT, login, 2, 2)
  expect([suspensionReason(user), user.refreshToken]).toEqual([undefined, undefined])
  expect(user.tokens).toEqual([BUILDS, login])
  expect(afterSignIn(REFUSED, { ...ACCOUNT, subject: '2' }, login, 2, 2).ok).toBe(false)
})
