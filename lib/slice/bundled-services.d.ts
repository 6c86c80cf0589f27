/** The methods of the bundled services. Each works on the data of the calling blueprint. */
import type { Duration, Method } from './index-types.js'

/**
 * The type for `context.service<Caching<Price>>('caching')`. It shares entries with
 * `context.cache`.
 */
export type Caching<Value = unknown> = {
  readonly methods: {
    readonly get: Method<CacheKey, Value | undefined>
    readonly put: Method<CacheKey & { readonly value: Value }, void>
    readonly putWithTtl: Method<CacheKey & { readonly value: Value; readonly ttl: Duration }, void>
    /** Deletes an entry. Returns false if there was none. */
    readonly remove: Method<CacheKey, boolean>
    readonly clear: Method<{ readonly cache: string }, void>
  }
}

type CacheKey = { readonly cache: string; readonly key: string }

/** The type for `context.service<Messaging<Order>>('messaging')`. Values are JSON. */
export type Messaging<Value = unknown> = {
  readonly methods: {
    readonly send: Method<{ readonly queue: string } & Outgoing<Value>, Position>
    readonly publish: Method<{ readonly topic: string } & Outgoing<Value>, Position>
    readonly append: Method<{ readonly stream: string } & Outgoing<Value>, Position>
    /** Sends a request, and returns the value of the reply. */
    readonly request: Method<{ readonly queue: string } & Outgoing<Value>>
    readonly reply: Method<
      { readonly queue: string; readonly replyTo: string; readonly value: unknown },
      void
    >
    readonly receive: Method<Consumer & ReceiveOptions, readonly Delivered<Value>[]>
    readonly ack: Method<Consumer & Receipts, void>
    readonly nack: Method<Consumer & Receipts & { readonly error?: string }, void>
    readonly read: Method<
      { readonly stream: string; readonly partition?: number; readonly from?: Start } & Batch,
      readonly Stored<Value>[]
    >
  }
}

type Outgoing<Value> = {
  readonly value: Value
  readonly key?: string
  readonly headers?: Readonly<Record<string, string>>
}

type Position = { readonly partition: number; readonly offset: number }

/** A stored message. If it is not JSON, it has `raw` instead of `value`. */
type Stored<Value> = Partial<Outgoing<Value>> &
  Position & {
    readonly timestampMs: number
    readonly raw?: string
    readonly encoding?: 'base64'
  }

type Delivered<Value> = Stored<Value> & {
  readonly receipt: string
  readonly attempt: number
  readonly replyTo?: string
}

type Consumer =
  | { readonly queue: string }
  | { readonly topic: string; readonly subscription: string }
  | { readonly stream: string; readonly group: string }

type Receipts = { readonly receipts: readonly string[] }
type Start = number | 'earliest' | 'latest' | { readonly timestampMs: number }
type Batch = { readonly max?: number; readonly waitMs?: number }

type ReceiveOptions = Batch & {
  readonly ackTimeoutMs?: number
  readonly maxAttempts?: number
  readonly backoffMs?: number
  readonly delivery?: 'at-least-once' | 'at-most-once'
  readonly from?: Start
}

/**
 * The type for `context.service<HttpRouting>('http-routing')`. To register routes, use
 * `context.http`.
 */
export type HttpRouting = {
  readonly methods: {
    readonly routes: Method<void, readonly ActiveRoute[]>
    /** Returns the request counts since the router on the caller's node started. */
    readonly traffic: Method<void, readonly RouteRequests[]>
  }
}

type ActiveRoute = {
  readonly method?: string | undefined
  readonly host?: string | undefined
  readonly path: string
  readonly slice: string
  /** The number of instances that serve the route. */
  readonly instances: number
}

type RouteRequests = {
  readonly route: string
  readonly slice: string
  readonly requests: number
  readonly clientErrors: number
  readonly serverErrors: number
}
