import { err, ok, type Result } from '../../base/result.ts'
import { CALL_BYTES_MAX, CALL_HEADER, DEADLINE_HEADER } from '../../slice/calls/index.ts'
import type { Route, RoutedCall } from '../../slice/route-table/index.ts'

/** How a method is called: `POST /<method>` with JSON. */
export type CallRequest = {
  readonly target: string
  /** Names and values in turn, in the place of the client's headers about its body. */
  readonly headers: readonly string[]
  /** Follows the head at once. */
  readonly start: string
  /** Undefined when `start` has all of it. */
  readonly body: CallBody | undefined
}

/**
 * The client's body is passed on as it comes. `isPart`: as the last member of an object, which is
 * closed after it.
 */
export type CallBody = { readonly framing: 'as-is' | 'chunked'; readonly isPart: boolean }

export type ClientBody = {
  readonly framing: 'as-is' | 'chunked' | undefined
  readonly contentType: string | undefined
  readonly contentLength: string | undefined
  readonly isEncoded: boolean
}

/** A program may take as long as the router waits for any answer. */
const DEADLINE_MS = 300_000

/** What the client sends cannot be the input: it says so, or is larger than any. */
export type CallRefusal = 'path' | 'content-type' | 'encoding' | 'too-large'

/**
 * The call for a request to the route. `(body)` alone passes on what the client sends; any other
 * list becomes an object with these members.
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
  const refusal = takesBody ? refusalOf(client) : undefined
  if (refusal !== undefined) return err(refusal)
  const headers = ['Content-Type', 'application/json', CALL_HEADER, method]
  headers.push(DEADLINE_HEADER, `${timeoutMs}`)
  const target = `/${method}`
  if (parameters.length === 1 && parameters[0] === 'body') {
    const { framing, contentLength = '0' } = client
    const length =
      framing === 'chunked' ? ['Transfer-Encoding', 'chunked'] : ['Content-Length', contentLength]
    const body = framing && { framing, isPart: false }
    return ok({ target, headers: [...headers, ...length], start: '', body })
  }
  const given = valuesIn(pattern, path)
  if (given === undefined) return err('path')
  const members = parameters.flatMap((name) => {
    const value = name === 'body' ? undefined : (given.get(name) ?? single(query.getAll(name)))
    return value === undefined ? [] : `${json(name)}:${json(value)}`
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
  const start = `{${[...members, '"body":'].join()}`
  return ok({
    target,
    headers: [...headers, 'Transfer-Encoding', 'chunked'],
    start: `${start.length.toString(16)}\r\n${start}\r\n`,
    body: { framing: 'chunked', isPart: true },
  })
}

function refusalOf({ contentType, contentLength, isEncoded }: ClientBody): CallRefusal | undefined {
  // Also keeps pages of other sites from making calls: a browser asks before it sends JSON.
  if (!/^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i.test(contentType ?? '')) return 'content-type'
  if (isEncoded) return 'encoding'
  return Number(contentLength ?? 0) > CALL_BYTES_MAX ? 'too-large' : undefined
}

/** The parts of `path` for which the pattern has names; undefined when one is wrongly encoded. */
function valuesIn(pattern: string, path: string): ReadonlyMap<string, string> | undefined {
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

/** Given several times it is a list. */
function single(values: readonly string[]): string | readonly string[] | undefined {
  return values.length > 1 ? values : values[0]
}

/** In ASCII, of which each character is one byte. */
function json(value: string | readonly string[]): string {
  return JSON.stringify(value).replace(
    /[\x7f-\uffff]/g,
    (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
