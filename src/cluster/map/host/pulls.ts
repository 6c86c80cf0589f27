import type { NodeId } from '../../../base/ids.ts'
import { slowTransferMs } from '../../../base/slow-link.ts'
import type { FetchRequest } from '../replica/index.ts'

/**
 * Limits how many of a node's fetches have a request in flight, because the response pages wait in
 * memory: on the source for the network, and here for the disk.
 *
 * A fetch keeps its slot until it finishes, or until it retries a request for the second time while
 * other fetches are waiting. It then moves to the end of the queue, so that an unreachable node
 * delays no other fetch. The first retry is allowed because it may be sent right after the original
 * request.
 */
export class Pulls<Fetcher> {
  readonly #inFlightMax: number
  readonly #send: Send<Fetcher>
  /** The current request of each fetch that holds a slot. */
  readonly #inFlight = new Map<Fetcher, SentRequest>()
  /** Requests that are waiting for a slot, oldest first. */
  readonly #waiting = new Map<Fetcher, QueuedRequest>()
  /** For each source, the last request that it has answered, and when its next page is overdue. */
  readonly #deliveries = new Map<NodeId, { readonly order: number; readonly overdueMs: number }>()
  #sentCount = 0

  constructor(inFlightMax: number, send: Send<Fetcher>) {
    this.#inFlightMax = inFlightMax
    this.#send = send
  }

  /**
   * Sends the request, or queues it until a slot is free. Replaces the fetcher's queued request.
   */
  submit(fetcher: Fetcher, request: QueuedRequest): void {
    const current = this.#inFlight.get(fetcher)
    const { turn } = request.pull
    const retries = current?.turn === turn ? current.retries + 1 : 0
    if (retries > RETRIES_MAX && this.#waiting.size > 0) {
      this.#inFlight.delete(fetcher)
      this.#sendNext()
      this.#waiting.set(fetcher, request)
    } else if (current !== undefined || this.#inFlight.size < this.#inFlightMax) {
      this.#dispatch(fetcher, request, retries)
    } else {
      this.#waiting.set(fetcher, request)
    }
  }

  /** Records that a page for the fetcher has arrived. */
  received(fetcher: Fetcher, from: NodeId, sizeBytes: number, nowMs: number): void {
    const last = this.#deliveries.get(from)
    this.#deliveries.set(from, {
      order: this.#inFlight.get(fetcher)?.order ?? last?.order ?? 0,
      overdueMs: Math.max(last?.overdueMs ?? 0, nowMs + slowTransferMs(sizeBytes)),
    })
  }

  /**
   * Reports whether the fetcher's page is waiting behind large pages that are still arriving. On a
   * slow link that takes many seconds, which must not count towards a retry.
   */
  isInLine(fetcher: Fetcher, nowMs: number): boolean {
    const sent = this.#inFlight.get(fetcher)
    const source = (sent ?? this.#waiting.get(fetcher))?.to
    const delivery = source && this.#deliveries.get(source)
    if (!delivery || nowMs >= delivery.overdueMs) return false
    return sent === undefined || sent.order > delivery.order
  }

  /** Reports whether the fetcher holds a slot or is waiting for one. */
  has(fetcher: Fetcher): boolean {
    return this.#inFlight.has(fetcher) || this.#waiting.has(fetcher)
  }

  /** Releases the slot or queue position of a finished fetch. */
  release(fetcher: Fetcher): void {
    this.#waiting.delete(fetcher)
    if (this.#inFlight.delete(fetcher)) this.#sendNext()
  }

  #sendNext(): void {
    const waiting = [...this.#waiting]
    const next = waiting.find(([, { isUrgent }]) => isUrgent) ?? waiting[0]
    if (next === undefined) return
    const [fetcher, request] = next
    this.#waiting.delete(fetcher)
    this.#dispatch(fetcher, request, 0)
  }

  #dispatch(fetcher: Fetcher, request: QueuedRequest, retries: number): void {
    const first = retries > 0 ? this.#inFlight.get(fetcher) : undefined
    const order = first?.order ?? ++this.#sentCount
    this.#inFlight.set(fetcher, { to: request.to, turn: request.pull.turn, retries, order })
    this.#send(fetcher, request)
  }
}

/** Retries that a fetch may make without losing its slot while other fetches are waiting. */
const RETRIES_MAX = 1

/**
 * Maximum number of fetches per node with a request in flight. Most pages are 512 KiB, but the
 * response to a request for individual keys can be 4 MiB, and this many such responses just fit the
 * limit of the disk queue.
 */
export const PULLS_MAX = 16

/** A fetch request. `isUrgent` means that clients wait for a primary until the fetch finishes. */
export type QueuedRequest = {
  readonly to: NodeId
  readonly pull: FetchRequest
  readonly isUrgent: boolean
}

/** `order` counts the requests of all fetches, without their retries. */
type SentRequest = {
  readonly to: NodeId
  readonly turn: number
  readonly retries: number
  readonly order: number
}

type Send<Fetcher> = (fetcher: Fetcher, request: QueuedRequest) => void
