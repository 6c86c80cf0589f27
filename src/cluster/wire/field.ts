import type { NodeId } from '../../base/ids.ts'

/**
 * A codec that packs one message field as a msgpack value, and validates it on arrival. `unpack`
 * receives values from other nodes, and throws `MalformedError` unless `pack` could have produced
 * them.
 */
export type Field<T> = {
  pack(value: T): unknown
  unpack(packed: unknown): T
}

/** The codec for each property of T, in wire order. */
export type Fields<T> = { readonly [K in keyof T]-?: Field<T[K]> }

/** The error for an invalid field. The function that decodes the message catches it. */
export class MalformedError extends Error {
  override readonly name = 'MalformedError'
}

/** Creates a field that is packed unchanged, and validated with `isValid`. */
export function plain<T>(description: string, isValid: (packed: unknown) => boolean): Field<T> {
  return {
    pack: (value) => value,
    unpack(packed) {
      if (!isValid(packed)) throw new MalformedError(`no ${description}`)
      return packed as T
    },
  }
}

/** Creates a field for a safe integer of at least `min`. */
export function whole(min: number): Field<number> {
  return plain(
    `whole number from ${min}`,
    (packed) => Number.isSafeInteger(packed) && min <= Number(packed),
  )
}

export const flag: Field<boolean> = plain('boolean', (packed) => typeof packed === 'boolean')

/** Creates a field for a string of `min` to `max` UTF-16 units. */
export function word<T extends string = string>(min: number, max: number): Field<T> {
  return plain(
    `text of ${min} to ${max}`,
    (packed) => typeof packed === 'string' && packed.length >= min && packed.length <= max,
  )
}

/** A node id, which has at most 63 characters. */
export const node: Field<NodeId> = word<NodeId>(1, 63)

/** Creates a field for one of `values`. */
export function choice<T extends string | number>(values: readonly T[]): Field<T> {
  return plain(values.join(' or '), (packed) => values.includes(packed as T))
}

/** Creates a field for a byte array of at most `bytesMax` bytes. */
export function blob(bytesMax: number): Field<Uint8Array> {
  return plain('bytes', (packed) => packed instanceof Uint8Array && packed.length <= bytesMax)
}

/**
 * Creates a field for a list. It needs no length limit, because the payload size is limited and the
 * result is never much larger than the packed bytes.
 */
export function list<T>(field: Field<T>): Field<readonly T[]> {
  return {
    pack: (values) => values.map((value) => field.pack(value)),
    unpack(packed) {
      if (!Array.isArray(packed)) throw new MalformedError('expected a list')
      return packed.map((item) => field.unpack(item))
    },
  }
}

/**
 * Creates an optional field, which packs `none` as null. `field` itself must never pack to null.
 */
export function maybe<T, None extends null | undefined>(
  field: Field<T>,
  none: None,
): Field<T | None> {
  return {
    pack: (value) => (value === none ? null : field.pack(value as T)),
    unpack: (packed) => (packed === null ? none : field.unpack(packed)),
  }
}

/**
 * Creates a field that packs an object as a list of its property values. `isConsistent` validates
 * constraints between the properties.
 */
export function record<T extends object>(
  fields: Fields<T>,
  isConsistent: (value: T) => boolean = () => true,
): Field<T> {
  const parts = Object.entries(fields).map(([key, field]) => ({ key, field }) as Part<T>)
  return {
    pack: (value) => parts.map(({ key, field }) => field.pack(value[key])),
    unpack(packed) {
      if (!Array.isArray(packed) || packed.length !== parts.length) {
        throw new MalformedError(`expected a list of ${parts.length}`)
      }
      const value: Partial<T> = {}
      let index = 0
      for (const { key, field } of parts) {
        value[key] = field.unpack(packed[index])
        index++
      }
      if (!isConsistent(value as T)) throw new MalformedError('inconsistent fields')
      return value as T
    },
  }
}

type Part<T> = { readonly key: keyof T; readonly field: Field<T[keyof T]> }

/** Runs `decode`, and returns undefined if it throws. Any exception means a malformed message. */
export function tryDecode<T>(decode: () => T): T | undefined {
  try {
    return decode()
  } catch {
    return undefined
  }
}
