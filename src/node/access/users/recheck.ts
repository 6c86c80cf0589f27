import { setTimeout as sleep } from 'node:timers/promises'
import type { Job, JobResult, Jobs } from '../../../base/jobs.ts'
import { err, ok } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import { isExpired } from '../token.ts'
import { type AccountStatus, GROUPS_MISSING, type IdentityProvider } from './identity-provider.ts'
import { afterCheck, suspendIfUnconfirmed, suspensionReason } from './suspension.ts'
import type { UserChange, UserRecord, UserStore } from './user-store.ts'

export type RecheckOptions = {
  readonly users: UserStore
  readonly provider: () => Promise<IdentityProvider>
  readonly intervalMs: number
  /** Returns the cluster time, so that one node's wrong clock cannot suspend all users. */
  readonly reachedMs: () => number
  readonly audit: (action: string, subject: string) => Promise<void>
  readonly log: Log
  readonly jobs: Jobs
}

/** Longest poll interval. Each poll reads all users. */
const POLL_INTERVAL_MS_MAX = 30_000

/** Lease on a user's check. If it expires, the checking node is assumed to have crashed. */
const LEASE_MS = 5 * 60_000

/** Delay before a failed write is retried, about the duration of a failover. */
const RETRY_MS = 3_000

/**
 * Background job that rechecks users with the identity provider, except local users and users
 * without a valid token. It updates their groups, suspends users who are rejected or have gone
 * unconfirmed for too long, and reinstates users who are confirmed again.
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
    // Run immediately: after a long downtime, users may be suspended until they are confirmed.
    this.#job.start(0)
  }

  /**
   * Stops the job. Waits for a running check, since the provider may have rotated the refresh
   * token.
   */
  close(): Promise<void> {
    return this.#job.close()
  }

  async #checkAll(signal: AbortSignal): Promise<JobResult> {
    const listed = await this.#options.users.list()
    if (!listed.ok) return listed
    const due = listed.value.filter((user) => this.#isDue(user))
    const result = await this.#checkWithProvider(due, signal)
    await this.#suspendUnconfirmed(due, signal)
    return result
  }

  async #checkWithProvider(due: readonly UserRecord[], signal: AbortSignal): Promise<JobResult> {
    // Check the most overdue users first. The loop stops at the first `unavailable` result, so a
    // user whose check always fails would otherwise starve the others.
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

  /**
   * Stores the suspension of users who have gone unconfirmed for too long. Requests compute this on
   * their own; the stored state is for the audit log.
   */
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
    // Use the absolute value: a check time far in the future comes from a wrong clock.
    const sinceMs = Math.abs(nowMs - checkedMs)
    return hasToken && sinceMs >= (isBeingChecked ? LEASE_MS : this.#options.intervalMs)
  }

  /**
   * Takes the lease on a user and checks the account. Returns undefined if the lease is not
   * acquired. The lease keeps two nodes from using the same refresh token.
   */
  async #check(
    name: string,
    provider: IdentityProvider,
    signal: AbortSignal,
  ): Promise<AccountStatus | undefined> {
    const { users } = this.#options
    const claimed = await users.change<never>(name, (user) => {
      if (user === undefined || !this.#isDue(user)) return ok(user)
      return ok({ ...user, checkedMs: Date.now(), isBeingChecked: true })
    })
    if (!claimed.ok) return undefined
    const { before, after: leased } = claimed.value
    if (leased === undefined || leased === before) return undefined
    const status = await provider.recheck(leased)
    await this.#store(leased, status, signal)
    return status
  }

  /**
   * Stores the check result. Retries, since losing a rotated refresh token would suspend the user.
   */
  async #store(
    { name, signedInMs }: UserRecord,
    status: AccountStatus,
    signal: AbortSignal,
  ): Promise<void> {
    do {
      // Discard the result if the user has signed in meanwhile, since a sign-in stores newer data.
      const changed = await this.#options.users.change(name, (user) =>
        ok(user?.signedInMs === signedInMs ? afterCheck(user, status, Date.now()) : user),
      )
      if (changed.ok) return this.#audit(changed.value)
    } while (await waitForRetry(signal))
  }

  async #audit({ before, after }: UserChange): Promise<void> {
    if (before === undefined || after === undefined) return
    const { audit, log } = this.#options
    const { name: user, groups, warning } = after
    const reason = suspensionReason(after)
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

/** Waits for `RETRY_MS`. Resolves to false if `signal` aborts first. */
function waitForRetry(signal: AbortSignal): Promise<boolean> {
  return sleep(RETRY_MS, true, { signal, ref: false }).catch(() => false)
}

export const PROVIDER_DOWN =
  'the identity provider is not responding; users keep their tokens and groups for seven days'
