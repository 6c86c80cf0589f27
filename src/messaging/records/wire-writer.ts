import { concat } from '../../base/bytes.ts'

/** Size from which writing a buffer separately is cheaper than copying it. */
const SHARED_BYTES_MIN = 4_096

/** Writes the primitive types of Kafka's protocol. */
export class WireWriter {
  /** Total number of bytes written. */
  sizeBytes = 0
  readonly #parts: Uint8Array[] = []
  #bytes = new Uint8Array(256)
  #view = new DataView(this.#bytes.buffer)
  /** Range of `#bytes` that has not been added to `#parts` yet. */
  #start = 0
  #end = 0

  int8(value: number): this {
    const at = this.#reserve(1)
    this.#view.setInt8(at, value)
    return this
  }

  int16(value: number): this {
    const at = this.#reserve(2)
    this.#view.setInt16(at, value)
    return this
  }

  int32(value: number): this {
    const at = this.#reserve(4)
    this.#view.setInt32(at, value)
    return this
  }

  int64(value: number): this {
    return this.int32(Math.floor(value / 2 ** 32)).int32(value % 2 ** 32)
  }

  unsignedVarint(value: number): this {
    let rest = value
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.int8((rest % 128) | 0x80)
    return this.int8(rest)
  }

  /** Writes a zigzag-encoded varint or varlong. */
  varint(value: number): this {
    return this.unsignedVarint(zigzag(value))
  }

  /**
   * Writes raw bytes. A large `value` is not copied, so the caller must not modify it afterwards.
   */
  bytes(value: Uint8Array): this {
    if (value.length < SHARED_BYTES_MIN) {
      const at = this.#reserve(value.length)
      this.#bytes.set(value, at)
    } else {
      this.#closePart()
      this.#parts.push(value)
      this.sizeBytes += value.length
    }
    return this
  }

  /** Returns the written bytes as an ordered list of buffers. */
  parts(): Uint8Array[] {
    this.#closePart()
    return this.#parts
  }

  /** Returns the written bytes as one new array. */
  toBytes(): Uint8Array {
    return concat(this.parts())
  }

  #reserve(size: number): number {
    if (this.#end + size > this.#bytes.length) {
      this.#closePart()
      this.#bytes = new Uint8Array(Math.max(size, 2 * this.#bytes.length))
      this.#view = new DataView(this.#bytes.buffer)
      this.#start = 0
      this.#end = 0
    }
    this.#end += size
    this.sizeBytes += size
    return this.#end - size
  }

  #closePart(): void {
    if (this.#end > this.#start) this.#parts.push(this.#bytes.subarray(this.#start, this.#end))
    this.#start = this.#end
  }
}

/** Returns the number of bytes that `WireWriter.varint` writes for `value`. */
export function varintBytes(value: number): number {
  let size = 1
  for (let rest = zigzag(value); rest >= 128; rest = Math.floor(rest / 128)) size++
  return size
}

function zigzag(value: number): number {
  return value >= 0 ? 2 * value : -2 * value - 1
}
