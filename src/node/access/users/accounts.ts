import { randomBytes } from 'node:crypto'
import { PERSONAL_TOKEN, type Token, type TokenRequest } from '../../../api-types/tokens.ts'
import type { SignedIn } from '../../../api-types/users.ts'
import { assert } from '../../../base/assert.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import type { NoAnswer } from '../control-table.ts'
import { digestOf } from '../credential.ts'
import { showToken } from '../token.ts'
import type { TokenCipher } from '../token-cipher.ts'
import type { ClientAddress } from './client-address.ts'
import {
  type Account,
  GROUPS_MISSING,
  isPrintableName,
  normalUserName,
  type SignInResult,
} from './identity-provider.ts'
import type { LdapProvider } from './ldap.ts'
import type { AuthorizationRequest, AuthorizationResponse, OidcProvider } from './oidc.ts'
import { whyOpenToAnyone } from './open-issuers.ts'
import { makePersonalTokenText } from './personal-tokens.ts'
import type { SignInSettings } from './settings.ts'
import { type RateLimited, SignInLimits } from './sign-in-limits.ts'
import { suspendIfUnconfirmed, UNCONFIRMED_MS_MAX } from './suspension.ts'
import { afterSignIn, type UserRefusal, withoutToken, withToken } from './user.ts'
import type { UserRecord, UserStore } from './user-store.ts'

export type AccountsOptions = {
  readonly settings: SignInSettings
  readonly users: UserStore
  readonly cipher: TokenCipher
  /** The time by which expired tokens are deleted: see `DeletionClock`. */
  readonly reachedMs: () => number
  readonly log: Log
}

export type AccountRefusal =
  | UserRefusal
  | NoAnswer
  | { readonly kind: 'wrong-method' }
  | { readonly kind: 'rejected' | 'provider-unavailable'; readonly reason: string }
  | RateLimited
  | { readonly kind: 'too-long'; readonly lifetimeMsMax: number }

type RevokedToken = { readonly user: string; readonly name: string }

/** Signs people in at the identity provider, and issues and revokes their tokens. */
export class Accounts {
  readonly #options: AccountsOptions
  readonly #limits = new SignInLimits()
  #provider: Promise<LdapProvider | OidcProvider> | undefined

  constructor(options: AccountsOptions) {
    this.#options = options
  }

  get method(): 'ldap' | 'oidc' {
    return this.#options.settings.ldap === undefined ? 'oidc' : 'ldap'
  }

  /** What an administrator should change in the settings, as a clause. */
  get warning(): string | undefined {
    const { oidc } = this.#options.settings
    return oidc && whyOpenToAnyone(oidc)
  }

  /** The user as requests find them now: a suspension by time holds before it is stored. */
  current(user: UserRecord): UserRecord {
    return suspendIfUnconfirmed(user, this.#options.settings.recheck, Date.now())
  }

  /** The provider's library is loaded with the first call. */
  provider(): Promise<LdapProvider | OidcProvider> {
    this.#provider ??= loadProvider(this.#options)
    return this.#provider
  }

  async signInWithPassword(
    username: string,
    password: string,
    address: ClientAddress,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const provider = await this.provider()
    if (provider.method !== 'ldap') return err(WRONG_METHOD)
    const name = normalUserName(username)
    if (!isPrintableName(name)) return err({ kind: 'rejected', reason: 'the name is not valid' })
    return this.#signIn({ address, name }, () => provider.signIn(name, password))
  }

  async authorizationUrl(request: AuthorizationRequest): Promise<Result<string, AccountRefusal>> {
    const provider = await this.provider()
    if (provider.method !== 'oidc') return err(WRONG_METHOD)
    const url = await provider.authorizationUrl(request)
    return url.ok ? url : err(this.#providerFailure(url.error.reason))
  }

  async signInWithCode(
    response: AuthorizationResponse,
    address: ClientAddress,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const provider = await this.provider()
    if (provider.method !== 'oidc') return err(WRONG_METHOD)
    return this.#signIn({ address }, () => provider.signIn(response))
  }

  /** The token's text has to be shown now. */
  async createToken(
    name: string,
    { lifetimeMs, ...fields }: TokenRequest,
  ): Promise<Result<Token & { readonly token: string }, AccountRefusal>> {
    const { users, settings } = this.#options
    const provider = await this.provider()
    const text = makePersonalTokenText(name)
    const nowMs = Date.now()
    let token: Token = fields
    const changed = await users.change<AccountRefusal>(name, (user) => {
      if (user === undefined || user.leftMs !== undefined) return err({ kind: 'signed-out' })
      const uncheckedMs = provider.canRecheck(user) ? Infinity : UNCONFIRMED_MS_MAX
      const lifetimeMsMax = Math.min(settings.tokenLifetime, user.signedInMs + uncheckedMs - nowMs)
      if ((lifetimeMs ?? 0) > lifetimeMsMax) return err({ kind: 'too-long', lifetimeMsMax })
      token = { ...fields, createdMs: nowMs, expiresMs: nowMs + (lifetimeMs ?? lifetimeMsMax) }
      return withToken(user, { ...token, sha256: digestOf(text) }, this.#options.reachedMs())
    })
    return changed.ok ? ok({ ...token, token: text }) : changed
  }

  async revokeToken(name: string, tokenName: string): Promise<Result<Token, AccountRefusal>> {
    const changed = await this.#options.users.change<UserRefusal>(name, (user) =>
      user === undefined ? err({ kind: 'signed-out' }) : withoutToken(user, tokenName),
    )
    if (!changed.ok) return changed
    const token = changed.value.before?.tokens.find((each) => each.name === tokenName)
    return token === undefined ? err({ kind: 'unknown-token' }) : ok(showToken(token))
  }

  /** Revokes a personal token by its text, also a suspended one. Undefined if it is unknown. */
  async revokeByText(text: string): Promise<Result<RevokedToken | undefined, AccountRefusal>> {
    const user = await this.#options.users.get(PERSONAL_TOKEN.exec(text)?.[1] ?? '')
    if (!user.ok) return user
    const sha256 = digestOf(text)
    const token = user.value?.tokens.find((each) => each.sha256 === sha256)
    if (user.value === undefined || token === undefined) return ok(undefined)
    const revoked = await this.revokeToken(user.value.name, token.name)
    return revoked.ok ? ok({ user: user.value.name, name: token.name }) : revoked
  }

  async #signIn(
    { address, name }: { readonly address: ClientAddress; readonly name?: string },
    askProvider: () => Promise<SignInResult>,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const refund = this.#limits.begin(address, name)
    if (!refund.ok) return refund
    const account = await askProvider()
    if (!account.ok && account.error.kind === 'rejected') {
      // Without the name: people type their password there by mistake.
      const { reason } = account.error
      const fields = { address: address.peer, client: address.client, reason }
      this.#options.log.warn(fields, 'a sign-in was refused')
      return err({ kind: 'rejected', reason })
    }
    refund.value()
    if (!account.ok) return err(this.#providerFailure(account.error.reason))
    return this.#issueLoginToken(account.value)
  }

  async #issueLoginToken(account: Account): Promise<Result<SignedIn, AccountRefusal>> {
    const { users, settings } = this.#options
    const uncheckedMs = (await this.provider()).canRecheck(account) ? Infinity : UNCONFIRMED_MS_MAX
    const text = makePersonalTokenText(account.name)
    const nowMs = Date.now()
    const token: Token = {
      name: `login-${randomBytes(4).toString('hex')}`,
      role: 'admin',
      isLogin: true,
      createdMs: nowMs,
      expiresMs: nowMs + Math.min(settings.tokenLifetime, uncheckedMs),
    }
    const changed = await users.change(account.name, (user) =>
      afterSignIn(
        user,
        account,
        { ...token, sha256: digestOf(text) },
        nowMs,
        this.#options.reachedMs(),
      ),
    )
    if (!changed.ok) return changed
    const groups = changed.value.after?.groups ?? []
    const { name: user, warning } = account
    if (warning !== undefined) this.#options.log.warn({ user, reason: warning }, GROUPS_MISSING)
    return ok({ ...token, token: text, user, groups, warning })
  }

  #providerFailure(reason: string): AccountRefusal {
    this.#options.log.warn({ reason }, 'a sign-in failed at the identity provider')
    return { kind: 'provider-unavailable', reason }
  }
}

const WRONG_METHOD = { kind: 'wrong-method' } as const

async function loadProvider({
  settings,
  cipher,
}: AccountsOptions): Promise<LdapProvider | OidcProvider> {
  const { ldap, oidc } = settings
  if (ldap !== undefined) return new (await import('./ldap.ts')).LdapProvider(ldap)
  assert(oidc !== undefined, 'the settings name no identity provider')
  return new (await import('./oidc.ts')).OidcProvider(oidc, cipher)
}
