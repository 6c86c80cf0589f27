/** Translates heads between HTTP/2 and HTTP/1.1 (RFC 9113 §8). */
import type { ResponseHead } from '../upstream/response-head.ts'

/**
 * Formats the HTTP/1.1 head of a request. `fields` has alternating names and values. Node's HTTP/2
 * parser has already kept out line breaks and the headers of a connection.
 */
export function http1RequestHead(fields: readonly string[], isChunked: boolean): string {
  const pseudo = new Map<string, string>()
  const cookies: string[] = []
  let lines = ''
  for (let at = 0; at < fields.length; at += 2) {
    const name = fields[at] as string
    const value = fields[at + 1] as string
    // A host that contradicts the authority is kept, so the request is refused for having two.
    const isRedundant = name === 'host' && value === pseudo.get(':authority')
    if (name.startsWith(':')) pseudo.set(name, value)
    else if (name === 'cookie') cookies.push(value)
    else if (!isRedundant) lines += `${name}: ${value}\r\n`
  }
  const authority = pseudo.get(':authority')
  if (authority !== undefined) lines = `host: ${authority}\r\n${lines}`
  if (cookies.length > 0) lines += `cookie: ${cookies.join('; ')}\r\n`
  if (isChunked) lines += 'transfer-encoding: chunked\r\n'
  return `${pseudo.get(':method')} ${pseudo.get(':path') ?? authority} HTTP/1.1\r\n${lines}\r\n`
}

/** Node's HTTP/2 server sends no higher status. RFC 9110 §15 treats those as server errors. */
const STATUS_MAX = 599

type Fields = Record<string, number | string[]>

/** Returns the HTTP/2 fields of a final or interim response. */
export function http2ResponseFields({ status, headers, requestId }: ResponseHead): Fields {
  const fields: Fields = Object.create(null)
  fields[':status'] = status > STATUS_MAX ? 500 : status
  for (let at = 0; at < headers.length; at += 2) {
    const name = (headers[at] as string).toLowerCase()
    const value = headers[at + 1] as string
    const earlier = fields[name]
    if (Array.isArray(earlier)) earlier.push(value)
    // It is the only header of a connection that the parsed head may still have.
    else if (name !== 'http2-settings') fields[name] = [value]
  }
  if (requestId !== undefined) fields['x-request-id'] = [requestId]
  return fields
}
