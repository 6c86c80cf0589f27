/**
 * Calls in both directions over one socket, in the frames of `calls/frames.driver.ts`. A frame's
 * body is JSON of `detail` bytes and then raw bytes. A call with the number 0 gets no reply.
 */

import type { Socket } from 'node:net'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/text.ts'
import { giveBack } from '../../base/transient.ts'
import { FRAME, type Frame, FrameReader, frameStart } from '../calls/frames.driver.ts'
import { MESSAGE_BYTES_MAX } from './protocol.ts'

/** The bytes are sent without a copy: leave them unchanged until the other end has replied. */
export type Outgoing = {
  readonly json: unknown
  readonly bytes?: readonly Uint8Array[] | undefined
}

export type Incoming<Json = unknown> = { readonly json: Json; readonly bytes: Uint8Array }

/** A message whose JSON is text already. */
export type Encoded = {
  readonly text: string
  readonly bytes: readonly Uint8Array[]
  readonly textBytes: number
  readonly sizeBytes: number
}

export type ChannelEvents = {
  /** Called in the order of the calls. What it throws reaches the caller as an error. */
  serve(method: string, message: Incoming, sizeBytes: number): Promise<Outgoing | undefined>
  /** The other end is about to stop: finish the calls in flight, then close. */
  ending?(): void
  closed(): void
}

type Waiting = {
  readonly resolve: (reply: Incoming | undefined) => void
  readonly reject: (cause: Error) => void
}

const NOTIFICATION = 0

/** Throws when the message is too large. */
export function encode({ json, bytes = [] }: Outgoing): Encoded {
  const text = JSON.stringify(json)
  const textBytes = Buffer.byteLength(text)
  const sizeBytes = bytes.reduce((sum, { length }) => sum + length, textBytes)
  assert(sizeBytes <= MESSAGE_BYTES_MAX, `the message exceeds ${MESSAGE_BYTES_MAX} bytes`)
  return { text, bytes, textBytes, sizeBytes }
}

/** No read from a socket is larger, so a larger message has its memory to itself. */
const READ_BYTES_MAX = 64 * 1_024

/**
 * Frees the memory of a large message, whose bytes nothing may use afterwards. Left to V8, every
 * few megabytes of them would cost a full garbage collection.
 */
export function discard({ length, buffer }: Uint8Array): void {
  if (length > READ_BYTES_MAX) giveBack(new Uint8Array(buffer))
}

export class Channel {
  readonly #socket: Socket
  readonly #events: ChannelEvents
  readonly #waiting = new Map<number, Waiting>()
  #lastNumber = NOTIFICATION
  #isClosed = false

  /** `first` is what came with the upgrade. No event is called before the next tick. */
  constructor(socket: Socket, first: Uint8Array, events: ChannelEvents) {
    this.#socket = socket
    this.#events = events
    let viewed: ArrayBufferLike | undefined
    const reader = new FrameReader((frame) => {
      viewed = frame.body.buffer
      this.#receive(frame)
    }, MESSAGE_BYTES_MAX)
    socket.setTimeout(0)
    socket.setNoDelay(true)
    socket.on('error', () => {})
    socket.on('end', () => socket.destroy())
    socket.on('close', () => this.#closed())
    if (socket.destroyed) process.nextTick(() => this.#closed())
    if (first.length > 0) socket.unshift(first)
    socket.on('data', (chunk: Buffer) => {
      viewed = undefined
      if (!reader.push(chunk)) socket.destroy()
      // The reader has copied all of it into a large frame.
      else if (viewed !== chunk.buffer && chunk.length > READ_BYTES_MAX / 8) giveBack(chunk)
    })
  }

  /** What was sent and is not read yet. */
  get unsentBytes(): number {
    return this.#socket.writableLength
  }

  /** Resolves with undefined when the connection is lost; rejects with the other end's error. */
  call<Json>(method: string, message: Encoded): Promise<Incoming<Json> | undefined> {
    if (this.#isClosed) return Promise.resolve(undefined)
    const number = ++this.#lastNumber
    const { promise, resolve, reject } = Promise.withResolvers<Incoming | undefined>()
    this.#waiting.set(number, { resolve, reject })
    this.#send(FRAME.call, number, method, message)
    return promise as Promise<Incoming<Json> | undefined>
  }

  notify(method: string, message: Encoded): void {
    this.#send(FRAME.call, NOTIFICATION, method, message)
  }

  /** Asks the other end to close the connection when its calls are answered. */
  end(): void {
    this.#send(FRAME.end, NOTIFICATION, '', encode({ json: null }))
  }

  close(): void {
    this.#socket.destroy()
  }

  /** All frames of one turn leave in one system call. */
  #send(kind: number, number: number, name: string, message: Encoded): void {
    const socket = this.#socket
    if (socket.destroyed) return
    if (socket.writableCorked === 0) {
      socket.cork()
      process.nextTick(() => socket.uncork())
    }
    const { text, textBytes, sizeBytes, bytes } = message
    const frame = { kind, number, name, detail: textBytes, body: text }
    socket.write(frameStart(frame, sizeBytes - textBytes))
    for (const part of bytes) socket.write(part)
  }

  #receive(frame: Frame): void {
    if (this.#socket.destroyed) return
    const { kind, number } = frame
    const message = decode(frame)
    if (message === undefined) this.close()
    else if (kind === FRAME.call) void this.#serve(frame, message)
    else if (kind === FRAME.end) this.#events.ending?.()
    else {
      const waiting = this.#waiting.get(number)
      this.#waiting.delete(number)
      if (kind === FRAME.result) waiting?.resolve(message)
      else waiting?.reject(new Error(typeof message.json === 'string' ? message.json : 'failed'))
    }
  }

  async #serve({ name, number, body }: Frame, message: Incoming): Promise<void> {
    try {
      const reply = (await this.#events.serve(name, message, body.length)) ?? { json: null }
      if (number !== NOTIFICATION) this.#send(FRAME.result, number, '', encode(reply))
    } catch (cause) {
      const json = errorMessage(cause)
      if (number !== NOTIFICATION) this.#send(FRAME.failure, number, '', encode({ json }))
    }
  }

  #closed(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#events.closed()
    for (const { resolve } of this.#waiting.values()) resolve(undefined)
    this.#waiting.clear()
  }
}

function decode({ detail, body }: Frame): Incoming | undefined {
  if (detail > body.length) return undefined
  try {
    return { json: JSON.parse(body.toString('utf8', 0, detail)), bytes: body.subarray(detail) }
  } catch {
    return undefined
  }
}
