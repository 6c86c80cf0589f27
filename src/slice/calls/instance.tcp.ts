import { connectLink } from './connect.tcp.ts'
import { type CallLink, type OutcomeCallback, unsent } from './link.driver.ts'
import { postCall } from './post.http.ts'

/**
 * An instance on this machine as its callers reach it: by frames if it knows them, else by plain
 * HTTP.
 */
export class Instance {
  readonly #port: number
  #link: CallLink | undefined
  #connecting: Promise<CallLink | Error | { readonly status: number }> | undefined
  #isPlain = false
  #posted = 0

  constructor(port: number) {
    this.#port = port
  }

  /** Calls without an answer yet. */
  get waiting(): number {
    return this.#posted + (this.#link?.waiting ?? 0)
  }

  call(method: string, body: string | Uint8Array, waitMs: number, answer: OutcomeCallback): void {
    if (this.#link?.isOpen) this.#link.call(method, body, waitMs, answer)
    else void this.#callAfterwards(method, body, performance.now() + waitMs, answer)
  }

  /** Takes no more calls; those under way are answered. */
  close(): void {
    this.#link?.finish()
  }

  async #callAfterwards(
    method: string,
    body: string | Uint8Array,
    endMs: number,
    answer: OutcomeCallback,
  ): Promise<void> {
    if (!this.#isPlain) {
      this.#connecting ??= this.#connect()
      const connected = await this.#connecting
      if (connected instanceof Error) {
        answer(unsent('no-instance', connected.message))
        return
      }
      if (!('status' in connected)) {
        connected.call(method, body, endMs - performance.now(), answer)
        return
      }
    }
    this.#posted++
    const waitMs = endMs - performance.now()
    const outcome = await postCall({ port: this.#port, method, body, waitMs })
    this.#posted--
    answer(outcome)
  }

  async #connect(): Promise<CallLink | Error | { readonly status: number }> {
    const url = `http://127.0.0.1:${this.#port}`
    // Programs in other languages answer it without doing anything.
    const connected = await connectLink({ url, method: 'OPTIONS', path: '*' }, {})
    this.#connecting = undefined
    if (connected instanceof Error) return connected
    if ('status' in connected) this.#isPlain = true
    else this.#link = connected
    return connected
  }
}
