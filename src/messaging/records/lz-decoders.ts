/**
 * Decoders of LZ4 frames and Snappy for bytes from outside. Those of `@platformatic/wasm-utils`
 * have no limit of output, and abort on damaged input without freeing their memory.
 */
import { MalformedError, WireReader } from './wire-reader.ts'

/** The decompressed bytes would be more than was allowed. */
export class OutputLimitError extends Error {}

/** Decodes one frame. Its checksums are skipped: the CRC of the batch covers the same bytes. */
export function decodeLz4(bytes: Uint8Array, bytesMax: number): Uint8Array {
  const input = new WireReader(bytes)
  const output = new Output(bytes.length, bytesMax)
  if (littleEndian(input, 4) !== LZ4_MAGIC) throw new MalformedError('not an LZ4 frame')
  const flags = input.int8()
  if (flags & LZ4_FLAG.dictionary)
    throw new MalformedError('LZ4 frames with a dictionary are not supported')
  input.skip(flags & LZ4_FLAG.contentSize ? 10 : 2)
  for (let size = littleEndian(input, 4); size !== 0; size = littleEndian(input, 4)) {
    if (size >= LZ4_UNCOMPRESSED) output.literal(input.bytes(size - LZ4_UNCOMPRESSED))
    else decodeLz4Block(new WireReader(input.bytes(size)), output)
    if (flags & LZ4_FLAG.blockChecksum) input.skip(4)
  }
  return output.whole()
}

/** Decodes raw Snappy, as librdkafka writes it, or the blocks of snappy-java. */
export function decodeSnappy(bytes: Uint8Array, bytesMax: number): Uint8Array {
  const input = new WireReader(bytes)
  const output = new Output(bytes.length, bytesMax)
  if (SNAPPY_JAVA_MAGIC.every((byte, index) => bytes[index] === byte)) {
    input.skip(SNAPPY_JAVA_HEADER_BYTES)
    while (input.remaining > 0) {
      decodeSnappyBlock(new WireReader(input.bytes(input.int32())), output)
    }
  } else {
    decodeSnappyBlock(input, output)
  }
  return output.whole()
}

const LZ4_MAGIC = 0x184d2204
const LZ4_FLAG = { dictionary: 1, contentSize: 8, blockChecksum: 16 }
const LZ4_UNCOMPRESSED = 2 ** 31
const LZ4_MATCH_MIN = 4

const SNAPPY_JAVA_MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0]
const SNAPPY_JAVA_HEADER_BYTES = 16

function decodeLz4Block(input: WireReader, output: Output): void {
  while (true) {
    const token = littleEndian(input, 1)
    output.literal(input.bytes(lz4Length(input, token >> 4)))
    if (input.remaining === 0) return
    const distance = littleEndian(input, 2)
    output.repeat(distance, lz4Length(input, token & 15) + LZ4_MATCH_MIN)
  }
}

function lz4Length(input: WireReader, nibble: number): number {
  let length = nibble
  for (let more = nibble === 15; more; ) {
    const byte = littleEndian(input, 1)
    length += byte
    more = byte === 255
  }
  return length
}

function decodeSnappyBlock(input: WireReader, output: Output): void {
  const end = output.size + input.unsignedVarint()
  while (input.remaining > 0) {
    const tag = littleEndian(input, 1)
    const kind = tag & 3
    const upper = tag >> 2
    if (kind === 0) {
      output.literal(input.bytes(1 + (upper < 60 ? upper : littleEndian(input, upper - 59))))
    } else if (kind === 1) {
      output.repeat((upper >> 3) * 256 + littleEndian(input, 1), 4 + (upper & 7))
    } else {
      output.repeat(littleEndian(input, kind === 2 ? 2 : 4), 1 + upper)
    }
  }
  if (output.size !== end)
    throw new MalformedError('a Snappy block does not match its declared size')
}

function littleEndian(input: WireReader, size: number): number {
  let value = 0
  for (let index = 0, factor = 1; index < size; index++, factor *= 256) {
    value += (input.int8() & 0xff) * factor
  }
  return value
}

class Output {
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

  /** Appends `length` bytes from `distance` back. They may overlap what is being appended. */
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

  whole(): Uint8Array {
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
