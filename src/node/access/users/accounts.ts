import { randomBytes } from 'node:crypto'
import type { Token, TokenRequest } from '../../../api-types/tokens.ts'
import type { SignedIn } from '../../../api-types/users.ts'
import { assert } from '../../../base/assert.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import type { NoAnswer } from '../control-table.ts'
import { digestOf } from '../credential.ts'
import { showToken } from '../token.ts'
import { FailureLimit } from './failure-limit.ts'
import {
  type Account,
  isPrintableName,
  normalUserName,
  type SignInResult,
} from './identity-provider.ts'
import type { LdapProvider } from './ldap.ts'
import type { AuthorizationRequest, AuthorizationResponse, OidcProvider } from './oidc.ts'
import { makePersonalTokenText } from './personal-tokens.ts'
import type { SignInSettings } from './settings.ts'
import type { TokenCipher } from './token-cipher.ts'
import { afterSignIn, type UserRefusal, withoutToken, withToken } from './user.ts'
import type { UserStore } from './user-store.ts'

export type AccountsOptions = {
  readonly settings: SignInSettings
  readonly users: UserStore
  readonly cipher: TokenCipher
  readonly log: Log
}

export type AccountRefusal =
  | UserRefusal
  | NoAnswer
  | { readonly kind: 'wrong-method' }
  | { readonly kind: 'rejected' | 'provider-unavailable'; readonly reason: string }
  | { readonly kind: 'rate-limited'; readonly waitMs: number }
  | { readonly kind: 'too-long'; readonly lifetimeMsMax: number }

/** In five minutes, on each node. Lower than what usually locks an account in a directory. */
const FAILURES_OF_NAME_MAX = 5

/** A whole office may share an address, and behind a proxy everybody does. */
const FAILURES_OF_ADDRESS_MAX = 100

/** If the provider cannot be asked whether someone has left, they sign in again this often. */
const UNCHECKED_MS_MAX = 7 * 86_400_000

/** Signs people in at the identity provider, and issues and revokes their tokens. */
export class Accounts {
  readonly #options: AccountsOptions
  readonly #failuresOfName = new FailureLimit(FAILURES_OF_NAME_MAX)
  readonly #failuresOfAddress = new FailureLimit(FAILURES_OF_ADDRESS_MAX)
  #provider: Promise<LdapProvider | OidcProvider> | undefined

  constructor(options: AccountsOptions) {
    this.#options = options
  }

  get method(): 'ldap' | 'oidc' {
    return this.#options.settings.ldap === undefined ? 'oidc' : 'ldap'
  }

  /** The provider's library is loaded with the first call. */
  provider(): Promise<LdapProvider | OidcProvider> {
    this.#provider ??= loadProvider(this.#options)
    return this.#provider
  }

  async signInWithPassword(
    username: string,
    password: string,
    address: string,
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
    address: string,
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
      const uncheckedMs = provider.canRecheck(user) ? Infinity : UNCHECKED_MS_MAX
      const lifetimeMsMax = Math.min(settings.tokenLifetime, user.signedInMs + uncheckedMs - nowMs)
      if ((lifetimeMs ?? 0) > lifetimeMsMax) return err({ kind: 'too-long', lifetimeMsMax })
      token = { ...fields, createdMs: nowMs, expiresMs: nowMs + (lifetimeMs ?? lifetimeMsMax) }
      return withToken(user, { ...token, sha256: digestOf(text) }, nowMs)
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

  async #signIn(
    { address, name }: { readonly address: string; readonly name?: string },
    askProvider: () => Promise<SignInResult>,
  ): Promise<Result<SignedIn, AccountRefusal>> {
    const nowMs = performance.now()
    const limits = [{ limit: this.#failuresOfAddress, key: address }]
    if (name !== undefined) limits.push({ limit: this.#failuresOfName, key: name })
    const waitMs = Math.max(...limits.map(({ limit, key }) => limit.waitMs(key, nowMs)))
    if (waitMs > 0) return err({ kind: 'rate-limited', waitMs })
    const refunds = limits.map(({ limit, key }) => limit.begin(key, nowMs))
    const account = await askProvider()
    if (!account.ok && account.error.kind === 'rejected') {
      // Without the name: people type their password there by mistake.
      this.#options.log.warn({ address, reason: account.error.reason }, 'a sign-in was refused')
      return err({ kind: 'rejected', reason: account.error.reason })
    }
    for (const refund of refunds) refund()
    if (!account.ok) return err(this.#providerFailure(account.error.reason))
    return this.#issueLoginToken(account.value)
  }

  async #issueLoginToken(account: Account): Promise<Result<SignedIn, AccountRefusal>> {
    const { users, settings } = this.#options
    const uncheckedMs = (await this.provider()).canRecheck(account) ? Infinity : UNCHECKED_MS_MAX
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
      afterSignIn(user, account, { ...token, sha256: digestOf(text) }, nowMs),
    )
    if (!changed.ok) return changed
    const groups = changed.value.after?.groups ?? []
    return ok({ ...token, token: text, user: account.name, groups })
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
