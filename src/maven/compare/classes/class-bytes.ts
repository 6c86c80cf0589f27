/** Reads the numbers and constants of a class file, and throws `MalformedClass` if they are wrong. */
import { locateConstants, UTF8_TAG } from '../../advisories/archive/constant-pool.ts'

export class MalformedClass extends Error {}

/** Returns the result of `read`, or undefined if that throws `MalformedClass`. */
export function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (cause) {
    if (cause instanceof MalformedClass) return undefined
    throw cause
  }
}

export class Cursor {
  readonly #bytes: Uint8Array
  position: number

  constructor(bytes: Uint8Array, position = 0) {
    this.#bytes = bytes
    this.position = position
  }

  get isAtEnd(): boolean {
    return this.position >= this.#bytes.length
  }

  uint8(): number {
    const byte = this.#bytes[this.position++]
    if (byte === undefined) throw new MalformedClass()
    return byte
  }

  uint16(): number {
    return (this.uint8() << 8) | this.uint8()
  }

  int16(): number {
    return (this.uint16() << 16) >> 16
  }

  int32(): number {
    return (this.uint16() << 16) | this.uint16()
  }

  skip(length: number): void {
    this.position += length
    if (length < 0 || this.position > this.#bytes.length) throw new MalformedClass()
  }

  take(length: number): Uint8Array {
    this.skip(length)
    return this.#bytes.subarray(this.position - length, this.position)
  }

  /** Reads a count, and then that many items. */
  list<T>(readItem: () => T): T[] {
    const items: T[] = []
    for (let remaining = this.uint16(); remaining > 0; remaining--) items.push(readItem())
    return items
  }
}

export const TAG = {
  integer: 3,
  class: 7,
  string: 8,
  field: 9,
  method: 10,
  interfaceMethod: 11,
  nameAndType: 12,
  methodHandle: 15,
  methodType: 16,
  invokeDynamic: 18,
}

/**
 * Limit on the text that one class yields, counting every use. A small file could otherwise use one
 * long name thousands of times. It is about twice the size limit of a class file.
 */
const TEXT_LENGTH_MAX = 8_000_000

export class Constants {
  /** The offset after the constant pool. */
  readonly end: number
  readonly #bytes: Uint8Array
  readonly #offsets: readonly number[]
  readonly #texts = new Map<number, string>()
  #textLength = 0

  constructor(bytes: Uint8Array) {
    const pool = locateConstants(bytes)
    if (pool === undefined) throw new MalformedClass()
    this.#bytes = bytes
    this.#offsets = pool.offsets
    this.end = pool.end
  }

  get count(): number {
    return this.#offsets.length
  }

  tagOf(index: number): number | undefined {
    const offset = this.#offsets[index]
    return offset ? this.#bytes[offset] : undefined
  }

  /** Returns a cursor at the content of a constant, which must have one of the tags. */
  open(index: number, ...tags: number[]): Cursor {
    const cursor = new Cursor(this.#bytes, this.#offsets[index])
    if (cursor.position === 0 || !tags.includes(cursor.uint8())) throw new MalformedClass()
    return cursor
  }

  textBytes(index: number): Uint8Array {
    const cursor = this.open(index, UTF8_TAG)
    return cursor.take(cursor.uint16())
  }

  text(index: number): string {
    let text = this.#texts.get(index)
    if (text === undefined) {
      text = decodeModifiedUtf8(this.textBytes(index))
      this.#texts.set(index, text)
    }
    this.#textLength += text.length
    if (this.#textLength > TEXT_LENGTH_MAX) throw new MalformedClass()
    return text
  }

  /** Lists the indexes of the constants that have this tag. */
  indexesOf(tag: number): number[] {
    return [...this.#offsets.keys()].filter((index) => this.tagOf(index) === tag)
  }

  className(index: number): string {
    return this.text(this.open(index, TAG.class).uint16())
  }

  nameAndType(index: number): { name: string; descriptor: string } {
    const cursor = this.open(index, TAG.nameAndType)
    return { name: this.text(cursor.uint16()), descriptor: this.text(cursor.uint16()) }
  }
}

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true })

/** Decodes the JVM's UTF-8, which differs from the standard in encoding each surrogate alone. */
function decodeModifiedUtf8(bytes: Uint8Array): string {
  const standard = DECODER.decode(bytes)
  if (!standard.includes('\ufffd')) return standard
  const cursor = new Cursor(bytes)
  const nextBits = () => cursor.uint8() & 0x3f
  const units: number[] = []
  while (!cursor.isAtEnd) {
    const first = cursor.uint8()
    if (first < 0x80) units.push(first)
    else if (first < 0xe0) units.push(((first & 0x1f) << 6) | nextBits())
    else units.push(((first & 0x0f) << 12) | (nextBits() << 6) | nextBits())
  }
  return String.fromCharCode(...units)
}
