/**
 * The frames between two nodes after their handshake: a length (u32, of what follows), the version,
 * the place of the frame on its connection (u48), a MAC of these two and of all that follows, and
 * the messages of one moment, perhaps none. Each is a channel, a length (u32) and a payload.
 *
 * Rule 1  Each direction of each connection has its own key, which reveals altered frames, those of
 *         other connections and unauthenticated ones, without telling them apart.
 * Rule 2  The places count up from 0 without gaps, so a frame that is repeated, left out or moved
 *         is noticed; and no key ever seals two frames under one nonce, which would reveal how to
 *         forge them.
 * Rule 3  After the first such frame the connection cannot be trusted, and ends.
 *
 * Inside TLS whose key is derived from the secret, TLS itself does what rule 1 asks. Those frames
 * have no key, and zeros in place of the MAC.
 */
import { timingSafeEqual } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { utf8 } from '../../base/bytes.ts'
import { gmac, hmacSha256, SHORT_MAC_BYTES_MAX, shortMac } from '../../base/hash.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { transientBytes } from '../../base/transient.ts'
import { LENGTH_BYTES, SHARED_BYTES_MAX } from './splitter.ts'
import type { Channel } from './transport.ts'

/**
 * The version of frames and handshake. Nodes refuse any other, so it has to stay as long as its
 * nodes are upgraded one by one. New things go into messages (`FEATURES`).
 */
export const PROTOCOL_VERSION = 6

/**
 * The largest record of the consensus log (8 MiB) plus the decisions before it in one message, so
 * that everything that can be decided can be sent.
 */
export const PAYLOAD_BYTES_MAX = 9 * 1_024 * 1_024

/** Version and place. */
const SEALED_BYTES = 7

/**
 * A full GMAC; for the largest frame one forgery in 2^108 succeeds, and a connection ends after the
 * first attempt.
 */
const MAC_BYTES = 16

const NONCE_BYTES = 12

/** Between a frame's length and its messages. */
const HEADER_BYTES = SEALED_BYTES + MAC_BYTES

/** Channel and length of a message. */
const LABEL_BYTES = 5

/** The longest length that a frame may announce. */
export const FRAME_BYTES_MAX = HEADER_BYTES + LABEL_BYTES + PAYLOAD_BYTES_MAX

export type Message = { readonly channel: Channel; readonly payload: Uint8Array }

/** What is wrong with a frame; `foreign` and `replayed` as in `DropReason`. */
export type FrameFault = 'malformed' | 'foreign' | 'replayed'

/**
 * Makes the MACs for one direction of one connection. There are two kinds, each with its own key.
 */
export class Seal {
  readonly #long: Uint8Array
  readonly #short: Uint8Array

  constructor(key: Uint8Array) {
    this.#long = key
    this.#short = hmacSha256(key, utf8('short frames'))
  }

  /**
   * The MAC of a frame, over its version and place (`sealed`), which are unique, and its messages
   * (`body`).
   */
  of(sealed: Uint8Array, ...body: readonly Uint8Array[]): Uint8Array {
    const bodyBytes = body.reduce((sum, { length }) => sum + length, 0)
    if (SEALED_BYTES + bodyBytes <= SHORT_MAC_BYTES_MAX) {
      return shortMac(this.#short, sealed, ...body)
    }
    const nonce = new Uint8Array(NONCE_BYTES)
    nonce.set(sealed)
    return gmac(this.#long, nonce, ...body)
  }
}

/** Makes the frames of one direction of one connection. */
export class FrameWriter {
  readonly #seal: Seal | undefined
  #place = 0

  constructor(key: Uint8Array | undefined) {
    this.#seal = key && new Seal(key)
  }

  /**
   * The pieces of the next frame with these messages. A single payload is the last piece itself, so
   * that connections can share it. Several payloads are copied, and together must not exceed the
   * limit for one.
   */
  frame(messages: readonly Message[]): readonly Uint8Array[] {
    const [first] = messages
    const bodyBytes = messages.reduce((sum, { payload }) => sum + LABEL_BYTES + payload.length, 0)
    assert(bodyBytes <= LABEL_BYTES + PAYLOAD_BYTES_MAX, 'a frame exceeds the size limit')
    const isAlone = messages.length === 1 && first !== undefined
    const head = transientBytes(BODY_AT + (isAlone ? LABEL_BYTES : bodyBytes))
    const view = new DataView(head.buffer, head.byteOffset)
    view.setUint32(0, HEADER_BYTES + bodyBytes)
    view.setUint8(LENGTH_BYTES, PROTOCOL_VERSION)
    const place = this.#place++
    view.setUint16(LENGTH_BYTES + 1, Math.floor(place / 2 ** 32))
    view.setUint32(LENGTH_BYTES + 3, place % 2 ** 32)
    let at = BODY_AT
    for (const { channel, payload } of messages) {
      view.setUint8(at, channel)
      view.setUint32(at + 1, payload.length)
      if (!isAlone) head.set(payload, at + LABEL_BYTES)
      at += LABEL_BYTES + payload.length
    }
    const pieces = isAlone ? [head, first.payload] : [head]
    if (this.#seal === undefined) return pieces
    const sealed = head.subarray(LENGTH_BYTES, LENGTH_BYTES + SEALED_BYTES)
    const body = isAlone ? [head.subarray(BODY_AT), first.payload] : [head.subarray(BODY_AT)]
    head.set(this.#seal.of(sealed, ...body), LENGTH_BYTES + SEALED_BYTES)
    return pieces
  }
}

/** Checks the frames of one direction of one connection. */
export class FrameReader {
  readonly #seal: Seal | undefined
  #place = 0

  constructor(key: Uint8Array | undefined) {
    this.#seal = key && new Seal(key)
  }

  /**
   * The messages of the frame that `piece` is, without its length; the payloads are views of it.
   */
  read(piece: Uint8Array): Result<readonly Message[], FrameFault> {
    if (piece.length < HEADER_BYTES) return err('malformed')
    const sealed = piece.subarray(0, SEALED_BYTES)
    const mac = piece.subarray(SEALED_BYTES, HEADER_BYTES)
    const body = piece.subarray(HEADER_BYTES)
    if (this.#seal && !timingSafeEqual(mac, this.#seal.of(sealed, body))) return err('foreign')
    const view = new DataView(piece.buffer, piece.byteOffset, HEADER_BYTES)
    if (view.getUint8(0) !== PROTOCOL_VERSION) return err('malformed')
    const place = view.getUint16(1) * 2 ** 32 + view.getUint32(3)
    if (place !== this.#place) return err('replayed')
    this.#place++
    const messages = messagesOf(body)
    const isShared = messages !== undefined && messages.length > 1
    if (messages === undefined || (isShared && body.length > SHARED_BYTES_MAX)) {
      return err('malformed')
    }
    return ok(messages)
  }
}

/** The bytes at the start of a frame that `hasDamagedLength` needs. */
export const FRAME_START_BYTES = HEADER_BYTES + LABEL_BYTES

/**
 * Whether a frame that has not arrived whole cannot have the length that it announces. A long frame
 * holds one message, whose label repeats the length.
 */
export function hasDamagedLength(length: number, start: Uint8Array): boolean {
  if (length - HEADER_BYTES <= SHARED_BYTES_MAX) return false
  const payloadBytes = new DataView(start.buffer, start.byteOffset).getUint32(HEADER_BYTES + 1)
  return length !== FRAME_START_BYTES + payloadBytes
}

/**
 * Frees the memory of a received payload, or of a part of it, once nothing of it is used. Only long
 * payloads have memory of their own; others are left to the garbage collector.
 */
export function giveBackPayload({ buffer, length }: Uint8Array): void {
  if (buffer instanceof ArrayBuffer && length > SHARED_BYTES_MAX) buffer.transfer(0)
}

/** Where the messages begin in the bytes of a frame. */
const BODY_AT = LENGTH_BYTES + HEADER_BYTES

function messagesOf(body: Uint8Array): readonly Message[] | undefined {
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength)
  const messages: Message[] = []
  for (let at = 0; at < body.length; ) {
    const start = at + LABEL_BYTES
    if (start > body.length) return undefined
    const end = start + view.getUint32(at + 1)
    if (end > body.length) return undefined
    messages.push({ channel: view.getUint8(at), payload: body.subarray(start, end) })
    at = end
  }
  return messages
}
