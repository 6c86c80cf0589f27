import type { Unavailable, Version } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import type { ClientReply, NotServing } from '../replica/index.ts'

/** The callers that wait for an answer of a replica, by their numbers. */
export class Clients {
  readonly #waiting = new Map<number, (result: ClientResult) => void>()
  #last = 0

  /**
   * Calls `ask` with a new number. Returns the answer directly if it comes before `ask` returns.
   */
  ask(ask: (client: number) => void): ClientResult | Promise<ClientResult> {
    const client = ++this.#last
    let early: ClientResult | undefined
    this.#waiting.set(client, (result) => {
      early = result
    })
    ask(client)
    if (early !== undefined) return early
    const { promise, resolve } = Promise.withResolvers<ClientResult>()
    this.#waiting.set(client, resolve)
    return promise
  }

  answer({ client, result }: ClientReply): void {
    this.#waiting.get(client)?.(result)
    this.#waiting.delete(client)
  }

  /** Answers all waiting callers. */
  answerAll(result: ClientResult): void {
    for (const answer of this.#waiting.values()) answer(result)
    this.#waiting.clear()
  }
}

export type ClientResult = ClientReply['result']

export type WriteOutcome = ClientResult

/** The result of a read: the last write that it may have seen. */
export type ReadOutcome = Result<Version, Unavailable | NotServing>
