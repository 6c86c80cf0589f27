import { currentTransport, messagingError } from './messaging-transport.js'

/** @import { CallError } from './index.js' */
/** @import { EncodedMessage, MessagePosition, PendingSend } from './messaging-internal.js' */
/** @import { SendPath } from './messaging-internal.js' */

/** The service's limit for one request. */
const MESSAGES_MAX = 1_000

/** At three bytes a character still below the service's limit for a batch. */
const REQUEST_LENGTH = 256 * 1_024

/** Of the messages that wait for their request. */
const WAITING_LENGTH_MAX = 32 * 1_024 ** 2

/** Sends to one destination, a request at a time. What comes meanwhile shares the next one. */
export class Sender {
  #path
  /** @type {PendingSend[]} */
  #waiting = []
  #waitingLength = 0
  #isSending = false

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
    if (this.#waitingLength > WAITING_LENGTH_MAX) {
      throw messagingError({
        kind: 'overloaded',
        detail: 'too many messages are waiting to be sent',
      })
    }
    const { length } = JSON.stringify(message)
    const transport = currentTransport()
    this.#waitingLength += length
    return new Promise((resolve, reject) => {
      this.#waiting.push({ message, confirm, length, transport, resolve, reject })
      if (!this.#isSending) void this.#drain()
    })
  }

  async #drain() {
    this.#isSending = true
    // The calls of this turn share the first request.
    await undefined
    while (this.#waiting.length > 0) await this.#post(this.#takeBatch())
    this.#isSending = false
  }

  #takeBatch() {
    let total = 0
    const end = this.#waiting.findIndex(({ length }, at) => {
      total += length
      return at === MESSAGES_MAX || (at > 0 && total > REQUEST_LENGTH)
    })
    const batch = this.#waiting.splice(0, end < 0 ? this.#waiting.length : end)
    for (const { length } of batch) this.#waitingLength -= length
    return batch
  }

  /** @param {PendingSend[]} batch */
  async #post(batch) {
    const messages = batch.map(({ message }) => message)
    const confirm = batch.some((it) => it.confirm)
    try {
      const { transport } = /** @type {PendingSend} */ (batch[0])
      const { positions } = await transport.post(this.#path, { messages, confirm })
      for (const [at, { resolve }] of batch.entries()) resolve(positions[at])
    } catch (cause) {
      // Nothing was stored, and one message that is refused must not take the others with it.
      if (/** @type {CallError} */ (cause).kind === 'refused-input' && batch.length > 1) {
        for (const one of batch) await this.#post([one])
      } else for (const { reject } of batch) reject(cause)
    }
  }
}
