/**
 * The storage ports: what the cluster provides and services are written on. They do not reveal how
 * many nodes there are. `test/support/conformance` holds every implementation to this text.
 */

/** An expected outcome: a value or a refusal. Mistakes of the caller throw instead. */
export type Result<T, E> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: E }

/** From `context.newRequestId()`. Keep it for the retries of one write. */
export type RequestId = string & { readonly __brand: 'RequestId' }

/** A SHA-256 digest as 64 lowercase hex digits. */
export type Digest = string & { readonly __brand: 'Digest' }

/** Names one use of a blob; never given twice. */
export type BlobReference = string & { readonly __brand: 'BlobReference' }

/**
 * The position of a write in its partition's order: compare `epoch`, then `seq`. Issued by the
 * partition's primary.
 */
export type Version = { readonly epoch: number; readonly seq: number }

/**
 * A value as it was written and the version of that write. The bytes belong to the store: never
 * modify them.
 */
export type Versioned = { readonly value: Uint8Array; readonly version: Version }

/**
 * What must hold for an entry at the moment of the write: it has no value, or exactly this version.
 */
export type MapCondition = 'absent' | Version

/** Too few replicas answered in time. Never the same as "not found": the data may well exist. */
export type Unavailable = { readonly kind: 'unavailable'; readonly reason: string }

/**
 * Sent, but no answer: it may or may not have happened. Repeating it with the same request id finds
 * out, for as long as the partition keeps the record of it.
 */
export type OutcomeUnknown = { readonly kind: 'outcome-unknown'; readonly reason: string }

/**
 * A condition did not hold and nothing was written. `current` is the entry's version, if it has
 * one.
 */
export type Conflict = {
  readonly kind: 'conflict'
  readonly key: string
  readonly current: Version | undefined
}

/** The disk is full, nothing was written, and everything written before is intact. */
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
 * The versions after the write. `previous` is what `MapSpace.version` would have returned right
 * before it: if it equals the version last read, no other write came in between.
 */
export type Written = { readonly version: Version; readonly previous: Version }

/**
 * With the request id of one of the last 128 writes of its partition, a write does nothing and
 * gets the first answer.
 */
export type WriteOptions = { readonly requestId: RequestId }

export type ScanOptions = {
  /** Entries with a sort key greater than this one; the `next` of the page before. */
  readonly after?: string
  /** At most this many entries; 1,000 if absent, and never more. */
  readonly limit?: number
}

/**
 * `version` is what `MapSpace.version` returned when the page was read. Large values can make a
 * page shorter than requested: only `next` tells whether more follow.
 */
export type Page = {
  readonly entries: readonly (Versioned & { readonly sortKey: string })[]
  readonly next: string | undefined
  readonly version: Version
}

/**
 * A map (partitionKey, sortKey) → value. All entries of one partition key are written atomically
 * and conditionally, and a page of a scan shows one committed state, in ascending UTF-8 order of
 * the sort keys. Keys have at most 2,048 bytes, values 256 KiB, and a write 64 operations and 4
 * MiB; a call that exceeds a limit throws.
 */
export interface MapSpace {
  /**
   * The last committed value. Linearizable in strong spaces. The same entry may be returned as the
   * same object.
   */
  get(partitionKey: string, sortKey: string): Promise<Result<Versioned | undefined, Unavailable>>
  /**
   * A committed value that this node has, without asking other nodes: what `get` returns now, or
   * returned earlier. Undefined when this node has none, although the entry may exist. Meant for
   * entries that never change: it answers without a quorum, and equally fast on every node.
   */
  peek(partitionKey: string, sortKey: string): Versioned | undefined
  scan(
    partitionKey: string,
    prefix: string,
    options?: ScanOptions,
  ): Promise<Result<Page, Unavailable>>
  /**
   * Grows with every write to any entry of the partition key, and sometimes with other writes: if
   * it is unchanged, an earlier scan is still valid.
   */
  version(partitionKey: string): Promise<Result<Version, Unavailable>>
  /**
   * The sort keys that were written or deleted between two results of `version`, without asking
   * other nodes. Undefined when this node does not know all of these writes. Absent in processes
   * that hold no replica.
   */
  writtenBetween?(partitionKey: string, from: Version, to: Version): readonly string[] | undefined
  /**
   * Applies all operations atomically, or none. Durable on a write quorum when it resolves with ok.
   * Ownership of the values passes to the map.
   */
  write(
    partitionKey: string,
    operations: readonly MapOperation[],
    options: WriteOptions,
  ): Promise<Result<Written, Conflict | Unavailable | OutcomeUnknown | NoSpace>>
}

export type SpaceOptions = {
  /**
   * 'strong' if absent: a write is answered when a majority of the replicas has it, and reads are
   * linearizable. 'eventual': it is answered when one has it, and the others get it afterwards.
   * Writes of the last moments before that node failed may be lost, and reads of them taken back;
   * what a client has read may be older than what another has.
   */
  readonly consistency?: 'strong' | 'eventual'
}

export interface DistributedMap {
  /**
   * The space of that name (lowercase letters, digits, dashes), made on first use. A name is always
   * given with the same options.
   */
  space(name: string, options?: SpaceOptions): MapSpace
}

/**
 * Content that never changes, named by its SHA-256. `sha1` is kept beside it because Maven asks for
 * it.
 */
export type Blob = { readonly digest: Digest; readonly sha1: string; readonly sizeBytes: number }

/** A blob that was just put, and the reference that keeps it. */
export type StoredBlob = Blob & { readonly reference: BlobReference }

export type DigestMismatch = { readonly kind: 'digest-mismatch'; readonly actual: Digest }
export type SizeMismatch = { readonly kind: 'size-mismatch'; readonly actual: number }
export type TooLarge = { readonly kind: 'too-large'; readonly limitBytes: number }
export type Missing = { readonly kind: 'missing' }
export type Corrupt = { readonly kind: 'corrupt'; readonly reason: string }
/** The source of an upload failed or ended early; nothing of it is kept. */
export type Interrupted = { readonly kind: 'interrupted'; readonly reason: string }

/** Why a blob was not stored. */
export type PutRefusal =
  | DigestMismatch
  | SizeMismatch
  | TooLarge
  | Interrupted
  | Unavailable
  | OutcomeUnknown
  | NoSpace

export type BlobExpectation = {
  readonly digest?: Digest
  readonly sizeBytes?: number
  readonly maxBytes?: number
}

/** Bytes `start` up to and without `end` of a blob. */
export type ByteRange = { readonly start: number; readonly end: number }

/**
 * A pull reader of verified bytes. `next` gives the following piece or undefined at the end; a
 * piece is valid only until the following call of `next` or `close`, since its memory is reused.
 * Ask for one piece at a time; call `close` exactly once, always.
 */
export interface BlobReader {
  next(): Promise<Result<Uint8Array | undefined, Missing | Corrupt | Unavailable>>
  close(): void
}

/** What a `put` that is under way has stored so far. */
export interface PartialBlob {
  /** The bytes that can be read. Grows in steps of some megabytes. */
  readonly sizeBytes: number
  /**
   * What the blob will be, known when all bytes are taken and before they are durable. Undefined
   * when `put` fails earlier.
   */
  readonly whole: Promise<Blob | undefined>
  /**
   * Fills the beginning of `into` with the bytes from `position` on and returns their number. 0
   * when there are none yet, or when `put` has ended: then use `get`.
   */
  read(position: number, into: Uint8Array): Promise<number>
}

export interface BlobStore {
  /**
   * Streams `bytes` in. When it resolves with ok the blob is durable and readable, and stays so
   * until its reference is released; otherwise nothing of it remains. The same bytes may be put any
   * number of times: each time gives a reference of its own. `begun` is called before the first
   * byte is taken, for those who read the blob while it arrives.
   */
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected?: BlobExpectation,
    begun?: (blob: PartialBlob) => void,
  ): Promise<Result<StoredBlob, PutRefusal>>
  /**
   * A further reference to a blob that exists, without its bytes: as durable as one from `put`,
   * and released in the same way. `missing` once the last reference was released.
   */
  retain(
    digest: Digest,
  ): Promise<Result<StoredBlob, Missing | Unavailable | OutcomeUnknown | NoSpace>>
  /**
   * Releases a reference. The blob is deleted with its last reference, and its space is freed a
   * while later. May be repeated; after a refusal the store retries by itself, for as long as it
   * runs. A caller that stores references durably must delete its copy durably before it releases
   * one.
   */
  release(
    digest: Digest,
    reference: BlobReference,
  ): Promise<Result<void, Unavailable | OutcomeUnknown | NoSpace>>
  /** What is known of a blob without reading it. */
  stat(digest: Digest): Promise<Result<Blob, Missing | Unavailable>>
  /**
   * The whole blob when it is in the memory cache: shared bytes, never modify them. Never touches
   * the disk.
   */
  cached(digest: Digest): Uint8Array | undefined

  /**
   * Reports a download of bytes that are stored elsewhere, such as in the map. If they are
   * downloaded often, `cached` returns a copy from then on. Absent without a cache.
   */
  offerToCache?(digest: Digest, bytes: Uint8Array): void
  /**
   * For callers that use the result of `cached` for longer than the call, such as until a client
   * has received it: the cache counts its memory until then. Call the returned function once, when
   * done. Readers do this by themselves.
   */
  pin(digest: Digest): () => void
  get(
    digest: Digest,
    range?: ByteRange,
  ): Promise<Result<BlobReader, Missing | Corrupt | Unavailable>>
}

/** The blobs of a service that runs in its own process. */
export interface ServiceBlobs extends BlobStore {
  /**
   * A reference for one `put`. Recorded with the digest before that gets its last byte, it can be
   * released after a crash, whether or not the blob was stored.
   */
  newReference(): BlobReference
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected?: BlobExpectation,
    begun?: (blob: PartialBlob) => void,
    reference?: BlobReference,
  ): Promise<Result<StoredBlob, PutRefusal>>
}

/** The count of writes to the control state so far; each write has the next one. */
export type Revision = number

export type ControlEntry = { readonly value: string; readonly revision: Revision }

export type ControlOperation =
  | { readonly kind: 'put'; readonly key: string; readonly value: string }
  | { readonly kind: 'delete'; readonly key: string }

/** The key's entry was last written at `revision`, or does not exist for 'absent'. */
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
  /** Undefined when the key was deleted. */
  readonly value: string | undefined
  readonly revision: Revision
}

/**
 * The cluster's small key-value store: values of at most 64 KiB, linearizable. It holds
 * configuration and desired state, never artifacts.
 */
export interface ControlStore {
  get(key: string): Promise<Result<ControlEntry | undefined, Unavailable>>
  /** Keys that begin with `prefix` and their entries, ascending. */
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
   * Changes of keys that begin with `prefix`, in order and without gaps, after revision `from` (by
   * default the current one), until the consumer returns. Throws when `from` is older than the kept
   * history: list, then watch again.
   */
  watch(prefix: string, from?: Revision): AsyncIterable<ControlChange>
}

/**
 * The time by which data is deleted for its age, so that one wrong clock deletes nothing. In a
 * cluster it is what a majority of the voters has reached. A single node holds its clock against
 * the time that has really passed, and trusts a jump only after a wait of up to a day.
 *
 *     record.createdMs = deletionClock.stampMs()
 *     if (deletionClock.reachedMs() - record.createdMs >= retentionMs) remove(record)
 *
 * Both are milliseconds since 1970, cost no I/O, and may go back. Refuse an expired token by
 * `clock`, and measure intervals with `performance.now()`. Services have it as
 * `context.deletionClock`; on nodes up to 0.3.0, which lack that, they fall back on `clock`.
 */
export interface DeletionClock {
  /**
   * It is at least this late: compare it with stamps to decide a deletion. 0 while that is unknown,
   * as without a quorum, so that nothing is old enough.
   */
  reachedMs(): number
  /**
   * The time to store in whatever is later compared with `reachedMs`. It is the node's own clock
   * while that is right. In doubt it is the later time, which keeps data for longer.
   */
  stampMs(): number
}
