/** The types of Kafka's requests and responses, derived from their definitions. */
import { DEFINITIONS } from './definitions.ts'

export type ApiName = keyof typeof DEFINITIONS

/** A decoded request. Fields missing from its version have defaults. A UUID is 32 hex digits. */
export type Request<Name extends ApiName> = Decoded<(typeof DEFINITIONS)[Name]['request']>

/**
 * A response to encode. Omitted fields get defaults, and fields missing from the version are
 * ignored.
 */
export type Response<Name extends ApiName> = Encodable<(typeof DEFINITIONS)[Name]['response']>

export type Definition = {
  readonly key: number
  readonly min: number
  readonly max: number
  /**
   * First flexible version, in which lengths are varints and each structure ends with tagged
   * fields.
   */
  readonly flexibleFrom?: number
  readonly request: Fields
  readonly response: Fields
}

/** The fields of a structure, in wire order. */
export type Fields = Readonly<Record<string, Field>>

/** A field definition. Primitives have a `type`, and structures have `fields`. */
export type Field = {
  readonly type?: keyof Primitives
  readonly fields?: Fields
  readonly array?: true
  /** The first and the last version that have the field. */
  readonly from?: number
  readonly to?: number
  readonly nullableFrom?: number
  readonly default?: number | boolean | null
}

const NAMES = new Map<number, ApiName>(
  Object.entries(DEFINITIONS).map(([name, { key }]) => [key, name as ApiName]),
)

/** Returns the request name for an API key, or undefined if the request is unsupported. */
export function apiNameOf(key: number): ApiName | undefined {
  return NAMES.get(key)
}

export function definitionOf(name: ApiName): Definition {
  return DEFINITIONS[name]
}

type Primitives = {
  bool: boolean
  int8: number
  int16: number
  int32: number
  int64: number
  string: string
  uuid: string
  bytes: Uint8Array
  records: Uint8Array
}

type Decoded<Struct> = {
  readonly [Key in keyof Struct]: FieldType<
    Struct[Key],
    Struct[Key] extends { fields: infer Inner } ? Decoded<Inner> : PrimitiveOf<Struct[Key]>
  >
}

type Encodable<Struct> = {
  readonly [Key in keyof Struct]?: FieldType<
    Struct[Key],
    Struct[Key] extends { fields: infer Inner }
      ? Encodable<Inner>
      : Struct[Key] extends { type: 'records' }
        ? readonly Uint8Array[]
        : PrimitiveOf<Struct[Key]>
  >
}

type PrimitiveOf<FieldDefinition> = FieldDefinition extends {
  type: infer Type extends keyof Primitives
}
  ? Primitives[Type]
  : never

/** A field's type: `Value` or an array of it, and also null if the field is nullable. */
type FieldType<FieldDefinition, Value> =
  | (FieldDefinition extends { array: true } ? readonly Value[] : Value)
  | (FieldDefinition extends { nullableFrom: number } ? null : never)
