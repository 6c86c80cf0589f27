import { ok } from '../base/result.ts'
import type { BrokerResult } from './broker.ts'
import type { Catalog } from './catalog.ts'
import type { Stores } from './log/stores.ts'
import type { OffsetRecord, Offsets } from './offsets.ts'

const EMPTIED_PREFIX = 'emptied/'

/** Default offset retention, the same as Kafka's `offsets.retention.minutes`. */
export const OFFSET_RETENTION_DEFAULT_MS = 7 * 86_400_000

/**
 * Expiry check interval. The first check after a takeover waits this long too, which gives members
 * time to find their new coordinator.
 */
const CHECK_INTERVAL_MS = 60_000

/**
 * Kafka's longest session timeout. A group's saved members count as gone if they have not
 * reconnected this long after a takeover.
 */
export const SESSION_MS_MAX = 1_800_000

/** The time at which a group lost its last member, on the deletion clock. */
type EmptiedRecord = { readonly group: string; readonly emptiedMs: number }

/**
 * Expires offsets committed by Kafka clients. As in Kafka, an offset is deleted once its group has
 * had no members, and its partition no commits, for the retention period.
 */
export class OffsetExpiry {
  readonly #stores: Stores
  readonly #catalog: Catalog
  readonly #offsets: Offsets
  readonly #holds = new Set<{ readonly group: string }>()
  readonly #emptiedMs = new Map<string, number>()
  #openedMs = 0
  #checkedMs = 0

  constructor(stores: Stores, catalog: Catalog, offsets: Offsets) {
    this.#stores = stores
    this.#catalog = catalog
    this.#offsets = offsets
  }

  restore(recordsWithPrefix: <T>(prefix: string) => T[]): void {
    for (const { group, emptiedMs } of recordsWithPrefix<EmptiedRecord>(EMPTIED_PREFIX)) {
      this.#emptiedMs.set(group, emptiedMs)
    }
    this.#openedMs = this.#stores.timers.nowMs()
    this.#checkedMs = this.#openedMs
  }

  /** Marks a group as having members until the returned function is called. */
  hold(group: string): () => void {
    const hold = { group }
    this.#holds.add(hold)
    return () => {
      if (this.#holds.delete(hold)) this.#recordEmptied(group)
    }
  }

  /**
   * Deletes expired offsets, and returns the affected groups. Does nothing if the last check was
   * less than `CHECK_INTERVAL_MS` ago.
   */
  async expire(retentionMs: number): Promise<readonly string[]> {
    const nowMs = this.#stores.timers.nowMs()
    if (nowMs - this.#checkedMs < CHECK_INTERVAL_MS) return []
    this.#checkedMs = nowMs
    const inUse = new Set(Array.from(this.#holds, ({ group }) => group))
    const membersMayReconnect = nowMs - this.#openedMs <= SESSION_MS_MAX
    for (const group of this.#offsets.groupsWithMembership()) {
      if (!membersMayReconnect && !inUse.has(group)) {
        this.#recordEmptied(group)
        void this.#offsets.saveMembership(group, undefined)
      }
      inUse.add(group)
    }
    for (const group of this.#offsets.committingGroups()) inUse.add(group)
    const reachedMs = this.#stores.deletionClock.reachedMs()
    const expired = new Set<string>()
    const deleted = await this.#offsets.delete((record) => {
      const { group } = record
      if (inUse.has(group)) return false
      const isExpired = this.#expiresMs(record, retentionMs) <= reachedMs
      if (isExpired) expired.add(group)
      return isExpired
    })
    await this.sweep()
    return deleted.ok ? [...expired] : []
  }

  /** Deletes the `EmptiedRecord` of each group that has no offsets left. */
  async sweep(): Promise<BrokerResult<void>> {
    const present = new Set(this.#offsets.groups())
    const obsolete = [...this.#emptiedMs.keys()].filter((group) => !present.has(group))
    if (obsolete.length === 0) return ok(undefined)
    for (const group of obsolete) this.#emptiedMs.delete(group)
    return this.#catalog.write(obsolete.map((group) => [groupKey(group), undefined]))
  }

  #expiresMs({ group, committedMs, retentionMs }: OffsetRecord, defaultMs: number): number {
    if (committedMs === undefined) return Infinity
    if (retentionMs !== undefined) return committedMs + retentionMs
    return Math.max(committedMs, this.#emptiedMs.get(group) ?? 0) + defaultMs
  }

  #recordEmptied(group: string): void {
    if (this.#offsets.of(group).every(({ committedMs }) => committedMs === undefined)) return
    const record: EmptiedRecord = { group, emptiedMs: this.#stores.deletionClock.stampMs() }
    this.#emptiedMs.set(group, record.emptiedMs)
    void this.#catalog.write([[groupKey(group), record]])
  }
}

function groupKey(group: string): string {
  return EMPTIED_PREFIX + JSON.stringify(group)
}
