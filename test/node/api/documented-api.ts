import { expect } from 'vitest'
import * as z from 'zod'

type Options = { readonly body?: unknown; readonly token?: string; readonly status?: number }

/** A client that holds each request and answer against the node's OpenAPI document. */
export class DocumentedApi {
  readonly document
  readonly #url: string
  readonly #token: string

  static async open(url: string, token: string): Promise<DocumentedApi> {
    const headers = { authorization: `Bearer ${token}` }
    const answer = await fetch(`${url}/api/v1/openapi.json`, { headers })
    return new DocumentedApi(url, token, await answer.json())
  }

  private constructor(url: string, token: string, document) {
    this.#url = url
    this.#token = token
    this.document = document
  }

  get operations() {
    return Object.entries(this.document.paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => {
        return { ...operation, method: method.toUpperCase(), path: path.slice('/api/v1'.length) }
      }),
    )
  }

  /** `line` is like `GET /tokens`. Expects a success unless `status` is given; resolves with the body. */
  async send(line: string, { body, token = this.#token, status }: Options = {}) {
    const [method, target] = line.split(' ')
    const operation = this.#operationOf(method, target.replace(/\?.*/, ''))
    const isJson = typeof body === 'object'
    const answer = await fetch(`${this.#url}/api/v1${target}`, {
      method,
      headers: { authorization: `Bearer ${token}` },
      body: isJson ? JSON.stringify(body) : body,
    })
    const text = await answer.text()
    expect(status === undefined ? answer.ok : answer.status, `${line}: ${text}`).toBe(
      status ?? true,
    )
    if (isJson && answer.ok)
      this.#check(line, operation.requestBody.content['application/json'], body)
    const documented = operation.responses[answer.ok ? answer.status : 'default']
    expect(documented, `${line}: the status ${answer.status}`).toBeDefined()
    if (answer.status === 204) return undefined
    const type = answer.headers.get('content-type')
    expect(Object.keys(documented.content), line).toContain(type)
    if (!/[/+]json$/.test(type)) return text
    return this.#check(line, documented.content[type], JSON.parse(text))
  }

  /** A literal path wins over one with parameters, and the last parameter may have slashes. */
  #operationOf(method: string, path: string) {
    const matching = (last: string) =>
      this.operations.find((it) => {
        const pattern = it.path.replace(/\{\w+\}$/, last).replace(/\{\w+\}/g, '[^/]+')
        return it.method === method && new RegExp(`^${pattern}$`).test(path)
      })
    const found = matching('(?!)') ?? matching('[^/]+') ?? matching('.+')
    expect(found, `${method} ${path} in the document`).toBeDefined()
    return found
  }

  #check(line: string, { schema }, value: unknown) {
    if (schema === undefined) return value
    const named = this.document.components.schemas[schema.$ref.split('/').at(-1)]
    const { error } = z.fromJSONSchema(closed(named)).safeParse(value)
    expect(error && z.prettifyError(error), `${line}: ${JSON.stringify(value)}`).toBeUndefined()
    return value
  }
}

/** The schema without room for fields that it does not describe, unless it asks for them. */
function closed(schema: object) {
  return JSON.parse(JSON.stringify(schema), (_, value) =>
    value?.type === 'object' && value.properties
      ? { additionalProperties: false, ...value }
      : value,
  )
}
