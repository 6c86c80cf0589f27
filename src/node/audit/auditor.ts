import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlStore, DistributedMap, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { isLeader } from '../../platform/index.ts'
import type { AuditEvent, AuditRecorder, EventStamp, Log } from '../../slice/index.ts'
import { entryOf } from './audit-entry.ts'
import { AuditLog } from './audit-log.ts'
import { BATCH_DELAY_MS, BatchWriter } from './batch-writer.ts'
import { Webhooks } from './webhooks.ts'

export type AuditorOptions = {
  readonly control: ControlStore
  readonly map: DistributedMap
  readonly clock: DeletionClock
  readonly newRequestId: () => RequestId
  readonly isKnownByAll: (feature: 'audit') => boolean
  /** Whether this node is the one that sends webhooks and deletes old entries. */
  readonly isLeader: () => boolean
  readonly log: Log
  readonly jobs: Jobs
}

const SWEEP_INTERVAL_MS = 6 * 60 * 60_000

/** Under a megabyte of entries. */
const PAGE_ENTRIES = 1_000

const DROPPED = 'an event could not be stored for the audit log or a webhook'

export function auditorOf(cluster: Cluster, newRequestId: () => RequestId, log: Log): Auditor {
  return new Auditor({
    control: cluster.control,
    map: cluster.map,
    clock: cluster.deletionClock,
    newRequestId,
    isKnownByAll: cluster.isKnownByAll,
    isLeader: () => isLeader(cluster.members.status()),
    log,
    jobs: cluster.jobs,
  })
}

/** Takes a node's events to the audit log and the webhooks. */
export class Auditor implements AuditRecorder {
  readonly log: AuditLog
  readonly webhooks: Webhooks
  readonly #clock: DeletionClock
  readonly #writer: BatchWriter
  readonly #processId = randomBytes(6).toString('hex')
  readonly #expiry: Job
  #count = 0
  #hasDropped = false

  constructor(options: AuditorOptions) {
    const { control, map, clock, newRequestId, isKnownByAll, isLeader, log, jobs } = options
    const writer = new BatchWriter({
      newRequestId,
      jobs,
      onDropped: ({ value }) => {
        this.#hasDropped = true
        log.error({ event: value }, DROPPED)
      },
    })
    this.#writer = writer
    this.#clock = clock
    this.#expiry = jobs.add({
      name: 'audit-expiry',
      intervalMs: SWEEP_INTERVAL_MS,
      run: async (signal) => (isLeader() ? this.#deleteExpired(signal) : undefined),
      failure: 'old entries of the audit log could not be deleted',
    })
    this.log = new AuditLog({
      map,
      writer,
      newRequestId,
      isKnownByAll: () => isKnownByAll('audit'),
    })
    this.webhooks = new Webhooks({ control, map, clock, writer, newRequestId, isLeader, log, jobs })
  }

  start(): void {
    this.#expiry.start()
    void this.webhooks.follow()
  }

  /** The time that a new entry gets. */
  nowMs(): number {
    return this.#clock.stampMs()
  }

  async record(event: AuditEvent): Promise<void> {
    this.enqueue(event)
    await this.#writer.flush()
  }

  enqueue(event: AuditEvent, { timeMs, source, sequence } = this.#newStamp()): void {
    const entry = entryOf(event, timeMs)
    this.log.append(entry, idOf(source, COUNT_MAX - sequence))
    this.webhooks.publish(
      event.alert ? { ...entry, alert: event.alert } : entry,
      idOf(source, sequence),
    )
  }

  async confirm(): Promise<'stored' | 'pending' | 'dropped'> {
    if (!this.webhooks.isLoaded) return 'pending'
    const failure = await this.#writer.flush()
    if (!this.#hasDropped) return failure === undefined ? 'stored' : 'pending'
    this.#hasDropped = false
    return 'dropped'
  }

  async *eventsSince(sinceMs: number): AsyncGenerator<Result<readonly AuditEvent[], Unavailable>> {
    // Other nodes store their latest events with their next batch.
    await sleep(2 * BATCH_DELAY_MS)
    let after: string | undefined
    do {
      const page = await this.log.query({ count: PAGE_ENTRIES, sinceMs, after }, this.nowMs())
      if (!page.ok) return yield page
      yield ok(page.value.entries)
      after = page.value.next
    } while (after !== undefined)
  }

  /** Call it when no request is under way, and while the map still takes writes. */
  async close(): Promise<void> {
    await Promise.all([this.webhooks.close(), this.#expiry.close(), this.#writer.close()])
  }

  async #deleteExpired(signal: AbortSignal): Promise<JobResult> {
    const reachedMs = this.#clock.reachedMs()
    if (reachedMs === 0) return undefined
    const { count, failure } = await this.log.deleteExpired(reachedMs, signal)
    if (count === 0) return failure
    const detail = `${count} expired entries`
    this.enqueue({ by: 'aether', action: 'purge', subject: 'audit log', detail })
    return failure
  }

  #newStamp(): EventStamp {
    this.#count += 1
    return { timeMs: this.nowMs(), source: this.#processId, sequence: this.#count }
  }
}

/** Orders the events that one source has in a millisecond. */
function idOf(source: string, rank: number): string {
  return `${source}/${rank.toString(36).padStart(COUNT_DIGITS, '0')}`
}

const COUNT_DIGITS = 8
const COUNT_MAX = 36 ** COUNT_DIGITS - 1
