/** What the node and the command line share about the admin methods of any service. */
import * as z from 'zod/mini'
import { ownValue } from '../base/own-value.ts'
import { AdminMethodInfo, AdminProgress, type JsonSchema } from '../slice/index.ts'
import { Panel } from '../slice/service/index.ts'
import { endpoint, ProblemBody } from './endpoint.ts'

export const listAdminMethods = endpoint({
  method: 'GET',
  path: '/services/{name}/methods',
  summary: "List a service's admin methods and console panels",
  right: 'read:somewhere',
  response: z.object({ methods: z.array(AdminMethodInfo), panels: z.optional(z.array(Panel)) }),
})

/** Below `/api/v1`. */
export function adminMethodPath(service: string, method: string): string {
  return `/services/${service}/${method}`
}

/** A line of the answer to a client that accepts JSON lines. The last has no `progress`. */
export const AdminEvent = z.union([
  z.strictObject({ progress: AdminProgress }),
  z.strictObject({ problem: ProblemBody }),
  z.strictObject({ result: z.unknown() }),
])

/** The fields of an object's schema. */
export function propertiesOf(schema: JsonSchema): Readonly<Record<string, JsonSchema>> {
  return (schema['properties'] ?? {}) as Record<string, JsonSchema>
}

export function isRequired(schema: JsonSchema, name: string): boolean {
  const { required } = schema
  return Array.isArray(required) && required.includes(name)
}

/**
 * Turns the `name=value` pairs of a query or a command line into input, with the types that its
 * schema has. A repeated name fills a list. Text that does not fit is left for validation to
 * refuse.
 */
export function inputFromText(
  schema: JsonSchema,
  pairs: Iterable<readonly [string, string]>,
): Record<string, unknown> {
  const fields = [...Map.groupBy(pairs, ([name]) => name)].map(([name, given]) => {
    const field = ownValue(propertiesOf(schema), name) ?? {}
    const texts = given.map(([, text]) => text)
    if (field['type'] !== 'array') return [name, valueFromText(field, texts.at(-1) ?? '')]
    return [name, texts.map((text) => valueFromText((field['items'] ?? {}) as JsonSchema, text))]
  })
  return Object.fromEntries(fields)
}

function valueFromText(field: JsonSchema, text: string): unknown {
  const choices = Array.isArray(field['anyOf']) ? (field['anyOf'] as JsonSchema[]) : [field]
  const types = choices.flatMap(({ type }) => type ?? 'string')
  if (types.includes('string')) return text
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
