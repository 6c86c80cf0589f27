/** Maximum number of request headers, about the same as in HAProxy and Envoy. */
const HEADERS_MAX = 100

/** Extra allowance for the headers that another node's router adds. */
const HOP_HEADERS_MAX = 16

/**
 * Maximum size of a request head. It equals HAProxy's limit, and Node's default limit, which slices
 * use.
 */
export const HEAD_BYTES_MAX = 16 * 1_024

/** Pattern for a `Host` value: a possibly empty host, and an optional port (RFC 9112 §3.2). */
const HOST = /^(?:[\w.~%!$&'()*+;=-]*|\[[0-9a-f:.]+\])(?::\d*)?$/i

export function isHost(text: string): boolean {
  return HOST.test(text)
}

export type RequestFault = readonly [status: 400 | 417 | 431, detail: string]

/**
 * Checks for requests that Node's parser accepts, but that the router does not support or that a
 * program might interpret differently. Returns the error to send, or undefined if the request is
 * acceptable.
 */
export function findRequestFault(
  httpVersion: string,
  rawHeaders: readonly string[],
  headers: Readonly<Partial<Record<'host' | 'transfer-encoding' | 'expect', string | undefined>>>,
  isFromRouter: boolean,
): RequestFault | undefined {
  if (httpVersion !== '1.0' && httpVersion !== '1.1') {
    return [400, 'Only HTTP/1.1 and HTTP/1.0 are supported.']
  }
  // RFC 9112 §6.1 requires treating this combination as a framing error.
  if (httpVersion === '1.0' && headers['transfer-encoding'] !== undefined) {
    return [400, 'HTTP/1.0 does not support chunked encoding.']
  }
  const headersMax = isFromRouter ? HEADERS_MAX + HOP_HEADERS_MAX : HEADERS_MAX
  const headerCount = rawHeaders.length / 2
  if (headerCount > headersMax) return [431, `There are more than ${HEADERS_MAX} headers.`]
  const hostCount = countHostHeaders(rawHeaders)
  if (hostCount > 1) return [400, 'The request has more than one Host header.']
  if (httpVersion === '1.1') {
    if (hostCount === 0) return [400, 'The request has no Host header.']
    if (headers.expect !== undefined && !/\b100-continue\b/i.test(headers.expect)) {
      return [417, 'The only supported Expect value is 100-continue.']
    }
  }
  if (!isHost(headers.host ?? '')) return [400, 'The host is not valid.']
  return undefined
}

/** Counts the `Host` headers. `rawHeaders` has alternating names and values. */
function countHostHeaders(rawHeaders: readonly string[]): number {
  let count = 0
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (name.length === 'host'.length && name.toLowerCase() === 'host') count++
  }
  return count
}
