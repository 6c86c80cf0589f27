/**
 * Declares routes below `/api/v1`. The node's handlers, the command line client and the OpenAPI
 * document all use the same declarations.
 */
import * as z from 'zod/mini'
import type { AdminMethodInfo, Audit, HttpMethod, Immutable, JsonSchema } from '../slice/index.ts'

export const API_ROOT = '/api/v1'

export type Schema = z.core.$ZodType

/** The permission that a route requires. */
export type Right =
  | AdminMethodInfo['right']
  /** As `read`, but anonymous downloads do not give it. */
  | 'monitor'
  /** An administrator, or the token that is bound to the blueprint `{name}`. */
  | 'release'
  /** As `release`, or a grant to view `{name}`. Without `{name}`: an administrator or any viewer. */
  | 'view'
  /** Any running instance of a slice or service. */
  | 'instance'
  /** A signed-in user. */
  | 'user'
  | 'authenticated'
  | 'anyone'

/** A body that the handler reads or writes itself. `schema` only documents it. */
export type Payload = { readonly mediaType: string; readonly schema?: JsonSchema | Schema }

export const BYTES = { mediaType: 'application/octet-stream' } as const

export type Endpoint = {
  /**
   * Path relative to `/api/v1`. `{name}` matches one segment, `{key+}` the non-empty rest of the
   * path, and `{key*}` the possibly empty rest.
   */
  readonly path: string
  readonly summary: string
  /** The required permission. With a list, any one of the permissions is sufficient. */
  readonly right: Right | readonly Right[]
  /** Schema of the query, whose values arrive as strings. The handler parses a `Payload` itself. */
  readonly query?: Schema | Payload
  readonly body?: Schema | Payload
  readonly bodyBytesMax?: number
  /** Error message for an invalid query or body. By default, the validation issues are listed. */
  readonly usage?: string
  /** Status of a successful response. The default is 200, or 204 if there is no `response`. */
  readonly status?: number
  /** Additional non-error statuses, with their meanings. */
  readonly otherStatuses?: Readonly<Record<number, string>>
  readonly response?: Schema | Payload
  /** Whether only Aether's own processes use the route. If so, the OpenAPI document omits it. */
  readonly isInternal?: boolean
} & (
  | { readonly method: 'GET'; readonly audit?: Audit | false }
  | { readonly method: HttpMethod; readonly audit: Audit | false }
)

/**
 * Returns the declaration unchanged. It exists to check the declaration and infer its exact type.
 */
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

/** Matches a path parameter, and captures its name and its quantifier. */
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

/** The type of a request or response part after validation, or undefined if it has no schema. */
export type Parsed<E, Part extends string> =
  E extends Record<Part, infer Of extends Schema> ? z.output<Of> : undefined

/** The type of a request or response part before validation, or undefined if it has no schema. */
export type Sent<E, Part extends string> =
  E extends Record<Part, infer Of extends Schema> ? Immutable<z.input<Of>> : undefined

/** The type of a value that was validated with a schema. */
export type Infer<Of extends Schema> = Immutable<z.output<Of>>

/** A name or token. It is limited to visible ASCII, so the command line can print it unescaped. */
export const Word = z.string().check(z.regex(/^[\x21-\x7e]+$/))

/** A preview returns a `plan`. An action that is sent with it fails if the plan is outdated. */
export const WithPlan = { plan: z.optional(z.string()) }

/** The body of every error response (RFC 9457). */
export const ProblemBody = z.object({
  type: z.string(),
  status: z.int(),
  title: z.string(),
  detail: z.string(),
  /** A machine-readable error kind that is more specific than the status. */
  kind: z.optional(z.string()),
  /** The command to run next. */
  next: z.optional(z.string()),
  /** The invalid inputs by name, if `detail` describes only what a valid request looks like. */
  issues: z.optional(z.string()),
  /**
   * Each invalid input, with its part of the error message as `text`. It is identified by its path
   * as `name`, or else by its `value`.
   */
  inputs: z.optional(
    z.array(z.object({ name: z.string(), value: z.optional(z.string()), text: z.string() })),
  ),
  /** The missing permission, if the kind is `forbidden`. */
  needed: z.optional(
    z.object({
      action: z.string(),
      repository: z.optional(z.string()),
      groupId: z.optional(z.string()),
    }),
  ),
  /** All errors found in a blueprint. */
  faults: z.optional(
    z.array(
      z.object({ line: z.optional(z.int()), detail: z.string(), kind: z.optional(z.string()) }),
    ),
  ),
  requestId: z.optional(z.string()),
})
