/**
 * Bidirectional calls over one socket, in the frame format of `calls/frames.driver.ts`. A frame's
 * body is `detail` bytes of JSON followed by raw bytes. A call with the number 0 gets no reply.
 */

import type { Socket } from 'node:net'
import { assert } from '../../base/assert.ts'
import { errorMessage } from '../../base/text.ts'
import { freeBuffer } from '../../base/transient.ts'
import { FRAME, type Frame, FrameReader, frameStart } from '../calls/frames.driver.ts'
import { MESSAGE_BYTES_MAX } from './protocol.ts'

/** A message to send. `bytes` is not copied, so do not modify it until the peer has replied. */
export type Outgoing = {
  readonly json: unknown
  readonly bytes?: readonly Uint8Array[] | undefined
}

export type Incoming<Json = unknown> = { readonly json: Json; readonly bytes: Uint8Array }

/** A message whose JSON is already serialized. */
export type Encoded = {
  readonly text: string
  readonly bytes: readonly Uint8Array[]
  readonly textBytes: number
  readonly sizeBytes: number
}

export type ChannelEvents = {
  /** Handles incoming calls, in order. An exception is sent to the caller as an error. */
  serve(method: string, message: Incoming, sizeBytes: number): Promise<Outgoing | undefined>
  /** Called when the peer is about to stop. Finish the calls in flight, then close the channel. */
  ending?(): void
  closed(): void
}

type PendingCall = {
  readonly resolve: (reply: Incoming | undefined) => void
  readonly reject: (cause: Error) => void
}

const NOTIFICATION = 0

/** Serializes a message. Throws if it is too large. */
export function encode({ json, bytes = [] }: Outgoing): Encoded {
  const text = JSON.stringify(json)
  const textBytes = Buffer.byteLength(text)
  const sizeBytes = bytes.reduce((sum, { length }) => sum + length, textBytes)
  assert(sizeBytes <= MESSAGE_BYTES_MAX, `the message exceeds ${MESSAGE_BYTES_MAX} bytes`)
  return { text, bytes, textBytes, sizeBytes }
}

/** Size limit of one socket read. A larger message therefore has a buffer of its own. */
const READ_BYTES_MAX = 64 * 1_024

/** Size up to which a copied socket read is left to the garbage collector. */
const SMALL_READ_BYTES = READ_BYTES_MAX / 8

/**
 * Frees the buffer of a large message, which must not be used afterwards. If this were left to V8,
 * every few megabytes would trigger a full garbage collection.
 */
export function discard({ length, buffer }: Uint8Array): void {
  if (length > READ_BYTES_MAX) freeBuffer(new Uint8Array(buffer))
}

export class Channel {
  readonly #socket: Socket
  readonly #events: ChannelEvents
  readonly #pending = new Map<number, PendingCall>()
  #lastNumber = NOTIFICATION
  #isClosed = false

  /**
   * Takes over an upgraded socket. `head` holds the bytes that arrived with the upgrade. No event
   * fires before the next tick.
   */
  constructor(socket: Socket, head: Uint8Array, events: ChannelEvents) {
    this.#socket = socket
    this.#events = events
    let lastFrameBuffer: ArrayBufferLike | undefined
    const reader = new FrameReader((frame) => {
      lastFrameBuffer = frame.body.buffer
      this.#receive(frame)
    }, MESSAGE_BYTES_MAX)
    socket.setTimeout(0)
    socket.setNoDelay(true)
    socket.on('error', () => {})
    socket.on('end', () => socket.destroy())
    socket.on('close', () => this.#onClose())
    if (socket.destroyed) process.nextTick(() => this.#onClose())
    if (head.length > 0) socket.unshift(head)
    socket.on('data', (chunk: Buffer) => {
      lastFrameBuffer = undefined
      if (!reader.push(chunk)) {
        socket.destroy()
        return
      }
      // If no frame is a view of the chunk, the reader has copied it, and it can be freed.
      const wasCopied = lastFrameBuffer !== chunk.buffer
      if (wasCopied && chunk.length > SMALL_READ_BYTES) freeBuffer(chunk)
    })
  }

  /** Returns the number of bytes that are buffered for sending. */
  get unsentBytes(): number {
    return this.#socket.writableLength
  }

  /**
   * Sends a call. Resolves with undefined if the connection is lost, and rejects with the peer's
   * error.
   */
  call<Json>(method: string, message: Encoded): Promise<Incoming<Json> | undefined> {
    if (this.#isClosed) return Promise.resolve(undefined)
    const number = ++this.#lastNumber
    const { promise, resolve, reject } = Promise.withResolvers<Incoming | undefined>()
    this.#pending.set(number, { resolve, reject })
    this.#send(FRAME.call, number, method, message)
    return promise as Promise<Incoming<Json> | undefined>
  }

  notify(method: string, message: Encoded): void {
    this.#send(FRAME.call, NOTIFICATION, method, message)
  }

  /** Tells the peer to close the connection once its calls have completed. */
  end(): void {
    this.#send(FRAME.end, NOTIFICATION, '', encode({ json: null }))
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Sends a frame. The socket is corked, so all frames of a tick need only one system call. */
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
      const pending = this.#pending.get(number)
      this.#pending.delete(number)
      if (kind === FRAME.result) pending?.resolve(message)
      else pending?.reject(new Error(typeof message.json === 'string' ? message.json : 'failed'))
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

  #onClose(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#events.closed()
    for (const { resolve } of this.#pending.values()) resolve(undefined)
    this.#pending.clear()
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
