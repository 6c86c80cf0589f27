import { decodeLatin1 } from '../protocol/number.ts'
import type { BlockingRead, Client } from './client.ts'
import type { Waiter } from './waiters.ts'

/**
 * A blocked request. It is retried whenever one of its keys changes, until it succeeds or times
 * out.
 */
export class Wait {
  readonly #client: Client
  readonly #waiter: Waiter
  readonly #unwatchers: readonly (() => void)[]
  readonly #timer: NodeJS.Timeout | undefined

  constructor(
    client: Client,
    blockedOn: BlockingRead,
    retry: () => boolean,
    giveUp: (error?: string) => void,
  ) {
    this.#client = client
    const { cache, args, count, service } = client
    const awaited = blockedOn.waitKey ?? JSON.stringify(args.slice(0, count).map(decodeLatin1))
    const waitKey = `${cache.name} ${awaited}`
    this.#waiter = { waitKey, retry }
    const watcher = { touched: () => service.waiters.awaken(this.#waiter) }
    this.#unwatchers = blockedOn.keys.map((key) => cache.watch(key, watcher))
    client.unblock = giveUp
    if (blockedOn.timeoutMs > 0) {
      this.#timer = setTimeout(() => giveUp(), Math.min(blockedOn.timeoutMs, TIMER_MS_MAX))
    }
  }

  end(): void {
    clearTimeout(this.#timer)
    this.#client.unblock = undefined
    for (const unwatch of this.#unwatchers) unwatch()
    this.#client.service.waiters.forget(this.#waiter)
  }
}

/** Longest delay that Node's timers support, about 24 days. */
const TIMER_MS_MAX = 2 ** 31 - 1
