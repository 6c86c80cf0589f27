import { concurrently } from '../base/concurrently.ts'
import { ok } from '../base/result.ts'
import { showCount } from '../base/text.ts'
import type { BlueprintSettings, ConfigEntry, Outcome } from './broker.ts'
import { compact } from './log/compaction.ts'
import { Log, type LogOwner } from './log/log.ts'
import { sizeOf } from './log/log-state.ts'
import { retainedFrom } from './log/retention.ts'
import type { Stores, Waiting } from './log/stores.ts'
import type { BatchRules } from './records/index.ts'
import { NOT_OWNER } from './refusal.ts'
import { describeConfig, settingsOf, type TopicConfig, type TopicSettings } from './topic-config.ts'
import { HOURLY_MS } from './warnings.ts'

/** Logs that are opened at a time, so that their writes share syncs. */
const OPENING_MAX = 32

/** A queue that has filled the quota must still get rid of messages that fail, by copying them. */
const DEAD_LETTER_QUOTA_FACTOR = 2

/**
 * A stream has its own name. Kafka allows no colon in one, so the other logs are called
 * `queue:<name>`, `topic:<name>`, and `dead:…` for dead letters.
 */
export type TopicRecord = {
  readonly name: string
  readonly id: string
  readonly partitions: number
  readonly config: TopicConfig
  /** The topic's logs are still to be deleted. */
  readonly isDeleted?: true
}

/** What a topic needs of its blueprint. */
export type TopicOwner = Omit<LogOwner, 'batchBytesMax' | 'admit'> & {
  readonly blueprint: string
  readonly settings: BlueprintSettings
  /** Counts the bytes, and refuses beyond that many times the quota. */
  admit(sizeBytes: number, quotaFactor: number): Outcome<void>
}

/** A topic and its open logs. */
export class StoredTopic implements LogOwner {
  readonly logs: Log[] = []
  readonly #stores: Stores
  readonly #owner: TopicOwner
  /** Messages that the retention has deleted since the last entry in the audit log. */
  #expiredCount = 0
  #auditedMs = Number.NEGATIVE_INFINITY
  #record: TopicRecord
  #settings: { readonly of: BlueprintSettings; readonly value: TopicSettings } | undefined

  constructor(stores: Stores, owner: TopicOwner, record: TopicRecord) {
    this.#stores = stores
    this.#owner = owner
    this.#record = record
  }

  get record(): TopicRecord {
    return this.#record
  }

  get settings(): TopicSettings {
    const of = this.#owner.settings
    if (this.#settings?.of !== of)
      this.#settings = { of, value: settingsOf(this.record.config, of) }
    return this.#settings.value
  }

  /** A dead letter is its message and some headers. */
  get batchBytesMax(): number {
    return this.#holdsDeadLetters ? Number.POSITIVE_INFINITY : this.settings.batchBytesMax
  }

  get sizeBytes(): number {
    return sizeOf(this.logs)
  }

  get isClosed(): boolean {
    return this.#owner.isClosed
  }

  get waits(): Set<Waiting> {
    return this.#owner.waits
  }

  close(reason: string): void {
    this.#owner.close(reason)
  }

  admit(sizeBytes: number): Outcome<void> {
    return this.#owner.admit(sizeBytes, this.#holdsDeadLetters ? DEAD_LETTER_QUOTA_FACTOR : 1)
  }

  confirm(): Promise<Outcome<void>> {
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

  /** Takes a record that is stored, and opens the logs that it adds. */
  async use(record: TopicRecord): Promise<Outcome<void>> {
    this.#record = record
    this.#settings = undefined
    const names = logNamesOf(record).slice(this.logs.length)
    const opened: Outcome<Log>[] = []
    await concurrently(names.entries(), OPENING_MAX, async ([at, name]) => {
      opened[at] = this.isClosed ? NOT_OWNER : await Log.open(this.#stores, this, name)
      if (!opened[at].ok) this.close(opened[at].error.detail)
    })
    const logs = opened.flatMap((log) => (log.ok ? log.value : []))
    if (!this.isClosed) this.logs.push(...logs)
    else for (const log of logs) void log.close()
    return this.isClosed ? NOT_OWNER : ok(undefined)
  }

  async closeLogs(): Promise<void> {
    this.#auditExpired()
    await Promise.all(this.logs.map((log) => log.close()))
  }

  async applyRetention(): Promise<void> {
    for (const log of this.logs) {
      const offset = retainedFrom(log.state, this.settings, this.#stores.deletionClock.reachedMs())
      if (offset <= log.startOffset) continue
      if (log.sizeBytes > this.settings.retentionBytes) this.#warnOfDefaultSize()
      const before = log.startOffset
      await log.deleteBefore(offset)
      this.#expiredCount += log.startOffset - before
    }
    // A busy topic loses messages all the time, and must not flood the audit log.
    if (this.#stores.timers.nowMs() - this.#auditedMs >= HOURLY_MS) this.#auditExpired()
  }

  async compact(): Promise<void> {
    for (const log of this.settings.isCompacted ? this.logs : []) {
      const compacted = await compact(this.#stores, log, this.settings)
      if (compacted.ok || compacted.error.kind !== 'corrupt') continue
      const fields = { topic: this.record.name, ...compacted.error }
      this.#stores.logger.warn(fields, 'could not compact a topic')
    }
  }

  #auditExpired(): void {
    if (this.#expiredCount === 0) return
    const detail = `${showCount(this.#expiredCount, 'message')}, by the retention policy`
    this.#stores.auditPurge(`messages ${this.#owner.blueprint}/${this.record.name}`, detail)
    this.#expiredCount = 0
    this.#auditedMs = this.#stores.timers.nowMs()
  }

  /** Kafka has no such default, so its users count on `retention.ms` alone. */
  #warnOfDefaultSize(): void {
    const { blueprint, settings } = this.#owner
    if ((this.record.config['retention.bytes'] ?? settings.retentionBytes) !== undefined) return
    const what =
      'deleting the oldest messages, because a partition has reached the default limit of 1 GB'
    const next =
      'to keep more, set retention.bytes on the topic, or retention_bytes in the blueprint'
    const fields = { blueprint, topic: this.record.name }
    this.#stores.warnings.warn(fields, `${what}: ${next}`, HOURLY_MS)
  }

  get #holdsDeadLetters(): boolean {
    return this.record.name.startsWith('dead:')
  }
}

/** The partition keys of a topic's logs. */
export function logNamesOf({ id, partitions }: TopicRecord): string[] {
  return Array.from({ length: partitions }, (_, index) => `log/${id}/${index}`)
}
