/**
 * An in-memory messaging service for unit tests. The suites in `test/support/conformance` check it
 * against the real service. Here a stream has one partition, and `idle` skips retry backoffs.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { messagingError } from './messaging-transport.js'

/** @import { DeadMessage, DeliveredMessage, EncodedMessage } from './messaging-internal.js' */
/** @import { EncodedPosition, RequestFields, StoredMessage } from './messaging-internal.js' */
/** @import { Consumer } from './messaging-types.js' */

/**
 * @typedef {object} MessageLog
 * @property {string} kind
 * @property {StoredMessage[]} messages
 * @property {Map<string, Reader>} readers
 */

/**
 * @typedef {{ message: StoredMessage, attempt: number, dueMs: number, receipt?: string }} Delivery
 */

const PATH = /^\/(\w+)\/([^/]+)(?:\/\w+\/([^/]+))?\/([^/]+)$/
const NAME = /^[\w.-]{1,249}$/
const MESSAGE_BYTES_MAX = 1_024 ** 2

export class MemoryMessaging {
  /** @type {Set<Consumer>} */
  consumers = new Set()
  /**
   * The messages and the readers of each queue, topic and stream, by kind and name.
   * @type {Map<string, MessageLog>}
   */
  #logs = new Map()
  /** @type {Map<string, (reply: RequestFields) => void>} */
  #replies = new Map()
  /** @type {Set<(value?: unknown) => void>} */
  #wakers = new Set()

  /**
   * @param {string} path
   * @param {object} given
   * @param {AbortSignal} [signal]
   */
  async post(path, given, signal) {
    const [, kind = '', name = '', consumer = '', operation] = /** @type {string[]} */ (
      PATH.exec(path)
    )
    if (!NAME.test(name)) throw refusal('invalid-name', `'${name}' is not a valid ${kind} name`)
    const key = `${kind}/${name}`
    if (!this.#logs.has(key)) this.#logs.set(key, { kind, messages: [], readers: new Map() })
    const log = /** @type {MessageLog} */ (this.#logs.get(key))
    /** @type {RequestFields} */
    const body = JSON.parse(JSON.stringify(given))
    if (operation === 'receive')
      return this.#receive(readerOf(log, consumer, body), body, /** @type {AbortSignal} */ (signal))
    const response = this.#run(log, consumer, operation, body)
    this.#wake()
    return response
  }

  /** Resolves when the running consumers have handled or dead-lettered all messages. */
  async idle() {
    for (let quietTurns = 0; quietTurns < 2; await turn()) {
      const readers = [...this.#logs.values()].flatMap(({ readers }) => [...readers.values()])
      for (const reader of readers) reader.skipBackoff()
      this.#wake()
      quietTurns = readers.some((reader) => reader.isBusy) ? 0 : quietTurns + 1
    }
  }

  async stop() {
    await Promise.all([...this.consumers].map((consumer) => consumer.stop()))
  }

  /**
   * @param {MessageLog} log
   * @param {string} consumer
   * @param {string | undefined} operation
   * @param {RequestFields} body
   */
  #run(log, consumer, operation, body) {
    const { messages, readers } = log
    switch (operation) {
      case 'send':
      case 'publish':
      case 'append':
        return { positions: append(log, body.messages) }
      case 'request':
        return this.#request(log, body)
      case 'reply':
        return this.#replies.get(body.replyTo)?.(body)
      case 'create':
        return { partitions: [{ startOffset: 0, endOffset: messages.length }] }
      case 'read': {
        const from = offsetOf(log, body.from)
        if (from > messages.length)
          throw refusal('offset-out-of-range', `offset ${from} does not exist yet`)
        return { messages: messages.slice(from), nextOffset: messages.length }
      }
      case 'seek':
        return readerOf(log, consumer, body).seek(offsetOf(log, body.to))
      case 'delete':
        return readers.delete(consumer)
      case 'dead-letters':
        return { messages: readers.get(consumer)?.dead ?? [] }
      case 'redrive':
        return { count: readers.get(consumer)?.redrive() ?? 0 }
      case 'ack':
      case 'nack':
        return readers.get(consumer)?.settle(body.receipts, operation === 'ack', body.error)
      // Nothing times out here, because a consumer in the same process cannot die.
      case 'extend':
        return {}
    }
  }

  /**
   * @param {Reader} reader
   * @param {RequestFields} request
   * @param {AbortSignal} signal
   */
  async #receive(reader, request, signal) {
    reader.waiting++
    let messages = reader.take(request, this.#replies)
    while (messages.length === 0 && request.waitMs > 0 && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers()
      const timer = setTimeout(resolve, reader.nextDueInMs).unref()
      this.#wakers.add(resolve)
      signal.addEventListener('abort', resolve)
      await promise
      clearTimeout(timer)
      this.#wakers.delete(resolve)
      signal.removeEventListener('abort', resolve)
      if (!signal.aborted) messages = reader.take(request, this.#replies)
    }
    // Yield to the event loop, so that a busy consumer does not starve the test's timers.
    await turn()
    reader.waiting--
    return { messages }
  }

  /**
   * @param {MessageLog} log
   * @param {RequestFields} request
   */
  #request(log, { message, timeoutMs = 10_000 }) {
    const replyTo = crypto.randomUUID()
    append(log, [{ ...message, replyTo }])
    const { promise, resolve, reject } = Promise.withResolvers()
    const timeoutError = refusal('timeout', `No consumer replied in ${timeoutMs} ms.`)
    const timer = setTimeout(reject, timeoutMs, timeoutError)
    this.#replies.set(replyTo, ({ message, error }) =>
      message === undefined ? reject(refusal('failed', error)) : resolve({ message }),
    )
    return promise.finally(() => {
      clearTimeout(timer)
      this.#replies.delete(replyTo)
    })
  }

  #wake() {
    for (const wake of this.#wakers) wake()
  }
}

/** The delivery state of a queue, a subscription or a consumer group. */
class Reader {
  /** The number of consumers that are waiting in `receive`. */
  waiting = 0
  /** @type {DeadMessage[]} */
  dead = []
  #log
  #next
  /**
   * Messages that are being delivered (with an infinite `dueMs`) or are waiting for redelivery.
   * @type {Delivery[]}
   */
  #unacked = []
  #policy = { maxAttempts: 0, backoffMs: 0 }
  /** True while messages are taken strictly one at a time. A retry then keeps its position. */
  #isInOrder = false

  /**
   * @param {MessageLog} log
   * @param {number} next
   */
  constructor(log, next) {
    this.#log = log
    this.#next = next
  }

  get isBusy() {
    const hasWork = this.#unacked.length > 0 || this.#next < this.#log.messages.length
    return this.#unacked.some(isDelivered) || (hasWork && this.waiting > 0)
  }

  get nextDueInMs() {
    return Math.min(60_000, ...this.#unacked.map(({ dueMs }) => dueMs - Date.now()))
  }

  /**
   * @param {RequestFields} request
   * @param {ReadonlyMap<string, unknown>} replies
   * @returns {DeliveredMessage[]}
   */
  take({ max, delivery, maxAttempts = 5, backoffMs = 1_000 }, replies) {
    const isOrdered = this.#log.kind === 'streams'
    this.#policy = { maxAttempts: isOrdered ? Number.POSITIVE_INFINITY : maxAttempts, backoffMs }
    /** @param {Delivery} delivery */
    const isDue = ({ dueMs }) => dueMs <= Date.now()
    if (isOrdered && !this.#unacked.every(isDue)) return []
    this.#isInOrder &&= max === 1
    /** @param {Delivery} delivery */
    const isBackingOff = (delivery) => !isDelivered(delivery) && !isDue(delivery)
    if (this.#isInOrder && this.#unacked.some(isBackingOff)) return []
    const taken = this.#unacked.filter(isDue).slice(0, max)
    while (taken.length < max && this.#next < this.#log.messages.length) {
      const message = /** @type {StoredMessage} */ (this.#log.messages[this.#next++])
      if (message.replyTo !== undefined && !replies.has(message.replyTo)) continue
      const entry = { message, attempt: 0, dueMs: 0 }
      taken.push(entry)
      if (delivery !== 'at-most-once') this.#unacked.push(entry)
    }
    if (taken.length > 0) this.#isInOrder = max === 1 && this.#unacked.length === 1
    return taken.map((entry) => {
      const receipt = crypto.randomUUID()
      Object.assign(entry, { receipt, attempt: entry.attempt + 1, dueMs: Number.POSITIVE_INFINITY })
      return { ...entry.message, receipt, attempt: entry.attempt }
    })
  }

  /**
   * @param {string[]} receipts
   * @param {boolean} isAck
   * @param {string} error
   */
  settle(receipts, isAck, error) {
    for (const receipt of receipts) {
      const at = this.#unacked.findIndex((entry) => entry.receipt === receipt)
      if (at < 0) continue
      // In a stream, an acknowledgement also covers all earlier messages.
      const isCumulative = this.#log.kind === 'streams'
      if (!isAck) this.#fail(at, error)
      else if (isCumulative) this.#unacked.splice(0, at + 1)
      else this.#unacked.splice(at, 1)
    }
  }

  /** @param {number} offset */
  seek(offset) {
    this.#next = offset
    this.#unacked = []
  }

  redrive() {
    const letters = this.dead.splice(0)
    this.#unacked.push(...letters.map((message) => ({ message, attempt: 0, dueMs: 0 })))
    return letters.length
  }

  skipBackoff() {
    for (const entry of this.#unacked) if (!isDelivered(entry)) entry.dueMs = 0
  }

  /**
   * @param {number} at
   * @param {string} error
   */
  #fail(at, error) {
    const entry = /** @type {Delivery} */ (this.#unacked[at])
    const { message, attempt } = entry
    entry.dueMs = Date.now() + this.#policy.backoffMs * 2 ** Math.min(attempt - 1, 8)
    if (this.#log.kind === 'streams') {
      this.#next = message.offset + 1
      this.#unacked = [entry]
    } else if (attempt >= this.#policy.maxAttempts) {
      this.#unacked.splice(at, 1)
      this.dead.push({ ...message, error, attempts: attempt })
    }
  }
}

/** @param {Delivery} delivery */
function isDelivered({ dueMs }) {
  return dueMs === Number.POSITIVE_INFINITY
}

/**
 * @param {MessageLog} log
 * @param {string} name
 * @param {RequestFields} request
 */
function readerOf(log, name, { from = 'earliest' }) {
  const next = () => (log.kind === 'topics' ? log.messages.length : offsetOf(log, from))
  if (!log.readers.has(name)) log.readers.set(name, new Reader(log, next()))
  return /** @type {Reader} */ (log.readers.get(name))
}

/**
 * @param {MessageLog} log
 * @param {EncodedMessage[]} messages
 */
function append(log, messages) {
  for (const { value, encoding, headers = {} } of messages) {
    if (Buffer.byteLength(value ?? '', encoding) > MESSAGE_BYTES_MAX) {
      throw refusal('too-large', `A message must not exceed ${MESSAGE_BYTES_MAX} bytes.`)
    }
    if (Object.keys(headers).some((name) => name.startsWith('aether-'))) {
      throw refusal('invalid', 'A header name must not begin with aether-.')
    }
  }
  return messages.map((message) => {
    const position = { partition: 0, offset: log.messages.length }
    log.messages.push({ ...message, ...position, timestampMs: Date.now() })
    return position
  })
}

/**
 * @param {MessageLog} log
 * @param {EncodedPosition} position
 */
function offsetOf({ messages }, position) {
  if (typeof position === 'number') return position
  if (position === 'earliest') return 0
  if (position === 'latest') return messages.length
  const at = messages.findIndex(({ timestampMs }) => timestampMs >= position.timestampMs)
  return at < 0 ? messages.length : at
}

/**
 * @param {string} kind
 * @param {string} detail
 */
function refusal(kind, detail) {
  return messagingError({ kind, detail })
}
