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
  /** What makes the write, if not the store itself. */
  readonly writer?: Pick<ArtifactStore, 'write'> | undefined
  /**
   * Called once when it is known whether the write has happened. After an unknown outcome that is
   * later, and never for a write without events.
   */
  readonly settle: (isWritten: boolean) => Promise<unknown>
}

type Undecided = OutboxKey & Pick<AuditedWrite, 'settle'>

/** The files of a module then share the write that deletes their events. */
const DELETE_AFTER_MS = 2_000

const RETRY_MS = 1_000

/** A write that was ruled out is under way no longer than this, even to a disk that hangs. */
const FENCE_MS = 10 * 60_000

/** Some 20 MB of keys. Entries beyond them are found again by `OutboxRecovery`. */
const TRACKED_MAX = 100_000

/**
 * A transactional outbox. The events of a change are stored by the write that makes it, and deleted
 * when the audit log and the webhooks' queues have them. So they survive a 503 and a crash.
 */
export class Outbox {
  /** Names the entries of this run of the service. */
  readonly source: string
  /** The map has entries of this source that the outbox has lost track of. */
  needsRecovery = false
  readonly #parts: OutboxParts
  readonly #job: Job
  readonly #undecided = new Set<Undecided>()
  /** Entries whose events the node has been given. */
  #published: OutboxKey[] = []
  /** Entries without events, oldest first. Each keeps a late write from happening. */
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
    if (written.ok || written.error.kind !== 'outcome-unknown') await settle(written.ok)
    else if (hasEvents && this.#hasRoom()) {
      this.#undecided.add({ partitionKey, sortKey, settle })
      this.#job.wake(RETRY_MS)
    }
    return written
  }

  /**
   * Resolves with whether the audit log has all events so far. Bulk work waits for this now and
   * then, so that the log keeps up with it.
   */
  async confirm(): Promise<boolean> {
    const state = (await this.#parts.audit.confirm?.()) ?? 'stored'
    if (state === 'dropped') {
      this.needsRecovery = true
      this.#published = []
    }
    return state === 'stored'
  }

  /**
   * Finds out what became of unknown outcomes, and deletes the entries that have done their job.
   */
  async drain(signal: AbortSignal): Promise<JobResult> {
    for (const undecided of this.#undecided) {
      if (signal.aborted || !(await this.#decide(undecided))) break
    }
    const isDeleted = await this.#deletePublished(signal)
    if (this.#fences.length > 0) this.#job.wake(FENCE_MS)
    if (isDeleted && this.#undecided.size === 0) return undefined
    this.#job.wake(RETRY_MS)
    return err({ reason: 'the disk is full, or too few nodes are responding' })
  }

  #publish(key: OutboxKey, events: readonly StampedEvent[]): void {
    for (const { event, stamp } of events) this.#parts.audit.enqueue(event, stamp)
    if (this.#hasRoom()) this.#published.push(key)
    this.#job.wake(DELETE_AFTER_MS)
  }

  /** A write that has not happened yet is ruled out, by taking the key of its events. */
  async #decide(undecided: Undecided): Promise<boolean> {
    const { store } = this.#parts
    const { partitionKey, sortKey, settle } = undecided
    await store.write(store.artifacts, partitionKey, [putEvents(sortKey, [])])
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok || found.value === undefined) return false
    const events = decodeEvents(found.value.value)
    this.#undecided.delete(undecided)
    if (events.length > 0) this.#publish({ partitionKey, sortKey }, events)
    else this.#fences.push({ partitionKey, sortKey, untilMs: store.nowMs() + FENCE_MS })
    await settle(events.length > 0)
    return true
  }

  async #deletePublished(signal: AbortSignal): Promise<boolean> {
    const { store } = this.#parts
    const published = this.#published
    const count = published.length
    // A concurrent `confirm` that learns of dropped events replaces the list.
    if (count > 0 && !((await this.confirm()) && published === this.#published)) return false
    const expired = this.#fences.findLastIndex(({ untilMs }) => untilMs <= store.nowMs()) + 1
    const due = [...published.splice(0, count), ...this.#fences.splice(0, expired)]
    const left = await deleteEntries(store, due, signal)
    for (const key of left) this.#published.push(key)
    return left.length === 0
  }

  #hasRoom(): boolean {
    const hasRoom = this.#undecided.size + this.#published.length < TRACKED_MAX
    this.needsRecovery ||= !hasRoom
    return hasRoom
  }

  #newStamp(): EventStamp {
    this.#sequence += 1
    return { timeMs: this.#parts.store.nowMs(), source: this.source, sequence: this.#sequence }
  }
}

export function sourceOfServer(serverId: string): string {
  return sha256Hex(serverId).slice(0, 12)
}
