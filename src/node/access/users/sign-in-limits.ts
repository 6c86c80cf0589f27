import { err, ok, type Result } from '../../../base/result.ts'
import type { ClientAddress } from './client-address.ts'
import { FailureLimit } from './failure-limit.ts'

/** In five minutes, on each node. Lower than what usually locks an account in a directory. */
const FAILURES_OF_NAME_MAX = 5

/** A whole office may share an address. */
const FAILURES_OF_CLIENT_MAX = 100

/** For all clients of a proxy together. It also bounds a client that only claims to be one. */
const FAILURES_OF_PEER_MAX = 1_000

export type RateLimited = { readonly kind: 'rate-limited'; readonly waitMs: number }

/** Limits how often passwords can be guessed: for a name, and from an address. */
export class SignInLimits {
  readonly #failuresOfName = new FailureLimit(FAILURES_OF_NAME_MAX)
  readonly #failuresOfClient = new FailureLimit(FAILURES_OF_CLIENT_MAX)
  readonly #failuresOfPeer = new FailureLimit(FAILURES_OF_PEER_MAX)

  /** Returns how long the name stays locked; 0 if it is not. */
  lockMs(name: string): number {
    return this.#failuresOfName.waitMs(name, performance.now())
  }

  /** Counts an attempt as failed. Call the returned function if it does not fail. */
  begin(address: ClientAddress, name: string | undefined): Result<() => void, RateLimited> {
    const nowMs = performance.now()
    const limits = [
      // With the peer, so that nobody uses up the attempts of an address by claiming it.
      { limit: this.#failuresOfClient, key: `${address.peer} ${address.client}` },
      { limit: this.#failuresOfPeer, key: address.peer },
    ]
    if (name !== undefined) limits.push({ limit: this.#failuresOfName, key: name })
    const waitMs = Math.max(...limits.map(({ limit, key }) => limit.waitMs(key, nowMs)))
    if (waitMs > 0) return err({ kind: 'rate-limited', waitMs })
    const refunds = limits.map(({ limit, key }) => limit.begin(key, nowMs))
    return ok(() => {
      for (const refund of refunds) refund()
    })
  }
}
