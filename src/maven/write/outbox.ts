import { sha256Hex } from '../../base/hash.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { MapOperation, Written } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { AuditEvent, AuditRecorder, EventStamp } from '../../slice/index.ts'
import type { PartitionKey } from '../store/partition-key.ts'
import type { ArtifactStore, WriteError } from '../store/store.ts'
import {
  decodeEvents,
  deleteEntries,
  type OutboxKey,
  outboxPrefix,
  putEvents,
  type StampedEvent,
} from './outbox-entry.ts'

export type OutboxParts = {
  readonly store: ArtifactStore
  readonly audit: AuditRecorder
  readonly jobs: Jobs
  readonly serverId: string
}

export type AuditedWrite = {
  readonly partitionKey: PartitionKey
  readonly operations: readonly MapOperation[]
  readonly events: readonly AuditEvent[]
  /** Writer that performs the write. Defaults to the store. */
  readonly writer?: Pick<ArtifactStore, 'write'> | undefined
  /**
   * Called at most once, when it is known whether the write has happened. After an unknown outcome
   * the call comes later. It never comes if that write has no events, if the outbox tracks too many
   * entries, or if the node stops first.
   */
  readonly settle: (isWritten: boolean) => Promise<unknown>
}

type Undecided = OutboxKey & Pick<AuditedWrite, 'settle'>

/**
 * Delay before published events are deleted, so that the files of a module share one write, and the
 * modules of a build share a sync.
 */
const DELETE_AFTER_MS = 5_000

const RETRY_MS = 1_000

/**
 * Lifetime of a fence, an empty entry that makes a delayed write fail. No write is expected to stay
 * in flight for longer, even with a hanging disk.
 */
const FENCE_MS = 10 * 60_000

/** Maximum number of tracked entries, about 20 MB of keys. `OutboxRecovery` finds any others. */
const TRACKED_MAX = 100_000

/**
 * A transactional outbox. A change's events are stored in the same write as the change, and deleted
 * once the audit log and the webhook queues have them. They therefore survive a 503 and a crash.
 */
export class Outbox {
  /** Id of this run of the service, which prefixes the keys of its entries. */
  readonly source: string
  /** Set if the map has entries of this source that the outbox does not track. */
  needsRecovery = false
  readonly #parts: OutboxParts
  readonly #job: Job
  readonly #undecided = new Set<Undecided>()
  /** Entries whose events were handed to the node's audit recorder. */
  #published: OutboxKey[] = []
  /** Fences, oldest first: entries without events that each prevent a delayed write. */
  readonly #fences: (OutboxKey & { readonly untilMs: number })[] = []
  #sequence = 0

  constructor(parts: OutboxParts) {
    this.#parts = parts
    this.source = sourceOfServer(parts.serverId)
    this.#job = parts.jobs.start({
      name: 'audit-outbox',
      run: (signal) => this.drain(signal),
      failure: 'audit log entries for artifact changes are delayed',
      backOff: 'none',
    })
  }

  /** Whether the map has no entry of this source. */
  get isEmpty(): boolean {
    const tracked = this.#undecided.size + this.#published.length + this.#fences.length
    return tracked === 0 && !this.needsRecovery
  }

  async write(write: AuditedWrite): Promise<Result<Written, WriteError>> {
    const { store } = this.#parts
    const { partitionKey, operations, writer = store, settle } = write
    const events = write.events.map((event) => ({ event, stamp: this.#newStamp() }))
    const sortKey = outboxPrefix(this.source) + this.#sequence
    const hasEvents = events.length > 0
    const all = hasEvents ? [...operations, putEvents(sortKey, events)] : operations
    const written = await writer.write(store.artifacts, partitionKey, all)
    if (written.ok && hasEvents) this.#publish({ partitionKey, sortKey }, events)
    const isOutcomeKnown = written.ok || written.error.kind !== 'outcome-unknown'
    if (isOutcomeKnown) {
      await settle(written.ok)
    } else if (hasEvents && this.#checkTrackingLimit()) {
      this.#undecided.add({ partitionKey, sortKey, settle })
      this.#job.wake(RETRY_MS)
    }
    return written
  }

  /**
   * Flushes the audit log's queue, and reports whether all events so far are stored. Bulk
   * operations await this periodically, so that the log keeps up with them.
   */
  async confirm(): Promise<boolean> {
    const state = await this.#parts.audit.confirm()
    if (state === 'dropped') {
      this.needsRecovery = true
      this.#published = []
    }
    return state === 'stored'
  }

  /** Resolves writes with unknown outcomes, and deletes published entries and expired fences. */
  async drain(signal: AbortSignal): Promise<JobResult> {
    for (const undecided of this.#undecided) {
      if (signal.aborted) break
      const isResolved = await this.#resolveOutcome(undecided)
      if (!isResolved) break
    }
    const isDeleted = await this.#deletePublished(signal)
    if (this.#fences.length > 0) this.#job.wake(FENCE_MS)
    if (isDeleted && this.#undecided.size === 0) return undefined
    this.#job.wake(RETRY_MS)
    return err({ reason: 'the disk is full, or too few nodes are responding' })
  }

  #publish(key: OutboxKey, events: readonly StampedEvent[]): void {
    for (const { event, stamp } of events) this.#parts.audit.enqueue(event, stamp)
    if (this.#checkTrackingLimit()) this.#published.push(key)
    this.#job.wake(DELETE_AFTER_MS)
  }

  /**
   * Determines whether a write has happened. If it has not, occupying the key of its events
   * prevents it from happening later. Returns false if the outcome is still unknown.
   */
  async #resolveOutcome(undecided: Undecided): Promise<boolean> {
    const { store } = this.#parts
    const { partitionKey, sortKey, settle } = undecided
    await store.write(store.artifacts, partitionKey, [putEvents(sortKey, [])])
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok || found.value === undefined) return false
    const events = decodeEvents(found.value.value)
    this.#undecided.delete(undecided)
    const isWritten = events.length > 0
    if (isWritten) this.#publish({ partitionKey, sortKey }, events)
    else this.#fences.push({ partitionKey, sortKey, untilMs: store.nowMs() + FENCE_MS })
    await settle(isWritten)
    return true
  }

  async #deletePublished(signal: AbortSignal): Promise<boolean> {
    const { store } = this.#parts
    const published = this.#published
    const count = published.length
    if (count > 0) {
      const isStored = await this.confirm()
      // A concurrent `confirm` replaces the list if it finds that events were dropped.
      if (!isStored || published !== this.#published) return false
    }
    const lastExpired = this.#fences.findLastIndex(({ untilMs }) => untilMs <= store.nowMs())
    const confirmed = published.splice(0, count)
    const expired = this.#fences.splice(0, lastExpired + 1)
    const undeleted = await deleteEntries(store, [...confirmed, ...expired], signal)
    for (const key of undeleted) this.#published.push(key)
    return undeleted.length === 0
  }

  /**
   * Reports whether another entry can be tracked. If not, sets `needsRecovery`, so that
   * `OutboxRecovery` finds the entry.
   */
  #checkTrackingLimit(): boolean {
    const hasRoom = this.#undecided.size + this.#published.length < TRACKED_MAX
    if (!hasRoom) this.needsRecovery = true
    return hasRoom
  }

  #newStamp(): EventStamp {
    this.#sequence += 1
    return { timeMs: this.#parts.store.nowMs(), source: this.source, sequence: this.#sequence }
  }
}

/** Hex digits of a source id, which is part of the key of every outbox entry. */
const SOURCE_ID_LENGTH = 12

export function sourceOfServer(serverId: string): string {
  return sha256Hex(serverId).slice(0, SOURCE_ID_LENGTH)
}
