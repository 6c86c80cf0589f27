/**
 * The storage interfaces ("ports") that the cluster provides to services. They hide the number of
 * nodes. The suites in `test/support/conformance` check every implementation against this contract.
 */

/** A value or an expected error. Programming errors throw instead. */
export type Result<T, E> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: E }

/** The id of a write, from `context.newRequestId()`. Reuse it for all retries of that write. */
export type RequestId = string & { readonly __brand: 'RequestId' }

/** A SHA-256 digest as 64 lowercase hex digits. */
export type Digest = string & { readonly __brand: 'Digest' }

/** A unique id for one use of a blob. It is never reused. */
export type BlobReference = string & { readonly __brand: 'BlobReference' }

/**
 * The position of a write in its partition, assigned by the partition's primary. Compare `epoch`
 * first, then `seq`.
 */
export type Version = { readonly epoch: number; readonly seq: number }

/** A stored value and the version of its write. The store owns the bytes, so never modify them. */
export type Versioned = { readonly value: Uint8Array; readonly version: Version }

/** A precondition of a write: the entry has no value, or has exactly this version. */
export type MapCondition = 'absent' | Version

/** Too few replicas responded in time. This never means "not found": the data may exist. */
export type Unavailable = { readonly kind: 'unavailable'; readonly reason: string }

/**
 * The write was sent but not acknowledged, so it may or may not have happened. A retry with the
 * same request id reveals the outcome, as long as the partition still remembers that id.
 */
export type OutcomeUnknown = {
  readonly kind: 'outcome-unknown'
  readonly reason: string
  /**
   * Set if a retry of the write has met a conflict, but a delayed attempt could still succeed, as
   * when an entry that had to be absent is deleted. Keep what the write refers to, and read again.
   */
  readonly isConflict?: true
}

/** A condition did not hold, and nothing was written. `current` is the entry's version, if any. */
export type Conflict = {
  readonly kind: 'conflict'
  readonly key: string
  readonly current: Version | undefined
}

/** The disk is full. Nothing was written, and earlier writes are intact. */
export type NoSpace = { readonly kind: 'no-space' }

export type MapOperation =
  | {
      readonly kind: 'put'
      readonly sortKey: string
      readonly value: Uint8Array
      readonly condition?: MapCondition
    }
  | { readonly kind: 'delete'; readonly sortKey: string; readonly condition?: MapCondition }
  | { readonly kind: 'check'; readonly sortKey: string; readonly condition: MapCondition }

/**
 * The result of a write. `previous` is what `MapSpace.version` would have returned just before the
 * write. If it equals the version that was last read, no other write came in between.
 */
export type Written = { readonly version: Version; readonly previous: Version }

/**
 * The options of a write. If `requestId` matches one of the partition's last 128 writes, the write
 * does nothing and returns the original result.
 */
export type WriteOptions = { readonly requestId: RequestId }

export type ScanOptions = {
  /** Returns only entries with a greater sort key. Pass the previous page's `next`. */
  readonly after?: string
  /** The maximum number of entries. The default and the upper limit are 1,000. */
  readonly limit?: number
}

/**
 * A page of a scan. `version` is the result of `MapSpace.version` when the page was read. Large
 * values can make a page shorter than requested, so only `next` shows whether more entries follow.
 */
export type Page = {
  readonly entries: readonly (Versioned & { readonly sortKey: string })[]
  readonly next: string | undefined
  readonly version: Version
}

/**
 * A map from (partitionKey, sortKey) to a value. Entries with the same partition key can be written
 * atomically and conditionally. A page of a scan shows one committed state, in ascending UTF-8
 * order of the sort keys. A key has at most 2,048 bytes, a value 256 KiB, and a write 64 operations
 * and 4 MiB. A call that exceeds a limit throws.
 */
export interface MapSpace {
  /**
   * Returns the last committed value. It is linearizable in strong spaces. Repeated reads of an
   * entry may return the same object.
   */
  get(partitionKey: string, sortKey: string): Promise<Result<Versioned | undefined, Unavailable>>
  /**
   * Returns a committed but possibly stale value from this node, without contacting other nodes.
   * Returns undefined if this node has no value, although the entry may exist. Use it for immutable
   * entries: it needs no quorum, and is equally fast on every node.
   */
  peek(partitionKey: string, sortKey: string): Versioned | undefined
  /**
   * Runs `read` so that its calls of `peek` and `writtenBetween`, on any space, do not block the
   * process on the disk. If a call would, its data is loaded in the background and `read` runs
   * again, so `read` must have no side effects. Absent in processes that hold no replica.
   */
  withoutBlocking?<T>(read: () => T): T | Promise<T>
  /**
   * Reports whether this node holds a replica of the partition key. If it does, an entry that
   * `peek` misses is probably absent. Absent in processes that hold no replica.
   */
  hasReplica?(partitionKey: string): boolean
  scan(
    partitionKey: string,
    prefix: string,
    options?: ScanOptions,
  ): Promise<Result<Page, Unavailable>>
  /**
   * Returns a version that increases with every write to the partition key, and sometimes with
   * other writes. If it is unchanged, an earlier scan is still valid.
   */
  version(partitionKey: string): Promise<Result<Version, Unavailable>>
  /**
   * Returns the sort keys that were written or deleted between two results of `version`, without
   * contacting other nodes. Returns undefined if this node does not know all of those writes.
   * Absent in processes that hold no replica.
   */
  writtenBetween?(partitionKey: string, from: Version, to: Version): readonly string[] | undefined
  /**
   * Applies all operations atomically, or none. If it resolves with ok, the write is durable on a
   * quorum. The map takes ownership of the values.
   */
  write(
    partitionKey: string,
    operations: readonly MapOperation[],
    options: WriteOptions,
  ): Promise<Result<Written, Conflict | Unavailable | OutcomeUnknown | NoSpace>>
}

export type SpaceOptions = {
  /**
   * The consistency level, `strong` by default.
   * - `strong`: a write is acknowledged when a majority of the replicas has it, and reads are
   *   linearizable.
   * - `eventual`: a write is acknowledged when one replica has it, and is replicated afterwards. If
   *   that node fails, its latest writes may be lost, even if they were already read. One client
   *   may read an older value than another.
   */
  readonly consistency?: 'strong' | 'eventual'
}

export interface DistributedMap {
  /**
   * Returns the space with this name (lowercase letters, digits, dashes), and creates it on first
   * use. Always pass the same options for a name.
   */
  space(name: string, options?: SpaceOptions): MapSpace
}

/**
 * Immutable content, identified by its SHA-256. `sha1` is stored too, because Maven requests it.
 */
export type Blob = { readonly digest: Digest; readonly sha1: string; readonly sizeBytes: number }

/** A blob that was just stored, and the reference that keeps it alive. */
export type StoredBlob = Blob & { readonly reference: BlobReference }

export type DigestMismatch = { readonly kind: 'digest-mismatch'; readonly actual: Digest }
export type SizeMismatch = { readonly kind: 'size-mismatch'; readonly actual: number }
export type TooLarge = { readonly kind: 'too-large'; readonly limitBytes: number }
export type Missing = { readonly kind: 'missing' }
export type Corrupt = { readonly kind: 'corrupt'; readonly reason: string }
/** The source of an upload failed or ended early. Nothing was stored. */
export type Interrupted = { readonly kind: 'interrupted'; readonly reason: string }

/** The reason why a blob was not stored. */
export type PutRefusal =
  DigestMismatch | SizeMismatch | TooLarge | Interrupted | Unavailable | OutcomeUnknown | NoSpace

export type BlobExpectation = {
  readonly digest?: Digest
  readonly sizeBytes?: number
  readonly maxBytes?: number
}

/** A range of a blob, from `start` (inclusive) to `end` (exclusive). */
export type ByteRange = { readonly start: number; readonly end: number }

/**
 * A pull-based reader of verified bytes. `next` returns the next piece, or undefined at the end. A
 * piece is valid only until the next call of `next` or `close`, since its memory is reused. Do not
 * call `next` concurrently. Always call `close`, exactly once.
 */
export interface BlobReader {
  next(): Promise<Result<Uint8Array | undefined, Missing | Corrupt | Unavailable>>
  close(): void
}

/** The data that a `put` in progress has stored so far. */
export interface PartialBlob {
  /** The number of readable bytes. It grows in steps of a few megabytes. */
  readonly sizeBytes: number
  /**
   * Resolves with the blob's metadata once all bytes are read, before they are durable. Resolves
   * with undefined if `put` fails earlier.
   */
  readonly whole: Promise<Blob | undefined>
  /**
   * Copies bytes from `position` to the start of `into`, and returns their count. Returns 0 if none
   * are available yet, or if `put` has finished. Use `get` in that case.
   */
  read(position: number, into: Uint8Array): Promise<number>
}

export interface BlobStore {
  /**
   * Stores a stream as a blob. If it resolves with ok, the blob is durable and readable until its
   * reference is released. Otherwise nothing is stored. The same content may be put many times, and
   * each put returns its own reference. `begun` is called before the first byte is read, for
   * callers that read the blob while it arrives.
   */
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected?: BlobExpectation,
    begun?: (blob: PartialBlob) => void,
  ): Promise<Result<StoredBlob, PutRefusal>>
  /**
   * Adds a reference to an existing blob. The reference is as durable as one from `put`, and is
   * released in the same way. Returns `missing` once the last reference has been released.
   */
  retain(
    digest: Digest,
  ): Promise<Result<StoredBlob, Missing | Unavailable | OutcomeUnknown | NoSpace>>
  /**
   * Releases a reference. The blob is deleted with its last reference, and its space is freed
   * later. The call is idempotent. After an error, the store keeps retrying for as long as it runs.
   * A caller that persists references must durably delete its copy before releasing it.
   */
  release(
    digest: Digest,
    reference: BlobReference,
  ): Promise<Result<void, Unavailable | OutcomeUnknown | NoSpace>>
  /** Returns a blob's metadata without reading its content. */
  stat(digest: Digest): Promise<Result<Blob, Missing | Unavailable>>
  /**
   * Returns the whole blob if it is in the memory cache, and never reads the disk. The bytes are
   * shared, so never modify them.
   */
  cached(digest: Digest): Uint8Array | undefined

  /**
   * Reports a download of bytes that are stored elsewhere, such as in the map. If they are
   * downloaded often, `cached` starts returning a copy. Absent if there is no cache.
   */
  offerToCache?(digest: Digest, bytes: Uint8Array): void
  /**
   * Pins a cached blob, so that the cache keeps counting its memory while the caller uses the
   * result of `cached`, for example until a client has received it. Call the returned function once
   * to unpin it. Readers pin automatically.
   */
  pin(digest: Digest): () => void
  get(
    digest: Digest,
    range?: ByteRange,
  ): Promise<Result<BlobReader, Missing | Corrupt | Unavailable>>
  /**
   * Fills `into` with the bytes from offset `start`. Unlike `get`, it never loads the blob into the
   * memory cache. Absent in a service that runs in its own process.
   */
  readInto?(
    digest: Digest,
    start: number,
    into: Uint8Array,
  ): Promise<Result<void, Missing | Corrupt | Unavailable>>
}

/** The blob store of a service that runs in its own process. */
export interface ServiceBlobs extends BlobStore {
  /**
   * Returns a reference for one `put`. Record it with the digest before `put` reads the last byte.
   * It can then be released after a crash, whether or not the blob was stored.
   */
  newReference(): BlobReference
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected?: BlobExpectation,
    begun?: (blob: PartialBlob) => void,
    reference?: BlobReference,
  ): Promise<Result<StoredBlob, PutRefusal>>
}

/** The sequence number of a write to the control state. */
export type Revision = number

export type ControlEntry = { readonly value: string; readonly revision: Revision }

export type ControlOperation =
  | { readonly kind: 'put'; readonly key: string; readonly value: string }
  | { readonly kind: 'delete'; readonly key: string }

/** A precondition: the key was last written at `revision`, or does not exist (`absent`). */
export type ControlPrecondition = {
  readonly key: string
  readonly revision: Revision | 'absent'
}

export type ControlConflict = {
  readonly kind: 'conflict'
  readonly key: string
  readonly current: Revision | undefined
}

export type ControlChange = {
  readonly key: string
  /** The new value, or undefined if the key was deleted. */
  readonly value: string | undefined
  readonly revision: Revision
}

/**
 * The cluster's small, linearizable key-value store, with values of at most 64 KiB. It holds
 * configuration and desired state, never artifacts.
 */
export interface ControlStore {
  get(key: string): Promise<Result<ControlEntry | undefined, Unavailable>>
  /** Lists the entries whose keys begin with `prefix`, in ascending order. */
  list(
    prefix: string,
  ): Promise<Result<readonly (ControlEntry & { readonly key: string })[], Unavailable>>
  write(
    operations: readonly ControlOperation[],
    options: {
      readonly preconditions?: readonly ControlPrecondition[]
      readonly requestId: RequestId
    },
  ): Promise<Result<Revision, ControlConflict | Unavailable | OutcomeUnknown>>
  /**
   * Yields the changes to keys that begin with `prefix`, in order and without gaps, until the
   * consumer stops iterating. It starts after the revision `from`, by default the current revision.
   * Throws if `from` is older than the retained history. In that case, list the keys and watch
   * again.
   */
  watch(prefix: string, from?: Revision): AsyncIterable<ControlChange>
}

/**
 * The clock for age-based deletion, which ensures that one wrong system clock deletes nothing. In a
 * cluster it shows the time that a majority of the voters has reached. A single node compares its
 * clock with the elapsed time, and trusts a jump only after waiting for up to a day.
 *
 *     record.createdMs = deletionClock.stampMs()
 *     if (deletionClock.reachedMs() - record.createdMs >= retentionMs) remove(record)
 *
 * Both methods return Unix times in milliseconds, need no I/O, and may go backwards. Use `clock` to
 * check token expiry, and `performance.now()` to measure intervals. Services get this clock as
 * `context.deletionClock`.
 */
export interface DeletionClock {
  /**
   * Returns a lower bound of the current time. Compare it with stamps to decide on a deletion.
   * Returns 0 while the time is unknown, such as without a quorum, so that nothing is old enough.
   */
  reachedMs(): number
  /**
   * Returns the timestamp to store for a later comparison with `reachedMs`. It is the node's own
   * time if that clock is right. If the clocks disagree, it is the later time, so that data is kept
   * longer.
   */
  stampMs(): number
}
