/**
 * Admin methods: what a service offers to operators. The node serves each below
 * `/api/v1/services/<service>/`, checks the caller's right, and writes the audit entry.
 */

import * as z from 'zod/mini'
import { err, type Result } from '../base/result.ts'
import type { AuditEvent } from './audit.ts'
import type { Principal } from './principal.ts'
import type { Problem } from './problem.ts'

const JsonSchema = z.record(z.string(), z.unknown())
export type JsonSchema = z.output<typeof JsonSchema>

export const HttpMethod = z.enum(['GET', 'POST', 'PUT', 'PATCH', 'DELETE'])
export type HttpMethod = z.output<typeof HttpMethod>

/**
 * The audit entry of a successful change. `subject` is a template such as `token {name}`, filled
 * from the input. Without one the handler writes the entry itself, by calling `audit`.
 */
const Audit = z.strictObject({ action: z.string(), subject: z.optional(z.string()) })
export type Audit = z.output<typeof Audit>

/** A further route to a method. Path parameters, query and JSON body together are its input. */
const AdminAlias = z.strictObject({
  method: HttpMethod,
  /** Below `/api/v1`, such as `/repositories/{name}`. */
  path: z.string().check(z.regex(/^(?!\/services\b)\/[a-z-]+(?:\/(?:[a-z-]+|\{\w+\+?\}))*$/)),
  status: z.optional(z.literal([200, 201, 202])),
  /** The field of the input that gets the whole body. */
  bodyField: z.optional(z.string()),
})
export type AdminAlias = z.output<typeof AdminAlias>

/** An action on everything, or on something: then the handler checks the caller's target. */
const AdminRight = z.enum([
  'read',
  'deploy',
  'delete',
  'administer',
  'read:somewhere',
  'deploy:somewhere',
  'delete:somewhere',
])

/** An admin method as JSON: in a service's descriptor, and in the answers of the API. */
export const AdminMethodInfo = z.object({
  // `methods` is the route that lists them.
  name: z.string().check(z.regex(/^(?!methods$)[a-z][a-zA-Z0-9-]{0,62}$/)),
  description: z.string(),
  right: AdminRight,
  audit: z.optional(Audit),
  /** The method changes nothing, and so takes GET as well as POST. */
  readOnly: z.optional(z.boolean()),
  /** The method's request or response is a stream of bytes. Only for a service inside the node. */
  streams: z.optional(z.enum(['request', 'response'])),
  /** Explains valid input when it is not; by default its issues are listed. */
  usage: z.optional(z.string()),
  input: JsonSchema,
  output: JsonSchema,
  aliases: z.optional(z.readonly(z.array(AdminAlias))),
})
export type AdminMethodInfo = z.output<typeof AdminMethodInfo>

/** The declaration of an admin method, which the service and its clients share. */
export type AdminSpec<
  Input extends z.ZodMiniType = z.ZodMiniType,
  Output extends z.ZodMiniType = z.ZodMiniType,
> = Omit<AdminMethodInfo, 'input' | 'output'> & { readonly input: Input; readonly output: Output }

/** How far a long call has come. */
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
  /** Cheap, and may be called for every item: the node sends only the latest event. */
  readonly progress: (event: AdminProgress) => void
  readonly audit: WriteAudit
  /** The client's address, for a service inside the node. */
  readonly from?: string
  /** For a method that streams its request. The client sends the bytes once this is called. */
  readonly body?: () => AsyncIterable<Uint8Array>
}

/** The result of a method that streams its response. */
export type Download = { readonly sizeBytes: number; readonly bytes: AsyncIterable<Uint8Array> }

/** Writes an audit entry, by default with the declared action and the caller as its author. */
export type WriteAudit = (
  subject: string,
  more?: Partial<Pick<AuditEvent, 'action' | 'by' | 'detail' | 'artifact'>>,
) => Promise<void>

/** The node chooses the HTTP status by `kind`, unless the refusal is a whole problem. */
export type AdminRefusal =
  | { readonly kind: string; readonly detail: string; readonly next?: string }
  | Problem

export type AdminMethod = {
  describe(): AdminMethodInfo
  /** Validates the input and runs the method. */
  invoke(input: unknown, call: AdminCall): Promise<Result<unknown, AdminRefusal>>
}

/** A value of a schema that the receiver only reads. */
export type Immutable<T> = T extends string | number | boolean | Uint8Array
  ? T
  : T extends object
    ? { readonly [Key in keyof T]: Immutable<T[Key]> }
    : T

/** Returns the declaration unchanged; only for its type. */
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
      const parsed = spec.input.safeParse(input)
      if (parsed.success) return handler(parsed.data, call)
      return err({ kind: 'invalid', detail: spec.usage ?? describeIssues(parsed.error) })
    },
  }
}

/** Objects stay open unless they are strict, so that later versions may add fields. */
export function jsonSchemaOf(schema: z.core.$ZodType): JsonSchema {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
  return json
}

/** A list of thousands of wrong items would make a huge message. */
const ISSUES_MAX = 5

/** What is wrong with a value, for a person: `name: Invalid input: expected string.` */
export function describeIssues({ issues }: z.core.$ZodError): string {
  const texts = issues
    .slice(0, ISSUES_MAX)
    .map(({ path, message }) => (path.length === 0 ? message : `${path.join('.')}: ${message}`))
  return `${texts.join('; ')}.`
}
