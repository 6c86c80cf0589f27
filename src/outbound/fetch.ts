import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import type { Client } from './proxy-selection.ts'
import { Transport } from './transport.ts'

const STATUSES_WITHOUT_BODY: ReadonlySet<number> = new Set([204, 205, 304])

type FetchOptions = {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: RequestInit['body'] | undefined
  readonly signal?: AbortSignal
}

/**
 * Sends a request through the transport, because the global `fetch` accepts no agent. Intended for
 * small, occasional requests. Does not follow redirects. Like `fetch`, it reports a network error
 * as a `TypeError`.
 */
export async function fetchAs(
  client: Client,
  url: string | URL,
  { method = 'GET', headers, body, signal }: FetchOptions,
): Promise<Response> {
  const transport = new Transport(client)
  const bytes = body ? await new Response(body).bytes() : undefined
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
  // A request that is waiting for a proxy tunnel emits no error when it is aborted.
  const abort = () => reject(signal?.reason)
  signal?.addEventListener('abort', abort)
  try {
    signal?.throwIfAborted()
    transport
      .request(url, { method, headers: { 'user-agent': 'Aether', ...headers }, signal })
      .on('error', reject)
      .on('response', resolve)
      .end(bytes)
    return toResponse(await promise)
  } catch (cause) {
    const error = cause as Error
    const failure = error.name === 'TimeoutError' ? { message: 'the request timed out' } : error
    throw new TypeError(transport.explain(url, failure))
  } finally {
    signal?.removeEventListener('abort', abort)
  }
}

/** Reads a response's body as text. Returns undefined if it is longer than `bytesMax`. */
export async function readText(response: Response, bytesMax: number): Promise<string | undefined> {
  const chunks: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of response.body ?? []) {
    sizeBytes += chunk.length
    if (sizeBytes > bytesMax) return undefined
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

function toResponse(message: IncomingMessage): Response {
  const { statusCode: status = 0, headersDistinct } = message
  const headers = new Headers()
  for (const [name, values = []] of Object.entries(headersDistinct)) {
    for (const value of values) headers.append(name, value)
  }
  if (STATUSES_WITHOUT_BODY.has(status)) {
    message.resume()
    return new Response(null, { status, headers })
  }
  return new Response(Readable.toWeb(message), { status, headers })
}
