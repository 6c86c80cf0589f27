import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Batch, type BatchId, batchId, type Request } from './batch.ts'
import type { EffectList } from './effect-list.ts'
import type { RequestOutcome, Sessions } from './session.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * A bounded queue of the requests from this node's clients. It groups new requests into batches,
 * and matches outcomes to the waiting clients.
 */
export class ClientRequests {
  readonly #options: ClientRequestsOptions
  /** Waiting requests by client. A client has at most one waiting request. */
  readonly #waiting = new Map<string, Request>()
  readonly #openBatches = new Map<BatchId, Batch>()
  #unsealed: Request[] = []
  /** Total command length of the waiting requests, in UTF-16 units. */
  #waitingUnits = 0
  #lastBatchSeq = 0

  constructor(options: ClientRequestsOptions) {
    this.#options = options
  }

  /** Number of requests that are accepted and have no reply yet. */
  get waiting(): number {
    return this.#waiting.size
  }

  /** This node's batches that no slot has decided yet, oldest first. */
  get open(): readonly Batch[] {
    return [...this.#openBatches.values()]
  }

  /**
   * Accepts the request, or returns the reason for rejecting it. Repeating a waiting request has no
   * effect. A client's next request replaces its waiting request.
   */
  accept(request: Request): string | undefined {
    assert(request.command.isWellFormed(), 'the command contains an unpaired surrogate')
    const { requests, requestUnits } = this.#options.limits
    const earlier = this.#waiting.get(request.client)
    if (earlier !== undefined && earlier.seq >= request.seq) return undefined
    if (this.#waiting.size >= requests) {
      return `too many requests (${requests}) are waiting for consensus`
    }
    if (this.#waitingUnits + sizeOf(request) > requestUnits) {
      return `the consensus queue is full: its size limit is ${requestUnits} characters`
    }
    if (earlier !== undefined) this.#discard(earlier)
    this.#waiting.set(request.client, request)
    this.#waitingUnits += sizeOf(request)
    this.#unsealed.push(request)
    return undefined
  }

  /**
   * Seals the next batch, stamped with `slot`. Returns undefined if there are no unsealed requests,
   * or if too many batches are open.
   */
  seal(slot: SlotNumber): Batch | undefined {
    if (this.#unsealed.length === 0 || this.#openBatches.size >= OPEN_MAX) return undefined
    const { origin, boot } = this.#options
    const seq = ++this.#lastBatchSeq
    const requests = this.#unsealed.slice(0, this.#batchLength())
    this.#unsealed = this.#unsealed.slice(requests.length)
    const id = batchId(origin, boot, seq)
    const batch = { id, origin, seq, stamp: slot, requests }
    this.#openBatches.set(id, batch)
    return batch
  }

  /** Marks a batch as decided. Batches from other nodes are ignored. */
  close(id: BatchId): void {
    this.#openBatches.delete(id)
  }

  /**
   * Replies to the requests whose outcome is recorded in `sessions`, which come from a newer state.
   * Closes the batches that have no waiting request left.
   */
  settleKnown(sessions: Sessions): void {
    for (const request of [...this.#waiting.values()]) {
      const recordedOutcome = sessions.recordedOutcome(request)
      if (recordedOutcome) this.settle(request, recordedOutcome)
    }
    for (const { id, requests } of this.open) {
      if (!requests.some((request) => this.#isWaiting(request))) this.close(id)
    }
  }

  /** Replies to the client if it is waiting for this request on this node. */
  settle(request: Request, outcome: RequestOutcome): void {
    if (!this.#isWaiting(request)) return
    this.#waiting.delete(request.client)
    this.#waitingUnits -= sizeOf(request)
    this.reply(request, outcome)
  }

  reply({ client, seq }: Request, outcome: RequestOutcome): void {
    this.#options.out.push({ kind: 'reply', client, seq, outcome })
  }

  #discard(request: Request): void {
    this.#waitingUnits -= sizeOf(request)
    this.#unsealed = this.#unsealed.filter((other) => other !== request)
  }

  #isWaiting({ client, seq }: Request): boolean {
    return this.#waiting.get(client)?.seq === seq
  }

  #batchLength(): number {
    const { batchRequests, batchUnits } = this.#options.limits
    let units = 0
    let length = 0
    for (const request of this.#unsealed) {
      units += sizeOf(request)
      const isFull = length === batchRequests || units > batchUnits
      if (length > 0 && isFull) break
      length++
    }
    return length
  }
}

type ClientRequestsOptions = {
  readonly origin: NodeId
  readonly boot: string
  readonly out: EffectList
  readonly limits: {
    readonly requests: number
    readonly requestUnits: number
    readonly batchRequests: number
    readonly batchUnits: number
  }
}

/** Maximum open batches: one is being decided while the next is sent to the other nodes. */
const OPEN_MAX = 2

function sizeOf(request: Request): number {
  return request.command.length
}
