/** The loop of a consumer: receive, handle, acknowledge. */
import { setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { decode, durationMs, positionOf } from './messaging-format.js'
import { currentTransport } from './messaging-transport.js'

/** @import { ConsumerSource, DeliveredMessage } from './messaging-internal.js' */

const WAIT_MS = 20_000
const RETRY_PAUSE_MS = 1_000

/** A temporary subscription is deleted after a minute without a request. */
const EXTEND_MS_MAX = 15_000

/**
 * Resolves after the first `receive`, which creates the subscription and checks the options.
 * @param {ConsumerSource} source
 */
export async function startConsumer(source) {
  const consumer = new Consumer(source)
  await consumer.start()
  return { stop: () => consumer.stop() }
}

class Consumer {
  #source
  #request
  #prefetch
  #transport = currentTransport()
  #stopping = new AbortController()
  /**
   * The receipts of the messages that it holds.
   * @type {Set<string>}
   */
  #held = new Set()
  /** @type {Set<Promise<void>>} */
  #running = new Set()
  /** @type {(value?: undefined) => void} */
  #onRoom = () => {}
  /** @type {string[] | undefined} */
  #nextAck
  #lastAck = Promise.resolve()
  #ended = Promise.resolve()

  /**
   * `isOrdered`: the messages of one `receive` are handled one after the other.
   * @param {ConsumerSource} source
   */
  constructor(source) {
    const { prefetch = 16, ackTimeout = '30s', backoff, from, ...rest } = source.options ?? {}
    this.#source = source
    this.#prefetch = prefetch
    this.#request = {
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
    this.#ended = this.#run(first)
  }

  stop() {
    this.#stopping.abort()
    this.#onRoom()
    return this.#ended
  }

  /** @param {DeliveredMessage[] | undefined} first */
  async #run(first) {
    const { signal } = this.#stopping
    const extendMs = Math.min(this.#request.ackTimeoutMs / 3, EXTEND_MS_MAX)
    const timer = setInterval(() => this.#extend(), extendMs).unref()
    for (let messages = first; messages !== undefined; messages = await this.#next(signal)) {
      for (const { receipt } of messages) this.#held.add(receipt)
      if (this.#source.isOrdered) await this.#handleInOrder(messages)
      else for (const message of messages) this.#begin(message)
    }
    await Promise.all(this.#running)
    clearInterval(timer)
    if (this.#source.isTemporary) await this.#tell('delete', {})
    this.#transport.consumers.delete(this)
  }

  /**
   * Undefined once it is stopped.
   * @param {AbortSignal} signal
   */
  async #next(signal) {
    while (this.#held.size >= this.#prefetch && !signal.aborted) {
      await new Promise((resolve) => {
        this.#onRoom = resolve
      })
    }
    if (signal.aborted) return undefined
    try {
      return await this.#receive(WAIT_MS)
    } catch (cause) {
      if (!signal.aborted) this.#report('cannot receive', /** @type {Error} */ (cause).message)
      return sleep(RETRY_PAUSE_MS, [], { signal }).catch(() => undefined)
    }
  }

  /** @param {number} waitMs */
  async #receive(waitMs) {
    const body = { ...this.#request, max: this.#prefetch - this.#held.size, waitMs }
    const path = /** @type {const} */ (`${this.#source.path}/receive`)
    return (await this.#transport.post(path, body, this.#stopping.signal)).messages
  }

  /** @param {DeliveredMessage} message */
  #begin(message) {
    const running = this.#handleAlone(message).finally(() => {
      this.#running.delete(running)
      this.#held.delete(message.receipt)
      this.#onRoom()
    })
    this.#running.add(running)
  }

  /** @param {DeliveredMessage} message */
  async #handleAlone(message) {
    const error = await this.#handle(message)
    if (this.#request.delivery === 'at-most-once') return
    // The sender of a request has got the error, and may ask again.
    if (error === undefined || message.replyTo !== undefined) await this.#ack(message.receipt)
    else await this.#tell('nack', { receipts: [message.receipt], error })
  }

  /** @param {DeliveredMessage[]} messages */
  async #handleInOrder(messages) {
    let done = 0
    for (const message of messages) {
      if ((await this.#handle(message)) !== undefined) break
      done++
      if (this.#stopping.signal.aborted) break
    }
    if (done > 0) await this.#tell('ack', { receipts: [messages[done - 1]?.receipt] })
    if (done < messages.length) await this.#tell('nack', { receipts: [messages[done]?.receipt] })
    this.#held.clear()
  }

  /**
   * Resolves with the text of the handler's error, if it has thrown one.
   * @param {DeliveredMessage} received
   */
  async #handle(received) {
    const { handle, format } = this.#source
    try {
      const { value, ...message } = decode(received, format)
      await handle(value, message, { replyTo: received.replyTo, transport: this.#transport })
      return undefined
    } catch (cause) {
      this.#report(
        `attempt ${received.attempt} at offset ${received.offset} failed`,
        inspect(cause),
      )
      return cause instanceof Error ? `${cause}` : inspect(cause)
    }
  }

  /**
   * Acknowledgements that come during one request share the next.
   * @param {string} receipt
   */
  #ack(receipt) {
    if (this.#nextAck === undefined) {
      /** @type {string[]} */
      const receipts = []
      this.#nextAck = receipts
      this.#lastAck = this.#lastAck.then(() => {
        this.#nextAck = undefined
        return this.#tell('ack', { receipts })
      })
    }
    this.#nextAck.push(receipt)
    return this.#lastAck
  }

  #extend() {
    const { ackTimeoutMs } = this.#request
    if (this.#held.size > 0) void this.#tell('extend', { receipts: [...this.#held], ackTimeoutMs })
  }

  /**
   * If this fails, the messages come again after their time-out.
   * @param {string} operation
   * @param {object} body
   */
  async #tell(operation, body) {
    try {
      await this.#transport.post(`${this.#source.path}/${operation}`, body)
    } catch (cause) {
      this.#report(`cannot ${operation}`, /** @type {Error} */ (cause).message)
    }
  }

  /**
   * @param {string} what
   * @param {string} why
   */
  #report(what, why) {
    process.stderr.write(`The consumer of ${this.#source.path.slice(1)}: ${what}: ${why}\n`)
  }
}
