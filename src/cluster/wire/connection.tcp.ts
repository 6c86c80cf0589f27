import type { Socket } from 'node:net'
import { certificateFault, isKeyRefused } from './certificate.ts'
import type { DropReason } from './count.ts'
import {
  FRAME_BYTES_MAX,
  FRAME_START_BYTES,
  FrameReader,
  FrameWriter,
  hasDamagedLength,
  type Message,
} from './frame.ts'
import { HANDSHAKE_BYTES_MAX, type SessionKeys } from './handshake.ts'
import { LENGTH_BYTES, SHARED_BYTES_MAX, Splitter } from './splitter.ts'
import { TLS_FIRST_BYTE } from './tls-offer.ts'
import type { Channel } from './transport.ts'

/**
 * One TCP connection, dialed or accepted: first pieces of a handshake, then frames once it was
 * opened with keys. It ends at the first protocol error, and reports it once.
 */
export class Connection {
  readonly #socket: Socket
  readonly #events: ConnectionEvents
  readonly #splitter = new Splitter()
  #frames: { readonly reader: FrameReader; readonly writer: FrameWriter } | undefined
  #silentTicks = 0
  /** Ticks and bytes since the last complete piece. */
  #incompleteTicks = 0
  #incompleteBytes = 0
  #hasEnded = false
  #errorCode: string | undefined
  #isUnread = true
  readonly #onData = (chunk: Buffer) => this.#receive(chunk)

  constructor(socket: Socket, events: ConnectionEvents) {
    this.#socket = socket
    this.#events = events
    socket.setNoDelay(true)
    socket.on('data', this.#onData)
    socket.on('drain', () => events.onDrain?.())
    // An error of several addresses has no message of its own.
    socket.on('error', ({ message, code }: NodeJS.ErrnoException) => {
      this.#errorCode = code
      const fault = isKeyRefused(code) ? "it rejected this node's key" : certificateFault(code)
      this.end(fault ?? (message || `${code}`))
    })
    socket.on('end', () => this.end('closed by the other side'))
    socket.on('close', () => this.end('closed'))
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Of the error of TCP or TLS that has ended the connection, if one has. */
  get errorCode(): string | undefined {
    return this.#errorCode
  }

  /** TCP has not connected yet. */
  get isConnecting(): boolean {
    return this.#socket.connecting
  }

  /** Whether new writes would wait in memory for the network. */
  get isFull(): boolean {
    return this.#socket.writableNeedDrain
  }

  /** Sends a piece of the handshake. */
  sendPiece(piece: Uint8Array): void {
    const length = new Uint8Array(LENGTH_BYTES)
    new DataView(length.buffer).setUint32(0, piece.length)
    this.#write([length, piece])
  }

  /** From now on frames go both ways; without `keys` they have no MAC. */
  open(keys: SessionKeys | undefined): void {
    const { receiving, sending } = keys ?? {}
    this.#frames = { reader: new FrameReader(receiving), writer: new FrameWriter(sending) }
  }

  /** Sends these messages as one frame; the connection is open. */
  sendFrame(messages: readonly Message[]): void {
    const pieces = this.#frames?.writer.frame(messages)
    if (pieces === undefined) return
    // TLS would first copy the pieces of one write into one buffer.
    const isLong = pieces.some(({ length }) => length > SHARED_BYTES_MAX)
    if (isLong && 'encrypted' in this.#socket) for (const piece of pieces) this.#write([piece])
    else this.#write(pieces)
  }

  /**
   * Sends a sign of life, and ends an open connection without one from the other side for
   * `SILENT_TICKS_MAX` ticks. Ticks are counted, not milliseconds: after a pause of this process,
   * data that arrived meanwhile is read first.
   */
  tick(): void {
    if (this.#frames === undefined || this.#hasEnded) return
    if (this.#silentTicks === SILENT_TICKS_MAX) {
      this.end('the peer stopped responding')
    } else if (this.#isStuck) {
      this.#drop('malformed')
    } else {
      this.#incompleteTicks++
      this.#silentTicks++
      this.sendFrame([])
    }
  }

  /** Sends everything under way and ends; the other side may read it slowly. */
  finish(): void {
    this.#socket.end()
  }

  /** Ends at once and ignores everything that arrives later. */
  end(reason: string): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#socket.destroy()
    this.#events.onEnd(reason)
  }

  /** Ends without a report, and leaves the socket open for TLS to take over. */
  release(): Socket {
    this.#hasEnded = true
    return this.#socket.off('data', this.#onData).pause()
  }

  /** With a damaged length, all later frames count as the rest of one that takes hours to end. */
  get #isStuck(): boolean {
    const frame = this.#splitter.peek(FRAME_START_BYTES)
    if (frame !== undefined && hasDamagedLength(frame.length, frame.start)) return true
    const ticks = this.#incompleteTicks
    return ticks >= INCOMPLETE_TICKS_MAX && this.#incompleteBytes < ticks * TICK_BYTES_MIN
  }

  #receive(chunk: Uint8Array): void {
    if (this.#hasEnded) return
    const startsTls = this.#isUnread && chunk[0] === TLS_FIRST_BYTE
    this.#isUnread = false
    if (startsTls && this.#events.onTls !== undefined) {
      this.release().unshift(chunk)
      this.#events.onTls(this.#socket)
      return
    }
    this.#silentTicks = 0
    this.#incompleteBytes += chunk.length
    this.#splitter.push(chunk)
    while (!this.#hasEnded) {
      const piece = this.#splitter.take(
        this.#frames === undefined ? HANDSHAKE_BYTES_MAX : FRAME_BYTES_MAX,
      )
      if (piece === 'incomplete') return
      this.#incompleteTicks = 0
      this.#incompleteBytes = 0
      if (piece === 'oversized') this.#drop('oversized')
      else if (this.#frames === undefined) this.#events.onPiece(piece)
      else this.#receiveFrame(this.#frames.reader, piece)
    }
  }

  #receiveFrame(reader: FrameReader, piece: Uint8Array): void {
    const frame = reader.read(piece)
    if (!frame.ok) {
      this.#drop(frame.error)
      return
    }
    for (const { channel, payload } of frame.value) {
      // The listener may have ended it.
      if (!this.#hasEnded) this.#events.onMessage(channel, payload)
    }
  }

  #drop(reason: DropReason): void {
    this.#events.onDropped(reason)
    this.end(`the peer sent an invalid frame: ${reason}`)
  }

  #write(pieces: readonly Uint8Array[]): void {
    if (this.#hasEnded) return
    this.#socket.cork()
    for (const piece of pieces) this.#socket.write(piece)
    this.#socket.uncork()
  }
}

export type ConnectionEvents = {
  /** A part of the handshake, while the connection is not open. */
  onPiece(piece: Uint8Array): void
  /** The other side begins with TLS. The connection was released, and nothing has been read. */
  readonly onTls?: ((socket: Socket) => void) | undefined
  /** A message of a valid frame. */
  onMessage(channel: Channel, payload: Uint8Array): void
  /** An invalid frame; the connection ends. */
  onDropped(reason: DropReason): void
  /** The send queue is no longer full. */
  onDrain?(): void
  /** Called once; nothing comes after it. */
  onEnd(reason: string): void
}

/** The other side is gone after this many silent ticks; one or two lost packets are harmless. */
export const SILENT_TICKS_MAX = 3

/** A frame may take longer than this, some 14 seconds, only while it keeps arriving. */
const INCOMPLETE_TICKS_MAX = 20

/** More than heartbeats bring in a tick, and less than the slowest useful link: 12 KB a second. */
const TICK_BYTES_MIN = 8 * 1_024
