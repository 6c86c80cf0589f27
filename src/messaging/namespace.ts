import { concurrently } from '../base/concurrently.ts'
import { Mutex } from '../base/mutex.ts'
import { showBytes } from '../base/quantity.ts'
import { ok } from '../base/result.ts'
import { SingleFlight } from '../base/single-flight.ts'
import type { BlueprintSettings, BrokerResult, ConfigChanges, TopicOptions } from './broker.ts'
import { Catalog } from './catalog.ts'
import { Subscriptions } from './consumers/subscriptions.ts'
import { Listeners } from './listeners.ts'
import { deleteLog } from './log/log-deletion.ts'
import { sizeOf } from './log/log-state.ts'
import type { PendingCall, Stores } from './log/stores.ts'
import { OFFSET_RETENTION_DEFAULT_MS, OffsetExpiry } from './offset-expiry.ts'
import { Offsets } from './offsets.ts'
import { NOT_OWNER, refuse } from './refusal.ts'
import { logNamesOf, StoredTopic, type TopicOwner, type TopicRecord } from './stored-topic.ts'
import { changeConfig, warningsAbout } from './topic-config.ts'
import { HOURLY_MS } from './warnings.ts'

const TOPIC_PREFIX = 'topic/'

/**
 * Limit on a blueprint's total partitions, so that a takeover opens them all within a few seconds.
 */
const PARTITIONS_MAX = 1_000

/** Fraction of the quota at which warnings start, while there is still time to act. */
const QUOTA_WARNING_RATIO = 0.8

/** Step to which the percentage in a quota warning is rounded down. */
const QUOTA_STEP_PERCENT = 5

const QUOTA_REMEDY =
  'delete messages, or raise quota in the [services.messaging] section of the blueprint'

/** Number of topics that are opened concurrently. Most topics have one partition. */
const OPEN_CONCURRENCY = 16

/** All of one blueprint's stored messaging data, for one term of this process as its owner. */
export class Namespace implements TopicOwner {
  readonly blueprint: string
  readonly offsets: Offsets
  readonly offsetExpiry: OffsetExpiry
  readonly subscriptions: Subscriptions
  readonly waits = new Set<PendingCall>()
  settings: BlueprintSettings
  /** Reason for closing. Undefined while the namespace is open. */
  closedBecause: string | undefined
  /** Whether `open` has read the committed offsets. */
  hasOffsets = false
  readonly #stores: Stores
  readonly #catalog: Catalog
  readonly #topics = new Map<string, StoredTopic>()
  readonly #deletedTopics = new Set<TopicRecord>()
  readonly #changes = new Mutex()
  readonly #flights = new SingleFlight<BrokerResult<void>>()
  readonly #closeListeners = new Listeners()
  /** Stored bytes at the last count, plus the bytes admitted since. */
  #usedBytes = 0

  constructor(stores: Stores, blueprint: string, settings: BlueprintSettings) {
    this.#stores = stores
    this.blueprint = blueprint
    this.settings = settings
    this.#catalog = new Catalog(stores, this, blueprint)
    this.offsets = new Offsets(this.#catalog)
    this.offsetExpiry = new OffsetExpiry(stores, this.#catalog, this.offsets)
    this.subscriptions = new Subscriptions(stores, this.#catalog, this)
  }

  /** Takes over from the previous owner and loads the namespace. A failure closes the namespace. */
  async open(): Promise<BrokerResult<void>> {
    const claimed = await this.#catalog.claim()
    if (!claimed.ok) {
      this.close(claimed.error.detail)
      return claimed
    }
    const recordsWithPrefix = claimed.value
    const topicRecords = recordsWithPrefix<TopicRecord>(TOPIC_PREFIX)
    await concurrently(topicRecords, OPEN_CONCURRENCY, async (record) => {
      if (record.isDeleted) this.#deletedTopics.add(record)
      else await this.#openTopic(record)
    })
    if (this.isClosed) return NOT_OWNER
    this.offsets.restore(recordsWithPrefix)
    this.hasOffsets = true
    this.offsetExpiry.restore(recordsWithPrefix)
    const restored = await this.subscriptions.restore(recordsWithPrefix)
    if (!restored.ok) this.close(restored.error.detail)
    this.#countUsedBytes()
    return restored
  }

  /**
   * Moves committed offsets that are past the end of their log back to the end, so that groups do
   * not skip new messages. This happens when a backup captured a log earlier than the offsets.
   */
  async clampOffsets(offsets: Offsets): Promise<BrokerResult<void>> {
    const logs = new Map(this.topics().map(({ record, logs }) => [record.id, logs]))
    const clampedRecords = () =>
      offsets.all().flatMap((record) => {
        const offset = logs.get(record.topicId)?.[record.partition]?.endOffset ?? record.offset
        return offset < record.offset ? { ...record, offset } : []
      })
    if (clampedRecords().length === 0) return ok(undefined)
    // If another process has taken over the topics, the end offsets in this process are stale.
    const confirmed = await this.confirm()
    return confirmed.ok ? offsets.commit(clampedRecords()) : confirmed
  }

  get isClosed(): boolean {
    return this.closedBecause !== undefined
  }

  get sizeBytes(): number {
    return sizeOf(this.topics())
  }

  /** A warning for administrators if the quota is nearly full. */
  get quotaWarning(): string | undefined {
    const { quota } = this.settings
    const usedRatio = this.sizeBytes / quota
    if (Number.isNaN(usedRatio) || usedRatio < QUOTA_WARNING_RATIO) return undefined
    // Repeats of the same warning are suppressed. With rounding, the text changes, and is logged
    // early, only when the usage reaches another step.
    const steps = Math.floor(usedRatio * (100 / QUOTA_STEP_PERCENT))
    const share = `${steps * QUOTA_STEP_PERCENT} % of its quota of ${showBytes(quota)}`
    const state = `The blueprint '${this.blueprint}' uses ${share} for message storage`
    return `${state}. New messages are rejected once the quota is full: ${QUOTA_REMEDY}.`
  }

  close(reason: string): void {
    if (this.isClosed) return
    this.closedBecause = reason
    this.#stores.logger.info(
      { blueprint: this.blueprint, reason },
      "closed the blueprint's topics on this node",
    )
    for (const topic of this.#topics.values()) void topic.closeLogs()
    this.#closeListeners.notify()
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener)
  }

  confirm(): Promise<BrokerResult<void>> {
    return this.#flights.run('confirm', () => this.#catalog.confirm())
  }

  admit(sizeBytes: number, quotaFactor: number): BrokerResult<void> {
    const { quota } = this.settings
    if (this.#usedBytes + sizeBytes > quota * quotaFactor) {
      const full = `The blueprint '${this.blueprint}' has reached its messaging quota of ${showBytes(quota)}`
      const detail = `${full}: ${QUOTA_REMEDY}.`
      this.#stores.warnings.warn({ reason: detail }, 'messages are rejected')
      return refuse('quota-exceeded', detail)
    }
    this.#usedBytes += sizeBytes
    return ok(undefined)
  }

  /** Recounts the used bytes, including admitted appends that are still being written. */
  #countUsedBytes(): void {
    const logs = this.topics().flatMap((topic) => topic.logs)
    this.#usedBytes = logs.reduce((sum, log) => sum + log.sizeBytes + log.unwrittenBytes, 0)
  }

  topics(): StoredTopic[] {
    return [...this.#topics.values()]
  }

  topic(name: string): StoredTopic | undefined {
    return this.#topics.get(name)
  }

  async ensure(name: string, options: TopicOptions = {}): Promise<BrokerResult<StoredTopic>> {
    const created = this.#topics.has(name) ? undefined : await this.create(name, options)
    const topic = this.#topics.get(name)
    if (topic !== undefined) return ok(topic)
    return created?.ok === false ? created : NOT_OWNER
  }

  create(name: string, options: TopicOptions): Promise<BrokerResult<void>> {
    return this.#changes.run(async () => {
      if (this.#topics.has(name)) return refuse('topic-exists', `'${name}' already exists.`)
      const { partitions = this.settings.partitions, validateOnly } = options
      const config = changeConfig({}, options.config ?? {})
      if (!config.ok) return config
      const allowed = this.#checkPartitionCount(partitions, 0)
      if (!allowed.ok || validateOnly) return allowed
      const record = { name, id: this.#stores.newId(), partitions, config: config.value }
      const written = await this.#save(record)
      if (!written.ok) return written
      this.#warnAbout(name, options.config ?? {})
      return this.#openTopic(record)
    })
  }

  addPartitions(
    name: string,
    partitions: number,
    validateOnly = false,
  ): Promise<BrokerResult<void>> {
    return this.#change(name, validateOnly, (record) => {
      const allowed = this.#checkPartitionCount(partitions, record.partitions)
      return allowed.ok ? ok({ ...record, partitions }) : allowed
    })
  }

  alterConfig(
    name: string,
    changes: ConfigChanges,
    validateOnly = false,
  ): Promise<BrokerResult<void>> {
    return this.#change(name, validateOnly, (record) => {
      const config = changeConfig(record.config, changes)
      if (!config.ok) return config
      if (!validateOnly) this.#warnAbout(name, changes)
      return ok({ ...record, config: config.value })
    })
  }

  /** Makes a topic disappear immediately. `sweep` deletes its data later. */
  delete(name: string): Promise<BrokerResult<void>> {
    return this.#changes.run(async () => {
      const topic = this.#topics.get(name)
      if (topic === undefined) return this.#unknownTopicError(name)
      const record = { ...topic.record, isDeleted: true as const }
      const written = await this.#save(record)
      if (!written.ok) return written
      this.#topics.delete(name)
      await topic.closeLogs()
      this.#deletedTopics.add(record)
      this.#countUsedBytes()
      return written
    })
  }

  /** Permanently deletes all of the blueprint's data. */
  async purge(): Promise<BrokerResult<void>> {
    const unsubscribed = await this.subscriptions.deleteAll(() => true)
    if (!unsubscribed.ok) return unsubscribed
    for (const name of [...this.#topics.keys()]) {
      const deleted = await this.delete(name)
      if (!deleted.ok) return deleted
    }
    const offsetsDeleted = await this.offsets.deleteGroups()
    if (!offsetsDeleted.ok) return offsetsDeleted
    const swept = await this.offsetExpiry.sweep()
    if (!swept.ok) return swept
    return this.sweep()
  }

  /** Deletes the logs and offsets of deleted topics. */
  sweep(): Promise<BrokerResult<void>> {
    return this.#flights.run('sweep', async () => {
      for (const record of this.#deletedTopics) {
        for (const name of logNamesOf(record)) {
          const deleted = await deleteLog(this.#stores, name)
          if (!deleted.ok) return deleted
        }
        const offsetsDeleted = await this.offsets.delete(({ topicId }) => topicId === record.id)
        if (!offsetsDeleted.ok) return offsetsDeleted
        const written = await this.#catalog.write([[TOPIC_PREFIX + record.id, undefined]])
        if (!written.ok) return written
        this.#deletedTopics.delete(record)
      }
      return ok(undefined)
    })
  }

  /** Handles redelivery, retention and offset expiry. Call it about once a second. */
  async maintain(readers: readonly Offsets[] | undefined): Promise<void> {
    await this.subscriptions.maintain()
    for (const topic of this.topics()) await topic.applyRetention(readers)
    this.#countUsedBytes()
    await this.#expireOffsets()
    const reason = this.quotaWarning
    if (reason) {
      this.#stores.warnings.warn({ reason }, 'a messaging quota is nearly full', HOURLY_MS)
    }
  }

  /** Frees deleted topics and compacts logs, which may take minutes. */
  async clean(): Promise<void> {
    await this.sweep()
    for (const topic of this.topics()) await topic.compact()
  }

  async #expireOffsets(): Promise<void> {
    const { offsetRetention = OFFSET_RETENTION_DEFAULT_MS } = this.settings
    for (const group of await this.offsetExpiry.expire(offsetRetention)) {
      const message = 'the offsets of an empty consumer group have expired (offset_retention)'
      this.#stores.logger.info({ blueprint: this.blueprint, group }, message)
      this.#stores.auditPurge(`offsets ${this.blueprint}/${group}`, 'by offset_retention')
    }
  }

  async #openTopic(record: TopicRecord): Promise<BrokerResult<void>> {
    const topic = new StoredTopic(this.#stores, this, record)
    const opened = await topic.use(record)
    if (opened.ok) this.#topics.set(record.name, topic)
    if (this.isClosed) void topic.closeLogs()
    return opened
  }

  #change(
    name: string,
    validateOnly: boolean,
    change: (record: TopicRecord) => BrokerResult<TopicRecord>,
  ): Promise<BrokerResult<void>> {
    return this.#changes.run(async () => {
      const topic = this.#topics.get(name)
      if (topic === undefined) return this.#unknownTopicError(name)
      const changed = change(topic.record)
      if (!changed.ok) return changed
      if (validateOnly) return ok(undefined)
      const written = await this.#save(changed.value)
      return written.ok ? topic.use(changed.value) : written
    })
  }

  #warnAbout(topic: string, changes: ConfigChanges): void {
    for (const reason of warningsAbout(changes)) {
      const fields = { blueprint: this.blueprint, topic, reason }
      this.#stores.warnings.warn(
        fields,
        'a topic setting behaves differently than in Kafka; the reason field names the setting and the difference',
      )
    }
  }

  #save(record: TopicRecord): Promise<BrokerResult<void>> {
    return this.#catalog.write([[TOPIC_PREFIX + record.id, record]])
  }

  #checkPartitionCount(count: number, currentCount: number): BrokerResult<void> {
    if (!Number.isInteger(count) || count <= currentCount) {
      return refuse(
        'invalid-partitions',
        `The number of partitions must be greater than ${currentCount}.`,
      )
    }
    const totalCount = this.topics().reduce((sum, { logs }) => sum + logs.length, 0)
    if (totalCount + count - currentCount <= PARTITIONS_MAX) return ok(undefined)
    const limit = `A blueprint can have at most ${PARTITIONS_MAX} partitions and queues`
    return refuse('quota-exceeded', `${limit}, and '${this.blueprint}' has ${totalCount}.`)
  }

  async #unknownTopicError(name: string): Promise<BrokerResult<void>> {
    const confirmed = await this.confirm()
    return confirmed.ok ? refuse('unknown-topic', `There is no '${name}'.`) : confirmed
  }
}
