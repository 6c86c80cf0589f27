import { err, ok, type Result } from '../../../base/result.ts'
import type { ClientAddress } from './client-address.ts'
import { FailureLimit } from './failure-limit.ts'

/**
 * Failures per user name, per node, in five minutes. Below typical directory lockout thresholds.
 */
const FAILURES_PER_NAME_MAX = 5

/** Failures per client address. A whole office may share one address. */
const FAILURES_PER_CLIENT_MAX = 100

/**
 * Failures per peer address, which covers all clients of a proxy. It also limits a client that
 * spoofs forwarding headers.
 */
const FAILURES_PER_PEER_MAX = 1_000

export type RateLimited = { readonly kind: 'rate-limited'; readonly waitMs: number }

/** Rate-limits password guessing per user name and per address. */
export class SignInLimits {
  readonly #nameLimit = new FailureLimit(FAILURES_PER_NAME_MAX)
  readonly #clientLimit = new FailureLimit(FAILURES_PER_CLIENT_MAX)
  readonly #peerLimit = new FailureLimit(FAILURES_PER_PEER_MAX)

  /** Returns how long the name stays locked; 0 if it is not. */
  lockMs(name: string): number {
    return this.#nameLimit.waitMs(name, performance.now())
  }

  /** Counts an attempt as failed. Call the returned function if it does not fail. */
  begin(address: ClientAddress, name: string | undefined): Result<() => void, RateLimited> {
    const nowMs = performance.now()
    const limits = [
      // The key includes the peer, so that a spoofed header cannot lock out another client.
      { limit: this.#clientLimit, key: `${address.peer} ${address.client}` },
      { limit: this.#peerLimit, key: address.peer },
    ]
    if (name !== undefined) limits.push({ limit: this.#nameLimit, key: name })
    const waitMs = Math.max(...limits.map(({ limit, key }) => limit.waitMs(key, nowMs)))
    if (waitMs > 0) return err({ kind: 'rate-limited', waitMs })
    const refunds = limits.map(({ limit, key }) => limit.begin(key, nowMs))
    return ok(() => {
      for (const refund of refunds) refund()
    })
  }
}
