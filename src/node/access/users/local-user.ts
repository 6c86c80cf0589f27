/** Pure state transitions of a local user's record. */
import { err, ok, type Result } from '../../../base/result.ts'
import type { TokenRecord } from '../token.ts'
import { normalizeGroups, withLogin } from './user.ts'
import type { UserRecord } from './user-store.ts'

export type LocalUserRefusal = {
  readonly kind: 'unknown-user' | 'not-local' | 'user-exists' | 'provider-has-name' | 'link-invalid'
}

/** Stored form of an invitation link: the digest of its code, and its expiry. */
export type Link = { readonly sha256: string; readonly expiresMs: number }

type UserResult = Result<UserRecord, LocalUserRefusal>

export function newLocalUser(name: string, groups: readonly string[], link: Link): UserRecord {
  return {
    format: 2,
    name,
    subject: 'local',
    groups: normalizeGroups(groups),
    signedInMs: 0,
    confirmedMs: 0,
    checkedMs: 0,
    tokens: [],
    local: { link },
  }
}

export function nameTakenRefusal({ local }: UserRecord): LocalUserRefusal {
  return { kind: local === undefined ? 'provider-has-name' : 'user-exists' }
}

export function withGroups(user: UserRecord | undefined, groups: readonly string[]): UserResult {
  const local = requireLocal(user)
  return local.ok ? ok({ ...local.value, groups: normalizeGroups(groups) }) : local
}

/**
 * Replaces the password with a new invitation link. Also revokes all tokens, because someone who
 * stole the password may have created tokens.
 */
export function afterReset(user: UserRecord | undefined, link: Link): UserResult {
  const local = requireLocal(user)
  return local.ok ? ok({ ...local.value, tokens: [], local: { link } }) : local
}

/** Returns the user if `sha256` is the digest of their invitation code and it has not expired. */
export function requireLink(
  user: UserRecord | undefined,
  sha256: string,
  nowMs: number,
): UserResult {
  const link = user?.local?.link
  const isValid = user !== undefined && link?.sha256 === sha256 && nowMs < link.expiresMs
  return isValid ? ok(user) : err({ kind: 'link-invalid' })
}

/**
 * Sets the password, removes the invitation link, and revokes all login tokens except the one named
 * `keptLogin`.
 */
export function withPassword(
  user: UserRecord,
  passwordHash: string,
  keptLogin?: string,
): UserRecord {
  const tokens = user.tokens.filter(({ isLogin, name }) => !isLogin || name === keptLogin)
  return { ...user, tokens, local: { passwordHash } }
}

export function afterLocalSignIn(
  user: UserRecord,
  token: TokenRecord,
  nowMs: number,
  reachedMs: number,
): UserRecord {
  const tokens = withLogin(user.tokens, token, reachedMs)
  return { ...user, tokens, signedInMs: nowMs, confirmedMs: nowMs }
}

export function requireLocal(user: UserRecord | undefined): UserResult {
  if (user === undefined) return err({ kind: 'unknown-user' })
  return user.local === undefined ? err({ kind: 'not-local' }) : ok(user)
}
