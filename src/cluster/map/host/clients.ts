import type { Unavailable, Version } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import type { ClientReply, NotServing } from '../replica/index.ts'

/** Callers that are waiting for a replica's reply, keyed by client number. */
export class Clients {
  readonly #waiting = new Map<number, (result: ClientResult) => void>()
  #lastClient = 0

  /**
   * Calls `send` with a new client number, and returns the reply. A reply that arrives before
   * `send` returns is returned synchronously.
   */
  request(send: (client: number) => void): ClientResult | Promise<ClientResult> {
    const client = ++this.#lastClient
    let immediateResult: ClientResult | undefined
    this.#waiting.set(client, (result) => {
      immediateResult = result
    })
    send(client)
    if (immediateResult !== undefined) return immediateResult
    const { promise, resolve } = Promise.withResolvers<ClientResult>()
    this.#waiting.set(client, resolve)
    return promise
  }

  reply({ client, result }: ClientReply): void {
    this.#waiting.get(client)?.(result)
    this.#waiting.delete(client)
  }

  /** Completes all waiting requests with the same result. */
  replyToAll(result: ClientResult): void {
    for (const resolve of this.#waiting.values()) resolve(result)
    this.#waiting.clear()
  }
}

export type ClientResult = ClientReply['result']

export type WriteOutcome = ClientResult

/** The result of a read: the version of the last write that it may have seen. */
export type ReadOutcome = Result<Version, Unavailable | NotServing>
