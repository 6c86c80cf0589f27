import type { AdminMethod } from './admin.js'
import type { Feed, LoadFigure, ServiceEnvironment } from './feed.js'
import type {
  ControlStore,
  DeletionClock,
  DistributedMap,
  RequestId,
  ServiceBlobs,
} from './ports.js'
import type { HttpRoutes } from './route-types.js'

export * from './admin.js'
export * from './bundled-services.js'
export * from './feed.js'
export * from './ports.js'
export * from './route-types.js'

export type DefineBlueprintMethod = <Given, Checked, Output>(
  schema: Schema<Given, Checked>,
  run: (input: Checked, call: BlueprintCall) => Output | Promise<Output>,
  options?: MethodOptions,
) => Method<Given, Output>

export type BlueprintCall = Call & { readonly blueprint: string }

export type MethodOptions = {
  /**
   * True if running the method twice with the same input is harmless. Only idempotent calls are
   * retried when their response is lost.
   */
  readonly idempotent?: boolean
}

export type CallErrorOptions = { readonly method?: string; readonly cause?: unknown }

/**
 * The reason why a call failed.
 * - `refused-input`: the method rejected the input, and did nothing.
 * - `failed`: the method threw an error, which is in its log.
 * - `timeout`: no response arrived in time. The method may have run, or may still run.
 * - `outcome-unknown`: the connection or the instance was lost. The method may have run.
 * - `overloaded`: too many calls are in progress. The method did not run.
 * - `no-instance`: the service has no healthy instance. The method did not run.
 * - `unknown`: there is no such service or method, or the name is ambiguous.
 * - `forbidden`: the caller's token does not allow the call.
 */
export type CallErrorKind =
  | 'refused-input'
  | 'failed'
  | 'timeout'
  | 'outcome-unknown'
  | 'overloaded'
  | 'no-instance'
  | 'unknown'
  | 'forbidden'

/** The context of a call, passed to its method. */
export type Call = {
  /** Time until the caller's deadline. Calls that the method makes inherit this deadline. */
  readonly remainingMs: number
  /** Aborted when the caller stops waiting. */
  readonly signal: AbortSignal
}

export type Slice = {
  readonly methods?: Readonly<Record<string, Method>>
  /** Replaces `methods` in a service whose descriptor has `blueprint_methods = true`. */
  readonly blueprintMethods?: Readonly<Record<string, Method>>
  /** The methods of a service that operators can call. Applications cannot call them. */
  readonly admin?: readonly AdminMethod[]
  /** Starts the slice. It receives no calls or requests until this resolves. */
  start?(context: SliceContext): void | Promise<void>
  /** Called after all requests have completed. The process exits afterwards. */
  stop?(): void | Promise<void>
}

export type Method<Input = never, Output = unknown> = {
  readonly idempotent: boolean
  /**
   * Runs the method in this process. Rejects with `refused-input` if the input does not match the
   * schema.
   */
  invoke(input: Input, call?: Call): Promise<Output>
}

/**
 * Everything that the platform provides to a slice. Members marked *services only* throw in a slice
 * of a blueprint.
 */
export type SliceContext = {
  readonly identity: {
    /** The name by which other slices call this slice. */
    readonly name: string
    /** The slice's coordinates, as `groupId:artifactId:version`. */
    readonly artifact: string
    /** The SHA-256 of the slice's jar. */
    readonly digest: string
  }
  /** The slice's `config` in the blueprint, or the settings of a service. */
  readonly configuration: Readonly<Record<string, unknown>>
  readonly log: Log
  readonly metrics: Metrics
  /**
   * Returns a client for another slice. A plain name is looked up in the same blueprint, then among
   * the platform's services, then in other blueprints of the same environment. `shop/inventory`
   * specifies the blueprint.
   * @example context.service<typeof import('inventory').slice>('inventory')
   */
  service<S extends Slice = AnySlice>(name: string): Service<S>
  /**
   * `map(name)` returns a map of JSON values that all instances of the blueprint or service share.
   * Writes are stored on a majority of the nodes. `map.space(name)`, for services only, offers byte
   * values, partition keys, atomic writes of several entries, and unlimited total size.
   */
  readonly map: (<Value = unknown>(name: string) => DurableMap<Value>) & DistributedMap
  /**
   * Returns a cache that all instances of the blueprint share. The blueprint must require
   * `caching`. All slices must use the same options for a cache, and conflicting options are
   * rejected.
   */
  cache<Value = unknown>(name: string, options?: CacheOptions): Cache<Value>
  readonly http: HttpRoutes
  /** The wall clock, as a Unix time in milliseconds. */
  readonly clock: { nowMs(): number }
  /** Returns an id that is unique in the cluster. Reuse it for all retries of one write. */
  newRequestId(): RequestId
  /** Services only: the blobs to which this service holds a reference. */
  readonly blobs: ServiceBlobs
  /** Services only: this service's keys in the control state, limited to 1 MiB in total. */
  readonly control: ControlStore
  /**
   * Services only: the clock for age-based deletion. It is updated through the feed, so use it only
   * after `feed.watch` has resolved. Absent in `aether/slice/test`.
   */
  readonly deletionClock?: DeletionClock
  /**
   * Services only: records in the audit log that the service deleted data automatically, for
   * example because it expired. Each text has at most 2,000 characters. Absent in
   * `aether/slice/test`.
   */
  readonly auditPurge?: (subject: string, detail: string) => void
  /** Services only: the node's name, and the addresses to listen on. */
  readonly environment: ServiceEnvironment
  /** Services only: members, peers, blueprints and tokens. */
  readonly feed: Feed
  /**
   * Services only: replaces this process's load figures, at most 1,000. Call it every five seconds,
   * since the autoscaler ignores stale figures.
   */
  reportLoad(figures: readonly LoadFigure[]): void
}

/** A client for the methods of a slice. Its functions reject with a `CallError`. */
export type Service<S extends Slice> = {
  readonly [Name in keyof S['methods']]: S['methods'][Name] extends Method<
    infer Input,
    infer Output
  >
    ? (input: Input, options?: CallOptions) => Promise<Json<Output>>
    : never
}

/**
 * The type for `context.service<ArtifactRepo>('artifact-repo')`. The blueprint must require the
 * service and be granted permissions. `content` is base64 of at most 3 MB. Reads use the repository
 * `public` by default.
 */
export type ArtifactRepo = {
  readonly methods: {
    readonly exists: Method<WantedArtifact, boolean>
    /**
     * Lists the versions of a hosted `groupId:artifactId` in ascending order. Incomplete versions
     * are listed only if no version is complete.
     */
    readonly versions: Method<WantedArtifact, readonly string[]>
    readonly resolve: Method<
      WantedArtifact,
      { readonly sizeBytes: number; readonly sha256: string; readonly content: string }
    >
    readonly deploy: Method<Required<WantedArtifact> & { readonly content: string }>
  }
}

/** An artifact to look up. `artifact` holds coordinates such as `groupId:artifactId:version`. */
export type WantedArtifact = { readonly artifact: string; readonly repository?: string }

/** A slice whose method types are unknown. */
export type AnySlice = {
  // biome-ignore lint/suspicious/noExplicitAny: callers must be able to use any input and result.
  readonly methods: Readonly<Record<string, Method<any, any>>>
}

export type CallOptions = {
  /**
   * How long to wait for the result, 10 s by default. Inside a method, it is capped by the deadline
   * of the incoming call.
   */
  readonly timeoutMs?: number
}

/** The type of a value after a JSON round trip. For example, a `Date` becomes a string. */
export type Json<T> = T extends { toJSON(): infer Sent }
  ? Sent
  : T extends (...args: never) => unknown
    ? never
    : T extends object
      ? { [Key in keyof T]: Json<T[Key]> }
      : T

/** A structured logger. Fields are logged verbatim, so never pass a secret. */
export type Log = {
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}

/** Metrics for the node's `/metrics` endpoint, with Prometheus names such as `orders_total`. */
export type Metrics = {
  /** Registers a counter, and returns a function that increments it. */
  counter<Label extends string = never>(
    name: string,
    help: string,
    labels?: readonly Label[],
  ): (labels?: Readonly<Record<Label, string>>, by?: number) => void
  /** Registers a gauge, and returns a function that sets its value. */
  gauge<Label extends string = never>(
    name: string,
    help: string,
    labels?: readonly Label[],
  ): (value: number, labels?: Readonly<Record<Label, string>>) => void
}

/**
 * A replicated key-value store. Keys are strings of at most 1,024 bytes, and values are JSON of at
 * most 256 KB. Reads see every write that has resolved. Methods reject with a `CallError`, whose
 * kind is `outcome-unknown` if a write may have happened.
 */
export type DurableMap<Value> = {
  get(key: string): Promise<Entry<Value> | undefined>
  /**
   * Writes a value, and resolves with its new version. If `condition` does not hold, it writes
   * nothing and resolves with undefined.
   */
  set(key: string, value: Value, condition?: Condition): Promise<string | undefined>
  /** Deletes an entry. Resolves with false if `condition` does not hold. */
  delete(key: string, condition?: Condition): Promise<boolean>
  /** Lists the entries whose keys begin with `prefix`, in ascending order, a page at a time. */
  list(prefix?: string): AsyncIterable<Entry<Value> & { readonly key: string }>
}

export type Entry<Value> = { readonly value: Value; readonly version: string }

export type CacheOptions = {
  /**
   * The number of nodes that hold each entry, 2 by default. An entry survives as long as one of
   * them does.
   */
  readonly replicas?: number
  /**
   * The number of replicas that must have a write before it resolves, 1 by default. With less than
   * a majority, a node failure can lose the latest writes.
   */
  readonly writeQuorum?: number
  /**
   * The storage engine, `memory` by default. `persistent` also writes the entries to files, so they
   * survive a restart of all nodes.
   */
  readonly engine?: 'memory' | 'persistent'
  /** The time to live of entries that are set without a `ttl`. By default they do not expire. */
  readonly defaultTtl?: Duration
  /**
   * Which entry is evicted when the cache is full: the least recently used, or the least frequently
   * used. With `none`, a full cache rejects new entries. The default is `none` for a persistent
   * cache, and otherwise `lru`.
   */
  readonly eviction?: 'lru' | 'lfu' | 'none'
  /**
   * Spreads the keys over all nodes, so that the cache can exceed one node's memory. Changing this
   * option empties the cache.
   */
  readonly partitioned?: boolean
  /** The memory limit, such as `'64MB'`, including the overhead of each entry. */
  readonly maxBytes?: number | string
  readonly maxEntries?: number
}

/** `'30s'`, `'5m'`, `'1h'`, or a number of milliseconds. */
export type Duration = number | string

export type TtlOption = { readonly ttl?: Duration }

/**
 * A cache of JSON values, which may be evicted at any time. Methods reject with a `CallError`. Its
 * kind is `outcome-unknown` if a write may have happened or been lost, and `refused-input` for
 * invalid options or values.
 */
export type Cache<Value> = {
  get(key: string): Promise<Value | undefined>
  set(key: string, value: Value, options?: TtlOption): Promise<void>
  /**
   * Returns the cached value, or calls `load` and caches its result unless that is `undefined`.
   * While one instance loads, all others wait for it, even if nodes fail. If the loading instance
   * dies, another takes over within ten seconds.
   */
  getOrSet(key: string, load: () => Value | Promise<Value>, options?: TtlOption): Promise<Value>
  has(key: string): Promise<boolean>
  /** Deletes an entry. Resolves with false if there was none. */
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
  /** Returns the values in the order of `keys`. */
  getMany(keys: readonly string[]): Promise<readonly (Value | undefined)[]>
  setMany(
    entries: Iterable<readonly [key: string, value: Value]>,
    options?: TtlOption,
  ): Promise<void>
  /** Deletes entries, and resolves with the number that existed. */
  deleteMany(keys: readonly string[]): Promise<number>
  /** Adds `by` to a counter, and resolves with the new value. A missing entry counts as 0. */
  increment(key: string, by?: number): Promise<number>
  /** Compare-and-set: replaces the value only if it equals `from`. `undefined` means no entry. */
  replace(key: string, from: Value | undefined, to: Value, options?: TtlOption): Promise<boolean>
  /**
   * Calls `listener` with the key of each entry that is evicted or expires. Returns a function that
   * removes the listener.
   */
  on(event: 'evict' | 'expire', listener: (key: string) => void): () => void
  stats(): Promise<CacheStats>
  /** `put`, `putWithTtl` and `remove` are aliases of `set`, `set` with a `ttl`, and `delete`. */
  put(key: string, value: Value): Promise<void>
  putWithTtl(key: string, value: Value, ttl: Duration): Promise<void>
  remove(key: string): Promise<boolean>
}

export type CacheStats = {
  readonly entries: number
  readonly sizeBytes: number
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expirations: number
}

/** A write condition: the key has no value, or still has the version that was read. */
export type Condition = { readonly ifAbsent: true } | { readonly ifVersion: string }

/** Standard Schema, version 1 (standardschema.dev). */
export type Schema<Given = unknown, Checked = Given> = {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<Checked> | Promise<SchemaResult<Checked>>
    readonly types?: { readonly input: Given; readonly output: Checked } | undefined
  }
}

export type SchemaResult<Checked> =
  | { readonly value: Checked; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

export type SchemaIssue = {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}
