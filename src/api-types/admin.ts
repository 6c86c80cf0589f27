/** Types and functions for service admin methods, shared by the node and the command line. */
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

/** Returns the path of an admin method, relative to `/api/v1`. */
export function adminMethodPath(service: string, method: string): string {
  return `/services/${service}/${method}`
}

/** One line of a JSON lines response: progress events, followed by a problem or a result. */
export const AdminEvent = z.union([
  z.strictObject({ progress: AdminProgress }),
  z.strictObject({ problem: ProblemBody }),
  z.strictObject({ result: z.unknown() }),
])

/** Returns the properties of an object schema. */
export function propertiesOf(schema: JsonSchema): Readonly<Record<string, JsonSchema>> {
  return (schema['properties'] ?? {}) as Record<string, JsonSchema>
}

export function isRequired(schema: JsonSchema, name: string): boolean {
  const { required } = schema
  return Array.isArray(required) && required.includes(name)
}

/**
 * Converts the `name=value` pairs of a query or command line into input with the schema's types. A
 * repeated name fills a list. Text that cannot be converted is kept, so that validation rejects it.
 */
export function inputFromText(
  schema: JsonSchema,
  pairs: Iterable<readonly [string, string]>,
): Record<string, unknown> {
  const fields = [...Map.groupBy(pairs, ([name]) => name)].map(([name, namedPairs]) => {
    const field = ownValue(propertiesOf(schema), name) ?? {}
    const texts = namedPairs.map(([, text]) => text)
    if (field['type'] !== 'array') return [name, valueFromText(field, texts.at(-1) ?? '')]
    const itemSchema = (field['items'] ?? {}) as JsonSchema
    return [name, texts.map((text) => valueFromText(itemSchema, text))]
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
