/** What a request names. Keys are not paths: nothing is normalised, and each is decoded once. */
import { utf8 } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { type Outcome, refuse } from '../refusal.ts'

/** Names are in lower case. A value has one character for each byte, as in Node. */
export type Headers = ReadonlyMap<string, string>

export type RequestHead = {
  readonly method: string
  /** The path and the query, as they were sent. */
  readonly target: string
  readonly headers: Headers
}

export type Request = {
  readonly method: string
  /** As it was sent. */
  readonly path: string
  /** The same, but with the bucket in front also if that is named by the host. */
  readonly fullPath: string
  /** Decoded, in their order. */
  readonly parameters: readonly (readonly [name: string, value: string])[]
  readonly query: ReadonlyMap<string, string>
  readonly headers: Headers
  /** Empty in a request to the service. */
  readonly bucket: string
  /** Empty in a request to a bucket. */
  readonly key: string
}

/** As in S3. */
export const KEY_BYTES_MAX = 1_024
const BUCKET_LENGTH_MAX = 63

const INVALID_URI = refuse('InvalidURI', 'The URL is not percent-encoded UTF-8.')

/** The bucket is the first part of the path, or what precedes one of `domains` in the host. */
export function parseRequest(head: RequestHead, domains: readonly string[]): Outcome<Request> {
  const { method, target, headers } = head
  if (!/^\/[\x21-\x7e]*$/.test(target)) return INVALID_URI
  const [path, search] = splitOnce(target, '?')
  const parameters: [string, string][] = []
  for (const pair of search.split('&')) {
    if (pair === '') continue
    const [name, value] = splitOnce(pair.replaceAll('+', ' '), '=').map(percentDecode)
    if (name === undefined || value === undefined) return INVALID_URI
    parameters.push([name, value])
  }
  const hosted = bucketOfHost(headers.get('host') ?? '', domains)
  const fullPath = hosted === undefined ? path : `/${hosted}${path}`
  const name = parseName(fullPath.slice(1))
  if (!name.ok) return name
  return ok({
    method,
    path,
    fullPath,
    parameters,
    query: new Map(parameters),
    headers,
    ...name.value,
  })
}

/** `bucket/key`, percent-encoded. */
export function parseName(encoded: string): Outcome<{ bucket: string; key: string }> {
  const decoded = percentDecode(encoded)
  if (decoded === undefined) return INVALID_URI
  const [bucket, key] = splitOnce(decoded, '/')
  if (bucket.length > BUCKET_LENGTH_MAX || (bucket === '' && decoded !== '')) {
    return INVALID_BUCKET_NAME
  }
  return isKeyTooLong(key) ? KEY_TOO_LONG : ok({ bucket, key })
}

export function isBucketName(name: string): boolean {
  return (
    /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name) && !/\.\.|\.-|-\.|^(\d+\.){3}\d+$/.test(name)
  )
}

export const BUCKET_NAME_RULE =
  'A bucket name must have 3 to 63 lower-case letters, digits, dots and hyphens, must ' +
  'begin and end with a letter or digit, and must not be an IP address.'

export const INVALID_BUCKET_NAME = refuse('InvalidBucketName', BUCKET_NAME_RULE)

export function isKeyTooLong(key: string): boolean {
  return key.length > KEY_BYTES_MAX / 3 && utf8(key).length > KEY_BYTES_MAX
}

export const KEY_TOO_LONG = refuse(
  'KeyTooLongError',
  `A key can have at most ${KEY_BYTES_MAX} bytes in UTF-8.`,
)

/** A parameter that is a whole number; `fallback` when it is absent. */
export function readCount(request: Request, name: string, fallback: number): Outcome<number> {
  const given = request.query.get(name) ?? ''
  if (given === '') return ok(fallback)
  if (/^\d{1,15}$/.test(given)) return ok(Number(given))
  return refuse('InvalidArgument', `${name} must be a whole number, 0 or more.`)
}

/** Encodes all but the unreserved characters of RFC 3986. */
export function percentEncode(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (character) => {
    return `%${character.charCodeAt(0).toString(16).toUpperCase()}`
  })
}

export function percentEncodePath(text: string): string {
  return percentEncode(text).replaceAll('%2F', '/')
}

/** Undefined when it is not valid. */
export function percentDecode(text: string): string | undefined {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

/** A text of the query as the value of a header. Undefined when it has control characters. */
export function headerValueOf(text: string): string | undefined {
  const bytes = utf8(text)
  if (bytes.some((byte) => (byte < 0x20 && byte !== 0x09) || byte === 0x7f)) return undefined
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
}

/** The bytes of a text that has one character for each, as the values of headers do. */
export function bytesOfHeader(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0))
}

/** What precedes and what follows the first `separator`; the latter is empty without one. */
export function splitOnce(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + separator.length)]
}

function bucketOfHost(host: string, domains: readonly string[]): string | undefined {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  const domain = domains.find((each) => name.endsWith(`.${each}`))
  return domain === undefined ? undefined : name.slice(0, -domain.length - 1)
}
