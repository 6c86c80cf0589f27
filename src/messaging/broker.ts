/**
 * What the protocols are written on: the topics and committed offsets of one blueprint, in the
 * process that owns them.
 */
import type { Result } from '../base/result.ts'
import type { BatchRules } from './records/index.ts'

/** `[services.messaging]` of a blueprint, as `service.toml` declares it. */
export type BlueprintSettings = {
  readonly quota: number
  readonly retention: number
  readonly retentionBytes?: number | undefined
  readonly offsetRetention?: number | undefined
  readonly partitions: number
  readonly share?: string | undefined
}

/**
 * The topics that one blueprint sees: its own, and `<blueprint>.<name>` for those shared with it.
 */
export interface Broker {
  readonly blueprint: string
  readonly settings: BlueprintSettings
  /** What counts towards its quota. */
  readonly sizeBytes: number
  readonly isClosed: boolean
  /**
   * Calls `listener` once when this process stops being the owner, or cannot reach the map. Close
   * the connections then: their clients connect again. The result removes the listener.
   */
  onClose(listener: () => void): () => void
  /**
   * Checks with a majority that no other process has taken over. Call it before telling a client
   * that a topic or a group does not exist.
   */
  confirm(): Promise<Outcome<void>>
  /** For a reason that the client's protocol cannot carry. Repetitions stay out of the log. */
  warn(fields: object, message: string): void

  /** The streams, which are Kafka's topics. */
  topics(): readonly Topic[]
  topic(name: string): Topic | undefined
  topicById(id: string): Topic | undefined
  /** The topic, created with the blueprint's defaults if there is none. */
  ensureTopic(name: string): Promise<Outcome<Topic>>
  /** With `validateOnly` it creates nothing, and gives no topic. */
  createTopic(name: string, options?: TopicOptions): Promise<Outcome<Topic | undefined>>
  /** Refuses a topic that another blueprint shares with this one. */
  checkOwnership(name: string): Outcome<void>
  deleteTopic(name: string): Promise<Outcome<void>>
  /** `count` is the new total. */
  addPartitions(name: string, count: number, validateOnly?: boolean): Promise<Outcome<void>>
  /** Null sets an entry back to its default. */
  alterConfig(name: string, changes: ConfigChanges, validateOnly?: boolean): Promise<Outcome<void>>

  /** The groups that have committed offsets. */
  groups(): readonly string[]
  /** Empty only if the group has certainly committed nothing. */
  committedOffsets(group: string): Promise<Outcome<readonly CommittedOffset[]>>
  /**
   * Durable on a majority when it resolves. Later calls win. They expire while the group has no
   * members: after the blueprint's `offset_retention`, or `retentionMs` after this call.
   */
  commitOffsets(
    group: string,
    offsets: readonly CommittedOffset[],
    retentionMs?: number,
  ): Promise<Outcome<void>>
  /** Keeps the group's offsets from expiring, until the result is called or the broker closes. */
  holdOffsets(group: string): () => void
  deleteOffsets(group: string, partitions: readonly TopicPartition[]): Promise<Outcome<void>>
  /** What the coordinator of a Kafka group has saved last, for its successor. */
  groupMembership(group: string): Promise<Outcome<Uint8Array | undefined>>
  /** At most 190 KB; undefined deletes it. Later calls win. */
  saveGroupMembership(group: string, bytes: Uint8Array | undefined): Promise<Outcome<void>>
  deleteGroup(group: string): Promise<Outcome<void>>

  /** An id for an idempotent producer, whose epoch begins at 0. A safe integer. */
  newProducerId(): number
}

export interface Topic {
  /** As this broker's blueprint names it. */
  readonly name: string
  /** 32 hex digits. A topic that is created again has another. */
  readonly id: string
  readonly partitions: readonly Partition[]
  /** Every entry that has an effect or was set, by Kafka's names. */
  config(): readonly ConfigEntry[]
  /** What its configuration demands of a batch that arrives now. */
  batchRules(): BatchRules
}

/** One log of record batches in Kafka's format 2. It shows only what a majority has synced. */
export interface Partition {
  readonly startOffset: number
  /** The offset of the next record: the high watermark. */
  readonly endOffset: number
  readonly sizeBytes: number
  /**
   * Appends one batch from `encodeBatch` or `validateBatch`, and gives the offset of its
   * first record. Calls take effect in their order, and share writes: do not wait for one before
   * making the next. A repeated batch of an idempotent producer gets its first offset again. The
   * bytes are not modified, and must stay as they are until the call resolves.
   */
  append(batch: Uint8Array): Promise<Outcome<number>>
  /**
   * Whole batches from the one that holds `offset` on, as pieces to be sent one after the other:
   * at most `maxBytes`, but always the first batch. Empty at `endOffset`. Never modify them.
   */
  read(offset: number, maxBytes: number): Promise<Outcome<readonly Uint8Array[]>>
  /** Calls `listener` after each append and when the log closes, until the result is called. */
  onAppend(listener: () => void): () => void
  /** The first record with this timestamp or a later one; undefined if there is none. */
  offsetAt(timestampMs: number): Promise<Outcome<TimedOffset | undefined>>
  /** Deletes the records before `offset`, and gives the new `startOffset`. */
  deleteBefore(offset: number): Promise<Outcome<number>>
}

export type Login = {
  readonly blueprint: string
  /** Whether the token was revoked since. Cheap. */
  isRevoked(): boolean
}

export type TimedOffset = { readonly offset: number; readonly timestampMs: number }

export type TopicOptions = {
  /** The blueprint's default if absent. */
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

export type Outcome<T> = Result<T, Refusal>

/** `detail` is a sentence for the user. Only `outcome-unknown` may have changed something. */
export type Refusal = { readonly kind: RefusalKind; readonly detail: string }

export type RefusalKind =
  /** Try again: the owner changes, or the map does not answer. */
  | 'unavailable'
  | 'outcome-unknown'
  /** Try again: too many bytes wait to be written. */
  | 'overloaded'
  | 'unknown-topic'
  | 'topic-exists'
  | 'invalid-name'
  | 'invalid-partitions'
  | 'invalid-config'
  | 'invalid'
  | 'too-large'
  /** The blueprint's quota of bytes, partitions or offsets, or a full disk. */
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

/** The highest `max.message.bytes`: a batch has to fit into one write of the map, of 4 MiB. */
export const BATCH_BYTES_MAX = 3 * 1_024 ** 2
