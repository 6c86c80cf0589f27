/**
 * AWS Signature Version 4 (SigV4), in the `Authorization` header, the query of a presigned URL or a
 * form. Any region is accepted. See "Authenticating Requests" in the API reference of Amazon S3.
 */
import { createHmac, hash, timingSafeEqual } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import { hmacSha256, sha256Hex } from '../../base/hash.ts'
import { memoize } from '../../base/memoize.ts'
import { ok } from '../../base/result.ts'
import { parseTimestamp } from '../../base/timestamp.ts'
import { refuse, type S3Result } from '../refusal.ts'
import type { FormFields } from './form.ts'
import {
  bytesOfHeader,
  percentDecode,
  percentEncode,
  percentEncodePath,
  type Request,
  splitOnce,
} from './request.ts'
import { checkPresignedV2, isValidSignatureV2 } from './signature-v2.ts'

const ALGORITHM = 'AWS4-HMAC-SHA256'

export const UNSIGNED_PAYLOAD = 'UNSIGNED-PAYLOAD'

/** Maximum clock skew and maximum lifetime of a presigned URL, both as in S3. */
const SKEW_MS_MAX = 15 * 60_000
const EXPIRES_SECONDS_MAX = 7 * 86_400

const SCOPE = /^\d{8}\/[\w.-]{0,64}\/s3\/aws4_request$/

const CREDENTIAL_FORMAT =
  'The credential must be <access key>/<day of the request>/<region>/s3/aws4_request.'

/** Query parameters of a SigV4 presigned URL. */
export const SIGNATURE_PARAMETERS = [
  'X-Amz-Algorithm',
  'X-Amz-Credential',
  'X-Amz-Date',
  'X-Amz-Expires',
  'X-Amz-SignedHeaders',
  'X-Amz-Signature',
]

/**
 * Result of verifying a request's signature. The body must still be checked against `payloadHash`.
 */
export type Signed = {
  readonly accessKeyId: string
  /**
   * The value of `x-amz-content-sha256`. For a presigned URL, it defaults to `UNSIGNED_PAYLOAD`.
   */
  readonly payloadHash: string
  /** Verifier for a body in signed chunks. Only SigV4 has one. */
  readonly chain?: SignatureChain
}

export type SecretOf = (accessKeyId: string) => string | undefined

/** Unverified signature fields of a request. */
type Claim = {
  readonly credential: string
  readonly signedHeaders: string
  readonly signature: string
  /** Signing time, such as `20261224T183000Z`. */
  readonly time: string
  readonly payloadHash: string
}

/** Returns a request's unverified access key, or undefined if the request is anonymous. */
export function claimedAccessKey({ headers, query }: Request): string | undefined {
  const credential = query.get('X-Amz-Credential') ?? query.get('AWSAccessKeyId')
  if (credential !== undefined) return credential.split('/')[0]
  const authorization = headers.get('authorization')
  if (authorization !== undefined) return /Credential=([^/]*)/.exec(authorization)?.[1] ?? ''
  // A presigned URL without a credential is malformed, not anonymous.
  return query.has('X-Amz-Algorithm') ? '' : undefined
}

/** Returns a form's unverified access key, or undefined if the form has none. */
export function claimedFormKey(fields: FormFields): string | undefined {
  return (fields.get('x-amz-credential') ?? fields.get('awsaccesskeyid'))?.split('/')[0]
}

/** Verifies the SigV4 or SigV2 signature of a form's policy, and returns the access key. */
export function verifyForm(fields: FormFields, secretOf: SecretOf): S3Result<string> {
  const accessKeyId = claimedFormKey(fields)
  if (accessKeyId === undefined) return UNSIGNED_FORM
  const credential = fields.get('x-amz-credential')
  const signature = fields.get(credential === undefined ? 'signature' : 'x-amz-signature')
  const policy = fields.get('policy')
  if (policy === undefined || signature === undefined) {
    return refuse(
      'InvalidArgument',
      'The policy and signature fields must come before the file in the form.',
    )
  }
  const secret = secretOf(accessKeyId)
  if (secret === undefined) return UNKNOWN_KEY
  if (credential === undefined) {
    return isValidSignatureV2(signature, secret, utf8(policy)) ? ok(accessKeyId) : WRONG_SIGNATURE
  }
  const [, scope] = splitOnce(credential, '/')
  if (fields.get('x-amz-algorithm') !== ALGORITHM || !SCOPE.test(scope)) {
    return refuse('InvalidArgument', `x-amz-algorithm must be ${ALGORITHM}. ${CREDENTIAL_FORMAT}`)
  }
  const isSigned = isValidSignature(signature, signingKeyOf(`${scope} ${secret}`), [policy])
  return isSigned ? ok(accessKeyId) : WRONG_SIGNATURE
}

/**
 * Verifies a request's SigV4 or SigV2 signature. `headers` must include the headers passed as query
 * parameters, because SigV2 signs them as headers.
 */
export function verifySignature(
  request: Request,
  secretOf: SecretOf,
  nowMs: number,
  headers = request.headers,
): S3Result<Signed> {
  const accessKeyId = request.query.get('AWSAccessKeyId')
  if (accessKeyId === undefined) return verifyV4(request, secretOf, nowMs)
  const secret = secretOf(accessKeyId)
  if (secret === undefined) return UNKNOWN_KEY
  const checked = checkPresignedV2({ ...request, headers }, secret, nowMs)
  return checked.ok ? ok({ accessKeyId, payloadHash: UNSIGNED_PAYLOAD }) : checked
}

function verifyV4(request: Request, secretOf: SecretOf, nowMs: number): S3Result<Signed> {
  const isPresigned = request.query.has('X-Amz-Algorithm')
  const claim = isPresigned ? parseQueryClaim(request, nowMs) : parseHeaderClaim(request, nowMs)
  if (!claim.ok) return claim
  const { credential, signedHeaders, signature, time, payloadHash } = claim.value
  const [accessKeyId, scope] = splitOnce(credential, '/')
  const [scopeDay] = splitOnce(scope, '/')
  if (!SCOPE.test(scope) || !time.startsWith(scopeDay)) {
    return refuse(
      isPresigned ? 'AuthorizationQueryParametersError' : 'AuthorizationHeaderMalformed',
      CREDENTIAL_FORMAT,
    )
  }
  const secret = secretOf(accessKeyId)
  if (secret === undefined) return UNKNOWN_KEY
  const names = signedHeaders.split(';')
  const unsigned = [...request.headers.keys()].find((name) => isMissingFromSignature(name, names))
  if (unsigned !== undefined) return refuse('AccessDenied', `The header ${unsigned} is not signed.`)

  const key = signingKeyOf(`${scope} ${secret}`)
  const isSignedWith = (path: string) => {
    const canonical = hashCanonicalRequest(request, path, names, payloadHash)
    return isValidSignature(signature, key, [ALGORITHM, time, scope, canonical])
  }
  // Some HTTP libraries and proxies re-encode the path after it was signed.
  const reencoded = () => percentEncodePath(percentDecode(request.path) ?? '')
  if (!isSignedWith(request.path) && !isSignedWith(reencoded())) return WRONG_SIGNATURE
  return ok({ accessKeyId, payloadHash, chain: new SignatureChain(key, time, scope, signature) })
}

/** Verifies the signatures of chunks and their trailer. Each signature covers the previous one. */
export class SignatureChain {
  readonly #key: Uint8Array
  readonly #timeAndScope: string
  #previous: string

  constructor(key: Uint8Array, time: string, scope: string, seed: string) {
    this.#key = key
    this.#timeAndScope = `${time}\n${scope}`
    this.#previous = seed
  }

  acceptsChunk(sha256: string, signature: string): boolean {
    return this.#accepts('PAYLOAD', `${EMPTY_SHA256}\n${sha256}`, signature)
  }

  /** Verifies the trailer signature. `trailer` has one `name:value` line per header. */
  acceptsTrailer(trailer: string, signature: string): boolean {
    return this.#accepts('TRAILER', sha256Hex(trailer), signature)
  }

  #accepts(kind: string, hashes: string, signature: string): boolean {
    const lines = [`${ALGORITHM}-${kind}`, this.#timeAndScope, this.#previous, hashes]
    this.#previous = signature
    return isValidSignature(signature, this.#key, lines)
  }
}

const EMPTY_SHA256 = sha256Hex('')

/** Maximum number of cached signing keys, since clients choose the scope of each key. */
const CACHED_KEYS_MAX = 1_024

const UNKNOWN_KEY = refuse(
  'InvalidAccessKeyId',
  'The access key must be the name of a blueprint that requires the files service. See aether files key.',
)

export const WRONG_SIGNATURE = refuse(
  'SignatureDoesNotMatch',
  'The signature does not match. Check the secret key, and that no proxy changes the Host header.',
)

const UNSUPPORTED_VERSION = refuse(
  'InvalidRequest',
  `Please use ${ALGORITHM} (s3v4 in boto3): signature version 2 works only in URLs and forms.`,
)

const UNSIGNED_FORM = refuse(
  'AccessDenied',
  'A form needs a signed policy; create it with createPresignedPost or generate_presigned_post.',
)

export const MUST_BE_SIGNED = refuse(
  'AccessDenied',
  'This request must be signed. To see the S3 access keys, run aether files key.',
)

function parseHeaderClaim({ headers }: Request, nowMs: number): S3Result<Claim> {
  const authorization = headers.get('authorization')
  if (authorization === undefined) return MUST_BE_SIGNED
  const [algorithm, rest] = splitOnce(authorization, ' ')
  if (algorithm !== ALGORITHM) return UNSUPPORTED_VERSION
  const fields = new Map(rest.split(',').map((field) => splitOnce(field.trim(), '=')))
  const [credential, signedHeaders, signature] = ['Credential', 'SignedHeaders', 'Signature'].map(
    (name) => fields.get(name),
  )
  if (!credential || !signedHeaders || !signature) {
    const detail = 'The Authorization header needs Credential, SignedHeaders and Signature.'
    return refuse('AuthorizationHeaderMalformed', detail)
  }
  const time = headers.get('x-amz-date') ?? formatTime(Date.parse(headers.get('date') ?? ''))
  const signedMs = parseTime(time)
  if (Number.isNaN(signedMs))
    return refuse('AccessDenied', 'A valid x-amz-date header is required.')
  if (Math.abs(nowMs - signedMs) > SKEW_MS_MAX) {
    const detail = `The request was signed at ${time}, but the server time is ${formatTime(nowMs)}.`
    return refuse('RequestTimeTooSkewed', detail)
  }
  const payloadHash = headers.get('x-amz-content-sha256')
  if (payloadHash === undefined) {
    return refuse('InvalidRequest', 'The header x-amz-content-sha256 is missing.')
  }
  return ok({ credential, signedHeaders, signature, time, payloadHash })
}

function parseQueryClaim({ query, headers }: Request, nowMs: number): S3Result<Claim> {
  const [algorithm, credential, time = '', expires = '', signedHeaders, signature] =
    SIGNATURE_PARAMETERS.map((name) => query.get(name))
  if (algorithm !== ALGORITHM) return UNSUPPORTED_VERSION
  const signedMs = parseTime(time)
  const isExpiryValid = /^-?\d+$/.test(expires) && Number(expires) <= EXPIRES_SECONDS_MAX
  if (!credential || !signedHeaders || !signature || !isExpiryValid || Number.isNaN(signedMs)) {
    const names = SIGNATURE_PARAMETERS.join(', ')
    const detail = `A presigned URL needs ${names}, and must expire within a week.`
    return refuse('AuthorizationQueryParametersError', detail)
  }
  if (signedMs - nowMs > SKEW_MS_MAX) return refuse('AccessDenied', 'Request is not valid yet')
  if (nowMs > signedMs + 1_000 * Number(expires)) {
    return refuse('AccessDenied', 'Request has expired')
  }
  const payloadHash =
    query.get('X-Amz-Content-Sha256') ?? headers.get('x-amz-content-sha256') ?? UNSIGNED_PAYLOAD
  return ok({ credential, signedHeaders, signature, time, payloadHash })
}

/**
 * Reports whether a header must be signed but is not. Without this check, anyone with a presigned
 * URL could add `x-amz-copy-source` and read any object.
 */
function isMissingFromSignature(name: string, signed: readonly string[]): boolean {
  if (name === 'x-amz-content-sha256') return false
  const needsSignature = name === 'host' || name.startsWith('x-amz-')
  return needsSignature && !signed.includes(name)
}

/** Returns the hex-encoded SHA-256 of the SigV4 canonical request. */
function hashCanonicalRequest(
  { method, parameters, headers }: Request,
  path: string,
  names: readonly string[],
  payloadHash: string,
): string {
  const query = parameters
    .filter(([name]) => name !== 'X-Amz-Signature')
    .map(([name, value]) => `${percentEncode(name)} ${percentEncode(value)}`)
    // Sort with a space as the separator: unlike `=`, it sorts before every character of a name.
    .sort()
    .map((pair) => pair.replace(' ', '='))
  const lines = names.map((name) => `${name}:${headers.get(name)?.replace(/[ \t]+/g, ' ') ?? ''}`)
  const fields = [method, path, query.join('&'), ...lines, '', names.join(';'), payloadHash]
  const text = fields.join('\n')
  const isAscii = !/[\x80-\xff]/.test(text)
  if (isAscii) return sha256Hex(text)
  // Header values have one character per byte, so they must not be encoded as UTF-8 again.
  return hash('sha256', bytesOfHeader(text), 'hex')
}

/** Derives and caches a signing key, which is valid for one day. Takes `<scope> <secret>`. */
const signingKeyOf = memoize(CACHED_KEYS_MAX, (scopeAndSecret) => {
  const [scope, secret] = splitOnce(scopeAndSecret, ' ')
  return scope.split('/').reduce((key, part) => hmacSha256(key, utf8(part)), utf8(`AWS4${secret}`))
})

function isValidSignature(actual: string, key: Uint8Array, lines: readonly string[]): boolean {
  if (!/^[0-9a-f]{64}$/.test(actual)) return false
  const expected = createHmac('sha256', key).update(lines.join('\n')).digest()
  return timingSafeEqual(Uint8Array.fromHex(actual), expected)
}

/** Parses a SigV4 timestamp. Returns NaN if it is invalid. */
function parseTime(time: string): number {
  const pattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/
  if (!pattern.test(time)) return Number.NaN
  return parseTimestamp(time.replace(pattern, '$1-$2-$3T$4:$5:$6Z'))
}

function formatTime(ms: number): string {
  return Number.isNaN(ms) ? '' : new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '')
}
