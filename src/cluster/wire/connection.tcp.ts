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
import { type Channel, SLOW_PEER_FACTOR } from './transport.ts'

/**
 * Why a connection ended. `closed` means that its socket closed without an error, and `timeout`
 * that the handshake took too long.
 */
export type EndCause = 'closed' | 'timeout' | 'other'

/**
 * A dialed or accepted TCP connection between nodes. It carries the length-prefixed pieces of a
 * handshake until `open` is called, and frames after that. It closes at the first protocol error,
 * and reports the close once.
 */
export class Connection {
  readonly #socket: Socket
  readonly #events: ConnectionEvents
  readonly #splitter = new Splitter()
  #frames: { readonly reader: FrameReader; readonly writer: FrameWriter } | undefined
  #silentTicks = 0
  /** Ticks elapsed and bytes received since the last complete piece. */
  #incompleteTicks = 0
  #incompleteBytes = 0
  #hasSentInTick = false
  #hasEnded = false
  #errorCode: string | undefined
  #awaitsFirstChunk = true
  readonly #onData = (chunk: Buffer) => this.#receive(chunk)

  constructor(socket: Socket, events: ConnectionEvents) {
    this.#socket = socket
    this.#events = events
    socket.setNoDelay(true)
    socket.on('data', this.#onData)
    socket.on('drain', () => events.onDrain?.())
    socket.on('error', (error: NodeJS.ErrnoException) => {
      this.#errorCode = error.code
      this.end(describeSocketError(error))
    })
    socket.on('end', () => this.end('closed by the other side', 'closed'))
    socket.on('close', () => this.end('closed', 'closed'))
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** The code of the TCP or TLS error that closed the connection, if any. */
  get errorCode(): string | undefined {
    return this.#errorCode
  }

  /** Whether the TCP connection is still being established. */
  get isConnecting(): boolean {
    return this.#socket.connecting
  }

  /** Whether the socket's write buffer is full, so that new writes would queue up in memory. */
  get isFull(): boolean {
    return this.#socket.writableNeedDrain
  }

  /** Sends a piece of the handshake. */
  sendPiece(piece: Uint8Array): void {
    const length = new Uint8Array(LENGTH_BYTES)
    new DataView(length.buffer).setUint32(0, piece.length)
    this.#write([length, piece])
  }

  /**
   * Switches from the handshake to frames in both directions. Without `keys`, frames have no MAC.
   */
  open(keys: SessionKeys | undefined): void {
    const { receiving, sending } = keys ?? {}
    this.#frames = { reader: new FrameReader(receiving), writer: new FrameWriter(sending) }
  }

  /** Sends the messages as one frame. Does nothing until the connection is open. */
  sendFrame(messages: readonly Message[]): void {
    const pieces = this.#frames?.writer.frame(messages)
    if (pieces === undefined) return
    this.#hasSentInTick = true
    // Write long pieces separately, since TLS would copy the pieces of one write into one buffer.
    const isLong = pieces.some(({ length }) => length > SHARED_BYTES_MAX)
    if (isLong && 'encrypted' in this.#socket) {
      for (const piece of pieces) this.#write([piece])
    } else {
      this.#write(pieces)
    }
  }

  /**
   * Sends a keepalive on an open connection, unless another frame was sent since the last tick.
   * Closes the connection instead if an incoming frame is stuck, or nothing has arrived for
   * `SILENT_TICKS_MAX` ticks. `isSlow` extends that limit.
   * Counting ticks instead of milliseconds ensures that, after a pause of this process, the data
   * that arrived during the pause is read first.
   */
  tick(isSlow = false): void {
    if (this.#frames === undefined || this.#hasEnded) return
    const silentTicksMax = isSlow ? SLOW_PEER_FACTOR * SILENT_TICKS_MAX : SILENT_TICKS_MAX
    if (this.#silentTicks >= silentTicksMax) {
      this.end('the peer stopped responding')
    } else if (this.#isStuck) {
      this.#drop('malformed')
    } else {
      this.#incompleteTicks++
      this.#silentTicks++
      if (!this.#hasSentInTick) this.sendFrame([])
      this.#hasSentInTick = false
    }
  }

  /** Flushes pending writes and then closes. The other side may read them slowly. */
  finish(): void {
    this.#socket.end()
  }

  /** Closes immediately, and ignores any data that arrives later. */
  end(reason: string, cause: EndCause = 'other'): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#socket.destroy()
    this.#events.onEnd(reason, cause)
  }

  /**
   * Detaches from the socket without calling `onEnd`, and leaves it open and paused for TLS or a
   * tunnel to take over. Bytes after the last piece are put back.
   */
  release(): Socket {
    this.#hasEnded = true
    this.#socket.off('data', this.#onData).pause()
    const rest = this.#splitter.takeRest()
    if (rest.length > 0) this.#socket.unshift(rest)
    return this.#socket
  }

  /**
   * Whether the incoming frame is unlikely to ever complete. After a damaged length prefix, all
   * later frames would be read as the rest of one frame, which could take hours.
   */
  get #isStuck(): boolean {
    const frame = this.#splitter.peek(FRAME_START_BYTES)
    if (frame !== undefined && hasDamagedLength(frame.length, frame.start)) return true
    const ticks = this.#incompleteTicks
    return ticks >= INCOMPLETE_TICKS_MAX && this.#incompleteBytes < ticks * TICK_BYTES_MIN
  }

  #receive(chunk: Uint8Array): void {
    if (this.#hasEnded) return
    const startsTls = this.#awaitsFirstChunk && chunk[0] === TLS_FIRST_BYTE
    this.#awaitsFirstChunk = false
    if (startsTls && this.#events.onTls !== undefined) {
      this.release().unshift(chunk)
      this.#events.onTls(this.#socket)
      return
    }
    this.#silentTicks = 0
    this.#incompleteBytes += chunk.length
    this.#splitter.push(chunk)
    while (!this.#hasEnded) {
      const bytesMax = this.#frames === undefined ? HANDSHAKE_BYTES_MAX : FRAME_BYTES_MAX
      const piece = this.#splitter.take(bytesMax)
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
      // The listener may have closed the connection while handling an earlier message.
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
  /** Called with each handshake piece until the connection is open. */
  onPiece(piece: Uint8Array): void
  /** Called if the other side starts with TLS. The socket is released, and no data is consumed. */
  readonly onTls?: ((socket: Socket) => void) | undefined
  /** Called with each message of a valid frame. */
  onMessage(channel: Channel, payload: Uint8Array): void
  /** Called for an invalid frame, just before the connection closes. */
  onDropped(reason: DropReason): void
  /** Called when the socket's write buffer has room again. */
  onDrain?(): void
  /**
   * Called once when the connection closes. `reason` is text for the operator. No other callback
   * follows.
   */
  onEnd(reason: string, cause: EndCause): void
}

function describeSocketError({ message, code }: NodeJS.ErrnoException): string {
  if (isKeyRefused(code)) return "it rejected this node's key"
  const certificateProblem = certificateFault(code)
  if (certificateProblem !== undefined) return certificateProblem
  // When connecting to several addresses fails, the error has a code but no message.
  return message || `${code}`
}

/** Silent ticks after which the peer counts as gone. This tolerates one or two lost packets. */
export const SILENT_TICKS_MAX = 3

/**
 * Ticks, about 14 seconds, after which an incomplete frame must have arrived at an average of at
 * least `TICK_BYTES_MIN`.
 */
const INCOMPLETE_TICKS_MAX = 20

/**
 * Minimum bytes per tick for a slow frame, equal to 12 KB a second. This is more than heartbeats
 * deliver, and less than the slowest usable link.
 */
const TICK_BYTES_MIN = 8 * 1_024
