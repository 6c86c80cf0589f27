/** The consumer loop: receive, handle, acknowledge. */
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { decode, durationMs, positionOf } from './messaging-format.js'
import { currentTransport } from './messaging-transport.js'

/** @import { ConsumerSource, DeliveredMessage } from './messaging-internal.js' */

/** How long the service may hold a `receive` request while it has no messages. */
const WAIT_MS = 20_000

const RETRY_PAUSE_MS = 1_000

/**
 * Longest interval between extensions of the acknowledgement timeout. It must stay well below the
 * minute after which an idle temporary subscription is deleted.
 */
const EXTEND_MS_MAX = 15_000

/**
 * Starts a consumer. Resolves after the first `receive`, which creates the subscription and
 * validates the options.
 * @param {ConsumerSource} source
 */
export async function startConsumer(source) {
  const consumer = new Consumer(source)
  await consumer.start()
  return { stop: () => consumer.stop() }
}

class Consumer {
  #source
  #receiveOptions
  #prefetch
  #transport = currentTransport()
  #stopping = new AbortController()
  /**
   * The receipts of the messages that were received and are not finished yet.
   * @type {Set<string>}
   */
  #unfinished = new Set()
  /** @type {Set<Promise<void>>} */
  #running = new Set()
  /** @type {(value?: undefined) => void} */
  #onCapacity = () => {}
  /** @type {string[] | undefined} */
  #pendingAcks
  #lastAck = Promise.resolve()
  #stopped = Promise.resolve()

  /**
   * With `source.isOrdered`, the messages of each batch are handled sequentially.
   * @param {ConsumerSource} source
   */
  constructor(source) {
    const { prefetch = 16, ackTimeout = '30s', backoff, from, ...rest } = source.options ?? {}
    this.#source = source
    this.#prefetch = prefetch
    this.#receiveOptions = {
      ...rest,
      ackTimeoutMs: /** @type {number} */ (durationMs(ackTimeout)),
      backoffMs: durationMs(backoff),
      from: positionOf(from),
      temporary: source.isTemporary,
    }
  }

  async start() {
    const first = await this.#receive(0)
    this.#transport.consumers.add(this)
    this.#stopped = this.#run(first)
  }

  stop() {
    this.#stopping.abort()
    this.#onCapacity()
    return this.#stopped
  }

  /** @param {DeliveredMessage[] | undefined} first */
  async #run(first) {
    const { signal } = this.#stopping
    const extendMs = Math.min(this.#receiveOptions.ackTimeoutMs / 3, EXTEND_MS_MAX)
    const timer = setInterval(() => this.#extendAckTimeouts(), extendMs).unref()
    for (let messages = first; messages !== undefined; messages = await this.#nextBatch(signal)) {
      for (const { receipt } of messages) this.#unfinished.add(receipt)
      if (this.#source.isOrdered) await this.#handleInOrder(messages)
      else for (const message of messages) this.#startHandler(message)
    }
    await Promise.all(this.#running)
    clearInterval(timer)
    if (this.#source.isTemporary) await this.#postOrLog('delete', {})
    this.#transport.consumers.delete(this)
  }

  /**
   * Receives the next batch once there is capacity. Resolves with undefined after a stop.
   * @param {AbortSignal} signal
   */
  async #nextBatch(signal) {
    while (this.#unfinished.size >= this.#prefetch && !signal.aborted) {
      await new Promise((resolve) => {
        this.#onCapacity = resolve
      })
    }
    if (signal.aborted) return undefined
    try {
      return await this.#receive(WAIT_MS)
    } catch (cause) {
      if (!signal.aborted) this.#logError('cannot receive', /** @type {Error} */ (cause).message)
      // The result is an empty batch after the pause, or undefined if a stop interrupts it.
      return sleep(RETRY_PAUSE_MS, [], { signal }).catch(() => undefined)
    }
  }

  /** @param {number} waitMs */
  async #receive(waitMs) {
    const body = { ...this.#receiveOptions, max: this.#prefetch - this.#unfinished.size, waitMs }
    const path = /** @type {const} */ (`${this.#source.path}/receive`)
    return (await this.#transport.post(path, body, this.#stopping.signal)).messages
  }

  /** @param {DeliveredMessage} message */
  #startHandler(message) {
    const running = this.#handleAndSettle(message).finally(() => {
      this.#running.delete(running)
      this.#unfinished.delete(message.receipt)
      this.#onCapacity()
    })
    this.#running.add(running)
  }

  /** @param {DeliveredMessage} message */
  async #handleAndSettle(message) {
    const error = await this.#handle(message)
    if (this.#receiveOptions.delivery === 'at-most-once') return
    // A failed request is not redelivered: its sender received the error, and can retry.
    if (error === undefined || message.replyTo !== undefined) await this.#ack(message.receipt)
    else await this.#postOrLog('nack', { receipts: [message.receipt], error })
  }

  /** @param {DeliveredMessage[]} messages */
  async #handleInOrder(messages) {
    let handledCount = 0
    for (const message of messages) {
      const error = await this.#handle(message)
      if (error !== undefined) break
      handledCount++
      if (this.#stopping.signal.aborted) break
    }
    // In a stream, `ack` also covers the earlier messages, and `nack` the later messages.
    const lastHandled = messages[handledCount - 1]
    const firstUnhandled = messages[handledCount]
    if (lastHandled) await this.#postOrLog('ack', { receipts: [lastHandled.receipt] })
    if (firstUnhandled) await this.#postOrLog('nack', { receipts: [firstUnhandled.receipt] })
    this.#unfinished.clear()
  }

  /**
   * Runs the handler. Resolves with the error text if it throws, and with undefined otherwise.
   * @param {DeliveredMessage} received
   */
  async #handle(received) {
    const { handle, format } = this.#source
    try {
      const { value, ...message } = decode(received, format)
      await handle(value, message, { replyTo: received.replyTo, transport: this.#transport })
      return undefined
    } catch (cause) {
      this.#logError(
        `attempt ${received.attempt} at offset ${received.offset} failed`,
        inspect(cause),
      )
      return cause instanceof Error ? `${cause}` : inspect(cause)
    }
  }

  /**
   * Acknowledges a message. Acknowledgements made during a request are batched into the next
   * request.
   * @param {string} receipt
   */
  #ack(receipt) {
    if (this.#pendingAcks === undefined) {
      /** @type {string[]} */
      const receipts = []
      this.#pendingAcks = receipts
      this.#lastAck = this.#lastAck.then(() => {
        this.#pendingAcks = undefined
        return this.#postOrLog('ack', { receipts })
      })
    }
    this.#pendingAcks.push(receipt)
    return this.#lastAck
  }

  #extendAckTimeouts() {
    const { ackTimeoutMs } = this.#receiveOptions
    if (this.#unfinished.size > 0)
      void this.#postOrLog('extend', { receipts: [...this.#unfinished], ackTimeoutMs })
  }

  /**
   * Sends an operation, and only logs a failure. The messages are redelivered after their timeout.
   * @param {string} operation
   * @param {object} body
   */
  async #postOrLog(operation, body) {
    try {
      await this.#transport.post(`${this.#source.path}/${operation}`, body)
    } catch (cause) {
      this.#logError(`cannot ${operation}`, /** @type {Error} */ (cause).message)
    }
  }

  /**
   * @param {string} action
   * @param {string} reason
   */
  #logError(action, reason) {
    process.stderr.write(`The consumer of ${this.#source.path.slice(1)}: ${action}: ${reason}\n`)
  }
}
