/**
 * Admin methods are the operations that a service offers to operators. The node serves each method
 * under `/api/v1/services/<service>/`, checks the caller's permission, and writes the audit entry.
 */

import * as z from 'zod/mini'
import { err, type Result } from '../base/result.ts'
import type { AuditEvent } from './audit.ts'
import type { Principal } from './principal.ts'
import type { InvalidInput, Problem } from './problem.ts'

const JsonSchema = z.record(z.string(), z.unknown())
export type JsonSchema = z.output<typeof JsonSchema>

export const HttpMethod = z.enum(['GET', 'POST', 'PUT', 'PATCH', 'DELETE'])
export type HttpMethod = z.output<typeof HttpMethod>

/**
 * The audit entry for a successful change. `subject` is a template such as `token {name}`, filled
 * in from the input. Without a subject, the handler writes the entry by calling `audit`.
 */
const Audit = z.strictObject({ action: z.string(), subject: z.optional(z.string()) })
export type Audit = z.output<typeof Audit>

/** An additional route to a method. The input merges path parameters, query and JSON body. */
const AdminAlias = z.strictObject({
  method: HttpMethod,
  /** The path under `/api/v1`, such as `/repositories/{name}`. */
  path: z.string().check(z.regex(/^(?!\/services\b)\/[a-z-]+(?:\/(?:[a-z-]+|\{\w+\+?\}))*$/)),
  status: z.optional(z.literal([200, 201, 202])),
  /** The input field that receives the whole body. */
  bodyField: z.optional(z.string()),
})
export type AdminAlias = z.output<typeof AdminAlias>

/**
 * The permission that a method requires. A plain action must be allowed on everything. With
 * `:somewhere` any target is enough, and the handler checks the actual target.
 */
const AdminRight = z.enum([
  'read',
  'deploy',
  'delete',
  'administer',
  'read:somewhere',
  'deploy:somewhere',
  'delete:somewhere',
])

/** The JSON description of an admin method, used in service descriptors and API responses. */
export const AdminMethodInfo = z.object({
  // The name `methods` is reserved for the route that lists the methods.
  name: z.string().check(z.regex(/^(?!methods$)[a-z][a-zA-Z0-9-]{0,62}$/)),
  description: z.string(),
  right: AdminRight,
  audit: z.optional(Audit),
  /** The method changes nothing, so it accepts GET as well as POST. */
  readOnly: z.optional(z.boolean()),
  /** Which side of the call is a byte stream. Only a service inside the node can stream. */
  streams: z.optional(z.enum(['request', 'response'])),
  /** The error message for invalid input. By default, the validation issues are listed. */
  usage: z.optional(z.string()),
  input: JsonSchema,
  output: JsonSchema,
  aliases: z.optional(z.readonly(z.array(AdminAlias))),
})
export type AdminMethodInfo = z.output<typeof AdminMethodInfo>

/** The declaration of an admin method, shared by the service and its clients. */
export type AdminSpec<
  Input extends z.ZodMiniType = z.ZodMiniType,
  Output extends z.ZodMiniType = z.ZodMiniType,
> = Omit<AdminMethodInfo, 'input' | 'output'> & { readonly input: Input; readonly output: Output }

/** The progress of a long-running call. */
export const AdminProgress = z.object({
  message: z.string(),
  done: z.optional(z.number()),
  total: z.optional(z.number()),
})
export type AdminProgress = z.output<typeof AdminProgress>

/** One call of an admin method. */
export type AdminCall = {
  readonly principal: Principal
  /** Aborted when the client disconnects or the node stops. */
  readonly signal: AbortSignal
  /** Reports progress. It is cheap enough to call per item: only the latest event is sent. */
  readonly progress: (event: AdminProgress) => void
  readonly audit: WriteAudit
  /** The client's address. Only set for a service inside the node. */
  readonly from?: string
  /** Opens the body of a streamed request. The client starts sending when this is called. */
  readonly body?: () => AsyncIterable<Uint8Array>
}

/** The result of a method that streams its response. */
export type Download = { readonly sizeBytes: number; readonly bytes: AsyncIterable<Uint8Array> }

/** Writes an audit entry, by default with the declared action and the caller as its author. */
export type WriteAudit = (
  subject: string,
  overrides?: Partial<Pick<AuditEvent, 'action' | 'by' | 'detail' | 'artifact'>>,
) => Promise<void>

/** The error of an admin method. Unless it is a `Problem`, `kind` determines the HTTP status. */
export type AdminRefusal =
  | {
      readonly kind: string
      readonly detail: string
      readonly next?: string
      readonly inputs?: readonly InvalidInput[]
    }
  | Problem

export type AdminMethod = {
  describe(): AdminMethodInfo
  /** Validates the input and runs the method. */
  invoke(input: unknown, call: AdminCall): Promise<Result<unknown, AdminRefusal>>
}

/** A deeply read-only version of `T`. */
export type Immutable<T> = T extends string | number | boolean | Uint8Array
  ? T
  : T extends object
    ? { readonly [Key in keyof T]: Immutable<T[Key]> }
    : T

/** Returns the declaration unchanged. It exists for type inference. */
export function adminSpec<
  Input extends z.ZodMiniType,
  Output extends z.ZodMiniType,
  const Name extends string,
>(
  spec: AdminSpec<Input, Output> & { readonly name: Name },
): AdminSpec<Input, Output> & { readonly name: Name } {
  return spec
}

export function defineAdminMethod<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  spec: AdminSpec<Input, Output>,
  handler: (
    input: z.output<Input>,
    call: AdminCall,
  ) => Promise<Result<Immutable<z.input<Output>> | Download, AdminRefusal>>,
): AdminMethod {
  return {
    describe: () => ({
      ...spec,
      input: jsonSchemaOf(spec.input),
      output: jsonSchemaOf(spec.output),
    }),
    async invoke(input, call) {
      const parsed = spec.input.safeParse(input, { error: describeLimit })
      if (parsed.success) return handler(parsed.data, call)
      if (spec.usage !== undefined) return err({ kind: 'invalid', detail: spec.usage })
      const inputs = invalidInputsOf(parsed.error)
      return err({ kind: 'invalid', detail: describeIssues(parsed.error), inputs })
    },
  }
}

/**
 * Converts a schema to JSON Schema. Objects allow additional properties unless they are strict, so
 * that later versions can add fields.
 */
export function jsonSchemaOf(schema: z.core.$ZodType): JsonSchema {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return json
}

/**
 * Maximum issues in one message. A list with thousands of invalid items would make the message
 * huge.
 */
const ISSUES_MAX = 5

/** Formats validation issues for a person, such as `name: Invalid input: expected string.` */
export function describeIssues(error: z.core.$ZodError): string {
  const texts = invalidInputsOf(error).map(({ text }) => text)
  return `${texts.join('; ')}.`
}

/** Describes an exceeded limit in plain words, for schemas without a message of their own. */
export function describeLimit(issue: z.core.$ZodRawIssue): string | undefined {
  if (issue.code !== 'too_big' && issue.code !== 'too_small') return undefined
  if (issue.inclusive === false || issue.exact) return undefined
  const limit = issue.code === 'too_big' ? `at most ${issue.maximum}` : `at least ${issue.minimum}`
  if (issue.origin === 'string') return `must have a length of ${limit}`
  return issue.origin === 'array' ? `must list ${limit}` : `must be ${limit}`
}

/** Lists the issues of `describeIssues` by input, so that a form can show each at its field. */
export function invalidInputsOf({ issues }: z.core.$ZodError): InvalidInput[] {
  return issues.slice(0, ISSUES_MAX).map(({ path, message }) => {
    const name = path.join('.')
    return { name, text: name === '' ? message : `${name}: ${message}` }
  })
}
