/** One codec for all of Kafka's messages, driven by their definitions. */
import { decodeHex, hex, utf8 } from '../../base/bytes.ts'
import { MalformedError, type WireReader, type WireWriter } from '../records/index.ts'
import type { Field, Fields } from './messages.ts'

/** The wire layout of one message version. */
export type Layout = { readonly version: number; readonly isFlexible: boolean }

/**
 * Limit on the total array elements in one message, far above a request for all partitions of a
 * blueprint. Without it, a large frame of one-byte elements would decode into gigabytes of objects.
 */
const ELEMENTS_MAX = 100_000

/** String size limit. Non-flexible versions encode the length as an int16. */
const TEXT_BYTES_MAX = 0x7fff

const NO_UUID = '0'.repeat(32)
const NO_BYTES = new Uint8Array()

type Struct = Record<string, unknown>

/**
 * Decodes a message, or throws a `MalformedError`. Byte fields are views of the reader's buffer.
 */
export function decodeMessage(reader: WireReader, fields: Fields, layout: Layout): Struct {
  return new Decoder(reader, layout).struct(fields)
}

export function encodeMessage(
  writer: WireWriter,
  fields: Fields,
  message: object,
  layout: Layout,
): void {
  new Encoder(writer, layout).struct(fields, message as Struct)
}

/**
 * Skips tagged fields. In the supported versions, no tagged field is relevant to a broker without
 * replicas.
 */
export function skipTaggedFields(reader: WireReader): void {
  for (let count = reader.unsignedVarint(); count > 0; count--) {
    // Each field consists of a tag, a size and the data.
    reader.unsignedVarint()
    reader.skip(reader.unsignedVarint())
  }
}

class Decoder {
  readonly #reader: WireReader
  readonly #layout: Layout
  #elementCount = 0

  constructor(reader: WireReader, layout: Layout) {
    this.#reader = reader
    this.#layout = layout
  }

  struct(fields: Fields): Struct {
    const struct: Struct = {}
    for (const name in fields) {
      const field = fields[name] as Field
      const value = isPresent(field, this.#layout) ? this.#field(field) : defaultOf(field)
      if (value === null && !this.#acceptsNull(field)) throw new MalformedError(`${name} is null`)
      struct[name] = value
    }
    if (this.#layout.isFlexible) skipTaggedFields(this.#reader)
    return struct
  }

  #acceptsNull(field: Field): boolean {
    return field.default === null || isNullable(field, this.#layout)
  }

  #field(field: Field): unknown {
    if (!field.array) return this.#value(field)
    const length = this.#length('int32')
    if (length < 0) return null
    this.#elementCount += length
    if (this.#elementCount > ELEMENTS_MAX) {
      throw new MalformedError(`the request has more than ${ELEMENTS_MAX} array elements`)
    }
    return Array.from({ length }, () => {
      const element = this.#value(field)
      if (element === null) throw new MalformedError('an element of an array is null')
      return element
    })
  }

  #value({ type, fields = {} }: Field): unknown {
    const reader = this.#reader
    switch (type) {
      case undefined:
        return this.struct(fields)
      case 'bool':
        return reader.int8() !== 0
      case 'uuid':
        return hex(reader.bytes(16))
      case 'string': {
        const length = this.#length('int16')
        if (length > TEXT_BYTES_MAX) {
          throw new MalformedError(`a string is too long (${length} bytes)`)
        }
        return length < 0 ? null : reader.text(length)
      }
      case 'bytes':
      case 'records': {
        const length = this.#length('int32')
        return length < 0 ? null : reader.bytes(length)
      }
      default:
        return reader[type]()
    }
  }

  /** Reads a length, or -1 for null. Flexible versions store the length plus one as a varint. */
  #length(fixedType: 'int16' | 'int32'): number {
    return this.#layout.isFlexible ? this.#reader.unsignedVarint() - 1 : this.#reader[fixedType]()
  }
}

class Encoder {
  readonly #writer: WireWriter
  readonly #layout: Layout

  constructor(writer: WireWriter, layout: Layout) {
    this.#writer = writer
    this.#layout = layout
  }

  struct(fields: Fields, struct: Struct): void {
    for (const name in fields) {
      const field = fields[name] as Field
      if (!isPresent(field, this.#layout)) continue
      let value = struct[name]
      if (value === undefined) value = defaultOf(field)
      if (value === null && !isNullable(field, this.#layout)) value = emptyOf(field)
      if (value === null) {
        const isString = field.type === 'string' && !field.array
        this.#length(-1, isString ? 'int16' : 'int32')
      } else if (field.array) {
        this.#length((value as unknown[]).length, 'int32')
        for (const element of value as unknown[]) this.#value(field, element)
      } else {
        this.#value(field, value)
      }
    }
    if (this.#layout.isFlexible) this.#writer.unsignedVarint(0)
  }

  #value({ type, fields = {} }: Field, value: unknown): void {
    const writer = this.#writer
    switch (type) {
      case undefined:
        this.struct(fields, value as Struct)
        break
      case 'uuid':
        writer.bytes(decodeHex(value as string))
        break
      case 'bool':
        writer.int8(Number(value))
        break
      case 'string':
        this.#lengthPrefixed(utf8(value as string).subarray(0, TEXT_BYTES_MAX), 'int16')
        break
      case 'bytes':
      case 'records':
        this.#lengthPrefixed(value as Pieces, 'int32')
        break
      default:
        writer[type](value as number)
    }
  }

  #lengthPrefixed(value: Pieces, fixedType: 'int16' | 'int32'): void {
    const pieces = value instanceof Uint8Array ? [value] : value
    this.#length(sizeOf(pieces), fixedType)
    for (const piece of pieces) this.#writer.bytes(piece)
  }

  #length(length: number, fixedType: 'int16' | 'int32'): void {
    if (this.#layout.isFlexible) this.#writer.unsignedVarint(length + 1)
    else this.#writer[fixedType](length)
  }
}

type Pieces = Uint8Array | readonly Uint8Array[]

export function sizeOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0)
}

function isPresent({ from = 0, to = Infinity }: Field, { version }: Layout): boolean {
  return version >= from && version <= to
}

function isNullable({ nullableFrom = Infinity }: Field, { version }: Layout): boolean {
  return version >= nullableFrom
}

function defaultOf(field: Field): unknown {
  return field.default === undefined ? emptyOf(field) : field.default
}

function emptyOf({ type, array }: Field): unknown {
  if (array) return []
  if (type === 'string') return ''
  if (type === 'uuid') return NO_UUID
  if (type === 'bytes' || type === 'records') return NO_BYTES
  return type === 'bool' ? false : 0
}
