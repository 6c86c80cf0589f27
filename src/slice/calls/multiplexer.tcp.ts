import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type Frame, FrameReader, FrameWriter } from './frames.driver.ts'

/** The name of the protocol, for the headers `Upgrade`. */
export const MULTIPLEXER_PROTOCOL = 'aether-trunk/1'

/** The frames of streams, in the format of calls: the number is that of the stream. */
const KIND = {
  data: 1,
  /** No more data in this direction. */
  end: 2,
  /** The stream is gone. */
  gone: 3,
  /** The receiver has taken this many bytes: the detail of the frame. */
  taken: 4,
  /** The sender takes no new streams, since its process is about to end. */
  leave: 5,
} as const

/** The flow-control window of a stream: as much as a socket holds on one machine. */
const WINDOW_BYTES = 256 * 1_024

type MultiplexerEvents = {
  /** Called with each stream that the other side opens. */
  readonly opened?: (stream: MultiplexedStream) => void
  /** Called when no new streams can be opened. */
  readonly left?: () => void
}

/**
 * Multiplexing: one socket that carries many connections between two processes, its streams.
 * Sending to another process costs more than the rest of a small request, and here one write sends
 * what all streams have.
 */
export class Multiplexer {
  readonly #socket: Socket
  readonly #events: MultiplexerEvents
  readonly #writer = new FrameWriter()
  readonly #streams = new Map<number, MultiplexedStream>()
  #last = 0
  #isFlushing = false
  #isOpen = true

  /** `first` has come with the upgrade. */
  constructor(socket: Socket, first: Buffer, events: MultiplexerEvents) {
    this.#socket = socket
    this.#events = events
    const reader = new FrameReader((frame) => this.#take(frame))
    const receive = (chunk: Buffer) => reader.push(chunk) || socket.destroy()
    socket.setTimeout(0).setNoDelay(true)
    socket.on('error', () => {})
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      this.#leave()
      for (const stream of this.#streams.values()) stream.destroy()
    })
    if (first.length > 0) receive(first)
    socket.on('data', receive)
  }

  /** False when the other process is about to end, or gone. */
  get isOpen(): boolean {
    return this.#isOpen
  }

  open(): MultiplexedStream {
    const stream = this.#add(++this.#last)
    // The other side knows new streams by their growing numbers, and a later one may be the first
    // to have data.
    this.#send(KIND.data, this.#last, 0, '')
    return stream
  }

  /** Has the other side open no new streams, and end the multiplexer after the last one. */
  leave(): void {
    this.#send(KIND.leave, 0, 0, '')
  }

  /** Opens no new streams, and ends when there is none. */
  close(): void {
    this.#leave()
    this.#endIfEmpty()
  }

  cut(): void {
    this.#socket.destroy()
  }

  #leave(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#events.left?.()
  }

  #add(number: number): MultiplexedStream {
    const stream = new MultiplexedStream((kind, detail, body) => {
      this.#send(kind, number, detail, body)
      if (kind !== KIND.gone) return
      this.#streams.delete(number)
      this.#endIfEmpty()
    })
    this.#streams.set(number, stream)
    return stream
  }

  #endIfEmpty(): void {
    // After the last frame.
    if (!this.#isOpen && this.#streams.size === 0) setImmediate(() => this.#socket.end())
  }

  #take({ kind, number, detail, body }: Frame): void {
    if (kind === KIND.leave) {
      this.close()
      return
    }
    let stream = this.#streams.get(number)
    if (stream === undefined) {
      // Those of this side are gone when they are unknown.
      if (kind !== KIND.data || this.#events.opened === undefined || number <= this.#last) return
      this.#last = number
      stream = this.#add(number)
      this.#events.opened(stream)
    }
    if (kind === KIND.data) stream.receive(body)
    else if (kind === KIND.end) stream.push(null)
    else if (kind === KIND.taken) stream.release(detail)
    else stream.destroy()
  }

  #send(kind: number, number: number, detail: number, body: string | Uint8Array): void {
    this.#writer.add(kind, number, detail, '', body)
    if (this.#isFlushing) return
    this.#isFlushing = true
    // What comes of all that was received in this turn leaves together.
    setImmediate(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushing = false
    if (this.#socket.destroyed) return
    this.#socket.cork()
    for (const piece of this.#writer.take()) this.#socket.write(piece)
    this.#socket.uncork()
  }
}

type Send = (kind: number, detail: number, body: string | Uint8Array) => void

/** One of the connections in a multiplexer, which ends and is cut as a socket is. */
export class MultiplexedStream extends Duplex {
  /** As those of a socket that is connected from this machine. */
  readonly connecting = false
  readonly remoteAddress = '127.0.0.1'
  bytesRead = 0
  bytesWritten = 0
  readonly #send: Send
  /** What may be sent before the other side has taken more. */
  #room = WINDOW_BYTES
  /** What the other side does not know to be taken. */
  #taken = 0
  #waiting: (() => void) | undefined

  constructor(send: Send) {
    super({ decodeStrings: false, highWaterMark: 64 * 1_024 })
    this.#send = send
    this.on('error', () => {})
  }

  receive(bytes: Buffer): void {
    this.bytesRead += bytes.length
    this.#taken += bytes.length
    // What has to wait does not keep the bytes of other streams.
    if (this.push(this.readableFlowing ? bytes : Buffer.from(bytes))) this.#acknowledge()
  }

  /** The other side has taken so much. */
  release(bytes: number): void {
    this.#room += bytes
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.()
  }

  override _read(): void {
    this.#acknowledge()
  }

  override _write(chunk: string | Buffer, encoding: BufferEncoding, done: () => void): void {
    const isAscii = typeof chunk === 'string' && Buffer.byteLength(chunk) === chunk.length
    this.#pass(isAscii || typeof chunk !== 'string' ? chunk : Buffer.from(chunk, encoding), done)
  }

  override _final(done: () => void): void {
    this.#send(KIND.end, 0, '')
    done()
  }

  override _destroy(cause: Error | null, done: (cause: Error | null) => void): void {
    this.#send(KIND.gone, 0, '')
    this.#waiting = undefined
    done(cause)
  }

  #pass(chunk: string | Buffer, done: () => void): void {
    const part = cut(chunk, 0, this.#room)
    this.#room -= part.length
    this.bytesWritten += part.length
    if (part.length > 0) this.#send(KIND.data, 0, part)
    if (part.length === chunk.length) done()
    else this.#waiting = () => this.#pass(cut(chunk, part.length), done)
  }

  #acknowledge(): void {
    if (this.#taken < WINDOW_BYTES / 2) return
    this.#send(KIND.taken, this.#taken, '')
    this.#taken = 0
  }
}

function cut(chunk: string | Buffer, start: number, end = chunk.length): string | Buffer {
  if (start === 0 && end >= chunk.length) return chunk
  return typeof chunk === 'string' ? chunk.slice(start, end) : chunk.subarray(start, end)
}
