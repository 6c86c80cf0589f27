/**
 * LZ4 frame and Snappy decoders for untrusted input. The decoders in `@platformatic/wasm-utils`
 * have no output limit, and abort on corrupt input without freeing their memory.
 */
import { MalformedError, WireReader } from './wire-reader.ts'

/** Error thrown when decompressed data would exceed the size limit. */
export class OutputLimitError extends Error {}

/** Decodes one LZ4 frame. Ignores its checksums, since the batch CRC covers the same bytes. */
export function decodeLz4(bytes: Uint8Array, bytesMax: number): Uint8Array {
  const input = new WireReader(bytes)
  const output = new OutputBuffer(bytes.length, bytesMax)
  if (readLittleEndian(input, 4) !== LZ4_MAGIC) throw new MalformedError('not an LZ4 frame')
  const flags = input.int8()
  if (flags & LZ4_FLAG.dictionary)
    throw new MalformedError('LZ4 frames with a dictionary are not supported')
  input.skip(flags & LZ4_FLAG.contentSize ? 10 : 2)
  for (let size = readLittleEndian(input, 4); size !== 0; size = readLittleEndian(input, 4)) {
    if (size >= LZ4_UNCOMPRESSED) output.literal(input.bytes(size - LZ4_UNCOMPRESSED))
    else decodeLz4Block(new WireReader(input.bytes(size)), output)
    if (flags & LZ4_FLAG.blockChecksum) input.skip(4)
  }
  return output.toBytes()
}

/** Decodes raw Snappy, as librdkafka writes it, or the blocks of snappy-java. */
export function decodeSnappy(bytes: Uint8Array, bytesMax: number): Uint8Array {
  const input = new WireReader(bytes)
  const output = new OutputBuffer(bytes.length, bytesMax)
  if (SNAPPY_JAVA_MAGIC.every((byte, index) => bytes[index] === byte)) {
    input.skip(SNAPPY_JAVA_HEADER_BYTES)
    while (input.remaining > 0) {
      decodeSnappyBlock(new WireReader(input.bytes(input.int32())), output)
    }
  } else {
    decodeSnappyBlock(input, output)
  }
  return output.toBytes()
}

const LZ4_MAGIC = 0x184d2204
const LZ4_FLAG = { dictionary: 1, contentSize: 8, blockChecksum: 16 }
const LZ4_UNCOMPRESSED = 2 ** 31
const LZ4_MATCH_MIN = 4

const SNAPPY_JAVA_MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]
const SNAPPY_JAVA_HEADER_BYTES = 16

/** Snappy element types. A copy stores its distance in 1, 2 or (type 3) 4 bytes after the tag. */
const SNAPPY_ELEMENT = { literal: 0, copy1: 1, copy2: 2 }

function decodeLz4Block(input: WireReader, output: OutputBuffer): void {
  while (true) {
    const token = readLittleEndian(input, 1)
    output.literal(input.bytes(readLz4Length(input, token >> 4)))
    if (input.remaining === 0) return
    const distance = readLittleEndian(input, 2)
    output.repeat(distance, readLz4Length(input, token & 15) + LZ4_MATCH_MIN)
  }
}

function readLz4Length(input: WireReader, nibble: number): number {
  let length = nibble
  for (let hasMore = nibble === 15; hasMore; ) {
    const byte = readLittleEndian(input, 1)
    length += byte
    hasMore = byte === 255
  }
  return length
}

function decodeSnappyBlock(input: WireReader, output: OutputBuffer): void {
  const end = output.size + input.unsignedVarint()
  while (input.remaining > 0) {
    const tag = readLittleEndian(input, 1)
    const kind = tag & 3
    const upper = tag >> 2
    if (kind === SNAPPY_ELEMENT.literal) {
      // Values from 60 to 63 mean that the length follows in 1 to 4 bytes.
      const length = 1 + (upper < 60 ? upper : readLittleEndian(input, upper - 59))
      output.literal(input.bytes(length))
    } else if (kind === SNAPPY_ELEMENT.copy1) {
      const distance = (upper >> 3) * 256 + readLittleEndian(input, 1)
      output.repeat(distance, 4 + (upper & 7))
    } else {
      const distance = readLittleEndian(input, kind === SNAPPY_ELEMENT.copy2 ? 2 : 4)
      output.repeat(distance, 1 + upper)
    }
  }
  if (output.size !== end)
    throw new MalformedError('a Snappy block does not match its declared size')
}

function readLittleEndian(input: WireReader, size: number): number {
  let value = 0
  for (let index = 0, factor = 1; index < size; index++, factor *= 256) {
    value += (input.int8() & 0xff) * factor
  }
  return value
}

class OutputBuffer {
  size = 0
  #bytes: Uint8Array
  readonly #bytesMax: number

  constructor(inputBytes: number, bytesMax: number) {
    this.#bytes = new Uint8Array(Math.min(4 * inputBytes, bytesMax))
    this.#bytesMax = bytesMax
  }

  literal(bytes: Uint8Array): void {
    this.#reserve(bytes.length)
    this.#bytes.set(bytes, this.size)
    this.size += bytes.length
  }

  /**
   * Appends `length` bytes, copied from `distance` bytes back. The source may overlap the appended
   * range.
   */
  repeat(distance: number, length: number): void {
    if (distance === 0 || distance > this.size) {
      throw new MalformedError('a back-reference points outside the decompressed data')
    }
    this.#reserve(length)
    const bytes = this.#bytes
    const end = this.size + length
    for (let at = this.size; at < end; at++) bytes[at] = bytes[at - distance] as number
    this.size = end
  }

  toBytes(): Uint8Array {
    return this.#bytes.subarray(0, this.size)
  }

  #reserve(size: number): void {
    const needed = this.size + size
    if (needed <= this.#bytes.length) return
    if (needed > this.#bytesMax) throw new OutputLimitError()
    const grown = new Uint8Array(Math.min(2 * needed, this.#bytesMax))
    grown.set(this.#bytes)
    this.#bytes = grown
  }
}
