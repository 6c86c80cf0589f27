// Import by name: using the namespace `z.core` as a value would bundle all of zod's translations.
import { $ZodType } from 'zod/v4/core'
import { isRequired, propertiesOf } from '../../api-types/admin.ts'
import {
  API_ROOT,
  type Endpoint,
  isPayload,
  PATH_PARAMETER,
  type Payload,
  ProblemBody,
  parameterNamesOf,
  rightsOf,
  type Schema,
  successStatusOf,
} from '../../api-types/endpoint.ts'
import { type JsonSchema, jsonSchemaOf } from '../../slice/index.ts'

type Content = Schema | Payload

/** Component schemas of the document, by name. */
type Components = Record<string, JsonSchema>

/** Returns the OpenAPI 3.1 document. If endpoints share a method and path, the first one wins. */
export function openApiDocument(endpoints: readonly Endpoint[], version: string) {
  const schemas: Components = { Problem: jsonSchemaOf(ProblemBody) }
  const paths: Record<string, Record<string, object>> = {}
  for (const endpoint of endpoints.filter(({ isInternal }) => !isInternal)) {
    const path = API_ROOT + endpoint.path.replace(PATH_PARAMETER, '{$1}')
    paths[path] ??= {}
    paths[path][endpoint.method.toLowerCase()] ??= describeOperation(endpoint, schemas)
  }
  return {
    openapi: '3.1.0',
    info: { title: 'Aether management API', version, description: DESCRIPTION },
    // The URL is relative to this document, so that it works behind a proxy with a path prefix.
    servers: [{ url: '../..' }],
    security: [{ bearer: [] }, { basic: [] }],
    paths,
    components: {
      schemas,
      securitySchemes: {
        bearer: { type: 'http', scheme: 'bearer' },
        basic: {
          type: 'http',
          scheme: 'basic',
          description: 'Send the token as the Basic authentication password.',
        },
      },
    },
  }
}

const DESCRIPTION =
  'An operation requires one of the permissions in `x-aether-right`. ' +
  '`x-aether-audit` is the action name that the audit log records for the operation.'

const REFUSAL = {
  description: 'A refusal',
  content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
}

function describeOperation(endpoint: Endpoint, schemas: Components): object {
  const { path, summary, audit, body, response, otherStatuses = {} } = endpoint
  const operationId = operationIdOf(endpoint)
  const [, resourceName] = path.split(/[/.]/)
  const content = response && registerContent(response, `${operationId}Response`, schemas)
  const statuses = Object.entries({ [successStatusOf(endpoint)]: 'Success', ...otherStatuses })
  const responses = statuses.map(([status, description]) => {
    const hasContent = status.startsWith('2') && status !== '204'
    return [status, { description, content: hasContent ? content : undefined }]
  })
  return {
    operationId,
    summary,
    tags: [resourceName],
    'x-aether-right': rightsOf(endpoint),
    'x-aether-audit': audit ? audit.action : undefined,
    parameters: parametersOf(endpoint),
    requestBody: body && { content: registerContent(body, `${operationId}Request`, schemas) },
    responses: { ...Object.fromEntries(responses), default: REFUSAL },
  }
}

/** Derives the operation id. For example, `DELETE /tokens/{name}` becomes `deleteTokensByName`. */
function operationIdOf({ method, path }: Endpoint): string {
  const words = path.replaceAll('{', 'by/').match(/[a-z0-9]+/gi) ?? []
  const capitalized = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1))
  return method.toLowerCase() + capitalized.join('')
}

function parametersOf({ path, query }: Endpoint): object[] {
  const inPath = parameterNamesOf(path).map((name) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } }
  })
  const fields = (query && schemaOf(query)) ?? {}
  const inQuery = Object.entries(propertiesOf(fields)).map(([name, schema]) => {
    return { name, in: 'query', required: isRequired(fields, name), schema }
  })
  return [...inPath, ...inQuery]
}

/** Adds the schema to the components as `name`, and returns a content object that refers to it. */
function registerContent(content: Content, name: string, schemas: Components): object {
  const mediaType = isPayload(content) ? content.mediaType : 'application/json'
  const schema = schemaOf(content)
  if (schema === undefined) return { [mediaType]: {} }
  const $ref = `#/components/schemas/${name}`
  // Rewrite the schema's internal references, which now resolve against the whole document.
  schemas[name] = JSON.parse(JSON.stringify(schema), (key, value) =>
    key === '$ref' && typeof value === 'string' ? value.replace(/^#/, $ref) : value,
  )
  return { [mediaType]: { schema: { $ref } } }
}

function schemaOf(content: Content): JsonSchema | undefined {
  const schema = isPayload(content) ? content.schema : content
  return schema instanceof $ZodType ? jsonSchemaOf(schema) : schema
}
