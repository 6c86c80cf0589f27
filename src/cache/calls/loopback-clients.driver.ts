import { CallError } from 'aether/slice'
import { CacheRouter } from '../client/cache-router.driver.ts'

type LoopbackOptions = {
  readonly port: number
  readonly password: string
  /** Ensures that a cache such as `shop/prices` exists, so that it can be selected. */
  readonly create: (cache: string) => void
}

type Client = { readonly router: CacheRouter; activeCalls: number }

/**
 * Client count above which idle clients are closed. Each client has one connection, or 32 for a
 * partitioned cache.
 */
const CLIENTS_MAX = 64

/**
 * Connects this process to its own Redis port, so that calls get the same forwarding, write quorum
 * and failover as all other requests.
 */
export class LoopbackClients {
  readonly #options: LoopbackOptions
  /** Clients by cache name, least recently used first. */
  readonly #clients = new Map<string, Client>()

  constructor(options: LoopbackOptions) {
    this.#options = options
  }

  /** Runs `work` with the client of a blueprint's cache. Creates the client on first use. */
  async use<T>(
    blueprint: string,
    name: string,
    work: (router: CacheRouter) => Promise<T>,
  ): Promise<T> {
    const cache = `${blueprint}/${name}`
    const client = this.#clients.get(cache) ?? this.#connect(blueprint, name)
    this.#clients.delete(cache)
    this.#clients.set(cache, client)
    client.activeCalls++
    try {
      this.#options.create(cache)
      return await work(client.router)
    } catch (cause) {
      // Rethrow as a new error: the caller receives the method's own errors, but not the errors of
      // a call that the method has made.
      throw cause instanceof CallError ? new CallError(cause.kind, cause.message) : cause
    } finally {
      client.activeCalls--
      this.#closeSurplus()
    }
  }

  #connect(blueprint: string, name: string): Client {
    const { port, password } = this.#options
    const url = new URL(`redis://${blueprint}:${password}@127.0.0.1:${port}`)
    // Start with `ping`: `aether.open` would replace the options that the slices have set.
    const router = new CacheRouter({ url, name, openRequest: ['ping'], isPartitioned: false })
    return { router, activeCalls: 0 }
  }

  #closeSurplus(): void {
    for (const [cache, { router, activeCalls }] of this.#clients) {
      if (this.#clients.size <= CLIENTS_MAX) return
      if (activeCalls > 0) continue
      router.close()
      this.#clients.delete(cache)
    }
  }
}
