import type { Cache, DurableMap, Service, Slice } from './index.js'

/**
 * Starts slices in this process, without a node, for unit tests: `await startSlices({
 * 'place-order': slice })`. They call each other by these names, as on a node. A plain object of
 * functions stands in for a slice that the test does not need.
 */
export declare function startSlices<const S extends Record<string, Slice | StandIn>>(
  slices: S,
  options?: { readonly configuration?: { readonly [Name in keyof S]?: object } },
): Promise<StartedSlices<S>>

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
