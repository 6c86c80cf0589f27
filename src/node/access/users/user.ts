/** Pure state transitions and views of a user record. */
import type { Token } from '../../../api-types/tokens.ts'
import type { User } from '../../../api-types/users.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { isExpired, showToken, type TokenRecord } from '../token.ts'
import { type Account, isPrintableName } from './identity-provider.ts'
import type { UserRecord } from './user-store.ts'

/**
 * Number of unexpired tokens, including login tokens, at which a user cannot create another
 * personal token. All tokens are in one record, which is read to authenticate requests.
 */
export const OWN_TOKENS_MAX = 100

/** Login token limit per user (one per machine or browser). Another sign-in evicts the oldest. */
const LOGIN_TOKENS_MAX = 20

export type UserRefusal = {
  readonly kind:
    | 'other-account'
    | 'local-account'
    | 'name-taken'
    | 'too-many'
    | 'unknown-token'
    | 'signed-out'
    | 'disabled'
}

/**
 * Returns the user record after a sign-in that issued `token`. Lifts any suspension, and drops the
 * tokens that had expired by `reachedMs`.
 */
export function afterSignIn(
  user: UserRecord | undefined,
  account: Account,
  token: TokenRecord,
  nowMs: number,
  reachedMs: number,
): Result<UserRecord, UserRefusal> {
  if (user?.local !== undefined) return err({ kind: 'local-account' })
  // A new person who has the name of an earlier user must not inherit that user's grants.
  if (user !== undefined && user.subject !== account.subject) return err({ kind: 'other-account' })
  if (user?.disabledMs !== undefined) return err({ kind: 'disabled' })
  // Some providers issue a refresh token only at the first consent, so keep the earlier token,
  // unless the user was suspended: a rejected token is useless.
  const earlierRefreshToken = user?.leftMs === undefined ? user?.refreshToken : undefined
  return ok({
    format: 1,
    name: account.name,
    subject: account.subject,
    groups: normalizeGroups(account.groups),
    warning: account.warning,
    refreshToken: account.refreshToken ?? earlierRefreshToken,
    signedInMs: nowMs,
    confirmedMs: nowMs,
    checkedMs: nowMs,
    unlockedMs: user?.unlockedMs,
    tokens: withLogin(user?.tokens ?? [], token, reachedMs),
  })
}

/** Adds a login token, and drops expired tokens and the oldest logins above the limit. */
export function withLogin(
  tokens: readonly TokenRecord[],
  token: TokenRecord,
  reachedMs: number,
): TokenRecord[] {
  const valid = tokens.filter((each) => !isExpired(each, reachedMs))
  const logins = [...valid.filter(({ isLogin }) => isLogin), token].slice(-LOGIN_TOKENS_MAX)
  return [...valid.filter(({ isLogin }) => !isLogin), ...logins]
}

/** Adds a personal token. Expired tokens are dropped first, which frees their slots and names. */
export function withToken(
  user: UserRecord,
  token: TokenRecord,
  reachedMs: number,
): Result<UserRecord, UserRefusal> {
  const valid = user.tokens.filter((each) => !isExpired(each, reachedMs))
  if (valid.some(({ name }) => name === token.name)) return err({ kind: 'name-taken' })
  if (valid.length >= OWN_TOKENS_MAX) return err({ kind: 'too-many' })
  return ok({ ...user, tokens: [...valid, token] })
}

export function withoutToken(user: UserRecord, name: string): Result<UserRecord, UserRefusal> {
  const tokens = user.tokens.filter((token) => token.name !== name)
  return tokens.length < user.tokens.length
    ? ok({ ...user, tokens })
    : err({ kind: 'unknown-token' })
}

export function afterUnlock(user: UserRecord, nowMs: number): UserRecord {
  return { ...user, lockedUntilMs: undefined, unlockedMs: nowMs }
}

/** Finds the valid cluster tokens that a user created, directly or with such a token. */
export function clusterTokensOf(
  user: UserRecord,
  all: readonly TokenRecord[],
  nowMs: number,
  lastUses?: ReadonlyMap<string, number>,
): Token[] {
  const createdBy = (creator: string, sinceMs = 0) =>
    all.filter((token) => token.createdBy === creator && (token.createdMs ?? 0) >= sinceMs)
  const found = new Set(createdBy(`user:${user.name}`, user.nameReusedMs))
  // The loop also visits the tokens that it adds, so it follows chains of any length.
  for (const { name, createdMs } of found) {
    for (const token of createdBy(name, createdMs)) found.add(token)
  }
  return [...found]
    .filter((token) => !isExpired(token, nowMs))
    .map((token) => showToken(token, lastUses))
}

/** Sorts and deduplicates group names, and drops names that are not valid in a grant. */
export function normalizeGroups(groups: readonly string[]): string[] {
  return [...new Set(groups.filter(isPrintableName))].sort()
}

/** Returns the API view of a user, without secrets. `lastUses` is keyed by token digest. */
export function showUser(user: UserRecord, lastUses?: ReadonlyMap<string, number>): User {
  const { name, groups, signedInMs, confirmedMs, leftMs, suspendedBecause, warning } = user
  const tokens = user.tokens.map((token) => showToken(token, lastUses))
  const local = user.local && { isLocal: true, linkExpiresMs: user.local.link?.expiresMs }
  return {
    name,
    groups,
    signedInMs,
    confirmedMs,
    leftMs,
    suspendedBecause,
    warning,
    disabledMs: user.disabledMs,
    lockedUntilMs: user.lockedUntilMs,
    tokens,
    ...local,
  }
}
