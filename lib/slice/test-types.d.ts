import type { Cache, DurableMap, Service, Slice } from './index-types.js'

export type StandIn = Readonly<Record<string, (input: never) => unknown>>

export type StartedSlices<S> = {
  /** Calls a slice as another one would. */
  service<Name extends keyof S & string>(
    name: Name,
  ): S[Name] extends Slice & { readonly methods: object } ? Service<S[Name]> : S[Name]
  /** The map that the slices share under this name. */
  map<Value = unknown>(name: string): DurableMap<Value>
  /** The cache that the slices share under this name. */
  cache<Value = unknown>(name: string): Cache<Value>
  /**
   * Sends a request to the route for it: `request('/api/orders', { method: 'POST', … })`, with what
   * `fetch` takes.
   */
  request(input: string | URL | Request, init?: RequestInit): Promise<Response>
  /**
   * Resolves when the consumers of queues, topics and streams have handled all their messages. It
   * skips the pauses between attempts.
   */
  idle(): Promise<void>
  /** Stops them, the last one first. */
  stop(): Promise<void>
}
