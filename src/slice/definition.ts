import { err } from '../base/result.ts'
import type { AdminMethod } from './admin-method.ts'
import type { InlineContext } from './context.ts'

/**
 * The part of the Standard Schema interface (standardschema.dev, version 1) that the platform
 * calls, so that a slice may describe its methods with the validation library of its choice.
 */
export type Schema<T> = {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>
  }
}

export type SchemaResult<T> =
  | { readonly value: T; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

export type SchemaIssue = {
  readonly message: string
  /** The path of the faulty value, from the outermost table inwards. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** The settings of a slice in `aether.toml`; each can also be a variable `AETHER_<NAME>`. */
export type SliceSettings<T = unknown> = {
  /** The slice's own top-level keys, in snake_case. */
  readonly names: readonly string[]
  /** Checks the table of given settings as written; its output becomes the configuration. */
  readonly schema: Schema<T>
}

/** A method that other slices call by name. */
export type Method<Out = unknown> = {
  /**
   * Checks what arrives, since types are gone at run time, and runs the method. Rejects on input
   * that does not fit.
   */
  invoke(input: unknown): Promise<Out>
}

/** The methods of a slice that fulfil a contract, which is an object of functions. */
export type MethodsFor<Contract> = Slice['methods'] & {
  readonly [Name in keyof Contract]: Contract[Name] extends (input: never) => Promise<infer Out>
    ? Method<Out>
    : never
}

/**
 * The caller's side of a contract whose functions resolve with results. A rejection, such as that
 * of a slice that is not active, becomes the refusal `unavailable`.
 */
export function methodClient<Contract extends object>(
  call: (method: string, input: unknown) => Promise<unknown>,
): Contract {
  const unavailable = ({ message }: Error) => err({ kind: 'unavailable', detail: message })
  return new Proxy({} as Contract, {
    get:
      (_, name) =>
      (input = {}) =>
        call(String(name), input).catch(unavailable),
  })
}

/** What the module named by `Slice-Main` exports as `slice`. */
export type Slice = {
  /** Checked before the node listens; wrong settings end its start. */
  readonly settings?: SliceSettings | undefined
  readonly methods: Readonly<Record<string, Method>>
  /** What operators can call, through the management API. */
  readonly admin?: readonly AdminMethod[] | undefined
  /**
   * Resolves when the slice can serve; until then nothing reaches it. Rejecting puts it into
   * FAILED.
   */
  start(context: InlineContext): Promise<void>
  /** Resolves when the slice has stopped completely. */
  stop(): Promise<void>
}

/** Returns the slice unchanged; only for its type. */
export function defineSlice(slice: Slice): Slice {
  return slice
}

/** A method whose input `schema` describes. */
export function defineMethod<In, Out>(
  schema: Schema<In>,
  call: (input: In) => Promise<Out>,
): Method<Out> {
  return {
    async invoke(input) {
      const checked = await schema['~standard'].validate(input)
      if (checked.issues === undefined) return call(checked.value)
      throw new TypeError(checked.issues.map((issue) => issue.message).join('; '))
    },
  }
}
