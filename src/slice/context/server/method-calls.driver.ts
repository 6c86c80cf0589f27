import { errorMessage } from '../../../base/text.ts'
import { type CallOutcome, TIMED_OUT, unsent } from '../../calls/link.driver.ts'
import { type Channel, encode } from '../channel.tcp.ts'
import type { MethodRequest } from '../replies.ts'

/**
 * Limit of pending calls, so that a hung process cannot fill the node's memory with expired calls.
 */
const PENDING_MAX = 8_192
const UNSENT_BYTES_MAX = 16 * 1_024 ** 2

/** Forwards calls from blueprints to one service process. */
export class MethodCalls {
  readonly #channel: Channel
  readonly #idempotent: readonly string[]
  #pending = 0

  constructor(channel: Channel, idempotent: readonly string[]) {
    this.#channel = channel
    this.#idempotent = idempotent
  }

  /** Makes one attempt, which completes by the deadline. Never rejects. */
  async call(request: MethodRequest): Promise<CallOutcome> {
    if (this.#pending >= PENDING_MAX || this.#channel.unsentBytes > UNSENT_BYTES_MAX) {
      return unsent('overloaded', 'the service cannot keep up with incoming calls')
    }
    const deadline = Promise.withResolvers<CallOutcome>()
    using _timer = setTimeout(() => deadline.resolve(TIMED_OUT), request.waitMs)
    return await Promise.race([this.#send(request), deadline.promise])
  }

  async #send(request: MethodRequest): Promise<CallOutcome> {
    const mayRepeat = this.#idempotent.includes(request.method)
    this.#pending++
    try {
      const reply = await this.#channel.call<CallOutcome>('methods.call', encode({ json: request }))
      const detail = 'the connection to the service was lost'
      return reply?.json ?? { ok: false, error: { kind: 'outcome-unknown', detail }, mayRepeat }
    } catch (cause) {
      return { ok: false, error: { kind: 'failed', detail: errorMessage(cause) }, mayRepeat }
    } finally {
      this.#pending--
    }
  }
}
