import type { CallError, CallErrorKind, Condition, DurableMap, Entry } from 'aether/slice'
import type { NodeRequest, NodeResponse } from '../../slice/ask-node.http.ts'
import { currentCall } from '../../slice/calls/callee.driver.ts'
import { contextError } from '../../slice/context-error.ts'
import { KeyOrder } from './key-order.ts'
import { type NodeClient, parseErrorDetail } from './node-client.http.ts'

/** Client for one of the blueprint's durable maps, using the node's HTTP API. */
export class HttpMap<Value> implements DurableMap<Value> {
  readonly #node: Pick<NodeClient, 'ask'>
  readonly #name: string
  readonly #path: string
  readonly #order = new KeyOrder()

  constructor(node: Pick<NodeClient, 'ask'>, name: string) {
    this.#node = node
    this.#name = name
    this.#path = `/api/v1/maps/${encodeURIComponent(name)}`
  }

  async get(key: string): Promise<Entry<Value> | undefined> {
    const response = await this.#askInOrder({ method: 'GET', path: this.#pathOf(key) })
    if (response.status === 404) return undefined
    if (response.status !== 200) throw this.#errorFrom(response)
    return { value: JSON.parse(response.body), version: versionIn(response) }
  }

  async set(key: string, value: Value, condition?: Condition): Promise<string | undefined> {
    const body = JSON.stringify(value)
    if (body === undefined) throw contextError('refused-input', 'the value must be JSON')
    const path = this.#pathOf(key)
    const response = await this.#askInOrder({
      method: 'PUT',
      path,
      headers: headersOf(condition),
      body,
    })
    if (response.status === 412) return undefined
    if (response.status !== 204) throw this.#errorFrom(response)
    return versionIn(response)
  }

  async delete(key: string, condition?: Condition): Promise<boolean> {
    const path = this.#pathOf(key)
    const response = await this.#askInOrder({
      method: 'DELETE',
      path,
      headers: headersOf(condition),
    })
    if (response.status === 412) return false
    if (response.status !== 204) throw this.#errorFrom(response)
    return true
  }

  async *list(prefix = ''): AsyncGenerator<Entry<Value> & { readonly key: string }> {
    let after: string | undefined
    do {
      const query = new URLSearchParams({ prefix, ...(after !== undefined && { after }) })
      const response = await this.#node.ask({ method: 'GET', path: `${this.#path}?${query}` })
      if (response.status !== 200) throw this.#errorFrom(response)
      const page = JSON.parse(response.body)
      yield* page.entries
      after = page.next
    } while (after !== undefined)
  }

  /** Sends a request for one key after the earlier ones for that key. */
  #askInOrder(request: NodeRequest): Promise<NodeResponse> {
    const endMs = performance.now() + WAIT_MAX_MS
    return this.#order.run(request.path, request.method === 'GET' ? 'read' : 'write', () => {
      const hasTime = performance.now() < endMs && (currentCall()?.remainingMs ?? 1) > 0
      if (hasTime) return this.#node.ask(request)
      throw contextError('timeout', `map '${this.#name}': ${NOT_SENT}`)
    })
  }

  #pathOf(key: string): string {
    if (typeof key === 'string' && key !== '' && Buffer.byteLength(key) <= KEY_BYTES_MAX) {
      return `${this.#path}/${encodeURIComponent(key)}`
    }
    throw contextError('refused-input', `the key must be a string of 1 to ${KEY_BYTES_MAX} bytes`)
  }

  #errorFrom(response: NodeResponse): CallError {
    const kind = ERROR_KINDS[response.status] ?? 'refused-input'
    return contextError(kind, `map '${this.#name}': ${parseErrorDetail(response)}`)
  }
}

const KEY_BYTES_MAX = 1_024

/** Limit of the wait for earlier operations on a key. It is enough for thousands of synced writes. */
const WAIT_MAX_MS = 60_000
const NOT_SENT = 'the operation was not sent, because its deadline passed while it waited'

/**
 * Error kind by HTTP status. Any other status becomes `refused-input`, for example if the key is
 * invalid or the maps are full.
 */
const ERROR_KINDS: Readonly<Record<number, CallErrorKind>> = {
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
