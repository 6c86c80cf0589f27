import { trustRuleWarning } from '../../api-types/open-rules.ts'
import type { TrustRule } from '../../api-types/trust.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { DistributedMap, OutcomeUnknown } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { USER_SPACE } from '../../base/stored-names.ts'
import type { ReadLease } from '../../cluster/read-lease/read-lease.driver.ts'
import type { Log } from '../../slice/index.ts'
import type { AccessState } from './authenticator.ts'
import type { ControlAccess } from './control-table.ts'
import type { TokenVerifier } from './credential.ts'
import { GrantStore } from './grant-store.ts'
import { LastUse } from './last-use.ts'
import { AccessPolicy, type AnonymousAccess } from './policy.ts'
import { SignInLinks } from './sign-in-links.ts'
import { isExpired, secretsOf, type TokenRecord } from './token.ts'
import { TokenCipher } from './token-cipher.ts'
import { TokenRequirement } from './token-requirement.ts'
import { TokenStore } from './token-store.ts'
import { ExchangedTokens } from './trust/exchanged-tokens.ts'
import { JobTokens } from './trust/job-tokens.ts'
import { TrustStore } from './trust/trust-store.ts'
import { Accounts } from './users/accounts.ts'
import { LocalAccounts } from './users/local-accounts.ts'
import { PersonalTokens } from './users/personal-tokens.ts'
import { Recheck } from './users/recheck.ts'
import { SignInSection, type SignInSettings } from './users/settings.ts'
import { SignInAttempts } from './users/sign-in-attempts.ts'
import { USERS_KEY, type UserChange, type UserRecord, UserStore } from './users/user-store.ts'

export type AccessSettings = {
  readonly anonymous: AnonymousAccess
  readonly anonymousRead: boolean
  readonly realm: string
  readonly signIn?: SignInSettings | undefined
}

export type AccessControlOptions = {
  readonly settings: AccessSettings
  readonly control: ControlAccess
  readonly map: DistributedMap
  readonly lease: Pick<ReadLease, 'withdraw' | 'onKeyWithdrawn'>
  /** Returns the cluster time used to delete expired tokens. See `DeletionClock`. */
  readonly reachedMs: () => number
  /** Called once the initial state is loaded, and after each change that can affect a request. */
  readonly onChange: (state: AccessState) => void
  /** Writes an audit entry for a change that no request caused. */
  readonly audit: (action: string, subject: string) => Promise<void>
  readonly log: Log
  readonly jobs: Jobs
}

/** Wires up the cluster's tokens, grants, trust rules and users on this node. */
export class AccessControl {
  readonly tokens: TokenStore
  readonly signInLinks: SignInLinks
  readonly grants: GrantStore
  readonly trust: TrustStore
  readonly users: UserStore
  readonly tokenRequirement: TokenRequirement
  readonly lastUse: LastUse
  readonly accounts: Accounts
  readonly localAccounts: LocalAccounts
  readonly jobTokens: JobTokens
  readonly exchangedTokens: ExchangedTokens
  readonly #options: AccessControlOptions
  readonly #personalTokens: PersonalTokens
  readonly #verifiers: readonly TokenVerifier[]
  readonly #recheck: Recheck | undefined
  #policy: AccessPolicy
  #tokens: readonly TokenRecord[] | undefined
  #rules: readonly TrustRule[] = []

  constructor(options: AccessControlOptions) {
    const { settings, control, map, reachedMs, audit, log } = options
    const { anonymousRead, signIn = SignInSection.parse({}) } = settings
    const { newRequestId } = control
    this.#options = options
    this.#policy = new AccessPolicy([], anonymousRead)
    this.tokens = new TokenStore(control, (tokens) => {
      this.#tokens = tokens
      this.#publish()
    })
    this.signInLinks = new SignInLinks(control, this.tokens)
    this.grants = new GrantStore(control, (grants) => {
      this.#policy = new AccessPolicy(grants, anonymousRead)
      this.#publish()
    })
    this.trust = new TrustStore(control, (rules) => {
      this.#rules = rules
      this.#publish()
    })
    this.tokenRequirement = new TokenRequirement(control, () => this.#publish())
    const users = new UserStore({
      map,
      newRequestId,
      onChange: (change) => this.#onUserChange(change),
    })
    this.users = users
    this.lastUse = new LastUse({ map, newRequestId })
    const policy = () => this.#policy
    const exchanged = new ExchangedTokens(new TokenCipher(control, 'access/job-key'))
    this.exchangedTokens = exchanged
    this.jobTokens = new JobTokens({ rules: () => this.#rules, policy, exchanged, log })
    const attempts = new SignInAttempts(log, (user, untilMs) => {
      // Not awaited, so that the response time does not reveal which names exist.
      this.#recordLock(user, untilMs).catch((cause) =>
        log.warn({ err: cause }, 'a lockout could not be recorded'),
      )
    })
    const local = new LocalAccounts({
      users,
      control,
      attempts,
      tokenLifetimeMs: signIn.tokenLifetime,
      reachedMs,
      onChange: () => this.#publish(),
    })
    // A restore replaces the key that an earlier sign-in has created.
    const cipher = new TokenCipher(control, 'access/refresh-key', { cachesKey: false })
    const accounts = new Accounts({
      settings: signIn,
      users,
      local,
      attempts,
      cipher,
      reachedMs,
      log,
    })
    this.localAccounts = local
    this.accounts = accounts
    const hasProvider = accounts.method !== 'none'
    const recheckMs = signIn.recheck
    const onUse = this.#onUse
    this.#personalTokens = new PersonalTokens({ users, policy, onUse, recheckMs, hasProvider })
    this.#verifiers = [this.jobTokens, this.#personalTokens]
    options.lease.onKeyWithdrawn(USER_SPACE, USERS_KEY, () => this.#forgetUsers())
    if (!hasProvider) return
    this.#recheck = new Recheck({
      users,
      provider: () => accounts.provider(),
      intervalMs: recheckMs,
      reachedMs,
      jobs: options.jobs,
      audit,
      log,
    })
  }

  /** Policy built from the most recently read grants. */
  get policy(): AccessPolicy {
    return this.#policy
  }

  /** Access level of a direct request without a token, not counting grants. */
  get anonymous(): AnonymousAccess {
    const { anonymous, anonymousRead } = this.#options.settings
    if (!this.tokenRequirement.isSet) return anonymous
    return anonymousRead ? 'read' : 'none'
  }

  /** Realm in this node's `WWW-Authenticate` challenges. */
  get realm(): string {
    return this.#options.settings.realm
  }

  /** Loads the access state. Tokens load last, so that no token is accepted without its grants. */
  async open(): Promise<void> {
    await Promise.all([
      this.grants.open(),
      this.trust.open(),
      this.localAccounts.open(),
      this.tokenRequirement.open(),
    ])
    await this.tokens.open()
    this.#recheck?.start()
    for (const warning of [this.accounts.warning, ...this.#rules.map(trustRuleWarning)]) {
      if (warning !== undefined) this.#options.log.warn({}, warning)
    }
  }

  /** Resolves once no node answers by the tokens, grants or users from before this call. */
  withdraw(): Promise<Result<void, OutcomeUnknown>> {
    return this.#options.lease.withdraw(USER_SPACE, [USERS_KEY])
  }

  async close(): Promise<void> {
    this.tokens.close()
    this.grants.close()
    this.trust.close()
    this.localAccounts.close()
    this.tokenRequirement.close()
    await this.#recheck?.close()
  }

  readonly #onUse = (sha256: string): void => this.lastUse.record(sha256)

  #publish(): void {
    if (this.#tokens === undefined) return
    this.#options.onChange({
      tokens: this.#tokens,
      policy: this.#policy,
      verifiers: this.#verifiers,
      onUse: this.#onUse,
      hasSignIn: this.accounts.hasSignIn,
      requiresTokens: this.tokenRequirement.isSet,
    })
  }

  /** Stores and audits a lockout. It is not stored if the user was unlocked in the meantime. */
  async #recordLock({ name, unlockedMs }: UserRecord, lockedUntilMs: number): Promise<void> {
    await this.users.change<never>(name, (user) => {
      if (user === undefined || user.unlockedMs !== unlockedMs) return ok(user)
      return ok({ ...user, lockedUntilMs })
    })
    await this.#options.audit('lock', `user:${name}`)
  }

  /** Withdraws the cached credentials if the change revokes tokens or affects permissions. */
  async #onUserChange({ before, after }: UserChange): Promise<Result<void, OutcomeUnknown>> {
    if (before === undefined) return ok(undefined)
    const remaining = new Set(after?.tokens.flatMap(secretsOf).map(({ sha256 }) => sha256))
    const revoked = before.tokens.flatMap(secretsOf).filter(({ sha256 }) => !remaining.has(sha256))
    const hasSamePermissions =
      before.groups.join('\n') === after?.groups.join('\n') &&
      before.leftMs === after.leftMs &&
      before.disabledMs === undefined &&
      after.disabledMs === undefined
    for (const { sha256 } of revoked) this.lastUse.forget(sha256)
    const nowMs = Date.now()
    if (hasSamePermissions && revoked.every((token) => isExpired(token, nowMs)))
      return ok(undefined)
    this.#forgetUsers()
    return this.withdraw()
  }

  #forgetUsers(): void {
    this.#personalTokens.forget()
    this.#publish()
  }
}
