/** The entry point `aether/slice/messaging` for slice authors. */
import { CallError } from './index.js'
import { startConsumer } from './messaging-consumer.js'
import { decode, durationMs, encode, positionOf } from './messaging-format.js'
import { earlierSends, sendInOrder } from './messaging-sender.js'
import { currentTransport } from './messaging-transport.js'

/** @import { Format, MessageHandler, ResponseTo, SendPath } from './messaging-internal.js' */
/** @import { StoredMessage } from './messaging-internal.js' */
/** @import { DeadLetter, FormatOption, Handler, Message } from './messaging-types.js' */
/** @import { MessageOptions, Position, Queue, Send, Stream, Topic } from './messaging-types.js' */

/** The number of messages that a replay requests at a time. */
const REPLAY_PAGE_SIZE = 1_000

/**
 * Returns a queue, which delivers each message to one consumer.
 * @template [Value=unknown]
 * @template [Reply=unknown]
 * @param {string} name
 * @param {FormatOption} [options]
 * @returns {Queue<Value, Reply>}
 */
export function queue(name, { format } = {}) {
  const path = pathOf('queues', name)
  return {
    send: createSend(`${path}/send`, format),
    async request(value, { timeout, ...options } = {}) {
      const body = { message: encode(value, options, format), timeoutMs: durationMs(timeout) }
      // The service responds only with the reply, so later messages do not wait for a request.
      await earlierSends(`${path}/send`)
      const { message } = await post(`${path}/request`, body)
      return /** @type {Reply} */ (decode(message, format).value)
    },
    consume: (handler, options) =>
      startConsumer({ path, format, handle: withoutReply(handler), options }),
    respond: (handler, options) =>
      startConsumer({ path, format, handle: responder(path, format, handler), options }),
    deadLetters: () => deadLetters(path, format),
    redrive: () => redrive(path),
  }
}

/**
 * Returns a topic, which delivers each message to every subscription.
 * @template [Value=unknown]
 * @param {string} name
 * @param {FormatOption} [options]
 * @returns {Topic<Value>}
 */
export function topic(name, { format } = {}) {
  const path = pathOf('topics', name)
  /** @param {string} name */
  const subscription = (name) => path + pathOf('subscriptions', name)
  return {
    publish: createSend(`${path}/publish`, format),
    subscribe(handler, { name, ...options } = {}) {
      const path = subscription(name ?? `temporary-${crypto.randomUUID()}`)
      return startConsumer({
        path,
        format,
        handle: withoutReply(handler),
        options,
        isTemporary: name === undefined,
      })
    },
    async unsubscribe(name) {
      await post(`${subscription(name)}/delete`, {})
    },
    deadLetters: (name) => deadLetters(subscription(name), format),
    redrive: (name) => redrive(subscription(name)),
  }
}

/**
 * Returns a stream, an ordered log for consumer groups and replay. It is also a Kafka topic.
 * @template [Value=unknown]
 * @param {string} name
 * @param {FormatOption} [options]
 * @returns {Stream<Value>}
 */
export function stream(name, { format } = {}) {
  const path = pathOf('streams', name)
  /** @param {string} name */
  const group = (name) => path + pathOf('groups', name)
  return {
    async create({ partitions, config }) {
      await post(`${path}/create`, { partitions, config })
    },
    append: createSend(`${path}/append`, format),
    read: (options) => replay(path, format, options),
    consume: (name, handler, options) =>
      startConsumer({
        path: group(name),
        format,
        handle: withoutReply(handler),
        options,
        isOrdered: true,
      }),
    async seek(name, to, { partition } = {}) {
      await post(`${group(name)}/seek`, { to: positionOf(to), partition })
    },
  }
}

/**
 * @param {SendPath} path
 * @param {Format} format
 */
function createSend(path, format) {
  /**
   * @param {unknown} value
   * @param {MessageOptions & { confirm?: boolean }} [options]
   */
  const send = async (value, { confirm = true, ...options } = {}) =>
    sendInOrder(path, encode(value, options, format), confirm)
  return /** @type {Send<unknown>} */ (send)
}

/**
 * @template Value
 * @param {Handler<Value>} handler
 * @returns {MessageHandler<Value>}
 */
function withoutReply(handler) {
  return (value, message) => handler(value, message)
}

/**
 * @template Value
 * @param {string} path
 * @param {Format} format
 * @param {Handler<Value>} handler
 * @returns {MessageHandler<Value>}
 */
function responder(path, format, handler) {
  return async (value, message, { replyTo, transport }) => {
    if (replyTo === undefined) return handler(value, message)
    try {
      const result = await handler(value, message)
      const reply = encode(result ?? null, {}, format)
      await transport.post(`${path}/reply`, { replyTo, message: reply })
    } catch (cause) {
      // Only the handler's own `CallError` goes to the sender, not the error of a nested call.
      const isOwnError = cause instanceof CallError && cause.method === undefined
      const error = isOwnError ? cause.message : 'The responder failed; see its log for the error.'
      await transport.post(`${path}/reply`, { replyTo, error })
      if (!isOwnError) throw cause
    }
    return undefined
  }
}

/**
 * @template Value
 * @param {string} path
 * @param {Format} format
 * @param {{ from?: Position, partition?: number }} [options]
 * @returns {AsyncIterable<Message & { value: Value }>}
 */
async function* replay(path, format, { from: start = 'earliest', partition: onlyPartition } = {}) {
  const { partitions } = await post(`${path}/create`, {})
  const selectedPartitions = onlyPartition === undefined ? partitions.keys() : [onlyPartition]
  for (const partition of selectedPartitions) {
    const endOffset = partitions[partition]?.endOffset ?? 0
    let from = positionOf(start)
    do {
      const page = { partition, from, max: REPLAY_PAGE_SIZE }
      const { messages, nextOffset } = await post(`${path}/read`, page)
      for (const message of messages) if (message.offset < endOffset) yield decode(message, format)
      from = messages.length === 0 ? endOffset : nextOffset
    } while (from < endOffset)
  }
}

/**
 * @template Value
 * @param {string} path
 * @param {Format} format
 * @returns {Promise<DeadLetter<Value>[]>}
 */
async function deadLetters(path, format) {
  const { messages } = await post(`${path}/dead-letters`, {})
  return messages.map((message) => {
    const { key, headers, timestampMs } = decode({ ...message, value: null }, format)
    const { error, attempts } = message
    return { value: tryDecodeValue(message, format), key, headers, timestampMs, error, attempts }
  })
}

/**
 * Decodes a value, or returns undefined if that fails, as it often does for a dead letter.
 * @template Value
 * @param {StoredMessage} message
 * @param {Format} format
 * @returns {Value | undefined}
 */
function tryDecodeValue(message, format) {
  try {
    return /** @type {Value} */ (decode(message, format).value)
  } catch {
    return undefined
  }
}

/** @param {string} path */
async function redrive(path) {
  return (await post(`${path}/redrive`, {})).count
}

/**
 * @template {string} Path
 * @param {Path} path
 * @param {object} body
 * @returns {Promise<ResponseTo<Path>>}
 */
async function post(path, body) {
  return currentTransport().post(path, body)
}

/**
 * @param {string} kind
 * @param {string} name
 */
function pathOf(kind, name) {
  return `/${kind}/${encodeURIComponent(name)}`
}
