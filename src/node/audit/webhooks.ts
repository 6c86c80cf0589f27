import { hash } from 'node:crypto'
import { HOLD_TEXT, TAKE_OVER_ADVICE } from '../../api-types/backup-pause-text.ts'
import { assert } from '../../base/assert.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore, DistributedMap, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { WEBHOOK_PREFIX } from '../../base/stored-names.ts'
import { sleep } from '../../base/system-clock.driver.ts'
import type { Log } from '../../slice/index.ts'
import type { AuditEntry } from './audit-entry.ts'
import type { BatchWriter } from './batch-writer.ts'
import { alertMessageOf, isSubscribed, messageOf, newMessage, type Webhook } from './webhook.ts'
import { type QueueStatus, WebhookQueue } from './webhook-queue.ts'
import { deliver } from './webhook-request.ts'
import { startSender } from './webhook-sender.ts'
import { newSecret } from './webhook-signature.ts'

export type WebhooksOptions = {
  readonly control: ControlStore
  readonly map: DistributedMap
  readonly writer: BatchWriter
  readonly newRequestId: () => RequestId
  /** Reports whether this node is the leader. Only the leader sends messages. */
  readonly isLeader: () => boolean
  /** Reports whether this is a restored server that has not taken over. It only queues messages. */
  readonly isHeld?: (() => boolean) | undefined
  readonly clock: DeletionClock
  readonly log: Log
  readonly jobs: Jobs
}

export type WebhookRefusal =
  | { readonly kind: 'exists'; readonly name: string }
  | { readonly kind: 'not-found'; readonly names: readonly string[] }
  | { readonly kind: 'too-many' }
  | Unavailable
  | OutcomeUnknown

type ActiveWebhook = {
  readonly webhook: Webhook
  readonly queue: WebhookQueue
  readonly sender: Job
}

/** Prefix of the control keys `webhook/<name>`. */
const FORMAT = 1

/** Webhook limit. Each webhook is polled twice a second, and adds a write to each event batch. */
export const WEBHOOKS_MAX = 100

/** Stores the cluster's webhook definitions, and runs a queue and a sender for each webhook. */
export class Webhooks {
  readonly #options: WebhooksOptions
  readonly #running = new Map<string, ActiveWebhook>()
  readonly #follower: ControlFollower
  /**
   * Entries that were published before the definitions were first read, with their ids. Undefined
   * after that read.
   */
  #buffered: [AuditEntry, string][] | undefined = []

  constructor(options: WebhooksOptions) {
    this.#options = options
    this.#follower = new ControlFollower({ control: options.control, sleep })
  }

  /** Watches the definitions until `close`, and starts and stops senders to match them. */
  follow(): Promise<void> {
    return this.#follower.follow(WEBHOOK_PREFIX, async () => {
      const webhooks = await this.#follower.requestWithRetry(() => this.#read())
      if (!webhooks?.ok) return
      this.#reconcile(webhooks.value)
      const buffered = this.#buffered ?? []
      this.#buffered = undefined
      for (const [entry, id] of buffered) this.publish(entry, id)
    })
  }

  /**
   * Whether the definitions have been read. Until then, published entries are buffered in memory.
   */
  get isLoaded(): boolean {
    return this.#buffered === undefined
  }

  /** Queues the entry for each webhook that subscribes to it. */
  publish(entry: AuditEntry, id: string): void {
    const { artifact, alert, timeMs } = entry
    if (artifact === undefined && alert === undefined) return
    this.#buffered?.push([entry, id])
    for (const { webhook, queue } of this.#running.values()) {
      if (artifact !== undefined && isSubscribed(webhook, artifact)) {
        queue.add({ ...messageOf(entry, artifact), id: messageIdOf(webhook, id) }, timeMs, id)
      } else if (alert !== undefined) {
        const message = alertMessageOf(webhook, alert, timeMs)
        if (message !== undefined) queue.add(message, timeMs, id)
      }
    }
  }

  async add(
    fields: Omit<Webhook, 'secret' | 'createdMs'>,
  ): Promise<Result<Webhook, WebhookRefusal>> {
    const { control, newRequestId } = this.#options
    if (this.#running.size >= WEBHOOKS_MAX) return err({ kind: 'too-many' })
    const webhook = { ...fields, secret: newSecret(), createdMs: Date.now() }
    const key = WEBHOOK_PREFIX + webhook.name
    const written = await control.write(
      [{ kind: 'put', key, value: JSON.stringify({ format: FORMAT, ...webhook }) }],
      { preconditions: [{ key, revision: 'absent' }], requestId: newRequestId() },
    )
    if (written.ok) return ok(webhook)
    const { error } = written
    return err(error.kind === 'conflict' ? { kind: 'exists', name: webhook.name } : error)
  }

  async remove(name: string): Promise<Result<void, WebhookRefusal>> {
    const { control, newRequestId } = this.#options
    const found = await this.#find(name)
    if (!found.ok) return found
    const operation = { kind: 'delete', key: WEBHOOK_PREFIX + name } as const
    const written = await control.write([operation], { requestId: newRequestId() })
    if (written.ok) return ok(undefined)
    assert(
      written.error.kind !== 'conflict',
      'deleting a webhook failed with an unexpected write conflict',
    )
    return err(written.error)
  }

  async list(): Promise<Result<(Webhook & QueueStatus)[], WebhookRefusal>> {
    const webhooks = await this.#read()
    if (!webhooks.ok) return webhooks
    const listed = []
    for (const webhook of webhooks.value) {
      const status = await this.#queueOf(webhook).status()
      if (!status.ok) return status
      listed.push({ ...webhook, ...status.value })
    }
    return ok(listed)
  }

  /** Sends a `ping`, bypassing the queue. Returns the failure reason, or undefined if delivered. */
  async ping(name: string): Promise<Result<string | undefined, WebhookRefusal>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    if (this.#options.isHeld?.()) return ok(`${HOLD_TEXT}; ${TAKE_OVER_ADVICE}`)
    const message = newMessage('ping', Date.now(), { webhook: name })
    const delivered = await deliver(found.value, message, new AbortController().signal)
    return ok(delivered.ok ? undefined : delivered.error.reason)
  }

  /** Stops sending. Events are still queued, and the next leader delivers them. */
  async close(): Promise<void> {
    this.#follower.close()
    await Promise.all([...this.#running.values()].map(({ sender }) => sender.close()))
  }

  #reconcile(webhooks: readonly Webhook[]): void {
    for (const [name, { webhook, queue, sender }] of this.#running) {
      // Compare secrets, because a recreated webhook has the same name but a new secret.
      if (webhooks.some(({ secret }) => secret === webhook.secret)) continue
      this.#running.delete(name)
      // Every node clears the queue, after it has flushed its own pending messages.
      void Promise.all([sender.close(), this.#options.writer.flush()]).then(() => queue.clear())
    }
    for (const webhook of webhooks) {
      if (!this.#running.has(webhook.name)) this.#running.set(webhook.name, this.#start(webhook))
    }
  }

  #start(webhook: Webhook): ActiveWebhook {
    const { isHeld, clock, log, jobs } = this.#options
    const isLeader = () => this.#options.isLeader() && !isHeld?.()
    const queue = this.#queueOf(webhook)
    return { webhook, queue, sender: startSender({ webhook, queue, isLeader, clock, log, jobs }) }
  }

  #queueOf(webhook: Webhook): WebhookQueue {
    const { map, writer, newRequestId } = this.#options
    return new WebhookQueue(webhook, { space: map.space('webhooks'), writer, newRequestId })
  }

  async #find(name: string): Promise<Result<Webhook, WebhookRefusal>> {
    const webhooks = await this.#read()
    if (!webhooks.ok) return webhooks
    const found = webhooks.value.find((webhook) => webhook.name === name)
    if (found !== undefined) return ok(found)
    return err({ kind: 'not-found', names: webhooks.value.map((webhook) => webhook.name) })
  }

  async #read(): Promise<Result<Webhook[], Unavailable>> {
    const listed = await this.#options.control.list(WEBHOOK_PREFIX)
    if (!listed.ok) return listed
    const records = listed.value.map(({ value }) => JSON.parse(value))
    return ok(records.flatMap(({ format, ...webhook }) => (format === FORMAT ? [webhook] : [])))
  }
}

/**
 * Returns a deterministic message id, so an event that is republished after a crash keeps its id.
 */
function messageIdOf({ name }: Webhook, eventId: string): string {
  return `msg_${hash('sha256', `${name} ${eventId}`).slice(0, 32)}`
}
