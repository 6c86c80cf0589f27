/** The parsed head of a program's response, including the framing of its body. */
export type ResponseHead = {
  readonly status: number
  readonly reason: string
  /** Alternating names and values, without hop-by-hop headers. */
  readonly headers: readonly string[]
  readonly body: BodyFraming
  /** True if the connection can be reused for another request. */
  readonly isKeepAlive: boolean
  /** The program's keep-alive timeout, if it announced one. */
  readonly keepAliveMs: number | undefined
  /** Value of the `Upgrade` header: the other protocols that the program supports. */
  readonly upgrade: string | undefined
  readonly requestId: string | undefined
}

/** How the end of a body is found. A number is a length in bytes. */
export type BodyFraming = number | 'chunked' | 'until-close'

/**
 * Headers that are not copied verbatim to the client: hop-by-hop headers (RFC 9110 §7.6.1), their
 * obsolete variants, the framing headers, and the request id, which the router sets itself.
 */
const SPECIAL_HEADERS = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'content-length',
  'x-request-id',
])
/**
 * Name lengths of `SPECIAL_HEADERS`. A length check rules out most headers without lowercasing
 * them.
 */
const SPECIAL_LENGTHS = new Set([...SPECIAL_HEADERS].map(({ length }) => length))

/** A status line and header fields, limited to the characters that RFC 9112 §4 and §5 allow. */
const HEAD =
  /^HTTP\/1\.(\d) ([1-9]\d\d)(?: ([\t -~\x80-\xff]*))?(?:\r\n[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*)*$/

/**
 * Reports whether `text` can be the start of a valid head. If not, it is pointless to wait for the
 * blank line.
 */
export function mayBeginHead(text: string): boolean {
  const start = text.slice(0, VERSION_PREFIX.length)
  return VERSION_PREFIX.startsWith(start) && !BARE_LINE_BREAK.test(text)
}

const VERSION_PREFIX = 'HTTP/1.'

/** A CR or LF that is not part of a CRLF. */
const BARE_LINE_BREAK = /[^\r]\n|\r[^\n]/

/**
 * Parses a response head without its final blank line. Returns undefined unless it is valid HTTP/1.
 */
export function parseResponseHead(text: string, method: string): ResponseHead | undefined {
  const match = HEAD.exec(text)
  if (match === null) return undefined
  const [, minorVersion, statusCode, reason = ''] = match
  let at = endOfLine(text, 0)
  const status = Number(statusCode)
  const headers: string[] = []
  let length: string | undefined
  let isChunked = false
  let keepAliveMs: number | undefined
  let upgrade: string | undefined
  let requestId: string | undefined
  /**
   * All `Connection` values, each preceded by a comma. The headers that they list are hop-by-hop
   * too.
   */
  let connection = ''
  while (at < text.length) {
    const begin = at + '\r\n'.length
    at = endOfLine(text, begin)
    const colon = text.indexOf(':', begin)
    const name = text.slice(begin, colon)
    const value = trimmedValue(text, colon + 1, at)
    const key = SPECIAL_LENGTHS.has(name.length) ? name.toLowerCase() : ''
    if (!SPECIAL_HEADERS.has(key)) {
      headers.push(name, value)
    } else if (key === 'content-length') {
      const isConflicting = length !== undefined && length !== value
      if (isConflicting || !CONTENT_LENGTH.test(value)) return undefined
      length = value
    } else if (key === 'transfer-encoding') {
      // The router does not offer any other transfer coding.
      if (value.toLowerCase() !== 'chunked') return undefined
      isChunked = true
    } else if (key === 'connection') {
      connection += `,${value.toLowerCase()}`
    } else if (key === 'keep-alive') {
      keepAliveMs = keepAliveTimeoutMs(value)
    } else if (key === 'upgrade') {
      upgrade = value
    } else if (key === 'x-request-id') {
      requestId = value
    }
  }
  const forbidsLength = status === 204 || status < 200
  const isEmpty = method === 'HEAD' || status === 304 || forbidsLength
  // RFC 9112 §6.3: if both are present, the length is ignored and the connection is not reused.
  const isAmbiguous = length !== undefined && isChunked
  if (length !== undefined && !isAmbiguous && !forbidsLength) headers.push('Content-Length', length)
  const body = isEmpty ? 0 : framingOf(isChunked, length)
  const isHttp10 = minorVersion === '0'
  const willClose = connection.includes('close') || (isHttp10 && !connection.includes('keep-alive'))
  return {
    status,
    reason,
    headers: withoutHopByHop(headers, connection),
    body,
    isKeepAlive: !willClose && !isAmbiguous && body !== 'until-close',
    keepAliveMs,
    upgrade,
    requestId,
  }
}

/** A `Content-Length` value. Fifteen digits fit a safe integer. */
const CONTENT_LENGTH = /^0*\d{1,15}$/

/**
 * Returns a header value without surrounding spaces and tabs. `trim` would also strip the byte
 * 0xA0, which can be part of a UTF-8 character.
 */
function trimmedValue(text: string, from: number, to: number): string {
  let [begin, end] = [from, to]
  while (begin < end && text.charCodeAt(begin) <= SPACE) begin++
  while (end > begin && text.charCodeAt(end - 1) <= SPACE) end--
  return text.slice(begin, end)
}

const SPACE = 0x20

function framingOf(isChunked: boolean, length: string | undefined): BodyFraming {
  if (isChunked) return 'chunked'
  return length === undefined ? 'until-close' : Number(length)
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\r\n', from)
  return end < 0 ? text.length : end
}

function keepAliveTimeoutMs(value: string): number | undefined {
  const seconds = /\btimeout=(\d+)/i.exec(value)?.[1]
  return seconds === undefined ? undefined : Number(seconds) * 1_000
}

/** Removes the headers that are listed in `connection`, except for `Content-Length`. */
function withoutHopByHop(headers: string[], connection: string): string[] {
  if (connection === '' || connection === ',keep-alive' || connection === ',close') return headers
  const hopByHop = new Set(connection.split(',').map((name) => name.trim()))
  hopByHop.delete('content-length')
  const kept: string[] = []
  for (let at = 0; at < headers.length; at += 2) {
    const [name = '', value = ''] = headers.slice(at, at + 2)
    if (!hopByHop.has(name.toLowerCase())) kept.push(name, value)
  }
  return kept
}
