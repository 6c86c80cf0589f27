import { err, ok, type Result } from '../../base/result.ts'
import { CALL_BYTES_MAX, CALL_HEADER, DEADLINE_HEADER } from '../../slice/calls/index.ts'
import { encodePath, type Route, type RoutedCall } from '../../slice/route-table/index.ts'

/** HTTP request that calls a slice method: `POST /<method>` with a JSON body. */
export type CallRequest = {
  readonly target: string
  /** Alternating header names and values, which replace the client's body headers. */
  readonly headers: readonly string[]
  /** First bytes of the body, sent together with the head. */
  readonly start: string
  /** Framing of the client body that follows `start`. Undefined if `start` is the whole body. */
  readonly body: CallBody | undefined
}

/**
 * Forwarding mode for the client's body, which is streamed. If `isEmbedded` is set, the body
 * becomes the last member of a JSON object, which is closed after it.
 */
export type CallBody = { readonly framing: 'as-is' | 'chunked'; readonly isEmbedded: boolean }

export type ClientBody = {
  readonly framing: 'as-is' | 'chunked' | undefined
  readonly contentType: string | undefined
  readonly contentLength: string | undefined
  readonly isEncoded: boolean
}

/** Default call deadline. It equals the router's inactivity timeout for any request. */
const DEADLINE_MS = 300_000

/** Reason why a client's request cannot be turned into method input. */
export type CallRefusal = 'path' | 'content-type' | 'encoding' | 'too-large'

/**
 * Builds the method call for a request to a route. If the only parameter is `body`, the client's
 * body is passed through. Any other parameter list becomes a JSON object with those members.
 */
export function callRequest(
  {
    path: pattern,
    call,
    timeoutMs = DEADLINE_MS,
  }: Pick<Route, 'path' | 'timeoutMs'> & { readonly call: RoutedCall },
  path: string,
  query: { getAll(name: string): readonly string[] },
  client: ClientBody,
): Result<CallRequest, CallRefusal> {
  const { method, parameters } = call
  const takesBody = parameters.includes('body') && client.framing !== undefined
  const refusal = takesBody ? checkBody(client) : undefined
  if (refusal !== undefined) return err(refusal)
  const headers = ['Content-Type', 'application/json', CALL_HEADER, method]
  headers.push(DEADLINE_HEADER, `${timeoutMs}`)
  const target = `/${method}`
  if (parameters.length === 1 && parameters[0] === 'body') {
    const { framing, contentLength = '0' } = client
    const framingHeader =
      framing === 'chunked' ? ['Transfer-Encoding', 'chunked'] : ['Content-Length', contentLength]
    const body: CallBody | undefined = framing && { framing, isEmbedded: false }
    return ok({ target, headers: [...headers, ...framingHeader], start: '', body })
  }
  const pathValues = parsePathParameters(pattern, path)
  if (pathValues === undefined) return err('path')
  const members = parameters.flatMap((name) => {
    if (name === 'body') return []
    const value = pathValues.get(name) ?? singleOrList(query.getAll(name))
    return value === undefined ? [] : `${asciiJson(name)}:${asciiJson(value)}`
  })
  if (!takesBody) {
    const start = `{${members.join()}}`
    return ok({
      target,
      headers: [...headers, 'Content-Length', `${start.length}`],
      start,
      body: undefined,
    })
  }
  // The object stays open: the client's body follows as the value of its last member.
  const start = `{${[...members, '"body":'].join()}`
  return ok({
    target,
    headers: [...headers, 'Transfer-Encoding', 'chunked'],
    start: asChunk(start),
    body: { framing: 'chunked', isEmbedded: true },
  })
}

/**
 * Returns the header that shows a slice's filters what the client has requested: the method, the
 * target and the route's path.
 */
export function routeHeader(method: string, target: string, { path }: Pick<Route, 'path'>) {
  return ['Aether-Route', `${method} ${target} ${encodePath(path)}`] as const
}

/** Frames ASCII text as one chunk of HTTP's chunked encoding. */
function asChunk(text: string): string {
  return `${text.length.toString(16)}\r\n${text}\r\n`
}

function checkBody({ contentType, contentLength, isEncoded }: ClientBody): CallRefusal | undefined {
  // Requiring JSON also blocks cross-site calls, since browsers send a CORS preflight before a JSON
  // request.
  if (!/^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i.test(contentType ?? '')) return 'content-type'
  if (isEncoded) return 'encoding'
  return Number(contentLength ?? 0) > CALL_BYTES_MAX ? 'too-large' : undefined
}

/** Extracts the path parameters that `pattern` names. Returns undefined for invalid encoding. */
function parsePathParameters(
  pattern: string,
  path: string,
): ReadonlyMap<string, string> | undefined {
  const values = new Map<string, string>()
  const parts = path.split('/')
  for (const [at, name] of pattern.split('/').entries()) {
    if (!name.startsWith('{')) continue
    try {
      values.set(name.slice(1, -1), decodeURIComponent(parts[at] ?? ''))
    } catch {
      return undefined
    }
  }
  return values
}

/** Returns a query parameter's only value, or a list if the parameter is repeated. */
function singleOrList(values: readonly string[]): string | readonly string[] | undefined {
  return values.length > 1 ? values : values[0]
}

/** Serializes `value` as ASCII-only JSON, so that its length equals its size in bytes. */
function asciiJson(value: string | readonly string[]): string {
  return JSON.stringify(value).replace(
    /[\x7f-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
