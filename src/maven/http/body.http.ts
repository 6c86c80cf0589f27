import type { IncomingMessage } from 'node:http'
import { freeBuffer } from '../../base/transient.ts'

/**
 * Returns an iterator over a request body. Each piece is valid only until the next call to `next`,
 * which frees its memory. Do not call `next` concurrently. To stop early, call `return`, which
 * discards the rest of the body as it arrives.
 */
export function bodyOf(request: IncomingMessage): AsyncIterableIterator<Uint8Array, undefined> {
  return new Body(request)
}

type Step = IteratorResult<Uint8Array, undefined>

/**
 * A lightweight replacement for the request's built-in iterator, which allocates two generators and
 * a dozen promises although most bodies have a single piece.
 */
class Body implements AsyncIterableIterator<Uint8Array, undefined> {
  readonly #request: IncomingMessage
  /**
   * Pieces that arrived before `next` was called. The request is paused until they are consumed.
   */
  readonly #pieces: Buffer[] = []
  #current: Buffer | undefined
  #end: 'reached' | Error | undefined
  #waiting: PromiseWithResolvers<Step> | undefined

  constructor(request: IncomingMessage) {
    this.#request = request
    if (request.destroyed) this.#end = abortedError()
    request.on('data', this.#onData).on('end', this.#onEnd)
    request.on('error', this.#onError).on('close', this.#onClose)
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<Step> {
    if (this.#current !== undefined) freeBuffer(this.#current)
    this.#current = this.#pieces.shift()
    if (this.#current !== undefined) return Promise.resolve({ done: false, value: this.#current })
    if (this.#end === 'reached') return Promise.resolve(DONE)
    if (this.#end !== undefined) return Promise.reject(this.#end)
    this.#waiting = Promise.withResolvers()
    this.#request.resume()
    return this.#waiting.promise
  }

  return(): Promise<Step> {
    const request = this.#request
    request.off('data', this.#onData).off('end', this.#onEnd)
    request.off('error', this.#onError).off('close', this.#onClose)
    if (this.#end === undefined) request.resume()
    return Promise.resolve(DONE)
  }

  readonly #onData = (piece: Buffer): void => {
    const waiting = this.#waiting
    if (waiting === undefined) {
      this.#pieces.push(piece)
      this.#request.pause()
      return
    }
    this.#waiting = undefined
    this.#current = piece
    waiting.resolve({ done: false, value: piece })
  }

  readonly #onEnd = (): void => {
    this.#end = 'reached'
    this.#waiting?.resolve(DONE)
  }

  readonly #onError = (error: Error): void => {
    this.#end ??= error
    this.#waiting?.reject(error)
  }

  readonly #onClose = (): void => {
    if (this.#end === undefined) this.#onError(abortedError())
  }
}

const DONE: Step = { done: true, value: undefined }

function abortedError(): Error {
  return new Error('aborted')
}
