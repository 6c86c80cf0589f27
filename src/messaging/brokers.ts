import { ok } from '../base/result.ts'
import { BlueprintBroker, type TopicLocation } from './blueprint-broker.ts'
import type { BlueprintSettings, BrokerResult } from './broker.ts'
import type { Stores } from './log/stores.ts'
import { Namespace } from './namespace.ts'
import { type Disruption, Outages } from './outages.ts'
import { NOT_OWNER } from './refusal.ts'
import type { Share } from './shares.ts'

/** The settings of the blueprints that this process owns, and the shares of all blueprints. */
export type Assignment = {
  readonly settings: ReadonlyMap<string, BlueprintSettings>
  readonly shares: readonly Share[]
}

/** Settings for a deleted blueprint, which is opened only to be purged. */
const NO_SETTINGS: BlueprintSettings = {
  quota: 0,
  retention: -1,
  retentionBytes: -1,
  partitions: 1,
}

type Opening = { readonly namespace: Namespace; readonly opened: Promise<BrokerResult<void>> }

/** Opens and closes the namespaces and brokers of this process as its assignment changes. */
export class Brokers {
  readonly outages: Outages
  readonly #stores: Stores
  /** Assigned blueprints that have no open broker, with the reason. */
  readonly #unopened = new Map<string, Disruption>()
  readonly #namespaces = new Map<string, Opening>()
  readonly #brokers = new Map<string, BlueprintBroker>()
  readonly #purging = new Set<string>()
  /** Names of the background tasks in progress. */
  readonly #runningTasks = new Set<string>()
  #assignment: Assignment = { settings: new Map(), shares: [] }

  constructor(stores: Stores) {
    this.#stores = stores
    this.outages = new Outages(stores.logger, stores.timers)
  }

  assign(assignment: Assignment): void {
    const before = this.#assignment
    this.#assignment = assignment
    for (const [blueprint, { namespace }] of this.#namespaces) {
      const settings = assignment.settings.get(blueprint)
      if (settings !== undefined) {
        namespace.settings = settings
      } else if (!this.#purging.has(blueprint)) {
        namespace.close('this process no longer owns the topics')
      }
    }
    for (const [blueprint, broker] of this.#brokers) {
      const oldShares = JSON.stringify(sharedWith(blueprint, before))
      const newShares = JSON.stringify(sharedWith(blueprint, assignment))
      if (oldShares !== newShares || !assignment.settings.has(blueprint)) broker.close()
    }
  }

  /** Returns the open brokers. */
  all(): BlueprintBroker[] {
    return [...this.#brokers.values()]
  }

  async get(blueprint: string): Promise<BrokerResult<BlueprintBroker>> {
    const existing = this.#brokers.get(blueprint)
    if (existing !== undefined) return ok(existing)
    const assignment = this.#assignment
    if (!assignment.settings.has(blueprint)) return NOT_OWNER
    const own = this.#open(blueprint)
    const shared = sharedWith(blueprint, assignment).map(({ owner, name }) => {
      return { name, ...this.#open(owner) }
    })
    const namespaces = [own, ...shared].map(({ namespace }) => namespace)
    const owners = new Set(namespaces.map((namespace) => namespace.blueprint))
    const outcomes = await Promise.all([...owners].map((owner) => this.#prepare(owner, assignment)))
    for (const outcome of outcomes) if (!outcome.ok) return outcome
    if (namespaces.some((namespace) => namespace.isClosed)) return NOT_OWNER
    // Start over if the assignment has changed, or a concurrent call has added the broker.
    if (assignment !== this.#assignment || this.#brokers.has(blueprint)) return this.get(blueprint)
    return ok(this.#add(own.namespace, shared))
  }

  /** Deletes all of a blueprint's data. Only the owning process may call this. */
  async purge(blueprint: string): Promise<BrokerResult<void>> {
    this.#purging.add(blueprint)
    const { namespace, opened } = this.#open(blueprint)
    const outcome = await opened
    const purged = outcome.ok ? await namespace.purge() : outcome
    this.#purging.delete(blueprint)
    namespace.close('the topics were purged')
    return purged
  }

  /** Starts each background task that is not already running. Call it every second. */
  maintain(): void {
    this.outages.observe(this.#disruptions())
    for (const blueprint of this.#assignment.settings.keys()) {
      this.#inBackground(`maintain ${blueprint}`, async () => {
        const broker = await this.get(blueprint)
        if (broker.ok) await broker.value.maintain()
      })
    }
    // Clean one namespace at a time, since compaction needs a lot of memory.
    this.#inBackground('clean', async () => {
      for (const { namespace } of this.all()) await namespace.clean()
    })
  }

  #disruptions(): Map<string, Disruption> {
    const { settings } = this.#assignment
    for (const blueprint of this.#unopened.keys()) {
      if (!settings.has(blueprint)) this.#unopened.delete(blueprint)
    }
    const disruptions = new Map<string, Disruption>()
    for (const blueprint of settings.keys()) {
      if (!this.#brokers.has(blueprint)) this.#recordUnopened(blueprint, undefined)
      const [wait] = this.#namespaces.get(blueprint)?.namespace.waits ?? []
      const slowStore = wait && {
        sinceMs: wait.sinceMs,
        reason: `the cluster's data store is slow: ${wait.reason}`,
      }
      const disruption = this.#unopened.get(blueprint) ?? slowStore
      if (disruption !== undefined) disruptions.set(blueprint, disruption)
    }
    return disruptions
  }

  /**
   * Records that a blueprint is not open. Keeps an earlier record's start time, and also its reason
   * if `newReason` is undefined.
   */
  #recordUnopened(blueprint: string, newReason: string | undefined): void {
    const earlier = this.#unopened.get(blueprint) ?? {
      sinceMs: this.#stores.timers.nowMs(),
      reason: "the blueprint's topics are still loading",
    }
    this.#unopened.set(blueprint, { sinceMs: earlier.sinceMs, reason: newReason ?? earlier.reason })
  }

  /**
   * Prepares a namespace for appends, by clamping all committed offsets to the ends of its logs.
   * This opens the namespaces that it shares topics with, since their groups have offsets in these
   * logs too.
   */
  async #prepare(blueprint: string, assignment: Assignment): Promise<BrokerResult<void>> {
    const own = this.#open(blueprint)
    const readers = readersOf(blueprint, assignment).map((reader) => this.#open(reader))
    for (const { namespace, opened } of readers) {
      const outcome = await opened
      if (!outcome.ok) return outcome
      const clamped = await own.namespace.clampOffsets(namespace.offsets)
      if (!clamped.ok) return clamped
    }
    return ok(undefined)
  }

  #inBackground(name: string, work: () => Promise<void>): void {
    if (this.#runningTasks.has(name)) return
    this.#runningTasks.add(name)
    work()
      .catch((cause) => this.#stores.logger.error({ name, cause: `${cause}` }, 'a task failed'))
      .finally(() => this.#runningTasks.delete(name))
  }

  #open(blueprint: string): Opening {
    const existing = this.#namespaces.get(blueprint)
    if (existing !== undefined) return existing
    const settings = this.#assignment.settings.get(blueprint) ?? NO_SETTINGS
    const namespace = new Namespace(this.#stores, blueprint, settings)
    namespace.onClose(() => {
      this.#namespaces.delete(blueprint)
      if (!this.#assignment.settings.has(blueprint)) return
      this.#recordUnopened(blueprint, namespace.closedBecause)
    })
    const opening = { namespace, opened: namespace.open() }
    this.#namespaces.set(blueprint, opening)
    return opening
  }

  #add(namespace: Namespace, shared: readonly TopicLocation[]): BlueprintBroker {
    const neighbours = () => [...this.#namespaces.values()].map((opening) => opening.namespace)
    const readers = () => {
      const names = readersOf(namespace.blueprint, this.#assignment)
      const loaded = neighbours().filter((it) => it.hasOffsets && names.includes(it.blueprint))
      return loaded.length === names.length ? loaded.map(({ offsets }) => offsets) : undefined
    }
    const broker = new BlueprintBroker(this.#stores, namespace, shared, neighbours, readers)
    broker.onClose(() => this.#brokers.delete(namespace.blueprint))
    this.#brokers.set(namespace.blueprint, broker)
    this.#unopened.delete(namespace.blueprint)
    return broker
  }
}

/** Returns a blueprint, and the blueprints with which it shares something. */
function readersOf(blueprint: string, { settings, shares }: Assignment): string[] {
  const users = shares.filter(({ owner, user }) => owner === blueprint && settings.has(user))
  return [...new Set([blueprint, ...users.map(({ user }) => user)])]
}

function sharedWith(blueprint: string, { shares }: Assignment): Share[] {
  return shares.filter(({ user }) => user === blueprint)
}
