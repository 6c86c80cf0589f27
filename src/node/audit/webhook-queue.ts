/**
 * The messages that a webhook has yet to get, in the space `webhooks` of the map:
 *
 *     partition key       sort key
 *     <name> <created>    message <time> <id>    deleted when it was delivered
 *     <name> <created>    status                 the result of the latest attempt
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

export type Queued = {
  readonly sortKey: string
  readonly timeMs: number
  /** Undefined if a newer program has written it in another format. */
  readonly message: WebhookMessage | undefined
}

/** `error` is absent if the receiver has accepted the message. */
export type Attempt = { readonly timeMs: number; readonly error?: string | undefined }

export type QueueStatus = {
  /** Counted up to 1,000. */
  readonly pending: number
  readonly lastAttempt?: Attempt | undefined
}

/** Leaves one operation of a write for the status. */
const PAGE_SIZE = OPERATIONS_MAX - 1

const MESSAGE = 'message '
const STATUS = 'status'

export class WebhookQueue {
  readonly #options: WebhookQueueOptions
  readonly #partitionKey: string

  /** A webhook that is removed and added again does not get the messages of its predecessor. */
  constructor({ name, createdMs }: Webhook, options: WebhookQueueOptions) {
    this.#options = options
    this.#partitionKey = `${name} ${createdMs}`
  }

  /** Among messages of the same millisecond, `id` decides the order. */
  add(message: WebhookMessage, timeMs: number, id: string): void {
    const { space, writer } = this.#options
    const sortKey = MESSAGE + ascendingKey(timeMs, id)
    writer.add({ space, partitionKey: this.#partitionKey, sortKey, value: message })
  }

  /** The oldest messages. */
  async head(): Promise<Result<readonly Queued[], Unavailable>> {
    const page = await this.#options.space.scan(this.#partitionKey, MESSAGE, { limit: PAGE_SIZE })
    if (!page.ok) return page
    return ok(
      page.value.entries.map(({ sortKey, value }) => ({
        sortKey,
        timeMs: timeOfKey(sortKey.slice(MESSAGE.length)),
        message: decodeEntry<WebhookMessage>(value),
      })),
    )
  }

  /**
   * Deletes messages of `head` and stores the latest attempt; resolves with whether that worked.
   */
  settle(done: readonly Queued[], attempt: Attempt | undefined): Promise<boolean> {
    const operations = done.map(({ sortKey }): MapOperation => ({ kind: 'delete', sortKey }))
    if (attempt) operations.push({ kind: 'put', sortKey: STATUS, value: encodeEntry(attempt) })
    return this.#write(operations)
  }

  async status(): Promise<Result<QueueStatus, Unavailable>> {
    const { space } = this.#options
    const page = await space.scan(this.#partitionKey, MESSAGE)
    if (!page.ok) return page
    const last = await space.get(this.#partitionKey, STATUS)
    if (!last.ok) return last
    const lastAttempt = last.value && decodeEntry<Attempt>(last.value.value)
    return ok({ pending: page.value.entries.length, lastAttempt })
  }

  /** Deletes everything, as far as the map answers. */
  async clear(): Promise<void> {
    for (let head = await this.head(); head.ok && head.value.length > 0; head = await this.head()) {
      if (!(await this.settle(head.value, undefined))) return
    }
    await this.#write([{ kind: 'delete', sortKey: STATUS }])
  }

  async #write(operations: readonly MapOperation[]): Promise<boolean> {
    const { space, newRequestId } = this.#options
    return (await space.write(this.#partitionKey, operations, { requestId: newRequestId() })).ok
  }
}
