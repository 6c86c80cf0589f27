/**
 * The frames of calls between processes. Numbers are big-endian.
 *
 *     length (4)  of all that follows
 *     kind (1)    1 a call, 2 its result, 3 why it has none, 4 the end: no more calls on this
 *                 connection, 5 the ports of the instances on this machine
 *     name (1)    the length of the name
 *     number (6)  the caller's number for the call, repeated in the answer
 *     detail (4)  of a call: how many milliseconds its caller waits; of an answer: 1 when the
 *                 call may be repeated, else 0
 *     the name    in ASCII: of the method; of a failure its kind
 *     the body    in UTF-8: JSON; of a failure why, for people
 */
import { CALL_BYTES_MAX } from './failure.ts'

export const FRAME = { call: 1, result: 2, failure: 3, end: 4, ports: 5 } as const

const LENGTH_BYTES = 4
const HEAD_BYTES = 16
const NAME_BYTES_MAX = 255

export type Frame = {
  readonly kind: number
  readonly number: number
  readonly detail: number
  readonly name: string
  /** A view of what was received. */
  readonly body: Buffer
}

/** Whether a frame can carry this name. */
export function isFrameName(name: string): boolean {
  return name.length <= NAME_BYTES_MAX && /^[ -~]*$/.test(name)
}

/**
 * Whether a frame can carry this body. Counts bytes only where it matters: a unit of a string is at
 * most three.
 */
export function isFrameBody(text: string): boolean {
  return 3 * text.length <= CALL_BYTES_MAX || Buffer.byteLength(text) <= CALL_BYTES_MAX
}

/** Frames up to a quarter of this are written into shared memory, one after the other. */
const BLOCK_BYTES = 64 * 1_024

/** Writes frames, and gives them away in as few pieces as possible. */
export class FrameWriter {
  #block = Buffer.alloc(0)
  /** The part of the block that was written and not given away yet. */
  #start = 0
  #end = 0
  #pieces: Uint8Array[] = []

  add(kind: number, number: number, detail: number, name: string, body: string | Uint8Array): void {
    const bodyAt = HEAD_BYTES + name.length
    // A unit of a string is at most three bytes in UTF-8.
    const bytesMax = bodyAt + (typeof body === 'string' ? 3 * body.length : body.length)
    if (bytesMax > BLOCK_BYTES / 4) {
      const content = typeof body === 'string' ? Buffer.from(body) : body
      const whole = Buffer.allocUnsafeSlow(bodyAt + content.length)
      writeFrame(whole, 0, { kind, number, detail, name, body: content })
      this.#cut()
      this.#pieces.push(whole)
      return
    }
    if (this.#end + bytesMax > this.#block.length) {
      this.#cut()
      this.#block = Buffer.allocUnsafeSlow(BLOCK_BYTES)
      this.#start = 0
      this.#end = 0
    }
    this.#end = writeFrame(this.#block, this.#end, { kind, number, detail, name, body })
  }

  /** All that was added since the last time, in order. */
  take(): readonly Uint8Array[] {
    this.#cut()
    const pieces = this.#pieces
    this.#pieces = []
    return pieces
  }

  #cut(): void {
    if (this.#start === this.#end) return
    this.#pieces.push(this.#block.subarray(this.#start, this.#end))
    this.#start = this.#end
  }
}

type Written = Omit<Frame, 'body'> & { readonly body: string | Uint8Array }

/** A frame without the last `restBytes` of its body, which the caller sends without copying. */
export function frameStart(frame: Written & { readonly body: string }, restBytes: number): Buffer {
  const start = Buffer.allocUnsafe(HEAD_BYTES + frame.name.length + Buffer.byteLength(frame.body))
  writeFrame(start, 0, frame)
  start.writeUInt32BE(start.length - LENGTH_BYTES + restBytes, 0)
  return start
}

/** Returns where the frame ends. */
function writeFrame(into: Buffer, at: number, frame: Written): number {
  const { kind, number, detail, name, body } = frame
  let end = at + HEAD_BYTES
  for (let index = 0; index < name.length; index++) into[end++] = name.charCodeAt(index)
  if (typeof body === 'string') end += into.write(body, end)
  else {
    into.set(body, end)
    end += body.length
  }
  into.writeUInt32BE(end - at - LENGTH_BYTES, at)
  into[at + 4] = kind
  into[at + 5] = name.length
  into.writeUInt16BE(Math.floor(number / 2 ** 32), at + 6)
  into.writeUInt32BE(number % 2 ** 32, at + 8)
  into.writeUInt32BE(detail, at + 12)
  return end
}

/** Cuts what is received into frames. */
export class FrameReader {
  readonly #take: (frame: Frame) => void
  readonly #frameBytesMax: number
  /** Room for the frame that has begun, or for its head while its length is unknown. */
  #partial: Buffer | undefined
  #filled = 0
  #name = ''

  constructor(take: (frame: Frame) => void, bodyBytesMax = CALL_BYTES_MAX) {
    this.#take = take
    this.#frameBytesMax = HEAD_BYTES + NAME_BYTES_MAX + bodyBytesMax
  }

  /** False when it is no frame, after which nothing of this connection can be read. */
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

  /** Passes the whole frames on, and keeps a copy of the one that has only begun. */
  #split(whole: Buffer): boolean {
    let at = 0
    let neededBytes: number
    for (;;) {
      neededBytes = HEAD_BYTES
      if (whole.length - at < HEAD_BYTES) break
      const length = whole.readUInt32BE(at)
      const nameEnd = at + HEAD_BYTES + (whole[at + 5] as number)
      const end = at + LENGTH_BYTES + length
      if (length > this.#frameBytesMax || nameEnd > end) return false
      neededBytes = end - at
      if (end > whole.length) break
      this.#take({
        kind: whole[at + 4] as number,
        number: whole.readUInt16BE(at + 6) * 2 ** 32 + whole.readUInt32BE(at + 8),
        detail: whole.readUInt32BE(at + 12),
        name: this.#nameIn(whole, at + HEAD_BYTES, nameEnd),
        body: whole.subarray(nameEnd, end),
      })
      at = end
    }
    if (at < whole.length) {
      this.#partial = Buffer.allocUnsafe(neededBytes)
      this.#filled = whole.copy(this.#partial, 0, at)
    }
    return true
  }

  /**
   * Most calls have the name of the one before, and a text that is there already costs nothing to
   * make or to look up.
   */
  #nameIn(bytes: Buffer, start: number, end: number): string {
    const name = this.#name
    let at = end - start === name.length ? start : end + 1
    while (at < end && bytes[at] === name.charCodeAt(at - start)) at++
    if (at !== end) this.#name = bytes.toString('latin1', start, end)
    return this.#name
  }
}
