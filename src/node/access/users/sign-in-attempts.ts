import type { Result } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import type { ClientAddress } from './client-address.ts'
import { type RateLimited, SignInLimits } from './sign-in-limits.ts'
import type { UserRecord } from './user-store.ts'

/** `reason` is a clause without secrets. */
export type AttemptRefusal = RateLimited | { readonly kind: 'rejected'; readonly reason: string }

/** `user` is the record with that name, if there is one. */
export type Sender = {
  readonly address: ClientAddress
  readonly name?: string
  readonly user?: UserRecord | undefined
}

type OnLocked = (user: UserRecord, untilMs: number) => void

/** Counts and logs the sign-ins that are rejected, of local users and of the provider's together. */
export class SignInAttempts {
  readonly #limits = new SignInLimits()
  readonly #log: Log
  readonly #onLocked: OnLocked

  constructor(log: Log, onLocked: OnLocked) {
    this.#onLocked = onLocked
    this.#log = log
  }

  /** Runs `attempt` unless too many have been rejected. Its other failures do not count. */
  async run<T, E extends { readonly kind: string; readonly reason?: string }>(
    { address, name, user }: Sender,
    attempt: () => Promise<Result<T, E>>,
  ): Promise<Result<T, E | RateLimited>> {
    // Each node counts in memory. An unlock changes the key, and so resets the count on all nodes.
    const key = name && `${name}\n${user?.unlockedMs ?? user?.nameReusedMs ?? 0}`
    const refund = this.#limits.begin(address, key)
    if (!refund.ok) return refund
    const lockMs = key === undefined ? 0 : this.#limits.lockMs(key)
    const untilMs = Date.now() + Math.round(lockMs)
    const result = await attempt()
    if (!result.ok && result.error.kind === 'rejected') {
      // Without the name: people type their password there by mistake.
      const fields = { address: address.peer, client: address.client, reason: result.error.reason }
      this.#log.warn(fields, 'a sign-in was refused')
      if (user !== undefined && lockMs > 0) this.#onLocked(user, untilMs)
    } else refund.value()
    return result
  }
}
