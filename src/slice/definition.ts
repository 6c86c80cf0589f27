import { err } from '../base/result.ts'
import type { AdminMethod } from './admin-method.ts'
import type { InlineContext } from './context.ts'

/**
 * The subset of the Standard Schema interface (standardschema.dev, version 1) that the platform
 * uses. It lets a slice describe its methods with any validation library.
 */
export type Schema<T> = {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<T> | Promise<SchemaResult<T>>
  }
}

export type SchemaResult<T> =
  { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] }

export type SchemaIssue = {
  readonly message: string
  /** `message` without the invalid value that it quotes, for values that may be secret. */
  readonly withoutValue?: string | undefined
  /** Set by `readSettings` for the issues that callers treat specially. */
  readonly kind?: 'missing' | 'unknown-key' | undefined
  /** The path of the invalid value, starting at the outermost table. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** A slice's settings in `aether.toml`. Each can also be set as the variable `AETHER_<NAME>`. */
export type SliceSettings<T = unknown> = {
  /** The slice's own top-level keys, in snake_case. */
  readonly names: readonly string[]
  /** Validates the raw settings table. Its output becomes the slice's configuration. */
  readonly schema: Schema<T>
}

/** A method that other slices call by name. */
export type Method<Out = unknown> = {
  /** Validates the input and runs the method. Rejects if the input is invalid. */
  invoke(input: unknown): Promise<Out>
}

/** The methods of a slice that implements `Contract`, an object type of functions. */
export type MethodsFor<Contract> = Slice['methods'] & {
  readonly [Name in keyof Contract]: Contract[Name] extends (input: never) => Promise<infer Out>
    ? Method<Out>
    : never
}

/**
 * Returns a client for a contract whose functions resolve with a `Result`. A rejection, for example
 * from an inactive slice, becomes the error `unavailable`.
 */
export function methodClient<Contract extends object>(
  call: (method: string, input: unknown) => Promise<unknown>,
): Contract {
  const unavailable = ({ message }: Error) => err({ kind: 'unavailable', detail: message })
  return new Proxy({} as Contract, {
    get(_, name) {
      return (input = {}) => call(String(name), input).catch(unavailable)
    },
  })
}

/** The `slice` export of the module that `Slice-Main` names. */
export type Slice = {
  /** Validated before the node listens. Invalid settings abort the node's start. */
  readonly settings?: SliceSettings | undefined
  readonly methods: Readonly<Record<string, Method>>
  /** The methods that operators can call through the management API. */
  readonly admin?: readonly AdminMethod[] | undefined
  /**
   * Starts the slice, which receives no calls until this resolves. A rejection moves it to the
   * state FAILED.
   */
  start(context: InlineContext): Promise<void>
  /** Resolves when the slice has stopped completely. */
  stop(): Promise<void>
}

/** Returns the slice unchanged. It exists for type checking. */
export function defineSlice(slice: Slice): Slice {
  return slice
}

/** Defines a method whose input is validated by `schema`. */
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
