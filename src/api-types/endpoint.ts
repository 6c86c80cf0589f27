/**
 * The declaration of a route below `/api/v1`. The node serves it, the command line calls it, and
 * the OpenAPI document describes it.
 */
import * as z from 'zod/mini'
import type { AdminMethodInfo, Audit, HttpMethod, Immutable, JsonSchema } from '../slice/index.ts'

export const API_ROOT = '/api/v1'

export type Schema = z.core.$ZodType

/** Who may use a route. */
export type Right =
  | AdminMethodInfo['right']
  /** An administrator, or the token that is bound to the blueprint `{name}`. */
  | 'release'
  /** Any running instance of a slice or service. */
  | 'instance'
  /** An instance of this service. */
  | `service:${string}`
  /** A person, with the token of a sign-in. */
  | 'user'
  | 'authenticated'
  | 'anyone'

/** A body that the handler reads or writes itself. `schema` only documents it. */
export type Payload = { readonly mediaType: string; readonly schema?: JsonSchema | Schema }

export const BYTES = { mediaType: 'application/octet-stream' } as const

/** One JSON document a line. */
export const JSON_LINES = 'application/x-ndjson'

export type Endpoint = {
  /** Below `/api/v1`. `{name}` is one segment, `{key+}` the rest, `{key*}` the rest or nothing. */
  readonly path: string
  readonly summary: string
  /** Any right of a list is enough. */
  readonly right: Right | readonly Right[]
  /** Its values arrive as strings. A `Payload` is left to the handler. */
  readonly query?: Schema | Payload
  readonly body?: Schema | Payload
  readonly bodyBytesMax?: number
  /** Explains a valid request when query or body are not; by default their issues are listed. */
  readonly usage?: string
  /** Of a success: by default 200, or 204 without a `response`. */
  readonly status?: number
  /** Further statuses that are no refusals, with their meanings. */
  readonly otherStatuses?: Readonly<Record<number, string>>
  readonly response?: Schema | Payload
  /** Only for Aether's own processes, and left out of the OpenAPI document. */
  readonly isInternal?: boolean
} & (
  | { readonly method: 'GET'; readonly audit?: Audit | false }
  | { readonly method: HttpMethod; readonly audit: Audit | false }
)

/** Returns the declaration unchanged; only for its type. */
export function endpoint<const E extends Endpoint>(declaration: E): E {
  return declaration
}

export function isPayload(content: Schema | Payload): content is Payload {
  return 'mediaType' in content
}

export function rightsOf({ right }: Endpoint): readonly Right[] {
  return typeof right === 'string' ? [right] : right
}

export function successStatusOf({ status, response }: Endpoint): number {
  return status ?? (response === undefined ? 204 : 200)
}

/** Matches a parameter in a path, with its name and its quantifier as groups. */
export const PATH_PARAMETER = /\{(\w+)([+*]?)\}/g

export function parameterNamesOf(path: string): string[] {
  return [...path.matchAll(PATH_PARAMETER)].map(([, name = '']) => name)
}

type ParameterNames<Path> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? (Name extends `${infer Bare}${'+' | '*'}` ? Bare : Name) | ParameterNames<Rest>
  : never

export type PathParams<Path extends string> = string extends Path
  ? Readonly<Record<string, string>>
  : Readonly<Record<ParameterNames<Path>, string>>

/** A part of a request or response after validation; undefined if it has no schema. */
export type Parsed<E, Part extends string> =
  E extends Record<Part, infer Of extends Schema> ? z.output<Of> : undefined

/** A part of a request or response as its sender has it; undefined if it has no schema. */
export type Sent<E, Part extends string> =
  E extends Record<Part, infer Of extends Schema> ? Immutable<z.input<Of>> : undefined

/** The type of a value that was validated with a schema. */
export type Infer<Of extends Schema> = Immutable<z.output<Of>>

/** A name or token: visible ASCII, so that the command line can print it as it is. */
export const Word = z.string().check(z.regex(/^[\x21-\x7e]+$/))

/** The body of every refusal (RFC 9457). */
export const ProblemBody = z.object({
  type: z.string(),
  status: z.int(),
  title: z.string(),
  detail: z.string(),
  /** The kind tells programs what the status does not. */
  kind: z.optional(z.string()),
  /** The command to run next. */
  next: z.optional(z.string()),
  /** The invalid inputs by name, if `detail` describes only what a valid request looks like. */
  issues: z.optional(z.string()),
  /** All faults of a blueprint. */
  faults: z.optional(z.array(z.object({ line: z.optional(z.int()), detail: z.string() }))),
  requestId: z.optional(z.string()),
})
