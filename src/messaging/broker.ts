/**
 * The interfaces that the HTTP and Kafka protocols use to access one blueprint's topics and
 * committed offsets in the owning process.
 */
import type { Result } from '../base/result.ts'
import type { BatchRules } from './records/index.ts'

/** A blueprint's `[services.messaging]` section, as declared in `service.toml`. */
export type BlueprintSettings = {
  readonly quota: number
  readonly retention: number
  readonly retentionBytes?: number | undefined
  readonly offsetRetention?: number | undefined
  readonly partitions: number
  readonly share?: string | undefined
}

/**
 * The topics that one blueprint can access. Topics shared with it are named `<blueprint>.<name>`.
 */
export interface Broker {
  readonly blueprint: string
  readonly settings: BlueprintSettings
  /** Stored bytes that count towards the blueprint's quota. */
  readonly sizeBytes: number
  readonly isClosed: boolean
  /**
   * Calls `listener` once when the broker closes, for example because this process has lost
   * ownership, cannot reach the map, or the topics shared with the blueprint have changed. The
   * listener should close connections, so that clients reconnect. Returns an unsubscribe function.
   */
  onClose(listener: () => void): () => void
  /**
   * Confirms with a majority that no other process has taken over. Call it before reporting that a
   * topic or group does not exist.
   */
  confirm(): Promise<BrokerResult<void>>
  /** Logs a reason that the client's protocol cannot convey. Repeated warnings are suppressed. */
  warn(fields: object, message: string): void

  /** Returns the streams, which Kafka clients see as topics. */
  topics(): readonly Topic[]
  topic(name: string): Topic | undefined
  topicById(id: string): Topic | undefined
  /** Returns the topic, and creates it with the blueprint's defaults if it does not exist. */
  ensureTopic(name: string): Promise<BrokerResult<Topic>>
  /** Creates a topic. With `validateOnly`, it creates nothing and returns no topic. */
  createTopic(name: string, options?: TopicOptions): Promise<BrokerResult<Topic | undefined>>
  /**
   * Returns an error if another blueprint owns the topic and only shares it with this blueprint.
   */
  checkOwnership(name: string): BrokerResult<void>
  deleteTopic(name: string): Promise<BrokerResult<void>>
  /** Grows a topic to a total of `count` partitions. */
  addPartitions(name: string, count: number, validateOnly?: boolean): Promise<BrokerResult<void>>
  /** Changes a topic's settings. Null resets a setting to its default. */
  alterConfig(
    name: string,
    changes: ConfigChanges,
    validateOnly?: boolean,
  ): Promise<BrokerResult<void>>

  /** Returns the groups that have committed offsets. */
  groups(): readonly string[]
  /**
   * Returns a group's offsets in the topics that still exist. Confirms ownership first, so that a
   * replaced owner cannot report an offset as missing.
   */
  committedOffsets(group: string): Promise<BrokerResult<readonly CommittedOffset[]>>
  /**
   * Commits offsets, and resolves once they are durable on a majority. The last call wins. Offsets
   * expire only while the group has no members: after the blueprint's `offset_retention`, or
   * `retentionMs` after this call.
   */
  commitOffsets(
    group: string,
    offsets: readonly CommittedOffset[],
    retentionMs?: number,
  ): Promise<BrokerResult<void>>
  /**
   * Keeps a group's offsets from expiring until the returned function is called or the broker
   * closes.
   */
  holdOffsets(group: string): () => void
  deleteOffsets(group: string, partitions: readonly TopicPartition[]): Promise<BrokerResult<void>>
  /** Returns the membership that a Kafka group's coordinator last saved for its successor. */
  groupMembership(group: string): Promise<BrokerResult<Uint8Array | undefined>>
  /**
   * Saves a membership. Undefined, or more than 190 KiB, deletes the saved membership instead. The
   * last call wins.
   */
  saveGroupMembership(group: string, bytes: Uint8Array | undefined): Promise<BrokerResult<void>>
  deleteGroup(group: string): Promise<BrokerResult<void>>

  /** Returns a new id for an idempotent producer, as a safe integer. Its epoch starts at 0. */
  newProducerId(): number
}

export interface Topic {
  /** The topic name as seen by this broker's blueprint. */
  readonly name: string
  /** Unique id of 32 hex digits. A recreated topic gets a new id. */
  readonly id: string
  readonly partitions: readonly Partition[]
  /**
   * Returns the settings that were set explicitly, and the defaults of the main settings, under
   * their Kafka names.
   */
  config(): readonly ConfigEntry[]
  /** Returns the validation rules that the topic's settings impose on a batch arriving now. */
  batchRules(): BatchRules
}

/** A log of record batches in Kafka's format 2. It exposes only data that a majority has synced. */
export interface Partition {
  readonly startOffset: number
  /** The offset of the next record: the high watermark. */
  readonly endOffset: number
  readonly sizeBytes: number
  /**
   * Appends one batch from `encodeBatch` or `validateBatch`, and returns its first record's offset.
   * Calls take effect in order and share writes, so callers should not await one call before making
   * the next. A duplicate batch from an idempotent producer gets its original offset. The bytes are
   * not modified, and must not change until the call resolves.
   */
  append(batch: Uint8Array): Promise<BrokerResult<number>>
  /**
   * Reads whole batches, starting with the batch that contains `offset`, as consecutive pieces.
   * Returns at most `maxBytes`, but always the first batch, and nothing at `endOffset`. Callers
   * must not modify the pieces.
   */
  read(offset: number, maxBytes: number): Promise<BrokerResult<readonly Uint8Array[]>>
  /**
   * Calls `listener` after each append and when the log closes. Returns an unsubscribe function.
   */
  onAppend(listener: () => void): () => void
  /**
   * Finds the first record at or after this timestamp. Returns undefined if there is no such
   * record.
   */
  offsetAt(timestampMs: number): Promise<BrokerResult<TimedOffset | undefined>>
  /** Deletes the records before `offset`, and returns the new `startOffset`. */
  deleteBefore(offset: number): Promise<BrokerResult<number>>
}

export type Login = {
  readonly blueprint: string
  /** Reports whether the token has been revoked since the login. Cheap enough to poll. */
  isRevoked(): boolean
}

export type TimedOffset = { readonly offset: number; readonly timestampMs: number }

export type TopicOptions = {
  /** Partition count. Defaults to the blueprint's setting. */
  readonly partitions?: number | undefined
  readonly config?: ConfigChanges | undefined
  readonly validateOnly?: boolean | undefined
}

export type ConfigChanges = Readonly<Record<string, string | null>>

export type ConfigEntry = {
  readonly name: string
  readonly value: string
  readonly isDefault: boolean
}

export type TopicPartition = { readonly topic: string; readonly partition: number }

export type CommittedOffset = TopicPartition & {
  /** The offset of the next record that the group reads. */
  readonly offset: number
  readonly metadata?: string | undefined
}

export type BrokerResult<T> = Result<T, Refusal>

/**
 * A broker error. `detail` is shown to users. A failed append has had no effect, unless the kind is
 * `outcome-unknown`. An operation that takes several writes may be partly done after any error.
 */
export type Refusal = { readonly kind: RefusalKind; readonly detail: string }

export type RefusalKind =
  /** Retryable: the owner is changing, or the map is not responding. */
  | 'unavailable'
  | 'outcome-unknown'
  /** Retryable: too many bytes are waiting to be written. */
  | 'overloaded'
  | 'unknown-topic'
  | 'topic-exists'
  | 'invalid-name'
  | 'invalid-partitions'
  | 'invalid-config'
  | 'invalid'
  | 'too-large'
  /** The blueprint's quota of bytes, partitions or offsets is used up, or a disk is full. */
  | 'quota-exceeded'
  /** Only the blueprint that owns a shared topic may change or delete it. */
  | 'forbidden'
  | 'offset-out-of-range'
  | 'out-of-order-sequence'
  | 'stale-producer-epoch'
  /** A stored segment is damaged or missing on every node. */
  | 'corrupt'

/** Kafka's default `max.message.bytes`, which clients are configured for. */
export const BATCH_BYTES_DEFAULT = 1_048_588

/** Upper limit for `max.message.bytes`. A batch must fit into one map write of 4 MiB. */
export const BATCH_BYTES_MAX = 3 * 1_024 ** 2
