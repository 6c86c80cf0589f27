import { PERSONAL_TOKEN, type Token, type TokenRequest } from '../../../api-types/tokens.ts'
import type { SignedIn } from '../../../api-types/users.ts'
import { assert } from '../../../base/assert.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { normalizeUserName } from '../../../base/user-name.ts'
import type { Log } from '../../../slice/index.ts'
import { digestOf } from '../credential.ts'
import { showToken, withNewSecret } from '../token.ts'
import type { TokenCipher } from '../token-cipher.ts'
import type { ClientAddress } from './client-address.ts'
import {
  type Account,
  GROUPS_MISSING,
  isPrintableName,
  type SignInResult,
} from './identity-provider.ts'
import type { LdapProvider } from './ldap.ts'
import type { LocalAccounts, LocalRefusal } from './local-accounts.ts'
import type { AuthorizationRequest, AuthorizationResponse, OidcProvider } from './oidc.ts'
import { whyOpenToAnyone } from './open-issuers.ts'
import { makeLoginToken, makePersonalTokenText } from './personal-tokens.ts'
import type { SignInSettings } from './settings.ts'
import type { SignInAttempts, SignInOrigin } from './sign-in-attempts.ts'
import { suspendIfUnconfirmed, UNCONFIRMED_MS_MAX } from './suspension.ts'
import { afterSignIn, type UserRefusal, withoutToken, withToken } from './user.ts'
import { type UserRecord, type UserStore, userIdOf } from './user-store.ts'

export type AccountsOptions = {
  readonly settings: SignInSettings
  readonly users: UserStore
  readonly local: LocalAccounts
  readonly attempts: SignInAttempts
  readonly cipher: TokenCipher
  /** Returns the cluster time used to delete expired tokens. See `DeletionClock`. */
  readonly reachedMs: () => number
  readonly log: Log
}

export type AccountRefusal =
  | UserRefusal
  | LocalRefusal
  | { readonly kind: 'wrong-method' | 'no-identity-provider' | 'login-token' }
  | { readonly kind: 'provider-unavailable'; readonly reason: string }
  | { readonly kind: 'too-long'; readonly lifetimeMsMax: number }

type RevokedToken = { readonly user: string; readonly name: string }

/** Signs users in, locally or with the identity provider, and issues and revokes their tokens. */
export class Accounts {
  readonly #options: AccountsOptions
  #provider: Promise<LdapProvider | OidcProvider> | undefined

  constructor(options: AccountsOptions) {
    this.#options = options
  }

  /** Type of the configured identity provider. */
  get method(): 'ldap' | 'oidc' | 'none' {
    const { ldap, oidc } = this.#options.settings
    if (ldap !== undefined) return 'ldap'
    return oidc === undefined ? 'none' : 'oidc'
  }

  /** Whether sign-in is available, through an identity provider or for local users. */
  get hasSignIn(): boolean {
    return this.method !== 'none' || this.#options.local.isInUse
  }

  /** Why the settings rule out every sign-in at the provider, as a sentence fragment. */
  get warning(): string | undefined {
    const { oidc } = this.#options.settings
    return oidc && whyOpenToAnyone(oidc)
  }

  /**
   * Returns the user's effective state. It clears an expired lockout, and applies a suspension that
   * is due but not stored yet.
   */
  current(user: UserRecord): UserRecord {
    const nowMs = Date.now()
    const lockedUntilMs = (user.lockedUntilMs ?? 0) > nowMs ? user.lockedUntilMs : undefined
    return suspendIfUnconfirmed({ ...user, lockedUntilMs }, this.#options.settings.recheck, nowMs)
  }

  /**
   * Returns the identity provider, whose library is loaded on first use. `method` must not be
   * `none`.
   */
  provider(): Promise<LdapProvider | OidcProvider> {
    this.#provider ??= loadProvider(this.#options)
    return this.#provider
  }

  async signInWithPassword(
    username: string,
    password: string,
    address: ClientAddress,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const { users, local } = this.#options
    if (this.method !== 'ldap' && !local.isInUse) return err(this.#wrongMethod())
    const name = normalizeUserName(username)
    if (!isPrintableName(name)) return err({ kind: 'rejected', reason: 'the name is not valid' })
    const user = await users.get(userIdOf(name))
    if (!user.ok) return user
    // The password of a local user is never sent to the LDAP directory.
    const isLdapUser = this.method === 'ldap' && user.value?.local === undefined
    const provider = isLdapUser ? await this.provider() : undefined
    if (provider?.method !== 'ldap') return local.signIn(name, user.value, password, address)
    return this.#signIn({ address, name, user: user.value }, () => provider.signIn(name, password))
  }

  async authorizationUrl(request: AuthorizationRequest): Promise<Result<string, AccountRefusal>> {
    const provider = await this.#oidcProvider()
    if (provider === undefined) return err(this.#wrongMethod())
    const url = await provider.authorizationUrl(request)
    if (url.ok) return url
    const { kind, reason } = url.error
    return err(kind === 'rejected' ? { kind, reason } : this.#providerFailure(reason))
  }

  async signInWithCode(
    response: AuthorizationResponse,
    address: ClientAddress,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const provider = await this.#oidcProvider()
    if (provider === undefined) return err(this.#wrongMethod())
    return this.#signIn({ address }, () => provider.signIn(response))
  }

  /** Creates a personal token. Its text cannot be retrieved later. */
  async createToken(
    name: string,
    { lifetimeMs, ...fields }: TokenRequest,
  ): Promise<Result<Token & { readonly token: string }, AccountRefusal>> {
    const text = makePersonalTokenText(name)
    const nowMs = Date.now()
    let token: Token = fields
    const changed = await this.#changeTokens(name, nowMs, (user, lifetimeMsMax) => {
      if ((lifetimeMs ?? 0) > lifetimeMsMax) return err({ kind: 'too-long', lifetimeMsMax })
      token = { ...fields, createdMs: nowMs, expiresMs: nowMs + (lifetimeMs ?? lifetimeMsMax) }
      return withToken(user, { ...token, sha256: digestOf(text) }, this.#options.reachedMs())
    })
    return changed.ok ? ok({ ...token, token: text }) : changed
  }

  /** Replaces a personal token's secret, and restarts its lifetime as far as the limit allows. */
  async rotateToken(
    name: string,
    tokenName: string,
    overlapMs?: number,
  ): Promise<Result<Token & { readonly token: string }, AccountRefusal>> {
    const text = makePersonalTokenText(name)
    const nowMs = Date.now()
    const changed = await this.#changeTokens(name, nowMs, (user, lifetimeMsMax) => {
      const before = user.tokens.find((each) => each.name === tokenName)
      if (before === undefined) return err({ kind: 'unknown-token' })
      if (before.isLogin) return err({ kind: 'login-token' })
      const renewed = withNewSecret(before, digestOf(text), nowMs, overlapMs)
      const expiresMs = Math.min(renewed.expiresMs ?? Infinity, nowMs + lifetimeMsMax)
      const tokens = user.tokens.with(user.tokens.indexOf(before), { ...renewed, expiresMs })
      return ok({ ...user, tokens })
    })
    if (!changed.ok) return changed
    const token = changed.value.after?.tokens.find((each) => each.name === tokenName)
    assert(token !== undefined, 'a rotated token is missing')
    return ok({ ...showToken(token), token: text })
  }

  /** Changes the record of an active user. `change` receives the longest lifetime of a new token. */
  async #changeTokens(
    name: string,
    nowMs: number,
    change: (user: UserRecord, lifetimeMsMax: number) => Result<UserRecord, AccountRefusal>,
  ) {
    const { users, settings } = this.#options
    const provider = this.method === 'none' ? undefined : await this.provider()
    return users.change<AccountRefusal>(name, (user) => {
      if (user === undefined || user.leftMs !== undefined) return err({ kind: 'signed-out' })
      if (user.disabledMs !== undefined) return err({ kind: 'disabled' })
      // If the provider cannot recheck the user, tokens expire within the grace period of the last
      // sign-in.
      const canStayConfirmed = user.local !== undefined || provider?.canRecheck(user) === true
      const unconfirmedMsMax = canStayConfirmed ? Infinity : UNCONFIRMED_MS_MAX
      const lifetimeMsMax = Math.min(
        settings.tokenLifetime,
        user.signedInMs + unconfirmedMsMax - nowMs,
      )
      return change(user, lifetimeMsMax)
    })
  }

  async revokeToken(name: string, tokenName: string): Promise<Result<Token, AccountRefusal>> {
    const changed = await this.#options.users.change<UserRefusal>(name, (user) =>
      user === undefined ? err({ kind: 'signed-out' }) : withoutToken(user, tokenName),
    )
    if (!changed.ok) return changed
    const token = changed.value.before?.tokens.find((each) => each.name === tokenName)
    return token === undefined ? err({ kind: 'unknown-token' }) : ok(showToken(token))
  }

  /** Revokes a personal token, even a suspended one, by its text. Returns undefined if unknown. */
  async revokeByText(text: string): Promise<Result<RevokedToken | undefined, AccountRefusal>> {
    const userId = PERSONAL_TOKEN.exec(text)?.[1] ?? ''
    const user = await this.#options.users.get(userId)
    if (!user.ok) return user
    const sha256 = digestOf(text)
    const token = user.value?.tokens.find((each) => each.sha256 === sha256)
    if (user.value === undefined || token === undefined) return ok(undefined)
    const revoked = await this.revokeToken(user.value.name, token.name)
    return revoked.ok ? ok({ user: user.value.name, name: token.name }) : revoked
  }

  async #signIn(
    origin: SignInOrigin,
    authenticate: () => Promise<SignInResult>,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const account = await this.#options.attempts.run(origin, authenticate)
    if (!account.ok) {
      const { error } = account
      if (error.kind === 'rate-limited') return err(error)
      if (error.kind === 'rejected') return err({ kind: 'rejected', reason: error.reason })
      return err(this.#providerFailure(error.reason))
    }
    return this.#issueLoginToken(account.value)
  }

  async #issueLoginToken(account: Account): Promise<Result<SignedIn, AccountRefusal>> {
    const { users, settings } = this.#options
    const provider = await this.provider()
    const unconfirmedMsMax = provider.canRecheck(account) ? Infinity : UNCONFIRMED_MS_MAX
    const nowMs = Date.now()
    const lifetimeMs = Math.min(settings.tokenLifetime, unconfirmedMsMax)
    const { shown, record } = makeLoginToken(account.name, nowMs, lifetimeMs)
    const changed = await users.change(account.name, (user) =>
      afterSignIn(user, account, record, nowMs, this.#options.reachedMs()),
    )
    if (!changed.ok) return changed
    const groups = changed.value.after?.groups ?? []
    const { name: user, warning } = account
    if (warning !== undefined) this.#options.log.warn({ user, reason: warning }, GROUPS_MISSING)
    return ok({ ...shown, user, groups, warning })
  }

  async #oidcProvider(): Promise<OidcProvider | undefined> {
    const provider = this.method === 'oidc' ? await this.provider() : undefined
    return provider?.method === 'oidc' ? provider : undefined
  }

  #wrongMethod(): AccountRefusal {
    return { kind: this.hasSignIn ? 'wrong-method' : 'no-identity-provider' }
  }

  #providerFailure(reason: string): AccountRefusal {
    this.#options.log.warn({ reason }, 'a sign-in failed at the identity provider')
    return { kind: 'provider-unavailable', reason }
  }
}

async function loadProvider({
  settings,
  cipher,
}: AccountsOptions): Promise<LdapProvider | OidcProvider> {
  const { ldap, oidc } = settings
  if (ldap !== undefined) {
    const { LdapProvider } = await import('./ldap.ts')
    return new LdapProvider(ldap)
  }
  assert(oidc !== undefined, 'no identity provider is configured')
  const { OidcProvider } = await import('./oidc.ts')
  return new OidcProvider(oidc, cipher)
}
