import type { Exchange, HttpHandler, HttpMounts, Problem } from '../../slice/index.ts'
import { RETRY_SOON } from './refusal.ts'

/**
 * How long requests of a slice may continue after it was asked to stop; less than the limit for the
 * whole stop.
 */
const DRAIN_MS = 20_000

type Mount = { readonly owner: string; readonly handler: HttpHandler; readonly isOpen: boolean }

/** The handlers by first path segment, with their owners. */
export class Mounts {
  readonly #byPrefix = new Map<string, Mount>()

  find(path: string): HttpHandler | undefined {
    for (const [prefix, { handler }] of this.#byPrefix) if (path.startsWith(prefix)) return handler
    return undefined
  }

  /** Throws when the prefix is in use by another owner. */
  set(prefix: string, mount: Mount): void {
    const present = this.#byPrefix.get(prefix)
    if (present?.isOpen && present.owner !== mount.owner) {
      throw new Error(
        `${mount.owner} cannot serve ${prefix}: it is already served by ${present.owner}`,
      )
    }
    this.#byPrefix.set(prefix, mount)
  }
}

/** The mounts of one slice between its start and its stop. */
export class SliceMounts implements HttpMounts {
  readonly #mounts: Mounts
  readonly #owner: string
  readonly #prefixes: string[] = []
  /** Requests whose handlers have not ended. */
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
   * Removes all mounts. New requests get 503, since clients would believe a 404. Resolves when the
   * requests in flight have ended; they are cut off after a while.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    const handler = refuseFor(this.#owner)
    for (const prefix of this.#prefixes) {
      this.#mounts.set(prefix, { owner: this.#owner, handler, isOpen: false })
    }
    if (this.#exchanges.size === 0) return
    const limit = setTimeout(() => {
      for (const { response } of this.#exchanges) response.destroy()
    }, DRAIN_MS)
    await new Promise<void>((resolve) => {
      this.#onIdle = resolve
    })
    clearTimeout(limit)
  }

  #track(exchange: Exchange, working: Promise<void> | void): Promise<void> | void {
    if (working === undefined) return undefined
    const ended = () => {
      this.#exchanges.delete(exchange)
      if (this.#exchanges.size === 0) this.#onIdle()
    }
    this.#exchanges.add(exchange)
    working.then(ended, ended)
    return working
  }
}

function refuseFor(owner: string): HttpHandler {
  const problem: Problem = { status: 503, title: 'Not ready', detail: `${owner} is not active.` }
  return (exchange) => exchange.refuse(problem, RETRY_SOON)
}
