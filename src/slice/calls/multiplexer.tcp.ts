import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { type Frame, FrameReader, FrameWriter } from './frames.driver.ts'

/** Frame kinds. Frames have the same format as call frames, with the stream id in `number`. */
const KIND = {
  data: 1,
  /** No more data in this direction. */
  end: 2,
  /** The stream was destroyed. */
  gone: 3,
  /** Flow control: the receiver has consumed the number of bytes in the frame's `detail`. */
  taken: 4,
  /** The sender accepts no new streams, because its process is stopping. */
  leave: 5,
} as const

/** Flow-control window of a stream, about the size of a local socket's buffer. */
const WINDOW_BYTES = 256 * 1_024

/** Bytes that a stream buffers in each direction before it signals backpressure. */
const STREAM_BUFFER_BYTES = 64 * 1_024

type MultiplexerEvents = {
  /** Called with each stream that the peer opens. */
  readonly opened?: (stream: MultiplexedStream) => void
  /** Called when no new streams can be opened. */
  readonly onLeave?: () => void
}

/**
 * Carries many streams between two processes over one socket. A write to another process costs more
 * than the rest of a small request, so the data of all streams is sent in one write.
 */
export class Multiplexer {
  readonly #socket: Socket
  readonly #events: MultiplexerEvents
  readonly #writer = new FrameWriter()
  readonly #streams = new Map<number, MultiplexedStream>()
  #lastStreamId = 0
  #isFlushScheduled = false
  #isOpen = true

  /** Takes over an upgraded socket. `head` holds the bytes that arrived with the upgrade. */
  constructor(socket: Socket, head: Buffer, events: MultiplexerEvents) {
    this.#socket = socket
    this.#events = events
    const reader = new FrameReader((frame) => this.#onFrame(frame))
    const receive = (chunk: Buffer) => {
      if (!reader.push(chunk)) socket.destroy()
    }
    socket.setTimeout(0).setNoDelay(true)
    socket.on('error', () => {})
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      this.#stopOpeningStreams()
      for (const stream of this.#streams.values()) stream.destroy()
    })
    if (head.length > 0) receive(head)
    socket.on('data', receive)
  }

  /**
   * Reports whether new streams can be opened: until `close` is called, or the peer is stopping or
   * gone.
   */
  get isOpen(): boolean {
    return this.#isOpen
  }

  open(): MultiplexedStream {
    this.#lastStreamId++
    const stream = this.#addStream(this.#lastStreamId)
    // Announce the stream with an empty frame. The peer recognizes new streams by their increasing
    // ids, and a later stream could otherwise be the first to send data.
    this.#send(KIND.data, this.#lastStreamId, 0, '')
    return stream
  }

  /** Tells the peer to open no new streams, and to close the multiplexer after the last stream. */
  leave(): void {
    this.#send(KIND.leave, 0, 0, '')
  }

  /** Stops opening streams, and closes the socket when no stream is left. */
  close(): void {
    this.#stopOpeningStreams()
    this.#endIfEmpty()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #stopOpeningStreams(): void {
    if (!this.#isOpen) return
    this.#isOpen = false
    this.#events.onLeave?.()
  }

  #addStream(number: number): MultiplexedStream {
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
    // Defer the close until the last frame has been flushed.
    if (!this.#isOpen && this.#streams.size === 0) setImmediate(() => this.#socket.end())
  }

  #onFrame({ kind, number, detail, body }: Frame): void {
    if (kind === KIND.leave) {
      this.close()
      return
    }
    let stream = this.#streams.get(number)
    if (stream === undefined) {
      // Ignore frames of destroyed streams. Only a data frame with a new id opens a stream.
      const opensStream = kind === KIND.data && number > this.#lastStreamId
      if (!opensStream || this.#events.opened === undefined) return
      this.#lastStreamId = number
      stream = this.#addStream(number)
      this.#events.opened(stream)
    }
    if (kind === KIND.data) stream.receive(body)
    else if (kind === KIND.end) stream.push(null)
    else if (kind === KIND.taken) stream.release(detail)
    else stream.destroy()
  }

  #send(kind: number, number: number, detail: number, body: string | Uint8Array): void {
    this.#writer.add(kind, number, detail, '', body)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    // Send all frames of this event loop turn together.
    setImmediate(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isFlushScheduled = false
    if (this.#socket.destroyed) return
    this.#socket.cork()
    for (const piece of this.#writer.take()) this.#socket.write(piece)
    this.#socket.uncork()
  }
}

type Send = (kind: number, detail: number, body: string | Uint8Array) => void

/** A stream of a multiplexer. It can be ended and destroyed like a socket. */
export class MultiplexedStream extends Duplex {
  /** Socket properties, with the values of an established local connection. */
  readonly connecting = false
  readonly remoteAddress = '127.0.0.1'
  bytesRead = 0
  bytesWritten = 0
  readonly #send: Send
  /** Bytes that may be sent before the peer must acknowledge more. */
  #windowBytes = WINDOW_BYTES
  /** Received bytes that have not been acknowledged yet. */
  #unacknowledgedBytes = 0
  #resumeWrite: (() => void) | undefined

  constructor(send: Send) {
    super({ decodeStrings: false, highWaterMark: STREAM_BUFFER_BYTES })
    this.#send = send
    this.on('error', () => {})
  }

  receive(bytes: Buffer): void {
    this.bytesRead += bytes.length
    this.#unacknowledgedBytes += bytes.length
    // Copy data that will be buffered, since a view would keep other streams' data in memory.
    const chunk = this.readableFlowing ? bytes : Buffer.from(bytes)
    if (this.push(chunk)) this.#acknowledge()
  }

  /** Widens the send window by the bytes that the peer has acknowledged. */
  release(bytes: number): void {
    this.#windowBytes += bytes
    const resumeWrite = this.#resumeWrite
    this.#resumeWrite = undefined
    resumeWrite?.()
  }

  override _read(): void {
    this.#acknowledge()
  }

  override _write(chunk: string | Buffer, encoding: BufferEncoding, done: () => void): void {
    // The window is counted in bytes, and only an ASCII string has as many bytes as characters.
    const needsEncoding = typeof chunk === 'string' && Buffer.byteLength(chunk) !== chunk.length
    this.#writeWithinWindow(needsEncoding ? Buffer.from(chunk, encoding) : chunk, done)
  }

  override _final(done: () => void): void {
    this.#send(KIND.end, 0, '')
    done()
  }

  override _destroy(cause: Error | null, done: (cause: Error | null) => void): void {
    this.#send(KIND.gone, 0, '')
    this.#resumeWrite = undefined
    done(cause)
  }

  #writeWithinWindow(chunk: string | Buffer, done: () => void): void {
    const part = sliceChunk(chunk, 0, this.#windowBytes)
    this.#windowBytes -= part.length
    this.bytesWritten += part.length
    if (part.length > 0) this.#send(KIND.data, 0, part)
    if (part.length === chunk.length) done()
    else this.#resumeWrite = () => this.#writeWithinWindow(sliceChunk(chunk, part.length), done)
  }

  #acknowledge(): void {
    if (this.#unacknowledgedBytes < WINDOW_BYTES / 2) return
    this.#send(KIND.taken, this.#unacknowledgedBytes, '')
    this.#unacknowledgedBytes = 0
  }
}

function sliceChunk(chunk: string | Buffer, start: number, end = chunk.length): string | Buffer {
  if (start === 0 && end >= chunk.length) return chunk
  return typeof chunk === 'string' ? chunk.slice(start, end) : chunk.subarray(start, end)
}
