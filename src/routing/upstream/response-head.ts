/** The head of an answer of a program, with how its body ends. */
export type ResponseHead = {
  readonly status: number
  readonly reason: string
  /** Names and values in turn, without those that are for one connection alone. */
  readonly headers: readonly string[]
  readonly body: BodyFraming
  /** The connection can take another request afterwards. */
  readonly isKept: boolean
  /** For how long the program keeps it open; undefined when it does not say. */
  readonly keptMs: number | undefined
  /** The further protocols that the program speaks. */
  readonly upgrade: string | undefined
}

/** A number is a length in bytes. */
export type BodyFraming = number | 'chunked' | 'until-close'

/**
 * Hop-by-hop headers (RFC 9110 §7.6.1), obsolete ones that programs still send, and those about the
 * body. The request id is the router's own.
 */
const SPECIAL = new Set([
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
/** The length of their name alone excludes most headers. */
const SPECIAL_LENGTHS = new Set([...SPECIAL].map(({ length }) => length))

/** RFC 9112 §4 and §5: a status line and fields, with none but the characters that they allow. */
const HEAD =
  /^HTTP\/1\.(\d) ([1-9]\d\d)(?: ([\t -~\x80-\xff]*))?(?:\r\n[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*)*$/

/** Whether more bytes can make a head of `text`. Otherwise its blank line may never come. */
export function mayBeginHead(text: string): boolean {
  return 'HTTP/1.'.startsWith(text.slice(0, 7)) && !/[^\r]\n|\r[^\n]/.test(text)
}

/** Reads a head up to its blank line, without that; undefined for anything but valid HTTP/1. */
export function parseResponseHead(text: string, method: string): ResponseHead | undefined {
  const start = HEAD.exec(text)
  if (start === null) return undefined
  let at = endOfLine(text, 0)
  const status = Number(start[2])
  const headers: string[] = []
  let length: string | undefined
  let isChunked = false
  let keptMs: number | undefined
  let upgrade: string | undefined
  /** The headers that `Connection` names are hop-by-hop too. */
  let connection = ''
  while (at < text.length) {
    const begin = at + 2
    at = endOfLine(text, begin)
    const colon = text.indexOf(':', begin)
    const name = text.slice(begin, colon)
    const value = valueIn(text, colon + 1, at)
    const key = SPECIAL_LENGTHS.has(name.length) ? name.toLowerCase() : ''
    if (!SPECIAL.has(key)) headers.push(name, value)
    else if (key === 'content-length') {
      if (!LENGTH.test(value) || (length !== undefined && length !== value)) return undefined
      length = value
    } else if (key === 'transfer-encoding') {
      // The router offers programs no other coding.
      if (value.toLowerCase() !== 'chunked') return undefined
      isChunked = true
    } else if (key === 'connection') connection += `,${value.toLowerCase()}`
    else if (key === 'keep-alive') keptMs = secondsIn(value)
    else if (key === 'upgrade') upgrade = value
  }
  const hasNoLength = status === 204 || status < 200
  const isEmpty = method === 'HEAD' || status === 304 || hasNoLength
  // RFC 9112 §6.3: with both the length counts for nothing, and the connection is not reused.
  const isAmbiguous = length !== undefined && isChunked
  if (length !== undefined && !isAmbiguous && !hasNoLength) headers.push('Content-Length', length)
  const framed = isChunked ? 'chunked' : length === undefined ? 'until-close' : Number(length)
  const body = isEmpty ? 0 : framed
  const isOld = start[1] === '0'
  const isLast = connection.includes('close') || (isOld && !connection.includes('keep-alive'))
  return {
    status,
    reason: start[3] ?? '',
    headers: withoutNamed(headers, connection),
    body,
    isKept: !isLast && !isAmbiguous && body !== 'until-close',
    keptMs,
    upgrade,
  }
}

/** Fifteen digits are an exact number. */
const LENGTH = /^0*\d{1,15}$/

/** Without spaces and tabs around it. `trim` would also cut 0xA0 off a character of UTF-8. */
function valueIn(text: string, from: number, to: number): string {
  let [begin, end] = [from, to]
  while (begin < end && text.charCodeAt(begin) <= SPACE) begin++
  while (end > begin && text.charCodeAt(end - 1) <= SPACE) end--
  return text.slice(begin, end)
}

const SPACE = 0x20

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\r\n', from)
  return end < 0 ? text.length : end
}

function secondsIn(value: string): number | undefined {
  const seconds = /\btimeout=(\d+)/i.exec(value)?.[1]
  return seconds === undefined ? undefined : Number(seconds) * 1_000
}

function withoutNamed(headers: string[], connection: string): string[] {
  if (connection === '' || connection === ',keep-alive' || connection === ',close') return headers
  const named = new Set(connection.split(',').map((name) => name.trim()))
  named.delete('content-length')
  return headers.filter((_, at) => !named.has((headers[at - (at % 2)] as string).toLowerCase()))
}
