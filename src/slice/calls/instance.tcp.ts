import { connectLink } from './connect.tcp.ts'
import { type CallLink, type OutcomeCallback, unsent } from './link.driver.ts'
import { postCall } from './post.http.ts'

/**
 * A client for an instance on this machine. It uses the frame protocol if the instance supports it,
 * and plain HTTP otherwise.
 */
export class Instance {
  readonly #port: number
  #link: CallLink | undefined
  #connecting: Promise<CallLink | Error | { readonly status: number }> | undefined
  #isPlainHttp = false
  #pendingPosts = 0

  constructor(port: number) {
    this.#port = port
  }

  /** Returns the number of pending calls. */
  get waiting(): number {
    return this.#pendingPosts + (this.#link?.waiting ?? 0)
  }

  call(method: string, body: string | Uint8Array, waitMs: number, respond: OutcomeCallback): void {
    if (this.#link?.isOpen) this.#link.call(method, body, waitMs, respond)
    else void this.#callWithoutLink(method, body, performance.now() + waitMs, respond)
  }

  /** Stops using the link. Pending calls still complete. */
  close(): void {
    this.#link?.finish()
  }

  async #callWithoutLink(
    method: string,
    body: string | Uint8Array,
    endMs: number,
    respond: OutcomeCallback,
  ): Promise<void> {
    if (!this.#isPlainHttp) {
      this.#connecting ??= this.#connect()
      const connected = await this.#connecting
      if (connected instanceof Error) {
        respond(unsent('no-instance', connected.message))
        return
      }
      if (!('status' in connected)) {
        connected.call(method, body, endMs - performance.now(), respond)
        return
      }
    }
    this.#pendingPosts++
    const waitMs = endMs - performance.now()
    const outcome = await postCall({ port: this.#port, method, body, waitMs })
    this.#pendingPosts--
    respond(outcome)
  }

  async #connect(): Promise<CallLink | Error | { readonly status: number }> {
    const url = `http://127.0.0.1:${this.#port}`
    // `OPTIONS *` has no side effects in programs that do not support the upgrade.
    const connected = await connectLink({ url, method: 'OPTIONS', path: '*' }, {})
    this.#connecting = undefined
    if (connected instanceof Error) return connected
    if ('status' in connected) this.#isPlainHttp = true
    else this.#link = connected
    return connected
  }
}
