/**
 * Which `x-amz-` headers an operation takes. SDKs gain new ones every year, and most ask for
 * nothing. So an unknown one passes, unless its name says that it could change the result.
 */
import { ok } from '../../base/result.ts'
import { ALGORITHMS, checksumHeader } from '../protocol/checksum.ts'
import { USER_METADATA_PREFIX } from '../protocol/metadata.ts'
import { type Headers, headerValueOf, type Request } from '../protocol/request.ts'
import { SIGNATURE_PARAMETERS } from '../protocol/signature.ts'
import { V2_HEADERS, V2_PARAMETERS } from '../protocol/signature-v2.ts'
import { notImplemented, type Outcome, refuse } from '../refusal.ts'

export type HeaderRules = {
  /** As in the API reference of S3. */
  readonly name: string
  /** Whether `x-amz-copy-source` selects it. */
  readonly isCopy?: true
  /** The `x-amz-` headers that it honours besides those of its kind. */
  readonly headers?: readonly string[]
}

/** The `x-amz-` headers that are honoured or ask for nothing, with any value. */
const HEADERS: ReadonlySet<string> = new Set([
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

/** A copy has no body that these could be checked against. */
const BODY_HEADERS: ReadonlySet<string> = new Set([
  'x-amz-trailer',
  ...ALGORITHMS.map(checksumHeader),
])

/** Headers that an operation does not honour, and the values that ask for what is the case. */
const DEFAULTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['x-amz-acl', ['', 'private', 'bucket-owner-full-control']],
  ['x-amz-storage-class', ['STANDARD']],
  ['x-amz-tagging', ['']],
  ['x-amz-object-ownership', ['BucketOwnerEnforced', 'BucketOwnerPreferred', 'ObjectWriter']],
  ['x-amz-bucket-object-lock-enabled', ['false', 'False']],
  ['x-amz-bypass-governance-retention', ['true', 'True', 'false', 'False']],
])

/** A header with one of these in its name could change what is stored, read or allowed. */
const SIGNIFICANT = [
  /-if-|condition/,
  /offset|range|append/,
  /rename|copy-source|redirect|namespace/,
  /checksum|trailer/,
  /grant|acl|owner|mfa/,
  /encryption|-sse|kms/,
  /lock|retention|retain|-hold/,
  /version/,
]

/** The SDK for JavaScript puts this, the CRC-32 of no bytes, into every presigned upload. */
const EMPTY_CRC32 = 'AAAAAA=='

/** Gives the names of the unknown headers, which have no effect. */
export function checkHeaders(rules: HeaderRules, headers: Headers): Outcome<readonly string[]> {
  const unknown: string[] = []
  for (const [name, value] of headers) {
    if (!name.startsWith('x-amz-') || name.startsWith(USER_METADATA_PREFIX)) continue
    if (honours(rules, name) || DEFAULTS.get(name)?.includes(value)) continue
    if (DEFAULTS.has(name)) return notImplemented(`${name}: ${value} for ${rules.name}`)
    if (SIGNIFICANT.some((pattern) => pattern.test(name))) {
      return notImplemented(`the header ${name} for ${rules.name}`)
    }
    unknown.push(name)
  }
  return ok(unknown)
}

/** Takes the signature out of the query of a presigned URL, and makes headers of those in it. */
export function withQueryHeaders(request: Request): Outcome<Request> {
  const isV2 = request.query.has('AWSAccessKeyId')
  const isMoved = (name: string) =>
    /^x-amz-/i.test(name) || (isV2 && [...V2_PARAMETERS, ...V2_HEADERS].includes(name))
  if (!request.parameters.some(([name]) => isMoved(name))) return ok(request)
  const query = new Map(request.query)
  const headers = new Map(request.headers)
  for (const [name, text] of request.query) {
    if (!isMoved(name)) continue
    query.delete(name)
    if (SIGNATURE_PARAMETERS.includes(name) || V2_PARAMETERS.includes(name)) continue
    if (name === checksumHeader('CRC32') && text === EMPTY_CRC32) continue
    const added = addHeader(headers, name, text)
    if (!added.ok) return added
  }
  return ok({ ...request, query, headers })
}

/** For a parameter of a URL or a field of a form that stands for a header. */
export function addHeader(headers: Map<string, string>, name: string, text: string): Outcome {
  const value = headerValueOf(text)
  if (value === undefined || !/^[\w!#$%&'*+.^`|~-]+$/.test(name)) {
    return refuse('InvalidArgument', `${name} is not a valid header.`)
  }
  headers.set(name.toLowerCase(), value)
  return ok(undefined)
}

function honours({ isCopy, headers = [] }: HeaderRules, name: string): boolean {
  const ofKind = isCopy ? COPY_HEADERS : BODY_HEADERS
  return HEADERS.has(name) || ofKind.has(name) || headers.includes(name)
}
