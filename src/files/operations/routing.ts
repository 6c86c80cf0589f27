/**
 * Which operation a request asks for. Every parameter and every `x-amz-` header has to be one that
 * the operation honours: a `PUT ?tagging` that was taken for an upload would destroy the object.
 */
import { ok } from '../../base/result.ts'
import { ALGORITHMS, checksumHeader } from '../protocol/checksum.ts'
import { OVERRIDES, USER_METADATA_PREFIX } from '../protocol/metadata.ts'
import { headerValueOf, type Request } from '../protocol/request.ts'
import { SIGNATURE_PARAMETERS } from '../protocol/signature.ts'
import { notImplemented, type Outcome, refuse } from '../refusal.ts'
import * as buckets from './buckets.ts'
import type { Operation } from './call.ts'
import * as downloads from './downloads.ts'
import * as listings from './listings.ts'
import * as multipart from './multipart.ts'
import * as objects from './objects.ts'

export type Route = {
  /** As in the API reference of S3. */
  readonly name: string
  readonly run: Operation
  /** The parameter that selects it among the routes of its method. */
  readonly selector?: string
  /** Whether `x-amz-copy-source` selects it. */
  readonly isCopy?: true
  readonly parameters?: readonly string[]
  /** The `x-amz-` headers that it honours besides those of its kind. */
  readonly headers?: readonly string[]
}

const LISTING = ['prefix', 'delimiter', 'encoding-type']
const DOWNLOAD = ['partNumber', 'versionId', ...OVERRIDES]
const PART = { selector: 'uploadId', parameters: ['partNumber'] }

/** By method and target. The first that matches is taken. */
const ROUTES: Readonly<Record<string, readonly Route[]>> = {
  'GET service': [
    {
      name: 'ListBuckets',
      run: buckets.listBuckets,
      parameters: ['prefix', 'max-buckets', 'continuation-token'],
    },
  ],
  'PUT bucket': [{ name: 'CreateBucket', run: buckets.createBucket }],
  'HEAD bucket': [{ name: 'HeadBucket', run: buckets.headBucket }],
  'DELETE bucket': [{ name: 'DeleteBucket', run: buckets.deleteBucket }],
  'POST bucket': [{ name: 'DeleteObjects', run: objects.deleteObjects, selector: 'delete' }],
  'GET bucket': [
    { name: 'GetBucketLocation', run: buckets.getBucketLocation, selector: 'location' },
    { name: 'GetBucketVersioning', run: buckets.getBucketVersioning, selector: 'versioning' },
    {
      name: 'ListMultipartUploads',
      run: listings.listMultipartUploads,
      selector: 'uploads',
      parameters: [...LISTING, 'max-uploads', 'key-marker', 'upload-id-marker'],
    },
    {
      name: 'ListObjectVersions',
      run: listings.listObjectVersions,
      selector: 'versions',
      parameters: [...LISTING, 'max-keys', 'key-marker', 'version-id-marker'],
    },
    {
      name: 'ListObjectsV2',
      run: listings.listObjectsV2,
      selector: 'list-type',
      parameters: [...LISTING, 'max-keys', 'continuation-token', 'start-after', 'fetch-owner'],
    },
    {
      name: 'ListObjects',
      run: listings.listObjects,
      parameters: [...LISTING, 'max-keys', 'marker'],
    },
  ],
  'HEAD object': [{ name: 'HeadObject', run: downloads.headObject, parameters: DOWNLOAD }],
  'GET object': [
    {
      name: 'ListParts',
      run: multipart.listParts,
      selector: 'uploadId',
      parameters: ['max-parts', 'part-number-marker'],
    },
    { name: 'GetObjectTagging', run: downloads.getObjectTagging, selector: 'tagging' },
    { name: 'GetObject', run: downloads.getObject, parameters: DOWNLOAD },
  ],
  'PUT object': [
    {
      name: 'UploadPartCopy',
      run: multipart.uploadPartCopy,
      isCopy: true,
      headers: ['x-amz-copy-source-range'],
      ...PART,
    },
    { name: 'UploadPart', run: multipart.uploadPart, ...PART },
    { name: 'CopyObject', run: objects.copyObject, isCopy: true },
    { name: 'PutObject', run: objects.putObject },
  ],
  'POST object': [
    { name: 'CreateMultipartUpload', run: multipart.createMultipartUpload, selector: 'uploads' },
    {
      name: 'CompleteMultipartUpload',
      run: multipart.completeMultipartUpload,
      selector: 'uploadId',
    },
  ],
  'DELETE object': [
    { name: 'AbortMultipartUpload', run: multipart.abortMultipartUpload, selector: 'uploadId' },
    { name: 'DeleteObject', run: objects.deleteObject, parameters: ['versionId'] },
  ],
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

/** Headers of features that do not exist here, and the values that ask for what is the case. */
const DEFAULTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['x-amz-acl', ['', 'private', 'bucket-owner-full-control']],
  ['x-amz-storage-class', ['STANDARD']],
  ['x-amz-tagging', ['']],
  ['x-amz-object-ownership', ['BucketOwnerEnforced']],
  ['x-amz-bucket-object-lock-enabled', ['false', 'False']],
  ['x-amz-bypass-governance-retention', ['true', 'True', 'false', 'False']],
])

/** The SDK for JavaScript puts this, the CRC-32 of no bytes, into every presigned upload. */
const EMPTY_CRC32 = 'AAAAAA=='

/** In the request that it gives, the `x-amz-` parameters of a presigned URL are headers. */
export function route(signed: Request): Outcome<{ route: Route; request: Request }> {
  const hoisted = withQueryHeaders(signed)
  if (!hoisted.ok) return hoisted
  const request = hoisted.value
  const { method, bucket, key, query, headers } = request
  const target = bucket === '' ? 'service' : key === '' ? 'bucket' : 'object'
  const found = ROUTES[`${method} ${target}`]?.find(({ selector, isCopy }) => {
    return (!selector || query.has(selector)) && (!isCopy || headers.has('x-amz-copy-source'))
  })
  const other = [...query.keys()].find((name) => {
    return name !== 'x-id' && name !== found?.selector && !found?.parameters?.includes(name)
  })
  if (found === undefined || other !== undefined) {
    return notImplemented(`${method}${other === undefined ? '' : ` ?${other}`} on the ${target}`)
  }
  if ((query.get('versionId') ?? 'null') !== 'null') return notImplemented('versions of objects')
  for (const [name, value] of headers) {
    if (!name.startsWith('x-amz-') || name.startsWith(USER_METADATA_PREFIX)) continue
    if (honours(found, name) || DEFAULTS.get(name)?.includes(value)) continue
    return notImplemented(
      DEFAULTS.has(name) ? `${name}: ${value}` : `the header ${name} for ${found.name}`,
    )
  }
  return ok({ route: found, request })
}

function honours({ isCopy, headers = [] }: Route, name: string): boolean {
  const ofKind = isCopy ? COPY_HEADERS : BODY_HEADERS
  return HEADERS.has(name) || ofKind.has(name) || headers.includes(name)
}

function withQueryHeaders(request: Request): Outcome<Request> {
  if (!request.parameters.some(([name]) => /^x-amz-/i.test(name))) return ok(request)
  const query = new Map(request.query)
  const headers = new Map(request.headers)
  for (const [name, text] of request.query) {
    if (!/^x-amz-/i.test(name)) continue
    query.delete(name)
    if (SIGNATURE_PARAMETERS.includes(name)) continue
    if (name === checksumHeader('CRC32') && text === EMPTY_CRC32) continue
    const value = headerValueOf(text)
    if (value === undefined || !/^[\w!#$%&'*+.^`|~-]+$/.test(name)) {
      return refuse('InvalidArgument', `The parameter ${name} is not valid as a header.`)
    }
    headers.set(name.toLowerCase(), value)
  }
  return ok({ ...request, query, headers })
}
