import { concurrently } from '../base/concurrently.ts'
import { Mutex } from '../base/mutex.ts'
import { showBytes } from '../base/quantity.ts'
import { ok } from '../base/result.ts'
import { SingleFlight } from '../base/single-flight.ts'
import type { BlueprintSettings, ConfigChanges, Outcome, TopicOptions } from './broker.ts'
import { Catalog } from './catalog.ts'
import { Subscriptions } from './consumers/subscriptions.ts'
import { Listeners } from './listeners.ts'
import { deleteLog } from './log/log-deletion.ts'
import { sizeOf } from './log/log-state.ts'
import type { Stores, Waiting } from './log/stores.ts'
import { OFFSET_RETENTION_DEFAULT_MS, OffsetExpiry } from './offset-expiry.ts'
import { Offsets } from './offsets.ts'
import { NOT_OWNER, refuse } from './refusal.ts'
import { logNamesOf, StoredTopic, type TopicOwner, type TopicRecord } from './stored-topic.ts'
import { changeConfig, warningsAbout } from './topic-config.ts'
import { HOURLY_MS } from './warnings.ts'

const TOPIC_PREFIX = 'topic/'

/**
 * The partitions of all topics of a blueprint together. A takeover opens each within a few seconds.
 */
const PARTITIONS_MAX = 1_000

/** From this part of the quota on there are warnings, while there is still time to act. */
const QUOTA_WARNING = 0.8

const QUOTA_REMEDY =
  'delete messages, or raise quota in the [services.messaging] section of the blueprint'

/** Topics that are opened at a time. Most have one partition. */
const OPENING_MAX = 16

/** All that one blueprint has stored, for one term of this process as its owner. */
export class Namespace implements TopicOwner {
  readonly blueprint: string
  readonly offsets: Offsets
  readonly offsetExpiry: OffsetExpiry
  readonly subscriptions: Subscriptions
  readonly waits = new Set<Waiting>()
  settings: BlueprintSettings
  /** Why it was closed. */
  closedBecause: string | undefined
  readonly #stores: Stores
  readonly #catalog: Catalog
  readonly #topics = new Map<string, StoredTopic>()
  readonly #deleted = new Set<TopicRecord>()
  readonly #changes = new Mutex()
  readonly #flights = new SingleFlight<Outcome<void>>()
  readonly #closed = new Listeners()
  /** As last counted, and what was admitted since. */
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

  /** Takes over from the owner before. A failure closes it. */
  async open(): Promise<Outcome<void>> {
    const claimed = await this.#catalog.claim()
    if (!claimed.ok) {
      this.close(claimed.error.detail)
      return claimed
    }
    const recordsIn = claimed.value
    await concurrently(recordsIn<TopicRecord>(TOPIC_PREFIX), OPENING_MAX, async (record) => {
      if (record.isDeleted) this.#deleted.add(record)
      else await this.#openTopic(record)
    })
    if (this.isClosed) return NOT_OWNER
    this.offsets.restore(recordsIn)
    this.offsetExpiry.restore(recordsIn)
    const restored = await this.subscriptions.restore(recordsIn)
    if (!restored.ok) this.close(restored.error.detail)
    this.#countUsedBytes()
    return restored
  }

  /**
   * In a backup, a log may be from an earlier moment than the offsets of its groups. Moves these
   * back to its end, or the groups would skip what is appended next.
   */
  async clampOffsets(offsets: Offsets): Promise<Outcome<void>> {
    const logs = new Map(this.topics().map(({ record, logs }) => [record.id, logs]))
    const clamped = () =>
      offsets.all().flatMap((record) => {
        const offset = logs.get(record.topicId)?.[record.partition]?.endOffset ?? record.offset
        return offset < record.offset ? { ...record, offset } : []
      })
    if (clamped().length === 0) return ok(undefined)
    // The ends that a replaced owner knows are out of date.
    const confirmed = await this.confirm()
    return confirmed.ok ? offsets.commit(clamped()) : confirmed
  }

  get isClosed(): boolean {
    return this.closedBecause !== undefined
  }

  get sizeBytes(): number {
    return sizeOf(this.topics())
  }

  /** A sentence for administrators while the quota is nearly used. */
  get quotaWarning(): string | undefined {
    const { quota } = this.settings
    const used = this.sizeBytes / quota
    if (!(used >= QUOTA_WARNING)) return undefined
    // In steps of 5 %, each of which is logged at once.
    const share = `${Math.floor(used * 20) * 5} % of its quota of ${showBytes(quota)}`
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
    this.#closed.notify()
  }

  onClose(listener: () => void): () => void {
    return this.#closed.add(listener)
  }

  confirm(): Promise<Outcome<void>> {
    return this.#flights.run('confirm', () => this.#catalog.confirm())
  }

  admit(sizeBytes: number, quotaFactor: number): Outcome<void> {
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

  /** With the appends that are under way, which the quota has admitted already. */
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

  async ensure(name: string, options: TopicOptions = {}): Promise<Outcome<StoredTopic>> {
    const created = this.#topics.has(name) ? undefined : await this.create(name, options)
    const topic = this.#topics.get(name)
    if (topic !== undefined) return ok(topic)
    return created?.ok === false ? created : NOT_OWNER
  }

  create(name: string, options: TopicOptions): Promise<Outcome<void>> {
    return this.#changes.run(async () => {
      if (this.#topics.has(name)) return refuse('topic-exists', `'${name}' already exists.`)
      const { partitions = this.settings.partitions, validateOnly } = options
      const config = changeConfig({}, options.config ?? {})
      if (!config.ok) return config
      const allowed = this.#allowPartitions(partitions, 0)
      if (!allowed.ok || validateOnly) return allowed
      const record = { name, id: this.#stores.newId(), partitions, config: config.value }
      const written = await this.#save(record)
      if (!written.ok) return written
      this.#warnAbout(name, options.config ?? {})
      return this.#openTopic(record)
    })
  }

  addPartitions(name: string, partitions: number, validateOnly = false): Promise<Outcome<void>> {
    return this.#change(name, validateOnly, (record) => {
      const allowed = this.#allowPartitions(partitions, record.partitions)
      return allowed.ok ? ok({ ...record, partitions }) : allowed
    })
  }

  alterConfig(name: string, changes: ConfigChanges, validateOnly = false): Promise<Outcome<void>> {
    return this.#change(name, validateOnly, (record) => {
      const config = changeConfig(record.config, changes)
      if (config.ok && !validateOnly) this.#warnAbout(name, changes)
      return config.ok ? ok({ ...record, config: config.value }) : config
    })
  }

  /** The topic is gone at once; `sweep` frees its space. */
  delete(name: string): Promise<Outcome<void>> {
    return this.#changes.run(async () => {
      const topic = this.#topics.get(name)
      if (topic === undefined) return this.#unknown(name)
      const record = { ...topic.record, isDeleted: true as const }
      const written = await this.#save(record)
      if (!written.ok) return written
      this.#topics.delete(name)
      await topic.closeLogs()
      this.#deleted.add(record)
      this.#countUsedBytes()
      return written
    })
  }

  /** Deletes everything, for good. */
  async purge(): Promise<Outcome<void>> {
    const unsubscribed = await this.subscriptions.deleteAll(() => true)
    if (!unsubscribed.ok) return unsubscribed
    for (const name of [...this.#topics.keys()]) {
      const deleted = await this.delete(name)
      if (!deleted.ok) return deleted
    }
    const forgotten = await this.offsets.deleteGroups()
    const swept = forgotten.ok ? await this.offsetExpiry.sweep() : forgotten
    return swept.ok ? this.sweep() : swept
  }

  /** Deletes the logs and offsets of deleted topics. */
  sweep(): Promise<Outcome<void>> {
    return this.#flights.run('sweep', async () => {
      for (const record of this.#deleted) {
        for (const name of logNamesOf(record)) {
          const deleted = await deleteLog(this.#stores, name)
          if (!deleted.ok) return deleted
        }
        const forgotten = await this.offsets.delete(({ topicId }) => topicId === record.id)
        if (!forgotten.ok) return forgotten
        const written = await this.#catalog.write([[TOPIC_PREFIX + record.id, undefined]])
        if (!written.ok) return written
        this.#deleted.delete(record)
      }
      return ok(undefined)
    })
  }

  /** Redelivery and retention. Call it every second or so. */
  async maintain(): Promise<void> {
    await this.subscriptions.maintain()
    for (const topic of this.topics()) await topic.applyRetention()
    this.#countUsedBytes()
    await this.#expireOffsets()
    const reason = this.quotaWarning
    if (reason)
      this.#stores.warnings.warn({ reason }, 'a messaging quota is nearly full', HOURLY_MS)
  }

  /** The work that may take minutes. */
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

  async #openTopic(record: TopicRecord): Promise<Outcome<void>> {
    const topic = new StoredTopic(this.#stores, this, record)
    const opened = await topic.use(record)
    if (opened.ok) this.#topics.set(record.name, topic)
    if (this.isClosed) void topic.closeLogs()
    return opened
  }

  #change(
    name: string,
    validateOnly: boolean,
    change: (record: TopicRecord) => Outcome<TopicRecord>,
  ): Promise<Outcome<void>> {
    return this.#changes.run(async () => {
      const topic = this.#topics.get(name)
      if (topic === undefined) return this.#unknown(name)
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

  #save(record: TopicRecord): Promise<Outcome<void>> {
    return this.#catalog.write([[TOPIC_PREFIX + record.id, record]])
  }

  #allowPartitions(count: number, present: number): Outcome<void> {
    if (!Number.isInteger(count) || count <= present) {
      return refuse(
        'invalid-partitions',
        `The number of partitions must be greater than ${present}.`,
      )
    }
    const used = this.topics().reduce((sum, { logs }) => sum + logs.length, 0)
    if (used + count - present <= PARTITIONS_MAX) return ok(undefined)
    const limit = `A blueprint can have at most ${PARTITIONS_MAX} partitions and queues`
    return refuse('quota-exceeded', `${limit}, and '${this.blueprint}' has ${used}.`)
  }

  async #unknown(name: string): Promise<Outcome<void>> {
    const confirmed = await this.confirm()
    return confirmed.ok ? refuse('unknown-topic', `There is no '${name}'.`) : confirmed
  }
}
