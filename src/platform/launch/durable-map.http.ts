import type { CallError, CallErrorKind, Condition, DurableMap, Entry } from 'aether/slice'
import type { NodeResponse } from '../../slice/ask-node.http.ts'
import { contextError } from '../../slice/context-error.ts'
import { detailIn, type NodeClient } from './node-client.http.ts'

/** A map of the blueprint, in the cluster. */
export class HttpMap<Value> implements DurableMap<Value> {
  readonly #node: Pick<NodeClient, 'ask'>
  readonly #name: string
  readonly #path: string

  constructor(node: Pick<NodeClient, 'ask'>, name: string) {
    this.#node = node
    this.#name = name
    this.#path = `/api/v1/maps/${encodeURIComponent(name)}`
  }

  async get(key: string): Promise<Entry<Value> | undefined> {
    const answer = await this.#node.ask({ method: 'GET', path: this.#at(key) })
    if (answer.status === 404) return undefined
    if (answer.status !== 200) throw this.#failure(answer)
    return { value: JSON.parse(answer.body), version: versionIn(answer) }
  }

  async set(key: string, value: Value, condition?: Condition): Promise<string | undefined> {
    const body = JSON.stringify(value)
    if (body === undefined) throw contextError('refused-input', 'the value must be JSON')
    const path = this.#at(key)
    const answer = await this.#node.ask({
      method: 'PUT',
      path,
      headers: headersOf(condition),
      body,
    })
    if (answer.status === 412) return undefined
    if (answer.status !== 204) throw this.#failure(answer)
    return versionIn(answer)
  }

  async delete(key: string, condition?: Condition): Promise<boolean> {
    const path = this.#at(key)
    const answer = await this.#node.ask({ method: 'DELETE', path, headers: headersOf(condition) })
    if (answer.status === 412) return false
    if (answer.status !== 204) throw this.#failure(answer)
    return true
  }

  async *list(prefix = ''): AsyncGenerator<Entry<Value> & { readonly key: string }> {
    let after: string | undefined
    do {
      const query = new URLSearchParams({ prefix, ...(after !== undefined && { after }) })
      const answer = await this.#node.ask({ method: 'GET', path: `${this.#path}?${query}` })
      if (answer.status !== 200) throw this.#failure(answer)
      const page = JSON.parse(answer.body)
      yield* page.entries
      after = page.next
    } while (after !== undefined)
  }

  #at(key: string): string {
    if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= KEY_BYTES_MAX) {
      return `${this.#path}/${encodeURIComponent(key)}`
    }
    throw contextError('refused-input', `the key must be a string of 1 to ${KEY_BYTES_MAX} bytes`)
  }

  #failure(answer: NodeResponse): CallError {
    const kind = KINDS[answer.status] ?? 'refused-input'
    return contextError(kind, `map '${this.#name}': ${detailIn(answer)}`)
  }
}

const KEY_BYTES_MAX = 1_024

/** Other statuses mean that the key or the value is not accepted. */
const KINDS: Readonly<Record<number, CallErrorKind>> = {
  401: 'forbidden',
  500: 'failed',
  503: 'overloaded',
  504: 'outcome-unknown',
}

function headersOf(condition: Condition | undefined): Readonly<Record<string, string>> {
  if (condition === undefined) return {}
  if ('ifAbsent' in condition) return { 'If-None-Match': '*' }
  return { 'If-Match': `"${condition.ifVersion}"` }
}

function versionIn({ headers }: NodeResponse): string {
  return headers.etag?.replaceAll('"', '') ?? ''
}
