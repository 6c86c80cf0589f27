import { textOf } from '../protocol/number.ts'
import type { BlockingRead, Client } from './client.ts'
import type { Waiter } from './waiters.ts'

/**
 * Tries a request again whenever one of its keys has changed, until it is answered or its time is
 * up.
 */
export class Wait {
  readonly #client: Client
  readonly #waiter: Waiter
  readonly #ends: readonly (() => void)[]
  readonly #timer: NodeJS.Timeout | undefined

  constructor(
    client: Client,
    blockedOn: BlockingRead,
    retry: () => boolean,
    giveUp: (error?: string) => void,
  ) {
    this.#client = client
    const { cache, args, count, service } = client
    const wanted = blockedOn.about ?? JSON.stringify(args.slice(0, count).map(textOf))
    const about = `${cache.name} ${wanted}`
    this.#waiter = { about, retry }
    const watcher = { touched: () => service.waiters.awaken(this.#waiter) }
    this.#ends = blockedOn.keys.map((key) => cache.watch(key, watcher))
    client.unblock = giveUp
    if (blockedOn.timeoutMs > 0) {
      this.#timer = setTimeout(() => giveUp(), Math.min(blockedOn.timeoutMs, TIMER_MS_MAX))
    }
  }

  end(): void {
    clearTimeout(this.#timer)
    this.#client.unblock = undefined
    for (const end of this.#ends) end()
    this.#client.service.waiters.forget(this.#waiter)
  }
}

/** Node's timers take no more: 24 days. */
const TIMER_MS_MAX = 2 ** 31 - 1
