import type { Result } from '../../../base/result.ts'
import type { Log } from '../../../slice/index.ts'
import type { ClientAddress } from './client-address.ts'
import { type RateLimited, SignInLimits } from './sign-in-limits.ts'
import type { UserRecord } from './user-store.ts'

/** A denied sign-in attempt. `reason` is a sentence fragment that contains no secrets. */
export type AttemptRefusal = RateLimited | { readonly kind: 'rejected'; readonly reason: string }

/** Origin of a sign-in attempt. `user` is the stored record for `name`, if there is one. */
export type SignInOrigin = {
  readonly address: ClientAddress
  readonly name?: string
  readonly user?: UserRecord | undefined
}

type OnLocked = (user: UserRecord, untilMs: number) => void

/** Rate-limits and logs rejected sign-ins, for both local and identity provider users. */
export class SignInAttempts {
  readonly #limits = new SignInLimits()
  readonly #log: Log
  readonly #onLocked: OnLocked

  constructor(log: Log, onLocked: OnLocked) {
    this.#onLocked = onLocked
    this.#log = log
  }

  /** Runs `attempt` unless the rate limit is exceeded. Only `rejected` errors count as failures. */
  async run<T, E extends { readonly kind: string; readonly reason?: string }>(
    { address, name, user }: SignInOrigin,
    attempt: () => Promise<Result<T, E>>,
  ): Promise<Result<T, E | RateLimited>> {
    // Each node counts in memory. An unlock changes the key, which resets the count on all nodes.
    const countedSinceMs = user?.unlockedMs ?? user?.nameReusedMs ?? 0
    const key = name && `${name}\n${countedSinceMs}`
    const refund = this.#limits.begin(address, key)
    if (!refund.ok) return refund
    // This attempt is already counted, so `lockMs` is the lockout that starts if it is rejected.
    const lockMs = key === undefined ? 0 : this.#limits.lockMs(key)
    const untilMs = Date.now() + Math.round(lockMs)
    const result = await attempt()
    if (!result.ok && result.error.kind === 'rejected') {
      // Do not log the name: people sometimes type their password into that field.
      const fields = { address: address.peer, client: address.client, reason: result.error.reason }
      this.#log.warn(fields, 'a sign-in was refused')
      if (user !== undefined && lockMs > 0) this.#onLocked(user, untilMs)
    } else {
      refund.value()
    }
    return result
  }
}
