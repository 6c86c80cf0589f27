/** When the tokens of a user stop working without being deleted, and when they work again. Pure. */
import { isExpired } from '../token.ts'
import type { AccountStatus } from './identity-provider.ts'
import { normalGroups } from './user.ts'
import type { UserRecord } from './user-store.ts'

/** Longer than any outage that is being repaired, and short enough for someone who has left. */
export const UNCONFIRMED_MS_MAX = 7 * 86_400_000

const UNCONFIRMED =
  'the identity provider has not confirmed the account as active in the last seven days'

/** Why the user is suspended, as a clause; undefined when they are not. */
export function suspensionOf({ leftMs, suspendedBecause }: UserRecord): string | undefined {
  if (leftMs === undefined) return undefined
  return suspendedBecause ?? 'the session at the identity provider has expired or was revoked'
}

/**
 * Suspends a user whose last confirmation is too old, and returns any other as it is. The seven
 * days begin when the next check was due, which is `recheckMs` after the last confirmation.
 */
export function suspendIfUnconfirmed(
  user: UserRecord,
  recheckMs: number,
  nowMs: number,
): UserRecord {
  const endMs = user.confirmedMs + recheckMs + UNCONFIRMED_MS_MAX
  if (user.local !== undefined || user.leftMs !== undefined || nowMs < endMs) return user
  // The provider is asked only about users who have a valid token.
  if (user.tokens.every((token) => isExpired(token, nowMs))) return user
  return { ...user, leftMs: endMs, suspendedBecause: UNCONFIRMED }
}

/** The record after the provider's answer. A refused refresh token is kept, to be tried again. */
export function afterCheck(user: UserRecord, status: AccountStatus, nowMs: number): UserRecord {
  const { refreshToken = user.refreshToken } = status
  const checked = { ...user, refreshToken, isBeingChecked: false }
  switch (status.kind) {
    case 'refused':
      return { ...checked, leftMs: user.leftMs ?? nowMs, suspendedBecause: status.reason }
    case 'active':
      return {
        ...checked,
        groups: normalGroups(status.groups),
        warning: status.warning,
        confirmedMs: nowMs,
        leftMs: undefined,
        suspendedBecause: undefined,
      }
    case 'unavailable':
      return checked
  }
}
