/**
 * Rules for suspending and reinstating users. A suspended user's tokens are kept, but do not work.
 * `leftMs` in the user record is the start of the suspension. Pure.
 */
import { isExpired } from '../token.ts'
import type { AccountStatus } from './identity-provider.ts'
import { normalizeGroups } from './user.ts'
import type { UserRecord } from './user-store.ts'

/**
 * Grace period without confirmation from the provider. It is long enough to outlast an outage, and
 * short enough to cut off someone who has left the organization.
 */
export const UNCONFIRMED_MS_MAX = 7 * 86_400_000

const UNCONFIRMED =
  'the identity provider has not confirmed the account as active in the last seven days'

/** Returns the reason for a suspension as a sentence fragment; undefined if not suspended. */
export function suspensionReason({ leftMs, suspendedBecause }: UserRecord): string | undefined {
  if (leftMs === undefined) return undefined
  return suspendedBecause ?? 'the session at the identity provider has expired or was revoked'
}

/**
 * Suspends a user whose last confirmation is too old, and returns any other user unchanged. The
 * grace period starts when the next check was due, `recheckMs` after the last confirmation.
 */
export function suspendIfUnconfirmed(
  user: UserRecord,
  recheckMs: number,
  nowMs: number,
): UserRecord {
  const deadlineMs = user.confirmedMs + recheckMs + UNCONFIRMED_MS_MAX
  if (user.local !== undefined || user.leftMs !== undefined || nowMs < deadlineMs) return user
  // Users without a valid token are never rechecked, so they cannot be confirmed.
  if (user.tokens.every((token) => isExpired(token, nowMs))) return user
  return { ...user, leftMs: deadlineMs, suspendedBecause: UNCONFIRMED }
}

/** Applies a recheck result to the user record. A rejected refresh token is kept for a retry. */
export function afterCheck(user: UserRecord, status: AccountStatus, nowMs: number): UserRecord {
  const { refreshToken = user.refreshToken } = status
  const checked = { ...user, refreshToken, isBeingChecked: false }
  switch (status.kind) {
    case 'refused':
      return { ...checked, leftMs: user.leftMs ?? nowMs, suspendedBecause: status.reason }
    case 'active':
      return {
        ...checked,
        groups: normalizeGroups(status.groups),
        warning: status.warning,
        confirmedMs: nowMs,
        leftMs: undefined,
        suspendedBecause: undefined,
      }
    case 'unavailable':
      return checked
  }
}
