/**
 * Parses the target of an S3 request. Object keys are not paths: they are decoded once and never
 * normalised.
 */
import { utf8 } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'

/** Headers by lower-case name. Values have one character per byte, as in Node. */
export type Headers = ReadonlyMap<string, string>

export type RequestHead = {
  readonly method: string
  /** Raw path and query. */
  readonly target: string
  readonly headers: Headers
}

export type Request = {
  readonly method: string
  /** Raw path, still percent-encoded. */
  readonly path: string
  /** Raw path that always starts with the bucket, even if the `Host` header names the bucket. */
  readonly fullPath: string
  /** Decoded query parameters, in request order. */
  readonly parameters: readonly (readonly [name: string, value: string])[]
  readonly query: ReadonlyMap<string, string>
  readonly headers: Headers
  /** Bucket name. Empty for service-level requests. */
  readonly bucket: string
  /** Object key. Empty for bucket-level requests. */
  readonly key: string
}

/** Length limits for keys and bucket names, as in S3. */
export const KEY_BYTES_MAX = 1_024
const BUCKET_LENGTH_MAX = 63

/** Pattern for a valid HTTP header name. */
export const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/

const INVALID_URI = refuse('InvalidURI', 'The URL is not percent-encoded UTF-8.')

/**
 * Parses a request. The bucket is the subdomain if the host ends in one of `domains`, and otherwise
 * the first path segment.
 */
export function parseRequest(head: RequestHead, domains: readonly string[]): S3Result<Request> {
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
  const hostBucket = bucketOfHost(headers.get('host') ?? '', domains)
  const fullPath = hostBucket === undefined ? path : `/${hostBucket}${path}`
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

/** Parses a percent-encoded `bucket/key`. */
export function parseName(encoded: string): S3Result<{ bucket: string; key: string }> {
  const decoded = percentDecode(encoded)
  if (decoded === undefined) return INVALID_URI
  const [bucket, key] = splitOnce(decoded, '/')
  const isBucketMissing = bucket === '' && decoded !== ''
  if (isBucketMissing || bucket.length > BUCKET_LENGTH_MAX) return INVALID_BUCKET_NAME
  return isKeyTooLong(key) ? KEY_TOO_LONG : ok({ bucket, key })
}

export function isBucketName(name: string): boolean {
  if (!/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name)) return false
  const hasInvalidLabel = /\.\.|\.-|-\./.test(name)
  const isIpAddress = /^(\d+\.){3}\d+$/.test(name)
  return !hasInvalidLabel && !isIpAddress
}

export const BUCKET_NAME_RULE =
  'A bucket name must have 3 to 63 lower-case letters, digits, dots and hyphens, must ' +
  'begin and end with a letter or digit, and must not be an IP address.'

export const INVALID_BUCKET_NAME = refuse('InvalidBucketName', BUCKET_NAME_RULE)

export function isKeyTooLong(key: string): boolean {
  // A UTF-16 code unit takes at most three bytes in UTF-8, so short keys need not be encoded.
  return key.length > KEY_BYTES_MAX / 3 && utf8(key).length > KEY_BYTES_MAX
}

export const KEY_TOO_LONG = refuse(
  'KeyTooLongError',
  `A key can have at most ${KEY_BYTES_MAX} bytes in UTF-8.`,
)

/** Reads a query parameter as a whole number. Returns `fallback` if it is missing or empty. */
export function readCount(request: Request, name: string, fallback: number): S3Result<number> {
  const digits = request.query.get(name) ?? ''
  if (digits === '') return ok(fallback)
  if (/^\d{1,15}$/.test(digits)) return ok(Number(digits))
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

/** Decodes percent-encoded UTF-8. Returns undefined if the text is invalid. */
export function percentDecode(text: string): string | undefined {
  try {
    return decodeURIComponent(text)
  } catch {
    return undefined
  }
}

/**
 * Converts text to a header value with one character per UTF-8 byte. Returns undefined if the text
 * contains an ASCII control character other than a tab.
 */
export function headerValueOf(text: string): string | undefined {
  const bytes = utf8(text)
  if (bytes.some(isForbiddenInHeader)) return undefined
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
}

function isForbiddenInHeader(byte: number): boolean {
  const isControl = byte < 0x20 || byte === 0x7f
  const isTab = byte === 0x09
  return isControl && !isTab
}

/** Converts a header value, which has one character per byte, to bytes. */
export function bytesOfHeader(text: string): Uint8Array {
  return Uint8Array.from(text, (character) => character.charCodeAt(0))
}

/** Splits `text` at the first `separator`. The second part is empty if there is no separator. */
export function splitOnce(text: string, separator: string): [string, string] {
  const at = text.indexOf(separator)
  return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + separator.length)]
}

function bucketOfHost(host: string, domains: readonly string[]): string | undefined {
  const name = host.replace(/:\d+$/, '').toLowerCase()
  const domain = domains.find((each) => name.endsWith(`.${each}`))
  if (domain === undefined) return undefined
  const suffix = `.${domain}`
  return name.slice(0, -suffix.length)
}
