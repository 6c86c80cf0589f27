/**
 * The frames that two nodes exchange after their handshake. A frame consists of:
 *
 * - the length of the rest of the frame (u32)
 * - the protocol version (u8), and the frame's sequence number on its connection (u48)
 * - a MAC of the version, the sequence number and the messages
 * - zero or more messages, each with a channel (u8), a length (u32) and a payload
 *
 * Rule 1  Each direction of each connection has its own key. The MAC therefore detects frames that
 *         are altered, unauthenticated or from another connection, but cannot distinguish these.
 * Rule 2  Sequence numbers count up from 0 without gaps, so a repeated, missing or reordered frame
 *         is detected. It also means that no nonce is reused with a key, which would allow forgery.
 * Rule 3  After the first invalid frame the connection cannot be trusted, and is closed.
 *
 * Inside TLS with a key derived from the secret, TLS itself provides rule 1. Such frames have no
 * key, and their MAC field is zero.
 */
import { timingSafeEqual } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { getUint48, utf8 } from '../../base/bytes.ts'
import { gmac, hmacSha256, SHORT_MAC_BYTES_MAX, shortMac } from '../../base/hash.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { transientBytes } from '../../base/transient.ts'
import { LENGTH_BYTES, SHARED_BYTES_MAX } from './splitter.ts'
import type { Channel } from './transport.ts'

/**
 * The version of the frame format and the handshake. Nodes reject any other version, so changing it
 * would break rolling upgrades. Add new features to messages instead (see `FEATURES`).
 */
export const PROTOCOL_VERSION = 6

/**
 * Maximum payload size. It fits the largest consensus log record (8 MiB) plus the decisions that
 * precede it in a message, so that everything that can be decided can also be sent.
 */
export const PAYLOAD_BYTES_MAX = 9 * 1_024 * 1_024

/** Size of the version and the sequence number, which are the header fields that the MAC covers. */
const SEALED_BYTES = 7

/**
 * Size of a full GMAC. For the largest frame, one forgery in 2^108 succeeds, and the connection is
 * closed after the first failed attempt.
 */
const MAC_BYTES = 16

const NONCE_BYTES = 12

/** Size of the header between a frame's length and its messages. */
const HEADER_BYTES = SEALED_BYTES + MAC_BYTES

/** Size of a message's label, which holds its channel and length. */
const LABEL_BYTES = 5

/** Size up to which copying a payload is cheaper than writing a second buffer to the socket. */
const COPIED_BYTES_MAX = 2 * 1_024

/** Maximum value of a frame's length prefix. */
export const FRAME_BYTES_MAX = HEADER_BYTES + LABEL_BYTES + PAYLOAD_BYTES_MAX

export type Message = { readonly channel: Channel; readonly payload: Uint8Array }

/** The reason why a frame is invalid. See `DropReason`. */
export type FrameFault = 'malformed' | 'foreign' | 'replayed'

/**
 * Computes the MACs for one direction of a connection. Short and long frames use different
 * algorithms, each with its own key.
 */
export class Seal {
  readonly #longKey: Uint8Array
  readonly #shortKey: Uint8Array

  constructor(key: Uint8Array) {
    this.#longKey = key
    this.#shortKey = hmacSha256(key, utf8('short frames'))
  }

  /**
   * Returns the MAC of a frame. `sealed` holds the version and the sequence number, which make it
   * unique, and `body` holds the messages.
   */
  computeMac(sealed: Uint8Array, ...body: readonly Uint8Array[]): Uint8Array {
    const bodyBytes = body.reduce((sum, { length }) => sum + length, 0)
    if (SEALED_BYTES + bodyBytes <= SHORT_MAC_BYTES_MAX) {
      return shortMac(this.#shortKey, sealed, ...body)
    }
    const nonce = new Uint8Array(NONCE_BYTES)
    nonce.set(sealed)
    return gmac(this.#longKey, nonce, ...body)
  }
}

/** Encodes the frames for one direction of a connection. */
export class FrameWriter {
  readonly #seal: Seal | undefined
  #sequence = 0

  constructor(key: Uint8Array | undefined) {
    this.#seal = key && new Seal(key)
  }

  /**
   * Encodes `messages` as the next frame, and returns its buffers. A single large payload is
   * returned as the last buffer without a copy, so that connections can share it. Others are copied.
   * With their labels, multiple payloads must not exceed `SHARED_BYTES_MAX`, or the reader rejects
   * the frame.
   */
  frame(messages: readonly Message[]): readonly Uint8Array[] {
    const [first] = messages
    const bodyBytes = messages.reduce((sum, { payload }) => sum + LABEL_BYTES + payload.length, 0)
    assert(bodyBytes <= LABEL_BYTES + PAYLOAD_BYTES_MAX, 'a frame exceeds the size limit')
    const isSeparate = messages.length === 1 && first !== undefined && bodyBytes > COPIED_BYTES_MAX
    const head = transientBytes(BODY_OFFSET + (isSeparate ? LABEL_BYTES : bodyBytes))
    const view = new DataView(head.buffer, head.byteOffset)
    view.setUint32(0, HEADER_BYTES + bodyBytes)
    view.setUint8(LENGTH_BYTES, PROTOCOL_VERSION)
    setUint48(view, LENGTH_BYTES + VERSION_BYTES, this.#sequence)
    this.#sequence++
    let offset = BODY_OFFSET
    for (const { channel, payload } of messages) {
      view.setUint8(offset, channel)
      view.setUint32(offset + CHANNEL_BYTES, payload.length)
      if (!isSeparate) head.set(payload, offset + LABEL_BYTES)
      offset += LABEL_BYTES + payload.length
    }
    const pieces = isSeparate ? [head, first.payload] : [head]
    if (this.#seal === undefined) return pieces
    const sealed = head.subarray(LENGTH_BYTES, LENGTH_BYTES + SEALED_BYTES)
    const bodyInHead = head.subarray(BODY_OFFSET)
    const body = isSeparate ? [bodyInHead, first.payload] : [bodyInHead]
    head.set(this.#seal.computeMac(sealed, ...body), LENGTH_BYTES + SEALED_BYTES)
    return pieces
  }
}

/** Verifies and decodes the frames for one direction of a connection. */
export class FrameReader {
  readonly #seal: Seal | undefined
  #sequence = 0

  constructor(key: Uint8Array | undefined) {
    this.#seal = key && new Seal(key)
  }

  /** Decodes a frame without its length prefix. The returned payloads are views into `piece`. */
  read(piece: Uint8Array): Result<readonly Message[], FrameFault> {
    if (piece.length < HEADER_BYTES) return err('malformed')
    const sealed = piece.subarray(0, SEALED_BYTES)
    const mac = piece.subarray(SEALED_BYTES, HEADER_BYTES)
    const body = piece.subarray(HEADER_BYTES)
    if (this.#seal && !timingSafeEqual(mac, this.#seal.computeMac(sealed, body)))
      return err('foreign')
    const view = new DataView(piece.buffer, piece.byteOffset, HEADER_BYTES)
    if (view.getUint8(0) !== PROTOCOL_VERSION) return err('malformed')
    const sequence = getUint48(view, VERSION_BYTES)
    if (sequence !== this.#sequence) return err('replayed')
    this.#sequence++
    const messages = parseMessages(body)
    if (messages === undefined) return err('malformed')
    const isShared = messages.length > 1
    if (isShared && body.length > SHARED_BYTES_MAX) return err('malformed')
    return ok(messages)
  }
}

/** Number of bytes from the start of a frame that `hasDamagedLength` needs. */
export const FRAME_START_BYTES = HEADER_BYTES + LABEL_BYTES

/**
 * Reports whether a partly received frame has an impossible length prefix. A long frame holds
 * exactly one message, whose label repeats the length.
 */
export function hasDamagedLength(length: number, start: Uint8Array): boolean {
  if (length - HEADER_BYTES <= SHARED_BYTES_MAX) return false
  const view = new DataView(start.buffer, start.byteOffset)
  const payloadBytes = view.getUint32(HEADER_BYTES + CHANNEL_BYTES)
  return length !== FRAME_START_BYTES + payloadBytes
}

/**
 * Frees the memory of a received payload, given the payload or a part of it. None of it may be used
 * afterwards. Only long payloads have their own buffer, and shorter payloads are left to the
 * garbage collector.
 */
export function freePayload({ buffer, length }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && length > SHARED_BYTES_MAX) buffer.transfer(0)
}

/** Offset of the first message in a frame. */
const BODY_OFFSET = LENGTH_BYTES + HEADER_BYTES

const VERSION_BYTES = 1
const CHANNEL_BYTES = 1

/** Writes a big-endian 48-bit integer, as its high 16 and its low 32 bits. */
function setUint48(view: DataView, offset: number, value: number): void {
  view.setUint16(offset, Math.floor(value / 2 ** 32))
  view.setUint32(offset + 2, value % 2 ** 32)
}

function parseMessages(body: Uint8Array): readonly Message[] | undefined {
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength)
  const messages: Message[] = []
  for (let offset = 0; offset < body.length;) {
    const start = offset + LABEL_BYTES
    if (start > body.length) return undefined
    const end = start + view.getUint32(offset + CHANNEL_BYTES)
    if (end > body.length) return undefined
    messages.push({ channel: view.getUint8(offset), payload: body.subarray(start, end) })
    offset = end
  }
  return messages
}
