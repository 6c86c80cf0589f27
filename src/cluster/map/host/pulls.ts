import type { NodeId } from '../../../base/ids.ts'
import type { FetchRequest } from '../replica/index.ts'

/**
 * Limits how many fetches of a node ask at a time, since the pages that answer them wait in memory,
 * there for the network and here for the disk. A fetch keeps its turn until it ends, or until it
 * repeats a request for the second time while others wait. Then it goes to the end of the queue, so
 * that a missing node delays nobody. One repetition is allowed, since it may come right after the
 * first request.
 */
export class Pulls<Fetcher> {
  readonly #askingMax: number
  readonly #send: Send<Fetcher>
  /** The current request of each fetch with a turn, and how often it was repeated. */
  readonly #asking = new Map<Fetcher, { readonly turn: number; readonly repetitions: number }>()
  /** The first has waited longest. */
  readonly #waiting = new Map<Fetcher, QueuedRequest>()

  constructor(askingMax: number, send: Send<Fetcher>) {
    this.#askingMax = askingMax
    this.#send = send
  }

  /** Sends the request now or in its turn. It replaces a waiting one of the same fetcher. */
  ask(fetcher: Fetcher, request: QueuedRequest): void {
    const asked = this.#asking.get(fetcher)
    const { turn } = request.pull
    const repetitions = asked?.turn === turn ? asked.repetitions + 1 : 0
    if (repetitions > REPETITIONS_MAX && this.#waiting.size > 0) {
      this.#asking.delete(fetcher)
      this.#admit()
      this.#waiting.set(fetcher, request)
    } else if (asked !== undefined || this.#asking.size < this.#askingMax) {
      this.#asking.set(fetcher, { turn, repetitions })
      this.#send(fetcher, request)
    } else this.#waiting.set(fetcher, request)
  }

  /** Whether this fetch has asked and not ended. */
  has(fetcher: Fetcher): boolean {
    return this.#asking.has(fetcher) || this.#waiting.has(fetcher)
  }

  /** The fetch has ended. */
  end(fetcher: Fetcher): void {
    this.#waiting.delete(fetcher)
    if (this.#asking.delete(fetcher)) this.#admit()
  }

  #admit(): void {
    const waiting = [...this.#waiting]
    const next = waiting.find(([, { isUrgent }]) => isUrgent) ?? waiting[0]
    if (next === undefined) return
    const [fetcher, request] = next
    this.#waiting.delete(fetcher)
    this.#asking.set(fetcher, { turn: request.pull.turn, repetitions: 0 })
    this.#send(fetcher, request)
  }
}

/** Within a turn, while others wait. */
const REPETITIONS_MAX = 1

/**
 * Fetches of a node that may ask at a time. Most pages have 512 KiB, but the answer to a request
 * for single keys may have 4 MiB, and this many of those just fit the limit for the disk queue.
 */
export const PULLS_MAX = 16

/** A pull, and whether clients wait for a primary until its fetch has ended. */
export type QueuedRequest = {
  readonly to: NodeId
  readonly pull: FetchRequest
  readonly isUrgent: boolean
}

type Send<Fetcher> = (fetcher: Fetcher, request: QueuedRequest) => void
