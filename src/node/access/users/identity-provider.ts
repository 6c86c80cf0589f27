import { readFile } from 'node:fs/promises'
import type { Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'

export type Membership = {
  readonly groups: readonly string[]
  /** Sentence fragment that explains why groups may be missing, and how to fix that. */
  readonly warning?: string | undefined
}

/** Log message for a `Membership.warning`. */
export const GROUPS_MISSING = "a user's groups could not be determined"

/** A user as described by the identity provider. */
export type Account = Membership & {
  /** User name, in lower case. */
  readonly name: string
  /**
   * Stable account id, which tells apart two people who had the same name. For an LDAP entry
   * without a UUID it is based on the DN, which may be reused.
   */
  readonly subject: string
  /** Encrypted OIDC refresh token, used to recheck the account in the background. */
  readonly refreshToken?: string | undefined
}

/** A failed sign-in. `reason` is a sentence fragment that contains no secrets. */
export type SignInFailure = { readonly kind: 'rejected' | 'unavailable'; readonly reason: string }

export type SignInResult = Result<Account, SignInFailure>

/**
 * Result of a recheck. Any result can carry a new refresh token, because a provider may rotate the
 * token and then fail to return the groups.
 */
export type AccountStatus = Pick<Account, 'refreshToken'> &
  (
    | ({ readonly kind: 'active' } & Membership)
    | { readonly kind: 'refused' | 'unavailable'; readonly reason: string }
  )

export const OTHER_PROVIDER: AccountStatus = {
  kind: 'refused',
  reason: 'the account belongs to another identity provider',
}

export type IdentityProvider = {
  /** Reports whether `recheck` can determine the status of the account. */
  canRecheck(account: Account): boolean
  /**
   * Queries the account's status. Returns `refused` only for a definite result: the account is
   * rejected, missing or disabled, no longer meets the sign-in settings, or cannot be checked with
   * this provider or key. Any other failure is `unavailable`.
   */
  recheck(account: Account): Promise<AccountStatus>
}

/** Timeout for each provider request. A sign-in makes several requests in sequence. */
export const PROVIDER_TIMEOUT_MS = 10_000

/** Reports whether a name is safe to put into logs, records and terminal output. */
export function isPrintableName(name: string): boolean {
  return /^\P{C}{1,256}$/u.test(name)
}

/**
 * Reads a secret from a file, without a byte order mark or a final line break. Each call reads the
 * file again, so that a rotated secret needs no restart.
 */
export async function readSecretFile(path: string): Promise<string> {
  const secret = decodeUserText(await readFile(path)).replace(/\r?\n$/, '')
  if (secret === '') throw new Error(`${path} is empty`)
  return secret
}

/** Error for both a wrong password and an unknown name, to prevent user enumeration. */
export const WRONG_PASSWORD = {
  kind: 'rejected',
  reason: 'the name or the password is wrong',
} as const
