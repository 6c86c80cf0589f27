import { Mutex } from '../../base/mutex.ts'
import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition, TopicOptions } from '../broker.ts'
import type { Catalog } from '../catalog.ts'
import type { Stores } from '../log/stores.ts'
import { NOT_OWNER, refuse } from '../refusal.ts'
import type { StoredTopic } from '../stored-topic.ts'
import { DEFAULT_POLICY } from './delivery.ts'
import { Replies } from './replies.ts'
import { type Progress, Subscription } from './subscription.ts'

const SUBSCRIPTION_PREFIX = 'subscription/'

/** Limit per blueprint, enough for every instance of a large blueprint on each of its topics. */
const SUBSCRIPTIONS_MAX = 5_000

/** Idle time after which a temporary subscription is deleted: twice the longest long poll. */
const TEMPORARY_IDLE_MS = 60_000

/** Hex digits in `Progress.instance`. 48 random bits keep stale receipts from matching. */
const INSTANCE_ID_LENGTH = 12

/** Queue settings. Messages stay until they are acknowledged, limited only by the quota. */
const QUEUE_OPTIONS: TopicOptions = {
  partitions: 1,
  config: { 'retention.ms': '-1', 'retention.bytes': '-1' },
}

/** The part of a namespace that subscriptions use. */
type Topics = {
  readonly isClosed: boolean
  topics(): readonly StoredTopic[]
  topic(name: string): StoredTopic | undefined
  ensure(name: string, options: TopicOptions): Promise<BrokerResult<StoredTopic>>
  delete(name: string): Promise<BrokerResult<void>>
}

export type SubscriptionId = {
  /** `queue:<name>` or `topic:<name>`. */
  readonly source: string
  /**
   * Subscription name. It is empty for a queue, and `<blueprint>/<name>` if another blueprint
   * subscribes to a shared topic.
   */
  readonly name: string
  readonly isTemporary?: boolean | undefined
}

export type SubscriptionEntry = SubscriptionId & {
  readonly subscription: Subscription
  readonly log: Partition
}

/** One blueprint's queues and topic subscriptions. */
export class Subscriptions {
  readonly replies = new Replies()
  readonly #stores: Stores
  readonly #catalog: Catalog
  readonly #topics: Topics
  readonly #all = new Map<string, SubscriptionEntry>()
  readonly #deletions = new Mutex()

  constructor(stores: Stores, catalog: Catalog, topics: Topics) {
    this.#stores = stores
    this.#catalog = catalog
    this.#topics = topics
  }

  /**
   * Loads the subscriptions. Progress that was ahead of its log is corrected and saved immediately,
   * since the mismatch is undetectable once the log grows.
   */
  async restore(recordsWithPrefix: <T>(prefix: string) => T[]): Promise<BrokerResult<void>> {
    const writes = recordsWithPrefix<SubscriptionRecord>(SUBSCRIPTION_PREFIX).map(
      ({ id, progress }) => {
        const log = this.#topics.topic(id.source)?.logs[0]
        if (log === undefined) return this.#catalog.write([[subscriptionKey(id), undefined]])
        const subscription = this.#add(id, log, progress)
        return subscription.wasAheadOfLog ? subscription.save() : ok(undefined)
      },
    )
    const results = await Promise.all(writes)
    return results.find((result) => !result.ok) ?? ok(undefined)
  }

  all(): SubscriptionEntry[] {
    return [...this.#all.values()]
  }

  find(id: SubscriptionId): Subscription | undefined {
    return this.#all.get(subscriptionKey(id))?.subscription
  }

  /**
   * Returns the log of a queue or topic. Creates the log, and a queue's subscription, if necessary.
   */
  async ensureLogForSend(source: string, blueprint: string): Promise<BrokerResult<Partition>> {
    const log = await this.#ensureLog(source)
    if (!log.ok || !isQueue(source)) return log
    const subscribed = await this.ensure({ source, name: '' }, blueprint)
    return subscribed.ok ? log : subscribed
  }

  /**
   * Returns a subscription, and creates it if necessary. A new topic subscription receives only
   * messages published afterwards.
   */
  async ensure(id: SubscriptionId, consumer: string): Promise<BrokerResult<Subscription>> {
    const log = await this.#ensureLog(id.source)
    if (!log.ok) return log
    const existing = this.#all.get(subscriptionKey(id))
    if (existing !== undefined) {
      if (!this.#isOrphan(existing)) return ok(existing.subscription)
      const deleted = await this.deleteOrphans()
      return deleted.ok ? this.ensure(id, consumer) : deleted
    }
    if (this.#all.size >= SUBSCRIPTIONS_MAX) {
      return refuse(
        'quota-exceeded',
        `A blueprint can have at most ${SUBSCRIPTIONS_MAX} subscriptions.`,
      )
    }
    const next = isQueue(id.source) ? log.value.startOffset : log.value.endOffset
    const progress = { next, deadNext: 0, redriveEnd: 0, unacked: [], policy: DEFAULT_POLICY }
    const instance = this.#stores.newId().slice(0, INSTANCE_ID_LENGTH)
    const subscription = this.#add(id, log.value, { ...progress, consumer, instance })
    const saved = await subscription.save()
    if (saved.ok) return ok(subscription)
    if (this.find(id) === subscription) this.#all.delete(subscriptionKey(id))
    return saved
  }

  /** Deletes the matching subscriptions and their dead letters. */
  deleteAll(matches: (subscribed: SubscriptionEntry) => boolean): Promise<BrokerResult<void>> {
    return this.#deletions.run(async () => {
      for (const subscribed of this.all().filter(matches)) {
        const deadName = deadNameOf(subscribed)
        if (this.#topics.topic(deadName) !== undefined) {
          const deleted = await this.#topics.delete(deadName)
          if (!deleted.ok) return deleted
        }
        this.#all.delete(subscriptionKey(subscribed))
        const written = await this.#catalog.write([[subscriptionKey(subscribed), undefined]])
        if (!written.ok) return written
      }
      return ok(undefined)
    })
  }

  /** Deletes the subscriptions whose log was deleted. */
  deleteOrphans(): Promise<BrokerResult<void>> {
    return this.deleteAll((subscribed) => this.#isOrphan(subscribed))
  }

  /**
   * Deletes idle temporary subscriptions, handles ack timeouts, and deletes the messages that no
   * subscription needs.
   */
  async maintain(): Promise<void> {
    const nowMs = this.#stores.timers.nowMs()
    const isExpired = ({ isTemporary, subscription }: SubscriptionEntry) =>
      isTemporary === true && nowMs - subscription.usedMs > TEMPORARY_IDLE_MS
    await this.deleteAll(isExpired)
    for (const { subscription } of this.all()) await subscription.expire()
    const floors = new Map<string, number>()
    for (const subscribed of this.all()) {
      if (this.#isOrphan(subscribed)) continue
      const { log, dead } = subscribed.subscription.floors
      floors.set(subscribed.source, Math.min(log, floors.get(subscribed.source) ?? log))
      floors.set(deadNameOf(subscribed), dead)
    }
    const trims = this.#topics.topics().flatMap(({ record: { name }, logs: [log] }) => {
      if (log === undefined) return []
      // A topic without subscriptions keeps no messages.
      const defaultFloor = name.startsWith('topic:') ? log.endOffset : 0
      const offset = floors.get(name) ?? defaultFloor
      return offset > log.startOffset ? { log, offset } : []
    })
    await Promise.all(trims.map(({ log, offset }) => log.deleteBefore(offset)))
  }

  #isOrphan({ source, log }: SubscriptionEntry): boolean {
    return this.#topics.topic(source)?.logs[0] !== log
  }

  #ensureLog(source: string): Promise<BrokerResult<Partition>> {
    return this.#ensureSingleLog(source, isQueue(source) ? QUEUE_OPTIONS : { partitions: 1 })
  }

  async #ensureSingleLog(name: string, options: TopicOptions): Promise<BrokerResult<Partition>> {
    const topic = await this.#topics.ensure(name, options)
    if (!topic.ok) return topic
    const [log] = topic.value.logs
    return log === undefined ? NOT_OWNER : ok(log)
  }

  #add(id: SubscriptionId, log: Partition, progress: Progress): Subscription {
    const key = subscriptionKey(id)
    const isClosed = () => this.#topics.isClosed || this.find(id) !== subscription
    const subscription: Subscription = new Subscription(
      {
        log,
        timers: this.#stores.timers,
        readAhead: this.#stores.readAhead,
        replies: this.replies,
        deadLog: () => this.#topics.topic(deadNameOf(id))?.logs[0],
        createDeadLog: async () =>
          isClosed() ? NOT_OWNER : this.#ensureSingleLog(deadNameOf(id), { partitions: 1 }),
        save: async (progress) =>
          isClosed() ? NOT_OWNER : this.#catalog.write([[key, { id, progress }]]),
        isClosed,
      },
      progress,
    )
    this.#all.set(key, { ...id, subscription, log })
    return subscription
  }
}

type SubscriptionRecord = { readonly id: SubscriptionId; readonly progress: Progress }

function subscriptionKey({ source, name }: SubscriptionId): string {
  return `${SUBSCRIPTION_PREFIX}${source}:${name}`
}

export function deadNameOf({ source, name }: SubscriptionId): string {
  return `dead:${source}:${name}`
}

function isQueue(source: string): boolean {
  return source.startsWith('queue:')
}
