import type { Exchange, HttpHandler, HttpMounts, Problem } from '../../slice/index.ts'
import { RETRY_SOON } from './refusal.ts'

/**
 * Time that a stopping slice's requests get to finish. It is less than the overall shutdown
 * timeout.
 */
const DRAIN_MS = 20_000

type Mount = { readonly owner: string; readonly handler: HttpHandler; readonly isOpen: boolean }

/** HTTP handlers and their owners, keyed by first path segment. */
export class Mounts {
  readonly #byPrefix = new Map<string, Mount>()

  find(path: string): HttpHandler | undefined {
    for (const [prefix, { handler }] of this.#byPrefix) if (path.startsWith(prefix)) return handler
    return undefined
  }

  /** Mounts a handler. Throws if another owner is serving the prefix. */
  set(prefix: string, mount: Mount): void {
    const existing = this.#byPrefix.get(prefix)
    if (existing?.isOpen && existing.owner !== mount.owner) {
      throw new Error(
        `${mount.owner} cannot serve ${prefix}: it is already served by ${existing.owner}`,
      )
    }
    this.#byPrefix.set(prefix, mount)
  }
}

/** The mounts of one slice, from its start until it stops. */
export class SliceMounts implements HttpMounts {
  readonly #mounts: Mounts
  readonly #owner: string
  readonly #prefixes: string[] = []
  /** Requests whose handlers are still running. */
  readonly #exchanges = new Set<Exchange>()
  #isClosed = false
  #onIdle = () => {}

  constructor(mounts: Mounts, owner: string) {
    this.#mounts = mounts
    this.#owner = owner
  }

  mount(prefix: string, handler: HttpHandler): void {
    if (this.#isClosed) throw new Error(`${this.#owner} was stopped and cannot serve ${prefix}`)
    const tracked = (exchange: Exchange) => this.#track(exchange, handler(exchange))
    this.#mounts.set(prefix, { owner: this.#owner, handler: tracked, isOpen: true })
    this.#prefixes.push(prefix)
  }

  /**
   * Stops serving all mounts. New requests get 503, because clients would treat a 404 as final.
   * Resolves when the in-flight requests have finished. Their responses are aborted after
   * `DRAIN_MS`.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    const handler = notReadyHandler(this.#owner)
    for (const prefix of this.#prefixes) {
      this.#mounts.set(prefix, { owner: this.#owner, handler, isOpen: false })
    }
    if (this.#exchanges.size === 0) return
    const timer = setTimeout(() => {
      for (const { response } of this.#exchanges) response.destroy()
    }, DRAIN_MS)
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve
    })
    clearTimeout(timer)
  }

  #track(exchange: Exchange, pending: Promise<void> | void): Promise<void> | void {
    if (pending === undefined) return undefined
    const onSettled = () => {
      this.#exchanges.delete(exchange)
      if (this.#exchanges.size === 0) this.#onIdle()
    }
    this.#exchanges.add(exchange)
    pending.then(onSettled, onSettled)
    return pending
  }
}

function notReadyHandler(owner: string): HttpHandler {
  const problem: Problem = { status: 503, title: 'Not ready', detail: `${owner} is not active.` }
  return (exchange) => exchange.refuse(problem, RETRY_SOON)
}
