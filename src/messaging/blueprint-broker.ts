import { ok } from '../base/result.ts'
import type {
  BlueprintSettings,
  Broker,
  BrokerResult,
  CommittedOffset,
  ConfigChanges,
  Topic,
  TopicOptions,
  TopicPartition,
} from './broker.ts'
import { StreamGroup } from './consumers/stream-group.ts'
import { Listeners } from './listeners.ts'
import type { Stores } from './log/stores.ts'
import type { Namespace } from './namespace.ts'
import type { OffsetRecord, Offsets } from './offsets.ts'
import { NOT_OWNER, refuse } from './refusal.ts'
import type { StoredTopic } from './stored-topic.ts'

export type DestinationKind = 'stream' | 'queue' | 'topic'

/** Location of a topic: the owning blueprint's namespace, and the name within it. */
export type TopicLocation = { readonly namespace: Namespace; readonly name: string }

/** Kafka's rule for topic names. */
const NAME = /^(?!\.\.?$)[\w.-]{1,249}$/

/** Length at which an invalid name is truncated in errors, above the longest valid name. */
const SHOWN_NAME_LENGTH_MAX = 300

/** Idle time after which a stream group is unloaded, far above a consumer's poll interval. */
const GROUP_IDLE_MS = 120_000

/**
 * One blueprint's view of its own namespace and of the topics that other blueprints share with it.
 */
export class BlueprintBroker implements Broker {
  readonly blueprint: string
  readonly namespace: Namespace
  readonly stores: Stores
  /** Returns all namespaces in this process. Groups in any of them may read a shared stream. */
  readonly neighbours: () => readonly Namespace[]
  /** Returns the offsets of all blueprints that may read this one's streams, if all are loaded. */
  readonly #readers: () => readonly Offsets[] | undefined
  readonly #streamGroups = new Map<string, { group: StreamGroup; release: () => void }>()
  /** Topics shared with this blueprint, keyed by `<owner>.<name>`. */
  readonly #shared: ReadonlyMap<string, TopicLocation>
  readonly #namespaces: readonly Namespace[]
  readonly #closeListeners = new Listeners()
  readonly #unsubscribe: readonly (() => void)[]
  #isClosed = false

  constructor(
    stores: Stores,
    namespace: Namespace,
    shared: readonly TopicLocation[],
    neighbours: () => readonly Namespace[],
    readers: () => readonly Offsets[] | undefined,
  ) {
    this.#readers = readers
    this.neighbours = neighbours
    this.stores = stores
    this.blueprint = namespace.blueprint
    this.namespace = namespace
    this.#shared = new Map(
      shared.map((location) => [`${location.namespace.blueprint}.${location.name}`, location]),
    )
    this.#namespaces = [...new Set([namespace, ...shared.map((location) => location.namespace)])]
    this.#unsubscribe = this.#namespaces.map((namespace) => namespace.onClose(() => this.close()))
  }

  get settings(): BlueprintSettings {
    return this.namespace.settings
  }

  get sizeBytes(): number {
    return this.namespace.sizeBytes
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
    this.#closeListeners.notify()
  }

  onClose(listener: () => void): () => void {
    return this.#closeListeners.add(listener)
  }

  async confirm(): Promise<BrokerResult<void>> {
    const results = await Promise.all(this.#namespaces.map((namespace) => namespace.confirm()))
    const failure = results.find((result) => !result.ok)
    if (failure !== undefined) return failure
    return this.#isClosed ? NOT_OWNER : ok(undefined)
  }

  warn(fields: object, message: string): void {
    this.stores.warnings.warn({ blueprint: this.blueprint, ...fields }, message)
  }

  /**
   * Unloads idle groups and maintains the namespace. Also detects a takeover that the feed has not
   * reported. Call it every second.
   */
  async maintain(): Promise<void> {
    const idleSinceMs = this.stores.timers.nowMs() - GROUP_IDLE_MS
    for (const [key, { group, release }] of this.#streamGroups) {
      if (!group.isIdle(idleSinceMs)) continue
      this.#streamGroups.delete(key)
      release()
    }
    const confirmed = await this.namespace.confirm()
    if (confirmed.ok) await this.namespace.maintain(this.#readers())
  }

  /** Returns an HTTP consumer group, and loads it on first use. */
  streamGroup(topic: Topic, name: string): StreamGroup {
    const key = `${topic.id} ${name}`
    const loaded = this.#streamGroups.get(key)
    if (loaded !== undefined) return loaded.group
    const group = new StreamGroup(this.stores, this.namespace.offsets, topic, name)
    // The offsets that an HTTP group commits never expire, but offsets that Kafka's tools have set
    // for it do. Hold them while the group is loaded.
    this.#streamGroups.set(key, { group, release: this.holdOffsets(name) })
    return group
  }

  /** Returns where a stream, queue or topic with this name is stored, or would be created. */
  locate(kind: DestinationKind, name: string): BrokerResult<TopicLocation> {
    if (!NAME.test(name)) {
      const rule = 'use up to 249 letters, digits, dots, dashes and underscores'
      const shownName = name.slice(0, SHOWN_NAME_LENGTH_MAX)
      return refuse('invalid-name', `'${shownName}' is not a valid ${kind} name: ${rule}.`)
    }
    const location = this.#shared.get(name) ?? { namespace: this.namespace, name }
    return ok(kind === 'stream' ? location : { ...location, name: `${kind}:${location.name}` })
  }

  /** Locates a destination that this blueprint owns. Fails if another blueprint owns it. */
  locateOwned(kind: DestinationKind, name: string): BrokerResult<TopicLocation> {
    const owner = this.#shared.get(name)?.namespace.blueprint
    if (owner === undefined) return this.locate(kind, name)
    return refuse('forbidden', `Only the blueprint '${owner}' can change or delete '${name}'.`)
  }

  checkOwnership(name: string): BrokerResult<void> {
    const location = this.locateOwned('stream', name)
    return location.ok ? ok(undefined) : location
  }

  topics(): Topic[] {
    const own = this.namespace.topics().map(({ record }) => record.name)
    return [...new Set([...own, ...this.#shared.keys()])].flatMap((name) => this.topic(name) ?? [])
  }

  topic(name: string): Topic | undefined {
    // Queues, pub/sub topics and dead letters are stored with a prefix, such as `queue:`.
    if (name.includes(':')) return undefined
    const shared = this.#shared.get(name)
    const stored = shared ? shared.namespace.topic(shared.name) : this.namespace.topic(name)
    return stored && topicOf(name, stored)
  }

  topicById(id: string): Topic | undefined {
    const own = this.namespace.topics().find(({ record }) => record.id === id)
    const names = own === undefined ? [...this.#shared.keys()] : [own.record.name]
    return names.map((name) => this.topic(name)).find((topic) => topic?.id === id)
  }

  async ensureTopic(name: string): Promise<BrokerResult<Topic>> {
    const location = this.locate('stream', name)
    if (!location.ok) return location
    const stored = await location.value.namespace.ensure(location.value.name)
    return stored.ok ? ok(topicOf(name, stored.value)) : stored
  }

  async createTopic(
    name: string,
    options: TopicOptions = {},
  ): Promise<BrokerResult<Topic | undefined>> {
    const existsAsShared = this.#shared.has(name) && this.topic(name) !== undefined
    if (existsAsShared) return refuse('topic-exists', `'${name}' already exists.`)
    const created = await this.#asOwner(name, () => this.namespace.create(name, options))
    return created.ok ? ok(this.topic(name)) : created
  }

  deleteTopic(name: string): Promise<BrokerResult<void>> {
    return this.#asOwner(name, () => this.namespace.delete(name))
  }

  addPartitions(name: string, count: number, validateOnly?: boolean): Promise<BrokerResult<void>> {
    return this.#asOwner(name, () => this.namespace.addPartitions(name, count, validateOnly))
  }

  alterConfig(name: string, changes: ConfigChanges, validateOnly?: boolean) {
    return this.#asOwner(name, () => this.namespace.alterConfig(name, changes, validateOnly))
  }

  groups(): string[] {
    return this.namespace.offsets.groups()
  }

  async committedOffsets(group: string): Promise<BrokerResult<CommittedOffset[]>> {
    const confirmed = await this.confirm()
    if (!confirmed.ok) return confirmed
    const names = new Map(this.topics().map(({ id, name }) => [id, name]))
    const records = this.namespace.offsets.of(group)
    return ok(
      records.flatMap(({ topicId, partition, offset, metadata }) => {
        const topic = names.get(topicId)
        return topic === undefined ? [] : { topic, partition, offset, metadata }
      }),
    )
  }

  async commitOffsets(
    group: string,
    offsets: readonly CommittedOffset[],
    retentionMs?: number,
  ): Promise<BrokerResult<void>> {
    const committedMs = this.stores.deletionClock.stampMs()
    const records: OffsetRecord[] = []
    for (const { topic: name, partition, offset, metadata } of offsets) {
      const topic = this.topic(name)
      if (topic?.partitions[partition] === undefined) {
        const confirmed = await this.confirm()
        const detail = `There is no partition ${partition} of '${name}'.`
        return confirmed.ok ? refuse('unknown-topic', detail) : confirmed
      }
      records.push({
        group,
        topicId: topic.id,
        partition,
        offset,
        metadata,
        committedMs,
        retentionMs,
      })
    }
    return this.namespace.offsets.commit(records)
  }

  holdOffsets(group: string): () => void {
    const release = this.namespace.offsetExpiry.hold(group)
    const unsubscribe = this.onClose(release)
    return () => {
      unsubscribe()
      release()
    }
  }

  deleteOffsets(group: string, partitions: readonly TopicPartition[]): Promise<BrokerResult<void>> {
    const selected = new Set(
      partitions.map(({ topic, partition }) => `${this.topic(topic)?.id} ${partition}`),
    )
    return this.namespace.offsets.delete(
      (record) => record.group === group && selected.has(`${record.topicId} ${record.partition}`),
    )
  }

  async groupMembership(group: string): Promise<BrokerResult<Uint8Array | undefined>> {
    return this.#isClosed ? NOT_OWNER : ok(this.namespace.offsets.membership(group))
  }

  saveGroupMembership(group: string, bytes: Uint8Array | undefined): Promise<BrokerResult<void>> {
    return this.namespace.offsets.saveMembership(group, bytes)
  }

  deleteGroup(group: string): Promise<BrokerResult<void>> {
    return this.namespace.offsets.deleteGroups(group)
  }

  /** Returns 52 random bits, enough to avoid collisions among the producers that a log tracks. */
  newProducerId(): number {
    return Number.parseInt(this.stores.newId().slice(0, 13), 16)
  }

  async #asOwner(
    name: string,
    change: () => Promise<BrokerResult<void>>,
  ): Promise<BrokerResult<void>> {
    const owned = this.checkOwnership(name)
    return owned.ok ? change() : owned
  }
}

function topicOf(name: string, stored: StoredTopic): Topic {
  return {
    name,
    id: stored.record.id,
    partitions: stored.logs,
    config: () => stored.config(),
    batchRules: () => stored.batchRules(),
  }
}
