/** As many as HAProxy and Envoy take, give or take one. */
const HEADERS_MAX = 100

/** More than the router of another node adds to those of its client. */
const HOP_HEADERS_MAX = 16

/** What Node takes by default, as the programs in slices do; HAProxy has the same limit. */
export const HEAD_BYTES_MAX = 16 * 1_024

/** A host and perhaps a port (RFC 9112 §3.2), which may be empty. */
const HOST = /^(?:[\w.~%!$&'()*+;=-]*|\[[0-9a-f:.]+\])(?::\d*)?$/i

export function isHost(text: string): boolean {
  return HOST.test(text)
}

export type RequestFault = readonly [status: 400 | 417 | 431, detail: string]

/**
 * What Node's parser lets pass, though a program may read it in another way than the router.
 * Undefined for a clear request.
 */
export function faultOf(
  httpVersion: string,
  rawHeaders: readonly string[],
  headers: Readonly<Partial<Record<'host' | 'transfer-encoding' | 'expect', string | undefined>>>,
  isFromRouter: boolean,
): RequestFault | undefined {
  if (httpVersion === '1.0') {
    // RFC 9112 §6.1
    if (headers['transfer-encoding'] !== undefined)
      return [400, 'HTTP/1.0 does not support chunked encoding.']
  } else if (httpVersion !== '1.1') return [400, 'Only HTTP/1.1 and HTTP/1.0 are supported.']
  if (rawHeaders.length > 2 * (HEADERS_MAX + (isFromRouter ? HOP_HEADERS_MAX : 0)))
    return [431, `There are more than ${HEADERS_MAX} headers.`]
  let hosts = 0
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const name = rawHeaders[at] as string
    if (name.length === 4 && name.toLowerCase() === 'host') hosts++
  }
  if (hosts > 1) return [400, 'The request has more than one Host header.']
  if (httpVersion === '1.1') {
    if (hosts === 0) return [400, 'The request has no Host header.']
    if (headers.expect !== undefined && !/\b100-continue\b/i.test(headers.expect)) {
      return [417, 'The only supported Expect value is 100-continue.']
    }
  }
  return isHost(headers.host ?? '') ? undefined : [400, 'The host is not valid.']
}
