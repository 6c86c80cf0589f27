import { shellWord } from '../../../base/shell-word.ts'

/** Reads the node's OpenAPI document, and formats its schemas in TypeScript notation. */

export type Schema = {
  readonly $ref?: string
  readonly type?: string | readonly string[]
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly default?: unknown
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: Schema | boolean
}

/** The schemas of a request or response body, keyed by media type. */
export type Content = Readonly<Record<string, { readonly schema?: Schema }>>

export type Parameter = {
  readonly name: string
  readonly in: 'path' | 'query'
  readonly required: boolean
  readonly schema: Schema
}

type DeclaredOperation = {
  readonly operationId: string
  readonly summary: string
  readonly tags: readonly string[]
  readonly 'x-aether-right': readonly string[]
  readonly 'x-aether-audit'?: string
  readonly parameters: readonly Parameter[]
  readonly requestBody?: { readonly content: Content }
  readonly responses: Readonly<
    Record<string, { readonly description: string; readonly content?: Content }>
  >
}

export type OpenApi = {
  readonly info: { readonly version: string }
  readonly paths: Readonly<Record<string, Readonly<Record<string, DeclaredOperation>>>>
}

export type Operation = DeclaredOperation & { readonly method: string; readonly path: string }

export function operationsOf({ paths }: OpenApi): Operation[] {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      path,
    })),
  )
}

/**
 * Formats a schema as a type such as `{ name: string, tags?: string[] }`, one field per line.
 * `visitedRefs` holds the references being expanded, to detect recursion.
 */
export function showSchema(
  schema: Schema,
  document: OpenApi,
  visitedRefs: readonly string[] = [],
): string {
  const { $ref, properties = {}, required = [], additionalProperties: values } = schema
  if ($ref !== undefined) {
    if (visitedRefs.includes($ref)) return 'the same as above'
    return showSchema(resolve($ref, document), document, [...visitedRefs, $ref])
  }
  const show = (part: Schema) => showSchema(part, document, visitedRefs)
  if ('const' in schema) return JSON.stringify(schema.const)
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value)).join(' | ')
  const choices = schema.anyOf ?? schema.oneOf
  if (choices) return choices.map(show).join(' | ')
  if (schema.allOf) return schema.allOf.map(show).join(' & ')
  if (schema.type === 'array') {
    const item = show(schema.items ?? {})
    return isUnion(item) ? `(${item})[]` : `${item}[]`
  }
  if (schema.type !== 'object') return [schema.type ?? 'any'].flat().join(' | ')
  const fields = Object.entries(properties).map(([name, field]) => {
    const defaultSuffix = 'default' in field ? ` = ${JSON.stringify(field.default)}` : ''
    const optionalMark = required.includes(name) ? '' : '?'
    return `${name}${optionalMark}: ${show(field)}${defaultSuffix}`
  })
  if (typeof values === 'object') fields.push(`[name]: ${show(values)}`)
  if (fields.length === 0) return '{}'
  const indented = fields.join('\n').replace(/^/gm, '  ')
  return `{\n${indented}\n}`
}

/** Reports whether a formatted type is a union at its top level, ignoring its indented fields. */
function isUnion(type: string): boolean {
  const topLevel = type.replace(/^ .*$/gm, '')
  return topLevel.includes(' | ')
}

/** Looks up a reference such as `#/components/schemas/Problem`. Returns `{}` if it is dangling. */
function resolve($ref: string, document: OpenApi): Schema {
  const [, ...keys] = $ref.split('/')
  let target: unknown = document
  for (const key of keys) target = (target as Record<string, unknown> | undefined)?.[key]
  return target ?? {}
}

/** Returns a curl command for the operation, with `<name>` placeholders for required values. */
export function curlCommand(
  { method, path, parameters, requestBody }: Operation,
  baseUrl: string,
): string {
  const requiredQuery = parameters.filter((each) => each.in === 'query' && each.required)
  const query = requiredQuery.map(({ name }) => `${name}=<${name}>`).join('&')
  const pathWithPlaceholders = path.replace(/\{(\w+)\}/g, '<$1>')
  const url = baseUrl + pathWithPlaceholders + (query === '' ? '' : `?${query}`)
  const [mediaType] = Object.keys(requestBody?.content ?? {})
  const words = method === 'GET' ? ['curl', url] : ['curl', '-X', method, url]
  const lines = [
    words.map((word) => shellWord(word)).join(' '),
    '-H "Authorization: Bearer $AETHER_TOKEN"',
  ]
  if (mediaType) lines.push(`-H ${shellWord(`Content-Type: ${mediaType}`)} --data-binary @request`)
  return lines.join(' \\\n  ')
}
