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

/** Matches `/<kind>/<name>[/<consumer kind>/<consumer>]/<operation>`. */
const PATH = /^\/(\w+)\/([^/]+)(?:\/\w+\/([^/]+))?\/([^/]+)$/
const NAME = /^[\w.-]{1,249}$/
const MESSAGE_BYTES_MAX = 1_024 ** 2

/** Limit on how often the backoff doubles. It caps the default backoff at about four minutes. */
const BACKOFF_DOUBLINGS_MAX = 8

/** The longest sleep of a waiting consumer. A timer needs a finite delay even if nothing is due. */
const SLEEP_MS_MAX = 60_000

/** Number of consecutive event loop turns without a busy reader after which `idle` resolves. */
const QUIET_TURNS_MIN = 2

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
   * Handles a request to the messaging API.
   * @param {string} path
   * @param {object} request
   * @param {AbortSignal} [signal]
   */
  async post(path, request, signal) {
    const [, kind = '', name = '', consumer = '', operation] = /** @type {string[]} */ (
      PATH.exec(path)
    )
    if (!NAME.test(name)) throw refusal('invalid-name', `'${name}' is not a valid ${kind} name`)
    const key = `${kind}/${name}`
    if (!this.#logs.has(key)) this.#logs.set(key, { kind, messages: [], readers: new Map() })
    const log = /** @type {MessageLog} */ (this.#logs.get(key))
    /** @type {RequestFields} */
    const body = JSON.parse(JSON.stringify(request))
    if (operation === 'receive') {
      const reader = getOrCreateReader(log, consumer, body)
      return this.#receive(reader, body, /** @type {AbortSignal} */ (signal))
    }
    const response = this.#run(log, consumer, operation, body)
    this.#wake()
    return response
  }

  /** Resolves when the running consumers have handled or dead-lettered all messages. */
  async idle() {
    let quietTurns = 0
    while (quietTurns < QUIET_TURNS_MIN) {
      const readers = [...this.#logs.values()].flatMap(({ readers }) => [...readers.values()])
      for (const reader of readers) reader.skipBackoff()
      this.#wake()
      quietTurns = readers.some((reader) => reader.isBusy) ? 0 : quietTurns + 1
      await turn()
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
        return getOrCreateReader(log, consumer, body).seek(offsetOf(log, body.to))
      case 'delete':
        return readers.delete(consumer)
      case 'dead-letters':
        return { messages: readers.get(consumer)?.dead ?? [] }
      case 'redrive':
        return { count: readers.get(consumer)?.redrive() ?? 0 }
      case 'ack':
        return readers.get(consumer)?.ack(body.receipts)
      case 'nack':
        return readers.get(consumer)?.nack(body.receipts, body.error)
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
    this.#replies.set(replyTo, (reply) => {
      if (reply.message === undefined) reject(refusal('failed', reply.error))
      else resolve({ message: reply.message })
    })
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
  #nextOffset
  /**
   * Messages that are being delivered (with an infinite `dueMs`) or are waiting for redelivery.
   * @type {Delivery[]}
   */
  #unacked = []
  #policy = { maxAttempts: 0, backoffMs: 0 }
  /** Whether messages are being taken one at a time. If so, no later message overtakes a retry. */
  #isInOrder = false

  /**
   * @param {MessageLog} log
   * @param {number} next
   */
  constructor(log, next) {
    this.#log = log
    this.#nextOffset = next
  }

  get isBusy() {
    const hasWork = this.#unacked.length > 0 || this.#nextOffset < this.#log.messages.length
    return this.#unacked.some(isDelivered) || (hasWork && this.waiting > 0)
  }

  get nextDueInMs() {
    return Math.min(SLEEP_MS_MAX, ...this.#unacked.map(({ dueMs }) => dueMs - Date.now()))
  }

  /**
   * Returns up to `max` messages for a consumer: due retries first, then new messages.
   * @param {RequestFields} request
   * @param {ReadonlyMap<string, unknown>} replies
   * @returns {DeliveredMessage[]}
   */
  take({ max, delivery, maxAttempts = 5, backoffMs = 1_000 }, replies) {
    const isOrdered = this.#log.kind === 'streams'
    this.#policy = { maxAttempts: isOrdered ? Number.POSITIVE_INFINITY : maxAttempts, backoffMs }
    if (isOrdered && !this.#unacked.every(isDue)) return []
    if (max !== 1) this.#isInOrder = false
    if (this.#isInOrder && this.#unacked.some(isBackingOff)) return []
    const taken = this.#unacked.filter(isDue).slice(0, max)
    while (taken.length < max && this.#nextOffset < this.#log.messages.length) {
      const message = /** @type {StoredMessage} */ (this.#log.messages[this.#nextOffset])
      this.#nextOffset++
      const isAbandonedRequest = message.replyTo !== undefined && !replies.has(message.replyTo)
      if (isAbandonedRequest) continue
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

  /** @param {string[]} receipts */
  ack(receipts) {
    for (const receipt of receipts) {
      const index = this.#unacked.findIndex((entry) => entry.receipt === receipt)
      if (index < 0) continue
      // In a stream, an acknowledgement also covers all earlier messages.
      if (this.#log.kind === 'streams') this.#unacked.splice(0, index + 1)
      else this.#unacked.splice(index, 1)
    }
  }

  /**
   * @param {string[]} receipts
   * @param {string} error
   */
  nack(receipts, error) {
    for (const receipt of receipts) {
      const index = this.#unacked.findIndex((entry) => entry.receipt === receipt)
      if (index >= 0) this.#fail(index, error)
    }
  }

  /** @param {number} offset */
  seek(offset) {
    this.#nextOffset = offset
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
   * Schedules a retry of a delivery, or dead-letters its message after the last attempt.
   * @param {number} index
   * @param {string} error
   */
  #fail(index, error) {
    const entry = /** @type {Delivery} */ (this.#unacked[index])
    const { message, attempt } = entry
    const doublings = Math.min(attempt - 1, BACKOFF_DOUBLINGS_MAX)
    entry.dueMs = Date.now() + this.#policy.backoffMs * 2 ** doublings
    if (this.#log.kind === 'streams') {
      this.#nextOffset = message.offset + 1
      this.#unacked = [entry]
    } else if (attempt >= this.#policy.maxAttempts) {
      this.#unacked.splice(index, 1)
      this.dead.push({ ...message, error, attempts: attempt })
    }
  }
}

/** @param {Delivery} delivery */
function isDelivered({ dueMs }) {
  return dueMs === Number.POSITIVE_INFINITY
}

/** @param {Delivery} delivery */
function isDue({ dueMs }) {
  return dueMs <= Date.now()
}

/** @param {Delivery} delivery */
function isBackingOff(delivery) {
  return !isDelivered(delivery) && !isDue(delivery)
}

/**
 * Returns the reader with this name, and creates it if necessary.
 * @param {MessageLog} log
 * @param {string} name
 * @param {RequestFields} request
 */
function getOrCreateReader(log, name, { from = 'earliest' }) {
  const existing = log.readers.get(name)
  if (existing !== undefined) return existing
  const startOffset = log.kind === 'topics' ? log.messages.length : offsetOf(log, from)
  const reader = new Reader(log, startOffset)
  log.readers.set(name, reader)
  return reader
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
