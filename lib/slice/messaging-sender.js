import { currentTransport, messagingError } from './messaging-transport.js'

/** @import { CallError } from './index.js' */
/** @import { EncodedMessage, MessagePosition, PendingSend } from './messaging-internal.js' */
/** @import { SendPath } from './messaging-internal.js' */

/** The service's limit of messages per request. */
const MESSAGES_MAX = 1_000

/**
 * Limit of a request's length, in characters. Even at three bytes per character, a request stays
 * below the service's batch limit.
 */
const REQUEST_LENGTH_MAX = 256 * 1_024

/** Limit of the total length of queued messages, in characters. */
const QUEUED_LENGTH_MAX = 32 * 1_024 ** 2

/**
 * The senders that have unsent messages. All handles of a destination share one, and so one order.
 * @type {Map<string, Sender>}
 */
const senders = new Map()

/**
 * @param {SendPath} path
 * @param {EncodedMessage} message
 * @param {boolean} confirm
 */
export function sendInOrder(path, message, confirm) {
  return (senders.get(path) ?? new Sender(path)).send(message, confirm)
}

/**
 * Resolves when the messages sent to `path` so far have been stored or have failed.
 * @param {SendPath} path
 */
export async function earlierSends(path) {
  await senders.get(path)?.lastSend.catch(() => {})
}

/** Sends messages to one destination, one request at a time, and batches those that queue up. */
class Sender {
  /** @type {Promise<unknown>} */
  lastSend = Promise.resolve()
  #path
  /** @type {PendingSend[]} */
  #queue = []
  #queuedLength = 0

  /** @param {SendPath} path */
  constructor(path) {
    this.#path = path
  }

  /**
   * @param {EncodedMessage} message
   * @param {boolean} confirm
   */
  send(message, confirm) {
    const stored = this.#enqueue(message, confirm)
    this.lastSend = stored
    if (confirm) return stored
    stored.catch(() => {})
    return undefined
  }

  /**
   * @param {EncodedMessage} message
   * @param {boolean} confirm
   * @returns {Promise<MessagePosition | undefined>}
   */
  async #enqueue(message, confirm) {
    if (this.#queuedLength > QUEUED_LENGTH_MAX) {
      throw messagingError({
        kind: 'overloaded',
        detail: 'too many messages are waiting to be sent',
      })
    }
    const { length } = JSON.stringify(message)
    const transport = currentTransport()
    this.#queuedLength += length
    return new Promise((resolve, reject) => {
      this.#queue.push({ message, confirm, length, transport, resolve, reject })
      if (!senders.has(this.#path)) void this.#drain()
    })
  }

  async #drain() {
    senders.set(this.#path, this)
    // Yield once, so that messages sent in the same tick share the first request.
    await undefined
    while (this.#queue.length > 0) await this.#post(this.#takeBatch())
    senders.delete(this.#path)
  }

  #takeBatch() {
    let count = 0
    let batchLength = 0
    for (const { length } of this.#queue) {
      // The first message is always taken, even if it exceeds the length limit on its own.
      const isTooLong = count > 0 && batchLength + length > REQUEST_LENGTH_MAX
      if (isTooLong || count === MESSAGES_MAX) break
      count++
      batchLength += length
    }
    this.#queuedLength -= batchLength
    return this.#queue.splice(0, count)
  }

  /** @param {PendingSend[]} batch */
  async #post(batch) {
    const messages = batch.map(({ message }) => message)
    const confirm = batch.some((pending) => pending.confirm)
    try {
      const { transport } = /** @type {PendingSend} */ (batch[0])
      const { positions } = await transport.post(this.#path, { messages, confirm })
      for (const [index, { resolve }] of batch.entries()) resolve(positions[index])
    } catch (cause) {
      // Nothing was stored. Resend one by one, so that one invalid message does not fail the rest.
      if (/** @type {CallError} */ (cause).kind === 'refused-input' && batch.length > 1) {
        for (const pending of batch) await this.#post([pending])
      } else {
        for (const { reject } of batch) reject(cause)
      }
    }
  }
}
