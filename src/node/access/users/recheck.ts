import { setTimeout as sleep } from 'node:timers/promises'
import type { Job, JobResult, Jobs } from '../../../base/jobs.ts'
import { err, ok } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import { isExpired } from '../token.ts'
import { type AccountStatus, GROUPS_MISSING, type IdentityProvider } from './identity-provider.ts'
import { afterCheck, suspendIfUnconfirmed, suspensionOf } from './suspension.ts'
import type { UserChange, UserRecord, UserStore } from './user-store.ts'

export type RecheckOptions = {
  readonly users: UserStore
  readonly provider: () => Promise<IdentityProvider>
  readonly intervalMs: number
  /** The time that the cluster has reached: one node's wrong clock must not suspend everybody. */
  readonly reachedMs: () => number
  readonly audit: (action: string, subject: string) => Promise<void>
  readonly log: Log
  readonly jobs: Jobs
}

/** Each poll reads all users. */
const POLL_INTERVAL_MS_MAX = 30_000

/** A check that has not ended by then was that of a node which has died. */
const LEASE_MS = 5 * 60_000

/** A failover takes about as long. */
const RETRY_MS = 3_000

/**
 * Asks the identity provider in the background about every user who has a valid token. It updates
 * their groups, suspends those whom the provider refuses or has not confirmed for long, and
 * reinstates those whom it confirms again.
 */
export class Recheck {
  readonly #options: RecheckOptions
  readonly #job: Job
  #lastFailure: string | undefined

  constructor(options: RecheckOptions) {
    this.#options = options
    this.#job = options.jobs.add({
      name: 'user-recheck',
      intervalMs: Math.min(options.intervalMs / 2, POLL_INTERVAL_MS_MAX),
      run: (signal) => this.#checkAll(signal),
      failure: 'checking users failed',
      backOff: 'none',
    })
  }

  start(): void {
    // After a long stop the users wait for their confirmation.
    this.#job.start(0)
  }

  /** Waits for a check under way: the provider may already have replaced its refresh token. */
  close(): Promise<void> {
    return this.#job.close()
  }

  async #checkAll(signal: AbortSignal): Promise<JobResult> {
    const listed = await this.#options.users.list()
    if (!listed.ok) return listed
    const due = listed.value.filter((user) => this.#isDue(user))
    const asked = await this.#askProvider(due, signal)
    await this.#suspendUnconfirmed(due, signal)
    return asked
  }

  async #askProvider(due: readonly UserRecord[], signal: AbortSignal): Promise<JobResult> {
    // The longest wait first, so that a user whose check always fails holds nobody up.
    for (const user of due.toSorted((a, b) => a.checkedMs - b.checkedMs)) {
      const provider = await this.#options.provider()
      if (signal.aborted) break
      if (!provider.canRecheck(user)) continue
      const status = await this.#check(user.name, provider, signal)
      if (status !== undefined) this.#logFailure(user.name, status)
      if (status?.kind === 'unavailable') return err(status)
    }
    return undefined
  }

  /** Requests do not depend on this. It is for the audit log, and for nodes of 0.3.0. */
  async #suspendUnconfirmed(due: readonly UserRecord[], signal: AbortSignal): Promise<void> {
    const { users, intervalMs, reachedMs } = this.#options
    const suspend = (user: UserRecord) => suspendIfUnconfirmed(user, intervalMs, reachedMs())
    for (const { name } of due.filter((user) => suspend(user) !== user)) {
      if (signal.aborted) return
      const changed = await users.change(name, (user) => ok(user && suspend(user)))
      if (changed.ok) await this.#audit(changed.value)
    }
  }

  #isDue({ checkedMs, isBeingChecked, tokens, local }: UserRecord): boolean {
    if (local !== undefined) return false
    const nowMs = Date.now()
    const hasToken = tokens.some((token) => !isExpired(token, nowMs))
    // A check far in the future was stamped by a wrong clock.
    const sinceMs = Math.abs(nowMs - checkedMs)
    return hasToken && sinceMs >= (isBeingChecked ? LEASE_MS : this.#options.intervalMs)
  }

  /** Undefined when another node checks this user: a refresh token must not be used twice. */
  async #check(
    name: string,
    provider: IdentityProvider,
    signal: AbortSignal,
  ): Promise<AccountStatus | undefined> {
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
    await this.#store(checked, status, signal)
    return status
  }

  /** Retried, since losing a replaced refresh token would suspend the user. */
  async #store(
    { name, signedInMs }: UserRecord,
    status: AccountStatus,
    signal: AbortSignal,
  ): Promise<void> {
    do {
      // A sign-in in the meantime has brought newer facts.
      const changed = await this.#options.users.change(name, (user) =>
        ok(user?.signedInMs === signedInMs ? afterCheck(user, status, Date.now()) : user),
      )
      if (changed.ok) return this.#audit(changed.value)
    } while (await sleep(RETRY_MS, true, { signal, ref: false }).catch(() => false))
  }

  async #audit({ before, after }: UserChange): Promise<void> {
    if (before === undefined || after === undefined) return
    const { audit, log } = this.#options
    const { name: user, groups, warning } = after
    const reason = suspensionOf(after)
    if (reason === undefined && before.leftMs !== undefined) {
      await audit('reinstate', `user:${user}`)
    }
    if (reason !== undefined && before.leftMs === undefined) {
      log.warn({ user, reason }, 'a user is suspended')
      await audit('suspend', `user:${user} (${reason})`)
    }
    if (groups.join('\n') !== before.groups.join('\n')) {
      await audit('change', `groups of user:${user} to [${groups.join(', ')}]`)
    }
    if (warning !== undefined && before.warning === undefined) {
      log.warn({ user, reason: warning }, GROUPS_MISSING)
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

const PROVIDER_DOWN =
  'the identity provider is not responding; users keep their tokens and groups for seven days'
