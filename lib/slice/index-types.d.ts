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
   * Whether a second run with the same input does no harm. Only then a call is repeated when its
   * answer was lost.
   */
  readonly idempotent?: boolean
}

export type CallErrorOptions = { readonly method?: string; readonly cause?: unknown }

/**
 * - `refused-input`: the method does not accept this input; it has done nothing.
 * - `failed`: the method has thrown an error, which is in its log.
 * - `timeout`: there was no answer in time. It may have run, or still do so.
 * - `outcome-unknown`: the connection or the instance was lost. It may have run.
 * - `overloaded`: too many calls are under way; it has not run.
 * - `no-instance`: no instance of the service is healthy; it has not run.
 * - `unknown`: there is no such service or method, or its name means several.
 * - `forbidden`: the caller's token does not allow this.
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

/** A call as its method sees it. */
export type Call = {
  /** How long the caller still waits. Calls made by the method end by then too. */
  readonly remainingMs: number
  /** Aborts when the caller no longer waits. */
  readonly signal: AbortSignal
}

export type Slice = {
  readonly methods?: Readonly<Record<string, Method>>
  /** Replaces `methods` in a service whose descriptor has `blueprint_methods = true`. */
  readonly blueprintMethods?: Readonly<Record<string, Method>>
  /** Of a service: what operators can call, and applications cannot. */
  readonly admin?: readonly AdminMethod[]
  /** Nothing reaches the slice before this has resolved. */
  start?(context: SliceContext): void | Promise<void>
  /** Called when all requests were answered; the process ends afterwards. */
  stop?(): void | Promise<void>
}

export type Method<Input = never, Output = unknown> = {
  readonly idempotent: boolean
  /**
   * Runs the method in this process; rejects with `refused-input` when the schema refuses the
   * input.
   */
  invoke(input: Input, call?: Call): Promise<Output>
}

/**
 * Everything that the platform gives to a slice. What is marked *services only* throws in a slice
 * of a blueprint.
 */
export type SliceContext = {
  readonly identity: {
    /** The name under which others call it. */
    readonly name: string
    /** `groupId:artifactId:version` */
    readonly artifact: string
    /** The SHA-256 of its jar. */
    readonly digest: string
  }
  /** The slice's `config` in the blueprint, or the settings of a service. */
  readonly configuration: Readonly<Record<string, unknown>>
  readonly log: Log
  readonly metrics: Metrics
  /**
   * The methods of another slice: `context.service<typeof import('inventory').slice>('inventory')`.
   * A name means the slice of the own blueprint, then a service of the platform, then a slice of
   * another blueprint in the same environment; `shop/inventory` is exactly that one.
   */
  service<S extends Slice = AnySlice>(name: string): Service<S>
  /**
   * `map(name)` is a map of JSON values that all instances of the blueprint or service share. What
   * was written is on a majority of the nodes. `map.space(name)`, for services only, has bytes,
   * partition keys and atomic writes of several entries, and no limit of size.
   */
  readonly map: (<Value = unknown>(name: string) => DurableMap<Value>) & DistributedMap
  /**
   * A cache that all instances of the blueprint share; the blueprint requires `caching`. The
   * options are the same wherever it is used: another slice with others is refused.
   */
  cache<Value = unknown>(name: string, options?: CacheOptions): Cache<Value>
  readonly http: HttpRoutes
  /** Milliseconds since 1970. */
  readonly clock: { nowMs(): number }
  /** A new id, unique in the cluster; keep it for the retries of one write. */
  newRequestId(): RequestId
  /** Services only: the blobs to which this service holds a reference. */
  readonly blobs: ServiceBlobs
  /** Services only: this service's own keys of the control state, 1 MiB in all. */
  readonly control: ControlStore
  /**
   * Services only: the time for deleting by age. Use it after `feed.watch` has resolved, since it
   * arrives with the feed. Absent on nodes up to 0.3.0.
   */
  readonly deletionClock?: DeletionClock
  /**
   * Services only: writes to the audit log that the service has deleted data by itself, as for its
   * age. Each text has at most 2,000 characters. Absent on nodes up to 0.3.0.
   */
  readonly auditPurge?: (subject: string, detail: string) => void
  /** Services only: its node, and where to listen. */
  readonly environment: ServiceEnvironment
  /** Services only: members, peers, blueprints and tokens. */
  readonly feed: Feed
  /**
   * Services only: replaces the figures of this process, at most 1,000. Repeat it every five
   * seconds, since the autoscaler ignores old figures.
   */
  reportLoad(figures: readonly LoadFigure[]): void
}

/** The methods of a slice as others call them. They reject with a `CallError`. */
export type Service<S extends Slice> = {
  readonly [Name in keyof S['methods']]: S['methods'][Name] extends Method<
    infer Input,
    infer Output
  >
    ? (input: Input, options?: CallOptions) => Promise<Json<Output>>
    : never
}

/**
 * The repository: `context.service<ArtifactRepo>('artifact-repo')`, in a blueprint that requires it
 * and was granted rights. `content` is base64 of at most 3 MB; reads use `public` by default.
 */
export type ArtifactRepo = {
  readonly methods: {
    readonly exists: Method<WantedArtifact, boolean>
    /** Of a hosted `groupId:artifactId`, ascending. Incomplete ones only if none is complete. */
    readonly versions: Method<WantedArtifact, readonly string[]>
    readonly resolve: Method<
      WantedArtifact,
      { readonly sizeBytes: number; readonly sha256: string; readonly content: string }
    >
    readonly deploy: Method<Required<WantedArtifact> & { readonly content: string }>
  }
}

/** `artifact` is coordinates such as `groupId:artifactId:version`. */
export type WantedArtifact = { readonly artifact: string; readonly repository?: string }

/** A slice of which no types are known. */
export type AnySlice = {
  // biome-ignore lint/suspicious/noExplicitAny: its users know what it takes and returns.
  readonly methods: Readonly<Record<string, Method<any, any>>>
}

export type CallOptions = {
  /**
   * How long to wait for the result: 10 s if absent, and never longer than the call that this one
   * is made for.
   */
  readonly timeoutMs?: number
}

/** What is left of a value that was sent as JSON: a `Date` becomes text, for example. */
export type Json<T> = T extends { toJSON(): infer Sent }
  ? Sent
  : T extends (...args: never) => unknown
    ? never
    : T extends object
      ? { [Key in keyof T]: Json<T[Key]> }
      : T

/** Fields are written as they are, so never pass a secret. */
export type Log = {
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}

/** Numbers for the node's `/metrics`, under names in Prometheus's form such as `orders_total`. */
export type Metrics = {
  /** Returns a function that counts. */
  counter<Label extends string = never>(
    name: string,
    help: string,
    labels?: readonly Label[],
  ): (labels?: Readonly<Record<Label, string>>, by?: number) => void
  /** Returns a function that sets the current value. */
  gauge<Label extends string = never>(
    name: string,
    help: string,
    labels?: readonly Label[],
  ): (value: number, labels?: Readonly<Record<Label, string>>) => void
}

/**
 * Values are JSON of at most 256 KB, keys text of at most 1,024 bytes. Reads see every write that
 * has resolved. Rejects with a `CallError`: `outcome-unknown` when a write may have happened.
 */
export type DurableMap<Value> = {
  get(key: string): Promise<Entry<Value> | undefined>
  /**
   * Resolves with the new version, or with undefined when `condition` did not hold and nothing was
   * written.
   */
  set(key: string, value: Value, condition?: Condition): Promise<string | undefined>
  /** False when `condition` did not hold. */
  delete(key: string, condition?: Condition): Promise<boolean>
  /** The entries whose keys begin with `prefix`, ascending, read a page at a time. */
  list(prefix?: string): AsyncIterable<Entry<Value> & { readonly key: string }>
}

export type Entry<Value> = { readonly value: Value; readonly version: string }

export type CacheOptions = {
  /**
   * On how many nodes each entry is: 2 if absent. The death of all but one takes nothing with it.
   */
  readonly replicas?: number
  /**
   * How many must have a write before it resolves: 1 if absent. With fewer than a majority, a
   * node's death may take the latest writes.
   */
  readonly writeQuorum?: number
  /**
   * `persistent` keeps the entries in files too, so that they outlive all nodes; `memory` if
   * absent.
   */
  readonly engine?: 'memory' | 'persistent'
  /** For entries that are set without a `ttl`; they stay if absent. */
  readonly defaultTtl?: Duration
  /**
   * Which entry goes when there is no room: the one that was not used for longest, or the one that
   * is used least. With `none` they all stay, and the cache takes nothing more.
   */
  readonly eviction?: 'lru' | 'lfu' | 'none'
  /**
   * Spreads the keys over all nodes, so that the cache can be larger than the memory of one.
   * Changing it empties the cache.
   */
  readonly partitioned?: boolean
  /** Such as `'64MB'`: with all that is kept about the entries. */
  readonly maxBytes?: number | string
  readonly maxEntries?: number
}

/** `'30s'`, `'5m'`, `'1h'`, or a number of milliseconds. */
export type Duration = number | string

export type TtlOption = { readonly ttl?: Duration }

/**
 * Values are JSON; entries may go at any time. Rejects with a `CallError`: `outcome-unknown` when a
 * write may have happened or got lost, `refused-input` when options or values are not accepted.
 */
export type Cache<Value> = {
  get(key: string): Promise<Value | undefined>
  set(key: string, value: Value, options?: TtlOption): Promise<void>
  /**
   * The value, or what `load` returns, which is kept. While one instance loads, all others wait for
   * it, also when nodes die; if it dies itself, another one loads within ten seconds. A result
   * `undefined` is not kept.
   */
  getOrSet(key: string, load: () => Value | Promise<Value>, options?: TtlOption): Promise<Value>
  has(key: string): Promise<boolean>
  /** False when there was no entry. */
  delete(key: string): Promise<boolean>
  clear(): Promise<void>
  /** In the order of the keys. */
  getMany(keys: readonly string[]): Promise<readonly (Value | undefined)[]>
  setMany(
    entries: Iterable<readonly [key: string, value: Value]>,
    options?: TtlOption,
  ): Promise<void>
  /** How many there were. */
  deleteMany(keys: readonly string[]): Promise<number>
  /** Counts; resolves with the new value. An entry that is absent counts as 0. */
  increment(key: string, by?: number): Promise<number>
  /** Compare and set: replaces the value only while it is `from`; `undefined` is no entry. */
  replace(key: string, from: Value | undefined, to: Value, options?: TtlOption): Promise<boolean>
  /**
   * Calls the listener with the key of each entry that was evicted or has expired, until the result
   * is called.
   */
  on(event: 'evict' | 'expire', listener: (key: string) => void): () => void
  stats(): Promise<CacheStats>
  /** The same as `set`, `set` with a `ttl`, and `delete`. */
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

/** Write only if the key has no value yet, or still the version that was read. */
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
