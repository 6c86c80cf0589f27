import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlStore, DistributedMap, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import { HOLD, isLeader } from '../../platform/index.ts'
import type { AuditEvent, AuditRecorder, EventStamp, Log } from '../../slice/index.ts'
import { entryOf } from './audit-entry.ts'
import { AuditLog } from './audit-log.ts'
import { BATCH_DELAY_MS, BatchWriter } from './batch-writer.ts'
import { Webhooks, type WebhooksOptions } from './webhooks.ts'

export type AuditorOptions = {
  readonly control: ControlStore
  readonly map: DistributedMap
  readonly clock: DeletionClock
  readonly newRequestId: () => RequestId
  /** Reports whether this node is the leader, which sends webhooks and deletes old entries. */
  readonly isLeader: () => boolean
  readonly log: Log
  readonly isHeld?: WebhooksOptions['isHeld']
  readonly jobs: Jobs
}

const SWEEP_INTERVAL_MS = 6 * 60 * 60_000

/** Page size of `eventsSince`. A page of typical entries stays under a megabyte. */
const PAGE_ENTRIES = 1_000

const DROPPED = 'an event could not be stored for the audit log or a webhook'

export function createAuditor(cluster: Cluster, newRequestId: () => RequestId, log: Log): Auditor {
  return new Auditor({
    control: cluster.control,
    map: cluster.map,
    clock: cluster.deletionClock,
    newRequestId,
    isLeader: () => isLeader(cluster.members.status()),
    isHeld: () => cluster.control.applied.get(HOLD) !== undefined,
    log,
    jobs: cluster.jobs,
  })
}

/** Records a node's events in the audit log, and publishes them to webhooks. */
export class Auditor implements AuditRecorder {
  readonly log: AuditLog
  readonly webhooks: Webhooks
  readonly #clock: DeletionClock
  readonly #writer: BatchWriter
  readonly #processId = randomBytes(6).toString('hex')
  readonly #expiry: Job
  #sequence = 0
  #hasDropped = false

  constructor(options: AuditorOptions) {
    const { map, clock, newRequestId, isLeader, log, jobs } = options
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
    this.log = new AuditLog({ map, writer, newRequestId })
    this.webhooks = new Webhooks({ ...options, writer })
  }

  start(): void {
    this.#expiry.start()
    void this.webhooks.follow()
  }

  /** Returns the timestamp for a new entry. */
  nowMs(): number {
    return this.#clock.stampMs()
  }

  async record(event: AuditEvent): Promise<void> {
    this.enqueue(event)
    await this.#writer.flush()
  }

  enqueue(event: AuditEvent, { timeMs, source, sequence } = this.#newStamp()): void {
    const entry = entryOf(event, timeMs)
    // The audit log sorts newest first, so its ids count down. Webhook queues sort oldest first.
    this.log.append(entry, idOf(source, SEQUENCE_MAX - sequence))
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
    // Give the other nodes time to write their pending batches.
    await sleep(2 * BATCH_DELAY_MS)
    let after: string | undefined
    do {
      const page = await this.log.query({ count: PAGE_ENTRIES, sinceMs, after }, this.nowMs())
      if (!page.ok) return yield page
      yield ok(page.value.entries)
      after = page.value.next
    } while (after !== undefined)
  }

  /** Flushes and stops. Call it after the last request, while the map still accepts writes. */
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
    this.#sequence += 1
    return { timeMs: this.nowMs(), source: this.#processId, sequence: this.#sequence }
  }
}

/** Returns an entry id. `order` sorts the events of one source within the same millisecond. */
function idOf(source: string, order: number): string {
  return `${source}/${order.toString(36).padStart(SEQUENCE_DIGITS, '0')}`
}

const SEQUENCE_DIGITS = 8
const SEQUENCE_MAX = 36 ** SEQUENCE_DIGITS - 1
