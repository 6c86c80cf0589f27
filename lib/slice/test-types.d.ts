import type { Cache, DurableMap, Service, Slice } from './index-types.js'

export type StandIn = Readonly<Record<string, (input: never) => unknown>>

export type StartedSlices<S> = {
  /** Returns a client that calls a slice as another slice would. */
  service<Name extends keyof S & string>(
    name: Name,
  ): S[Name] extends Slice & { readonly methods: object } ? Service<S[Name]> : S[Name]
  /** Returns the map that the slices share under this name. */
  map<Value = unknown>(name: string): DurableMap<Value>
  /** Returns the cache that the slices share under this name. */
  cache<Value = unknown>(name: string): Cache<Value>
  /**
   * Sends a request to the matching route. It takes the same arguments as `fetch`:
   * `request('/api/orders', { method: 'POST', … })`.
   */
  request(input: string | URL | Request, init?: RequestInit): Promise<Response>
  /**
   * Resolves when the consumers of queues, topics and streams have handled all their messages. It
   * skips the delays between retries.
   */
  idle(): Promise<void>
  /** Stops the slices in reverse start order. */
  stop(): Promise<void>
}
