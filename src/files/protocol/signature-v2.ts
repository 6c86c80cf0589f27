/**
 * AWS Signature Version 2 (SigV2). It is supported only for presigned URLs and forms, where boto3
 * and s3cmd use it by default. See "Signing and authenticating REST requests" in the Amazon S3 user
 * guide.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { OVERRIDES } from './metadata.ts'
import { bytesOfHeader, headerValueOf, type Request } from './request.ts'

/** Query parameters of a SigV2 presigned URL. */
export const V2_PARAMETERS = ['AWSAccessKeyId', 'Expires', 'Signature']

/** Signed headers other than `x-amz-…`. boto3 repeats them in the query. */
export const V2_HEADERS = ['content-md5', 'content-type']

/**
 * Query parameters that SigV2 signs. Every parameter that selects an operation must be listed,
 * except `list-type`, which only selects the version of a listing.
 */
export const SUBRESOURCES = [
  'acl',
  'attributes',
  'cors',
  'delete',
  'lifecycle',
  'location',
  'partNumber',
  'tagging',
  'uploadId',
  'uploads',
  'versionId',
  'versioning',
  'versions',
  ...OVERRIDES,
].sort()

const WRONG_SIGNATURE = refuse(
  'SignatureDoesNotMatch',
  'The signature does not match. Check the secret key. Signature version 2 also signs ' +
    'Content-Type. If the URL was signed without that header, do not send it.',
)

/**
 * Verifies a SigV2 presigned URL. The URL's `x-amz-` parameters must already be in
 * `request.headers`.
 */
export function checkPresignedV2(request: Request, secret: string, nowMs: number): S3Result {
  const { method, query, headers, bucket, key } = request
  const expires = query.get('Expires') ?? ''
  if (!/^\d+$/.test(expires) || !query.has('Signature')) {
    return refuse('AccessDenied', `A presigned URL needs ${V2_PARAMETERS.join(', ')}.`)
  }
  if (nowMs > 1_000 * Number(expires)) return refuse('AccessDenied', 'Request has expired')
  const amzNames = [...headers.keys()].filter((name) => name.startsWith('x-amz-')).sort()
  const lines = [
    method,
    ...V2_HEADERS.map((name) => headers.get(name) ?? ''),
    expires,
    ...amzNames.map((name) => `${name}:${headers.get(name)?.trim()}`),
  ]
  const subresources = SUBRESOURCES.filter((name) => query.has(name)).map((name) => {
    return query.get(name) === '' ? name : `${name}=${query.get(name)}`
  })
  const search = headerValueOf(subresources.length === 0 ? '' : `?${subresources.join('&')}`)
  if (search === undefined) return WRONG_SIGNATURE
  // Clients differ in whether a bucket path ends with a slash.
  const paths = bucket !== '' && key === '' ? [`/${bucket}`, `/${bucket}/`] : [request.fullPath]
  const isSignedWith = (path: string) => {
    const signed = bytesOfHeader([...lines, path + search].join('\n'))
    return isValidSignatureV2(query.get('Signature') ?? '', secret, signed)
  }
  return paths.some(isSignedWith) ? ok(undefined) : WRONG_SIGNATURE
}

export function isValidSignatureV2(signature: string, secret: string, signed: Uint8Array): boolean {
  if (!/^[A-Za-z0-9+/]{27}=$/.test(signature)) return false
  const expected = createHmac('sha1', utf8(secret)).update(signed).digest()
  return timingSafeEqual(Uint8Array.fromBase64(signature), expected)
}
