import { setTimeout as sleep } from 'node:timers/promises'
import { ok } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import { isExpired } from '../token.ts'
import type { AccountStatus, IdentityProvider } from './identity-provider.ts'
import { normalGroups } from './user.ts'
import type { UserChange, UserRecord, UserStore } from './user-store.ts'

export type RecheckOptions = {
  readonly users: UserStore
  readonly provider: () => Promise<IdentityProvider>
  readonly intervalMs: number
  readonly audit: (action: string, subject: string) => Promise<void>
  readonly log: Log
}

/** Each poll reads all users. */
const POLL_INTERVAL_MS_MAX = 30_000

/** A check that has not ended by then was that of a node which has died. */
const LEASE_MS = 5 * 60_000

/** A failover takes about as long. */
const RETRY_MS = 3_000

/**
 * Asks the identity provider in the background about every user who has a valid token. It updates
 * their groups, and ends their tokens when they have left. While the provider is down, all stays.
 */
export class Recheck {
  readonly #options: RecheckOptions
  readonly #closing = new AbortController()
  #running: Promise<void> | undefined
  #lastFailure: string | undefined

  constructor(options: RecheckOptions) {
    this.#options = options
  }

  start(): void {
    this.#running ??= this.#run()
  }

  /** Waits for a check under way: the provider may already have replaced its refresh token. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#running
  }

  async #run(): Promise<void> {
    const { intervalMs, log } = this.#options
    const pollMs = Math.min(intervalMs / 2, POLL_INTERVAL_MS_MAX)
    while (await this.#pause(pollMs)) {
      await this.#checkAll().catch((cause) => log.error({ err: cause }, 'checking users failed'))
    }
  }

  async #checkAll(): Promise<void> {
    const listed = await this.#options.users.list()
    const due = (listed.ok ? listed.value : []).filter((user) => this.#isDue(user))
    // The longest wait first, so that a user whose check always fails holds nobody up.
    for (const user of due.sort((a, b) => a.checkedMs - b.checkedMs)) {
      const provider = await this.#options.provider()
      if (this.#closing.signal.aborted) return
      if (!provider.canRecheck(user)) continue
      const status = await this.#check(user.name, provider)
      if (status !== undefined) this.#logFailure(user.name, status)
      if (status?.kind === 'unavailable') return
    }
  }

  #isDue({ checkedMs, isBeingChecked, tokens }: UserRecord): boolean {
    const nowMs = Date.now()
    const hasToken = tokens.some((token) => !isExpired(token, nowMs))
    return hasToken && nowMs - checkedMs >= (isBeingChecked ? LEASE_MS : this.#options.intervalMs)
  }

  /** Undefined when another node checks this user: a refresh token must not be used twice. */
  async #check(name: string, provider: IdentityProvider): Promise<AccountStatus | undefined> {
    const { users } = this.#options
    const claimed = await users.change(name, (user) =>
      ok(
        user !== undefined && this.#isDue(user)
          ? { ...user, checkedMs: Date.now(), isBeingChecked: true }
          : user,
      ),
    )
    const checked = claimed.ok ? claimed.value.after : undefined
    if (!claimed.ok || checked === undefined || checked === claimed.value.before) return undefined
    const status = await provider.recheck(checked)
    await this.#store(checked, status)
    return status
  }

  /** Retried, since losing a replaced refresh token would look as if the user had left. */
  async #store({ name, signedInMs }: UserRecord, status: AccountStatus): Promise<void> {
    do {
      // A sign-in in the meantime has brought newer facts.
      const changed = await this.#options.users.change(name, (user) =>
        ok(user?.signedInMs === signedInMs ? withStatus(user, status, Date.now()) : user),
      )
      if (changed.ok) return this.#audit(changed.value)
    } while (await this.#pause(RETRY_MS))
  }

  /** False once this is closed. */
  #pause(ms: number): Promise<boolean> {
    return sleep(ms, true, { signal: this.#closing.signal, ref: false }).catch(() => false)
  }

  async #audit({ before, after }: UserChange): Promise<void> {
    if (before === undefined || after === undefined) return
    const { audit } = this.#options
    if (after.leftMs !== before.leftMs) {
      await audit('revoke', `all tokens of user:${after.name}, who has left`)
    } else if (after.groups.join('\n') !== before.groups.join('\n')) {
      await audit('change', `groups of user:${after.name} to [${after.groups.join(', ')}]`)
    }
  }

  #logFailure(user: string, status: AccountStatus): void {
    const reason = status.kind === 'unavailable' ? status.reason : undefined
    if (reason !== undefined && reason !== this.#lastFailure) {
      this.#options.log.warn({ user, reason }, PROVIDER_DOWN)
    }
    this.#lastFailure = reason
  }
}

const PROVIDER_DOWN = 'the identity provider does not answer; users keep their tokens and groups'

function withStatus(user: UserRecord, status: AccountStatus, nowMs: number): UserRecord {
  const { refreshToken = user.refreshToken } = status
  const checked = { ...user, refreshToken, isBeingChecked: false }
  switch (status.kind) {
    case 'left':
      return { ...checked, groups: [], tokens: [], refreshToken: undefined, leftMs: nowMs }
    case 'active':
      return { ...checked, groups: normalGroups(status.groups), confirmedMs: nowMs }
    case 'unavailable':
      return checked
  }
}
