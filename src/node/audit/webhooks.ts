import { hash } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { DeletionClock } from '../../base/deletion-clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import type { ControlStore, DistributedMap, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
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
  /** Whether this node is the one that sends. */
  readonly isLeader: () => boolean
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

type Running = {
  readonly webhook: Webhook
  readonly queue: WebhookQueue
  readonly sender: Job
}

/** Control keys `webhook/<name>`. */
const PREFIX = 'webhook/'
const FORMAT = 1

/** Each is polled twice a second, and adds a write to each batch of events. */
export const WEBHOOKS_MAX = 100

/** The webhooks of a cluster: their definitions, and on each node a queue and a sender for each. */
export class Webhooks {
  readonly #options: WebhooksOptions
  readonly #running = new Map<string, Running>()
  readonly #follower: ControlFollower
  /** Events from before the first read of the webhooks, which takes no longer than a deploy. */
  #early: [AuditEntry, string][] | undefined = []

  constructor(options: WebhooksOptions) {
    this.#options = options
    this.#follower = new ControlFollower({ control: options.control, sleep })
  }

  /** Keeps a queue and a sender for each webhook, until `close`. */
  follow(): Promise<void> {
    return this.#follower.follow(PREFIX, async () => {
      const webhooks = await this.#follower.answer(() => this.#read())
      if (!webhooks?.ok) return
      this.#reconcile(webhooks.value)
      const early = this.#early ?? []
      this.#early = undefined
      for (const [entry, id] of early) this.publish(entry, id)
    })
  }

  /** Until then, published entries wait in memory. */
  get isLoaded(): boolean {
    return this.#early === undefined
  }

  /** Queues the entry for the webhooks that want it. */
  publish(entry: AuditEntry, id: string): void {
    const { artifact, alert, timeMs } = entry
    if (artifact === undefined && alert === undefined) return
    this.#early?.push([entry, id])
    for (const { webhook, queue } of this.#running.values()) {
      const isWanted = artifact !== undefined && isSubscribed(webhook, artifact)
      const message = isWanted
        ? { ...messageOf(entry, artifact), id: messageIdOf(webhook, id) }
        : alert && alertMessageOf(webhook, alert, timeMs)
      if (message !== undefined) queue.add(message, timeMs, id)
    }
  }

  async add(
    given: Omit<Webhook, 'secret' | 'createdMs'>,
  ): Promise<Result<Webhook, WebhookRefusal>> {
    const { control, newRequestId } = this.#options
    if (this.#running.size >= WEBHOOKS_MAX) return err({ kind: 'too-many' })
    const webhook = { ...given, secret: newSecret(), createdMs: Date.now() }
    const key = PREFIX + webhook.name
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
    const operation = { kind: 'delete', key: PREFIX + name } as const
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

  /** Sends a `ping` past the queue; resolves with the reason if the receiver has not taken it. */
  async ping(name: string): Promise<Result<string | undefined, WebhookRefusal>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    const message = newMessage('ping', Date.now(), { webhook: name })
    const delivered = await deliver(found.value, message, new AbortController().signal)
    return ok(delivered.ok ? undefined : delivered.error.reason)
  }

  /** Stops sending. Events are still queued, for the node that sends next. */
  async close(): Promise<void> {
    this.#follower.close()
    await Promise.all([...this.#running.values()].map(({ sender }) => sender.close()))
  }

  #reconcile(webhooks: readonly Webhook[]): void {
    for (const [name, { webhook, queue, sender }] of this.#running) {
      if (webhooks.some(({ secret }) => secret === webhook.secret)) continue
      this.#running.delete(name)
      // Each node clears the queue after its own last additions.
      void Promise.all([sender.close(), this.#options.writer.flush()]).then(() => queue.clear())
    }
    for (const webhook of webhooks) {
      if (!this.#running.has(webhook.name)) this.#running.set(webhook.name, this.#start(webhook))
    }
  }

  #start(webhook: Webhook): Running {
    const { isLeader, clock, log, jobs } = this.#options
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
    const listed = await this.#options.control.list(PREFIX)
    if (!listed.ok) return listed
    const records = listed.value.map(({ value }) => JSON.parse(value))
    return ok(records.flatMap(({ format, ...webhook }) => (format === FORMAT ? [webhook] : [])))
  }
}

/** The same for an event that is published again after a crash. */
function messageIdOf({ name }: Webhook, eventId: string): string {
  return `msg_${hash('sha256', `${name} ${eventId}`).slice(0, 32)}`
}
