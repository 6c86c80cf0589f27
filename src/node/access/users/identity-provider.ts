import { readFile } from 'node:fs/promises'
import type { Result } from '../../../base/result.ts'

export type Membership = {
  readonly groups: readonly string[]
  /** Why groups may be missing, as a clause with the remedy. */
  readonly warning?: string | undefined
}

/** The message in the log for a `warning`. */
export const GROUPS_MISSING = "a user's groups could not be determined"

/** A person as the identity provider describes them. */
export type Account = Membership & {
  /** In lower case. */
  readonly name: string
  /** Never given to another person, unlike the name. */
  readonly subject: string
  /** Lets this server ask an OpenID provider about the person while they are away. Encrypted. */
  readonly refreshToken?: string | undefined
}

/** `reason` is a clause without secrets. */
export type SignInFailure = { readonly kind: 'rejected' | 'unavailable'; readonly reason: string }

export type SignInResult = Result<Account, SignInFailure>

/** A provider may replace the refresh token even if it then fails to tell the groups. */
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
  /** Whether `recheck` can tell anything about the account. */
  canRecheck(account: Account): boolean
  /** `refused` only when the provider says so: any failure is `unavailable`. */
  recheck(account: Account): Promise<AccountStatus>
}

/** For each request to a provider. A person waits for several in a row. */
export const PROVIDER_TIMEOUT_MS = 10_000

/** Directories compare names without case, so `Alice` and `alice` are one user. */
export function normalUserName(name: string): string {
  return name.trim().toLowerCase()
}

/** Names appear in logs, in records and on terminals. */
export function isPrintableName(name: string): boolean {
  return /^\P{C}{1,256}$/u.test(name)
}

/** Read for each use, so that a new secret counts at once. */
export async function readSecretFile(path: string): Promise<string> {
  const secret = (await readFile(path, 'utf8')).replace(/^\uFEFF|\r?\n$/g, '')
  if (secret === '') throw new Error(`${path} is empty`)
  return secret
}
