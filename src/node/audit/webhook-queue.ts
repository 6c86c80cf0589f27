/**
 * Durable queue of a webhook's undelivered messages, in the `webhooks` space of the map:
 *
 *     partition key       sort key
 *     <name> <created>    message <time> <id>    deleted after delivery
 *     <name> <created>    status                 result of the latest attempt
 */
import type { RequestId } from '../../base/ids.ts'
import {
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
  type Unavailable,
} from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { ascendingKey, timeOfKey } from './audit-entry.ts'
import { type BatchWriter, decodeEntry, encodeEntry } from './batch-writer.ts'
import type { Webhook, WebhookMessage } from './webhook.ts'

export type WebhookQueueOptions = {
  readonly space: MapSpace
  readonly writer: BatchWriter
  readonly newRequestId: () => RequestId
}

export type QueuedMessage = {
  readonly sortKey: string
  readonly timeMs: number
  /** The message, or undefined if a newer version wrote it in an unknown format. */
  readonly message: WebhookMessage | undefined
}

/** A delivery attempt. `error` is absent if the receiver accepted the message. */
export type DeliveryAttempt = { readonly timeMs: number; readonly error?: string | undefined }

export type QueueStatus = {
  /** Number of queued messages, capped at 1,000. */
  readonly pending: number
  readonly lastAttempt?: DeliveryAttempt | undefined
}

/** Messages per page. One write must hold a delete for each message, plus the status update. */
const PAGE_SIZE = OPERATIONS_MAX - 1

const MESSAGE_PREFIX = 'message '
const STATUS_KEY = 'status'

export class WebhookQueue {
  readonly #options: WebhookQueueOptions
  readonly #partitionKey: string

  /**
   * Includes `createdMs` in the partition key, so that a recreated webhook does not get its
   * predecessor's messages.
   */
  constructor({ name, createdMs }: Webhook, options: WebhookQueueOptions) {
    this.#options = options
    this.#partitionKey = `${name} ${createdMs}`
  }

  /** Queues a message. `id` orders the messages within the same millisecond. */
  add(message: WebhookMessage, timeMs: number, id: string): void {
    const { space, writer } = this.#options
    const sortKey = MESSAGE_PREFIX + ascendingKey(timeMs, id)
    writer.add({ space, partitionKey: this.#partitionKey, sortKey, value: message })
  }

  /** Returns a page of the oldest messages. */
  async head(): Promise<Result<readonly QueuedMessage[], Unavailable>> {
    const page = await this.#options.space.scan(this.#partitionKey, MESSAGE_PREFIX, {
      limit: PAGE_SIZE,
    })
    if (!page.ok) return page
    return ok(
      page.value.entries.map(({ sortKey, value }) => ({
        sortKey,
        timeMs: timeOfKey(sortKey.slice(MESSAGE_PREFIX.length)),
        message: decodeEntry<WebhookMessage>(value),
      })),
    )
  }

  /**
   * Deletes the `done` messages and stores the latest attempt. Reports whether the write succeeded.
   */
  settle(done: readonly QueuedMessage[], attempt: DeliveryAttempt | undefined): Promise<boolean> {
    const operations = done.map(({ sortKey }): MapOperation => ({ kind: 'delete', sortKey }))
    if (attempt) operations.push({ kind: 'put', sortKey: STATUS_KEY, value: encodeEntry(attempt) })
    return this.#write(operations)
  }

  async status(): Promise<Result<QueueStatus, Unavailable>> {
    const { space } = this.#options
    const page = await space.scan(this.#partitionKey, MESSAGE_PREFIX)
    if (!page.ok) return page
    const last = await space.get(this.#partitionKey, STATUS_KEY)
    if (!last.ok) return last
    const lastAttempt = last.value && decodeEntry<DeliveryAttempt>(last.value.value)
    return ok({ pending: page.value.entries.length, lastAttempt })
  }

  /** Deletes all messages and the status. This is best effort: failures are not retried. */
  async clear(): Promise<void> {
    let head = await this.head()
    while (head.ok && head.value.length > 0) {
      if (!(await this.settle(head.value, undefined))) return
      head = await this.head()
    }
    await this.#write([{ kind: 'delete', sortKey: STATUS_KEY }])
  }

  async #write(operations: readonly MapOperation[]): Promise<boolean> {
    const { space, newRequestId } = this.#options
    return (await space.write(this.#partitionKey, operations, { requestId: newRequestId() })).ok
  }
}
