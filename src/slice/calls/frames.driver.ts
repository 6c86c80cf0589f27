/**
 * The frame format of calls between processes. Sizes are in bytes, and numbers are big-endian.
 *
 *     length (4)       size of the rest of the frame
 *     kind (1)         1 call, 2 result, 3 failure, 4 no more calls on this connection,
 *                      5 ports of the instances on this machine
 *     name length (1)  size of the name
 *     number (6)       call id, chosen by the caller and echoed in the response
 *     detail (4)       in a call, the timeout in milliseconds; in a response, 1 if the call may be
 *                      retried, otherwise 0
 *     name             ASCII: the method name, or the kind of a failure
 *     body             UTF-8: JSON, or the message of a failure
 */
import { CALL_BYTES_MAX } from './failure.ts'

export const FRAME = { call: 1, result: 2, failure: 3, end: 4, ports: 5 } as const

const LENGTH_BYTES = 4
const HEAD_BYTES = 16
const NAME_BYTES_MAX = 255

/** Offsets of the header fields that follow the length. The 48-bit number is stored in two parts. */
const KIND_OFFSET = 4
const NAME_LENGTH_OFFSET = 5
const NUMBER_HIGH_OFFSET = 6
const NUMBER_LOW_OFFSET = 8
const DETAIL_OFFSET = 12

/** Maximum size of one UTF-16 code unit in UTF-8. */
const CODE_UNIT_BYTES_MAX = 3

export type Frame = {
  readonly kind: number
  readonly number: number
  readonly detail: number
  readonly name: string
  /** A view of the receive buffer, not a copy. */
  readonly body: Buffer
}

/** Reports whether a frame can carry this name. */
export function isFrameName(name: string): boolean {
  return name.length <= NAME_BYTES_MAX && /^[ -~]*$/.test(name)
}

/** Reports whether the text fits in a frame body. Only long texts need to be measured. */
export function isFrameBody(text: string): boolean {
  const bytesMax = CODE_UNIT_BYTES_MAX * text.length
  return bytesMax <= CALL_BYTES_MAX || Buffer.byteLength(text) <= CALL_BYTES_MAX
}

/** Size of a write block. Frames up to a quarter of this size are packed into a shared block. */
const BLOCK_BYTES = 64 * 1_024

/** Serializes frames into as few buffers as possible. */
export class FrameWriter {
  #block = Buffer.alloc(0)
  /** Start of the block's range that is written but not yet in `#pieces`. */
  #start = 0
  #end = 0
  #pieces: Uint8Array[] = []

  add(kind: number, number: number, detail: number, name: string, body: string | Uint8Array): void {
    const bodyOffset = HEAD_BYTES + name.length
    const bodyBytesMax = typeof body === 'string' ? CODE_UNIT_BYTES_MAX * body.length : body.length
    const bytesMax = bodyOffset + bodyBytesMax
    if (bytesMax > BLOCK_BYTES / 4) {
      const content = typeof body === 'string' ? Buffer.from(body) : body
      const buffer = Buffer.allocUnsafeSlow(bodyOffset + content.length)
      writeFrame(buffer, 0, { kind, number, detail, name, body: content })
      this.#finishPiece()
      this.#pieces.push(buffer)
      return
    }
    if (this.#end + bytesMax > this.#block.length) {
      this.#finishPiece()
      this.#block = Buffer.allocUnsafeSlow(BLOCK_BYTES)
      this.#start = 0
      this.#end = 0
    }
    this.#end = writeFrame(this.#block, this.#end, { kind, number, detail, name, body })
  }

  /** Returns the buffers of all frames added since the previous call, in order. */
  take(): readonly Uint8Array[] {
    this.#finishPiece()
    const pieces = this.#pieces
    this.#pieces = []
    return pieces
  }

  #finishPiece(): void {
    if (this.#start === this.#end) return
    this.#pieces.push(this.#block.subarray(this.#start, this.#end))
    this.#start = this.#end
  }
}

type OutgoingFrame = Omit<Frame, 'body'> & { readonly body: string | Uint8Array }

/**
 * Serializes a frame without the last `restBytes` of its body, which the caller sends without
 * copying.
 */
export function frameStart(
  frame: OutgoingFrame & { readonly body: string },
  restBytes: number,
): Buffer {
  const start = Buffer.allocUnsafe(HEAD_BYTES + frame.name.length + Buffer.byteLength(frame.body))
  writeFrame(start, 0, frame)
  start.writeUInt32BE(start.length - LENGTH_BYTES + restBytes, 0)
  return start
}

/** Writes a frame at `offset`, and returns the offset of its end. */
function writeFrame(target: Buffer, offset: number, frame: OutgoingFrame): number {
  const { kind, number, detail, name, body } = frame
  let end = offset + HEAD_BYTES
  for (let index = 0; index < name.length; index++) target[end++] = name.charCodeAt(index)
  if (typeof body === 'string') end += target.write(body, end)
  else {
    target.set(body, end)
    end += body.length
  }
  target.writeUInt32BE(end - offset - LENGTH_BYTES, offset)
  target[offset + KIND_OFFSET] = kind
  target[offset + NAME_LENGTH_OFFSET] = name.length
  target.writeUInt16BE(Math.floor(number / 2 ** 32), offset + NUMBER_HIGH_OFFSET)
  target.writeUInt32BE(number % 2 ** 32, offset + NUMBER_LOW_OFFSET)
  target.writeUInt32BE(detail, offset + DETAIL_OFFSET)
  return end
}

/** Splits a byte stream into frames. */
export class FrameReader {
  readonly #onFrame: (frame: Frame) => void
  readonly #frameBytesMax: number
  /** Buffer for an incomplete frame, or for its header while the length is unknown. */
  #partial: Buffer | undefined
  #filled = 0
  #lastName = ''

  constructor(onFrame: (frame: Frame) => void, bodyBytesMax = CALL_BYTES_MAX) {
    this.#onFrame = onFrame
    this.#frameBytesMax = HEAD_BYTES + NAME_BYTES_MAX + bodyBytesMax
  }

  /** Consumes a chunk. Returns false after an invalid frame, which makes the stream unreadable. */
  push(chunk: Buffer): boolean {
    let rest = chunk
    while (this.#partial !== undefined) {
      const partial = this.#partial
      const copied = rest.copy(partial, this.#filled)
      this.#filled += copied
      if (this.#filled < partial.length) return true
      this.#partial = undefined
      rest = rest.subarray(copied)
      if (!this.#split(partial)) return false
    }
    return this.#split(rest)
  }

  /** Emits the complete frames, and keeps a copy of a trailing incomplete frame. */
  #split(buffer: Buffer): boolean {
    let offset = 0
    let neededBytes: number
    for (;;) {
      neededBytes = HEAD_BYTES
      if (buffer.length - offset < HEAD_BYTES) break
      const length = buffer.readUInt32BE(offset)
      const nameBytes = buffer[offset + NAME_LENGTH_OFFSET] as number
      const nameEnd = offset + HEAD_BYTES + nameBytes
      const end = offset + LENGTH_BYTES + length
      if (length > this.#frameBytesMax || nameEnd > end) return false
      neededBytes = end - offset
      if (end > buffer.length) break
      const numberHigh = buffer.readUInt16BE(offset + NUMBER_HIGH_OFFSET)
      const numberLow = buffer.readUInt32BE(offset + NUMBER_LOW_OFFSET)
      this.#onFrame({
        kind: buffer[offset + KIND_OFFSET] as number,
        number: numberHigh * 2 ** 32 + numberLow,
        detail: buffer.readUInt32BE(offset + DETAIL_OFFSET),
        name: this.#decodeName(buffer, offset + HEAD_BYTES, nameEnd),
        body: buffer.subarray(nameEnd, end),
      })
      offset = end
    }
    if (offset < buffer.length) {
      this.#partial = Buffer.allocUnsafe(neededBytes)
      this.#filled = buffer.copy(this.#partial, 0, offset)
    }
    return true
  }

  /**
   * Decodes a frame's name. Most frames repeat the previous name, and reusing that string saves
   * allocating and hashing a new one.
   */
  #decodeName(bytes: Buffer, start: number, end: number): string {
    const name = this.#lastName
    if (end - start === name.length) {
      let offset = start
      while (offset < end && bytes[offset] === name.charCodeAt(offset - start)) offset++
      if (offset === end) return name
    }
    this.#lastName = bytes.toString('latin1', start, end)
    return this.#lastName
  }
}
