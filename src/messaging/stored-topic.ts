import { concurrently } from '../base/concurrently.ts'
import { ok } from '../base/result.ts'
import { showCount } from '../base/text.ts'
import type { BlueprintSettings, BrokerResult, ConfigEntry } from './broker.ts'
import { compact } from './log/compaction.ts'
import { Log, type LogOwner } from './log/log.ts'
import { sizeOf } from './log/log-state.ts'
import { retainedFrom } from './log/retention.ts'
import type { PendingCall, Stores } from './log/stores.ts'
import type { Offsets } from './offsets.ts'
import type { BatchRules } from './records/index.ts'
import { NOT_OWNER } from './refusal.ts'
import { describeConfig, settingsOf, type TopicConfig, type TopicSettings } from './topic-config.ts'
import { HOURLY_MS } from './warnings.ts'

/** Number of logs opened concurrently, so that their writes share disk syncs. */
const OPEN_CONCURRENCY = 32

/**
 * Quota multiplier for dead letters. A queue that has filled the quota must still be able to move
 * failed messages out, which copies them.
 */
const DEAD_LETTER_QUOTA_FACTOR = 2

/**
 * Stored definition of a topic. A stream uses its own name. Kafka forbids colons in topic names, so
 * other logs are named `queue:<name>`, `topic:<name>`, and `dead:…` for dead letters.
 */
export type TopicRecord = {
  readonly name: string
  readonly id: string
  readonly partitions: number
  readonly config: TopicConfig
  /** Set on a deleted topic whose logs have not been removed yet. */
  readonly isDeleted?: true
}

/** Interface through which a topic uses its blueprint. */
export type TopicOwner = Omit<LogOwner, 'batchBytesMax' | 'admit'> & {
  readonly blueprint: string
  readonly settings: BlueprintSettings
  /** Adds the bytes to the usage, or fails if that would exceed `quotaFactor` times the quota. */
  admit(sizeBytes: number, quotaFactor: number): BrokerResult<void>
}

/** A topic and its open logs. */
export class StoredTopic implements LogOwner {
  readonly logs: Log[] = []
  readonly #stores: Stores
  readonly #owner: TopicOwner
  /** Number of messages deleted by retention since the last audit log entry. */
  #expiredCount = 0
  #auditedMs = Number.NEGATIVE_INFINITY
  #record: TopicRecord
  /** Cached topic settings, with the blueprint settings from which they were derived. */
  #settings: { readonly source: BlueprintSettings; readonly value: TopicSettings } | undefined

  constructor(stores: Stores, owner: TopicOwner, record: TopicRecord) {
    this.#stores = stores
    this.#owner = owner
    this.#record = record
  }

  get record(): TopicRecord {
    return this.#record
  }

  get settings(): TopicSettings {
    const source = this.#owner.settings
    if (this.#settings?.source !== source) {
      this.#settings = { source, value: settingsOf(this.record.config, source) }
    }
    return this.#settings.value
  }

  /** Batch size limit. Dead letters are exempt, since they add headers to the original message. */
  get batchBytesMax(): number {
    return this.#holdsDeadLetters ? Number.POSITIVE_INFINITY : this.settings.batchBytesMax
  }

  get sizeBytes(): number {
    return sizeOf(this.logs)
  }

  get isClosed(): boolean {
    return this.#owner.isClosed
  }

  get waits(): Set<PendingCall> {
    return this.#owner.waits
  }

  close(reason: string): void {
    this.#owner.close(reason)
  }

  admit(sizeBytes: number): BrokerResult<void> {
    return this.#owner.admit(sizeBytes, this.#holdsDeadLetters ? DEAD_LETTER_QUOTA_FACTOR : 1)
  }

  confirm(): Promise<BrokerResult<void>> {
    return this.#owner.confirm()
  }

  config(): ConfigEntry[] {
    return describeConfig(this.record.config, this.#owner.settings)
  }

  batchRules(): BatchRules {
    const { settings } = this
    const nowMs = this.#stores.clock.nowMs()
    return {
      requireKeys: settings.isCompacted,
      bytesMax: settings.batchBytesMax,
      unpackedRecordBytesMax: settings.unpackedRecordBytesMax,
      earliestMs: nowMs - settings.timestampBeforeMs,
      latestMs: nowMs + settings.timestampAfterMs,
    }
  }

  /** Applies a record that is already stored, and opens the logs of any new partitions. */
  async use(record: TopicRecord): Promise<BrokerResult<void>> {
    this.#record = record
    this.#settings = undefined
    const names = logNamesOf(record).slice(this.logs.length)
    const opened: BrokerResult<Log>[] = []
    await concurrently(names.entries(), OPEN_CONCURRENCY, async ([at, name]) => {
      const log = this.isClosed ? NOT_OWNER : await Log.open(this.#stores, this, name)
      opened[at] = log
      if (!log.ok) this.close(log.error.detail)
    })
    const logs = opened.flatMap((log) => (log.ok ? log.value : []))
    if (this.isClosed) {
      for (const log of logs) void log.close()
      return NOT_OWNER
    }
    this.logs.push(...logs)
    return ok(undefined)
  }

  async closeLogs(): Promise<void> {
    this.#auditExpired()
    await Promise.all(this.logs.map((log) => log.close()))
  }

  /** `readers` has the offsets of all groups that may read this topic, if they are known. */
  async applyRetention(readers: readonly Offsets[] | undefined): Promise<void> {
    for (const [partition, log] of this.logs.entries()) {
      const explicitLimit =
        this.record.config['retention.bytes'] ?? this.#owner.settings.retentionBytes
      const exceedsDefault =
        explicitLimit === undefined && log.sizeBytes > this.settings.retentionBytes
      const unreadOffset = exceedsDefault ? this.#firstUnread(partition, readers) : Infinity
      const nowMs = this.#stores.deletionClock.reachedMs()
      const offset = retainedFrom(log.state, this.settings, nowMs, unreadOffset)
      if (offset <= log.startOffset) continue
      if (exceedsDefault && offset <= unreadOffset) this.#warnOfDefaultSize()
      const before = log.startOffset
      await log.deleteBefore(offset)
      this.#expiredCount += log.startOffset - before
    }
    // Audit at most hourly: a busy topic expires messages constantly, and would flood the audit
    // log.
    if (this.#stores.timers.nowMs() - this.#auditedMs >= HOURLY_MS) this.#auditExpired()
  }

  async compact(): Promise<void> {
    if (!this.settings.isCompacted) return
    for (const log of this.logs) {
      const compacted = await compact(this.#stores, log, this.settings)
      if (compacted.ok || compacted.error.kind !== 'corrupt') continue
      const fields = { topic: this.record.name, ...compacted.error }
      this.#stores.logger.warn(fields, 'could not compact a topic')
    }
  }

  /** Returns the first offset that a consumer has yet to read, or Infinity if there is no consumer. */
  #firstUnread(partition: number, readers: readonly Offsets[] | undefined): number {
    const { id, name } = this.record
    // Subscriptions delete what they no longer need, so only a stream keeps messages that were read.
    if (name.includes(':') || readers === undefined) return 0
    return Math.min(...readers.map((offsets) => offsets.lowest(id, partition)))
  }

  #auditExpired(): void {
    if (this.#expiredCount === 0) return
    const detail = `${showCount(this.#expiredCount, 'message')}, by the retention policy`
    this.#stores.auditPurge(`messages ${this.#owner.blueprint}/${this.record.name}`, detail)
    this.#expiredCount = 0
    this.#auditedMs = this.#stores.timers.nowMs()
  }

  /**
   * Warns if the default size limit is what deletes messages. Kafka has no such default, so its
   * users expect only `retention.ms` to apply.
   */
  #warnOfDefaultSize(): void {
    const { blueprint } = this.#owner
    const problem =
      'deleting the oldest messages, because a partition has reached the default limit of 1 GB'
    const remedy =
      'to keep more, set retention.bytes on the topic, or retention_bytes in the blueprint'
    const fields = { blueprint, topic: this.record.name }
    this.#stores.warnings.warn(fields, `${problem}: ${remedy}`, HOURLY_MS)
  }

  get #holdsDeadLetters(): boolean {
    return this.record.name.startsWith('dead:')
  }
}

/** Returns the map partition keys of a topic's logs. */
export function logNamesOf({ id, partitions }: TopicRecord): string[] {
  return Array.from({ length: partitions }, (_, index) => `log/${id}/${index}`)
}
