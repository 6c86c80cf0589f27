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
  const contentSizeBytes = flags & LZ4_FLAG.contentSize ? LZ4_CONTENT_SIZE_BYTES : 0
  // Skip the rest of the header: the block size byte, the content size, and the checksum byte.
  input.skip(1 + contentSizeBytes + 1)
  for (let size = readLittleEndian(input, 4); size !== 0; size = readLittleEndian(input, 4)) {
    if (size >= LZ4_UNCOMPRESSED) output.literal(input.bytes(size - LZ4_UNCOMPRESSED))
    else decodeLz4Block(new WireReader(input.bytes(size)), output)
    if (flags & LZ4_FLAG.blockChecksum) input.skip(LZ4_BLOCK_CHECKSUM_BYTES)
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
const LZ4_CONTENT_SIZE_BYTES = 8
const LZ4_BLOCK_CHECKSUM_BYTES = 4
const LZ4_MATCH_MIN = 4

/** Highest bit of an LZ4 block's size field, which marks the block as uncompressed. */
const LZ4_UNCOMPRESSED = 2 ** 31

/** Compression ratio that is assumed for the initial size of the output buffer. */
const ASSUMED_RATIO = 4

const SNAPPY_JAVA_MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]
const SNAPPY_JAVA_HEADER_BYTES = 16

/** Snappy element types. A copy stores its distance in 1, 2 or (type 3) 4 bytes after the tag. */
const SNAPPY_ELEMENT = { literal: 0, copy1: 1, copy2: 2 }

function decodeLz4Block(input: WireReader, output: OutputBuffer): void {
  while (true) {
    // The token's high nibble starts the literal length, and its low nibble the match length.
    const token = readLittleEndian(input, 1)
    const literalLength = readLz4Length(input, token >> 4)
    output.literal(input.bytes(literalLength))
    if (input.remaining === 0) return
    const distance = readLittleEndian(input, 2)
    const matchLength = LZ4_MATCH_MIN + readLz4Length(input, token & 15)
    output.repeat(distance, matchLength)
  }
}

/** Reads a length that starts as `nibble`. If that is 15, adds bytes until one is below 255. */
function readLz4Length(input: WireReader, nibble: number): number {
  let length = nibble
  for (let hasMore = nibble === 15; hasMore;) {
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
    const upperBits = tag >> 2
    if (kind === SNAPPY_ELEMENT.literal) {
      output.literal(input.bytes(readSnappyLiteralLength(input, upperBits)))
    } else if (kind === SNAPPY_ELEMENT.copy1) {
      // Of the six `upperBits`, the high three extend the distance, and the low three are the
      // length minus 4.
      const distance = (upperBits >> 3) * 256 + readLittleEndian(input, 1)
      output.repeat(distance, 4 + (upperBits & 7))
    } else {
      const distance = readLittleEndian(input, kind === SNAPPY_ELEMENT.copy2 ? 2 : 4)
      output.repeat(distance, 1 + upperBits)
    }
  }
  if (output.size !== end)
    throw new MalformedError('a Snappy block does not match its declared size')
}

/**
 * Reads the length of a Snappy literal, which is stored minus one. `tagBits` from 60 to 63 mean
 * that it follows in 1 to 4 bytes. Smaller values are the stored length itself.
 */
function readSnappyLiteralLength(input: WireReader, tagBits: number): number {
  if (tagBits < 60) return tagBits + 1
  const lengthBytes = tagBits - 59
  return readLittleEndian(input, lengthBytes) + 1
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
    this.#bytes = new Uint8Array(Math.min(ASSUMED_RATIO * inputBytes, bytesMax))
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
