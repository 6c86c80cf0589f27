import { utf8 } from '../../../base/bytes.ts'
import type { Span } from '../../engine.ts'
import { Reply } from './reply.ts'

export type Argument = string | number | Uint8Array | Span

/** Encodes consecutive requests. A request is a RESP array, so `Reply` does the encoding. */
export class RequestWriter {
  readonly #reply = new Reply()

  get size(): number {
    return this.#reply.size
  }

  add(args: readonly Argument[]): void {
    this.#reply.array(args.length)
    for (const arg of args) {
      if (arg instanceof Uint8Array) this.#reply.bulk(arg)
      else if (typeof arg === 'object') this.#reply.span(arg)
      else this.#reply.bulk(utf8(`${arg}`))
    }
  }

  /** Returns the requests added since the last call. The caller owns the bytes. */
  take(): Uint8Array {
    return this.#reply.take()
  }
}
