/**
 * Decides which `x-amz-` headers an operation accepts. SDKs add new headers every year, and most
 * are only informational. An unknown header is therefore ignored, unless its name suggests that it
 * could change the result.
 */
import { ok } from '../../base/result.ts'
import { ALGORITHMS, checksumHeader } from '../protocol/checksum.ts'
import { USER_METADATA_PREFIX } from '../protocol/metadata.ts'
import { HEADER_NAME, type Headers, headerValueOf, type Request } from '../protocol/request.ts'
import { SIGNATURE_PARAMETERS } from '../protocol/signature.ts'
import { V2_HEADERS, V2_PARAMETERS } from '../protocol/signature-v2.ts'
import { notImplemented, refuse, type S3Result } from '../refusal.ts'

export type HeaderRules = {
  /** Operation name, as in the S3 API reference. */
  readonly name: string
  /** Set for copy operations, which the `x-amz-copy-source` header selects. */
  readonly isCopy?: true
  /** Supported `x-amz-` headers, in addition to the common headers and the copy or body headers. */
  readonly headers?: readonly string[]
}

/** Headers that every operation accepts with any value, as they are supported or informational. */
const COMMON_HEADERS: ReadonlySet<string> = new Set([
  'x-amz-date',
  'x-amz-content-sha256',
  'x-amz-decoded-content-length',
  'x-amz-security-token',
  'x-amz-user-agent',
  'x-amz-api-version',
  'x-amz-te',
  'x-amz-request-payer',
  'x-amz-mp-object-size',
  'x-amz-checksum-algorithm',
  'x-amz-checksum-mode',
  'x-amz-checksum-type',
  'x-amz-sdk-checksum-algorithm',
  'x-amz-metadata-directive',
  'x-amz-tagging-directive',
  'x-amz-object-annotation-directive',
])

const COPY_HEADERS: ReadonlySet<string> = new Set([
  'x-amz-copy-source',
  'x-amz-copy-source-if-match',
  'x-amz-copy-source-if-modified-since',
  'x-amz-copy-source-if-none-match',
  'x-amz-copy-source-if-unmodified-since',
])

/** Body checksum headers. Copy operations reject them, since there is no body to verify. */
const BODY_HEADERS: ReadonlySet<string> = new Set([
  'x-amz-trailer',
  ...ALGORITHMS.map(checksumHeader),
])

/**
 * Header values that only request the default behaviour. They are accepted even if the operation
 * does not support the header.
 */
const DEFAULT_VALUES: ReadonlyMap<string, readonly string[]> = new Map([
  ['x-amz-acl', ['', 'private', 'bucket-owner-full-control']],
  ['x-amz-storage-class', ['STANDARD']],
  ['x-amz-tagging', ['']],
  ['x-amz-object-ownership', ['BucketOwnerEnforced', 'BucketOwnerPreferred', 'ObjectWriter']],
  ['x-amz-bucket-object-lock-enabled', ['false', 'False']],
  ['x-amz-bypass-governance-retention', ['true', 'True', 'false', 'False']],
])

/** Patterns for header names that could change what is stored, read or allowed. */
const SIGNIFICANT_NAMES = [
  /-if-|condition/,
  /offset|range|append/,
  /rename|copy-source|redirect|namespace/,
  /checksum|trailer/,
  /grant|acl|owner|mfa/,
  /encryption|-sse|kms/,
  /lock|retention|retain|-hold/,
  /version/,
]

/**
 * CRC-32 of an empty body. It is ignored in a query, because the JavaScript SDK adds it to
 * presigned upload URLs without knowing the body.
 */
const EMPTY_CRC32 = 'AAAAAA=='

/**
 * Rejects unsupported headers that could change the result, and returns the names of the unknown
 * headers that are ignored.
 */
export function checkHeaders(rules: HeaderRules, headers: Headers): S3Result<readonly string[]> {
  const unknown: string[] = []
  for (const [name, value] of headers) {
    if (!name.startsWith('x-amz-') || name.startsWith(USER_METADATA_PREFIX)) continue
    if (isSupported(rules, name) || DEFAULT_VALUES.get(name)?.includes(value)) continue
    if (DEFAULT_VALUES.has(name)) return notImplemented(`${name}: ${value} for ${rules.name}`)
    if (SIGNIFICANT_NAMES.some((pattern) => pattern.test(name))) {
      return notImplemented(`the header ${name} for ${rules.name}`)
    }
    unknown.push(name)
  }
  return ok(unknown)
}

/**
 * Removes the signature parameters from a presigned URL's query, and turns the query parameters
 * that stand for headers into headers.
 */
export function withQueryHeaders(request: Request): S3Result<Request> {
  const isV2 = request.query.has('AWSAccessKeyId')
  const isRemovedFromQuery = (name: string) => {
    if (/^x-amz-/i.test(name)) return true
    return isV2 && (V2_PARAMETERS.includes(name) || V2_HEADERS.includes(name))
  }
  if (!request.parameters.some(([name]) => isRemovedFromQuery(name))) return ok(request)
  const query = new Map(request.query)
  const headers = new Map(request.headers)
  for (const [name, text] of request.query) {
    if (!isRemovedFromQuery(name)) continue
    query.delete(name)
    if (SIGNATURE_PARAMETERS.includes(name) || V2_PARAMETERS.includes(name)) continue
    if (name === checksumHeader('CRC32') && text === EMPTY_CRC32) continue
    const added = addHeader(headers, name, text)
    if (!added.ok) return added
  }
  return ok({ ...request, query, headers })
}

/** Validates a query parameter or form field that stands for a header, and adds it to `headers`. */
export function addHeader(headers: Map<string, string>, name: string, text: string): S3Result {
  const value = headerValueOf(text)
  if (value === undefined || !HEADER_NAME.test(name)) {
    return refuse('InvalidArgument', `${name} is not a valid header.`)
  }
  headers.set(name.toLowerCase(), value)
  return ok(undefined)
}

function isSupported({ isCopy, headers = [] }: HeaderRules, name: string): boolean {
  const copyOrBodyHeaders = isCopy ? COPY_HEADERS : BODY_HEADERS
  return COMMON_HEADERS.has(name) || copyOrBodyHeaders.has(name) || headers.includes(name)
}
