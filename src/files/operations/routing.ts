/**
 * Maps requests to S3 operations. A request is rejected unless its operation supports all of its
 * query parameters: mistaking a `PUT ?retention` for an upload would overwrite the object.
 */
import { ok } from '../../base/result.ts'
import { OVERRIDES } from '../protocol/metadata.ts'
import type { Request } from '../protocol/request.ts'
import { notImplemented, type S3Result } from '../refusal.ts'
import * as acls from './acls.ts'
import { checkHeaders, type HeaderRules, withQueryHeaders } from './amz-headers.ts'
import { getObjectAttributes } from './attributes.ts'
import { bucketCors, bucketLifecycle, bucketTagging } from './bucket-settings.ts'
import * as buckets from './buckets.ts'
import type { Operation } from './call.ts'
import * as downloads from './downloads.ts'
import * as listings from './listings.ts'
import * as multipart from './multipart.ts'
import * as tags from './object-tags.ts'
import * as objects from './objects.ts'

export type Route = HeaderRules & {
  readonly run: Operation
  /** Query parameter that selects this route among the routes for the same method and target. */
  readonly selector?: string
  readonly parameters?: readonly string[]
  /** Set for operations that also serve unsigned requests for public objects. */
  readonly isDownload?: true
}

const LISTING = ['prefix', 'delimiter', 'encoding-type']
const DOWNLOAD = ['partNumber', 'versionId', ...OVERRIDES]
const PART = { selector: 'uploadId', parameters: ['partNumber'] }
const VERSION = ['versionId']
const ACL = ['x-amz-acl']
const DESCRIPTION = [...ACL, 'x-amz-tagging']

/** Routes by method and target. The first match wins. */
export const ROUTES: Readonly<Record<string, readonly Route[]>> = {
  'GET service': [
    {
      name: 'ListBuckets',
      run: buckets.listBuckets,
      parameters: ['prefix', 'max-buckets', 'continuation-token'],
    },
  ],
  'PUT bucket': [
    { name: 'PutBucketAcl', run: acls.putBucketAcl, selector: 'acl', headers: ACL },
    { name: 'PutBucketCors', run: bucketCors.put, selector: 'cors' },
    { name: 'PutBucketLifecycleConfiguration', run: bucketLifecycle.put, selector: 'lifecycle' },
    { name: 'PutBucketTagging', run: bucketTagging.put, selector: 'tagging' },
    { name: 'CreateBucket', run: buckets.createBucket, headers: ACL },
  ],
  'HEAD bucket': [{ name: 'HeadBucket', run: buckets.headBucket }],
  'DELETE bucket': [
    { name: 'DeleteBucketCors', run: bucketCors.delete, selector: 'cors' },
    { name: 'DeleteBucketLifecycle', run: bucketLifecycle.delete, selector: 'lifecycle' },
    { name: 'DeleteBucketTagging', run: bucketTagging.delete, selector: 'tagging' },
    { name: 'DeleteBucket', run: buckets.deleteBucket },
  ],
  'POST bucket': [{ name: 'DeleteObjects', run: objects.deleteObjects, selector: 'delete' }],
  'GET bucket': [
    { name: 'GetBucketAcl', run: acls.getBucketAcl, selector: 'acl' },
    { name: 'GetBucketCors', run: bucketCors.get, selector: 'cors' },
    { name: 'GetBucketLifecycleConfiguration', run: bucketLifecycle.get, selector: 'lifecycle' },
    { name: 'GetBucketTagging', run: bucketTagging.get, selector: 'tagging' },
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
  'HEAD object': [
    { name: 'HeadObject', run: downloads.headObject, parameters: DOWNLOAD, isDownload: true },
  ],
  'GET object': [
    {
      name: 'ListParts',
      run: multipart.listParts,
      selector: 'uploadId',
      parameters: ['max-parts', 'part-number-marker'],
    },
    { name: 'GetObjectAcl', run: acls.getObjectAcl, selector: 'acl', parameters: VERSION },
    {
      name: 'GetObjectAttributes',
      run: getObjectAttributes,
      selector: 'attributes',
      parameters: VERSION,
      headers: ['x-amz-object-attributes', 'x-amz-max-parts', 'x-amz-part-number-marker'],
    },
    {
      name: 'GetObjectTagging',
      run: tags.getObjectTagging,
      selector: 'tagging',
      parameters: VERSION,
    },
    { name: 'GetObject', run: downloads.getObject, parameters: DOWNLOAD, isDownload: true },
  ],
  'PUT object': [
    {
      name: 'PutObjectAcl',
      run: acls.putObjectAcl,
      selector: 'acl',
      parameters: VERSION,
      headers: ACL,
    },
    {
      name: 'PutObjectTagging',
      run: tags.putObjectTagging,
      selector: 'tagging',
      parameters: VERSION,
    },
    {
      name: 'UploadPartCopy',
      run: multipart.uploadPartCopy,
      isCopy: true,
      headers: ['x-amz-copy-source-range'],
      ...PART,
    },
    { name: 'UploadPart', run: multipart.uploadPart, ...PART },
    { name: 'CopyObject', run: objects.copyObject, isCopy: true, headers: DESCRIPTION },
    { name: 'PutObject', run: objects.putObject, headers: DESCRIPTION },
  ],
  'POST object': [
    {
      name: 'CreateMultipartUpload',
      run: multipart.createMultipartUpload,
      selector: 'uploads',
      headers: DESCRIPTION,
    },
    {
      name: 'CompleteMultipartUpload',
      run: multipart.completeMultipartUpload,
      selector: 'uploadId',
    },
  ],
  'DELETE object': [
    { name: 'AbortMultipartUpload', run: multipart.abortMultipartUpload, selector: 'uploadId' },
    {
      name: 'DeleteObjectTagging',
      run: tags.deleteObjectTagging,
      selector: 'tagging',
      parameters: VERSION,
    },
    { name: 'DeleteObject', run: objects.deleteObject, parameters: VERSION },
  ],
}

export type Routed = {
  readonly route: Route
  /** The request, with the `x-amz-` parameters of a presigned URL moved into its headers. */
  readonly request: Request
  readonly unknownHeaders: readonly string[]
}

export function route(original: Request): S3Result<Routed> {
  const normalized = withQueryHeaders(original)
  if (!normalized.ok) return normalized
  const request = normalized.value
  const { method, query, headers } = request
  const target = targetOf(request)
  const found = ROUTES[`${method} ${target}`]?.find(({ selector, isCopy }) => {
    if (selector && !query.has(selector)) return false
    return !isCopy || headers.has('x-amz-copy-source')
  })
  const unsupported = [...query.keys()].find((name) => !acceptsParameter(found, name))
  if (found === undefined || unsupported !== undefined) {
    const parameter = unsupported === undefined ? '' : ` ?${unsupported}`
    return notImplemented(`${method}${parameter} on the ${target}`)
  }
  const versionId = query.get('versionId')
  if (versionId !== undefined && versionId !== 'null') return notImplemented('object versioning')
  const unknown = checkHeaders(found, headers)
  return unknown.ok ? ok({ route: found, request, unknownHeaders: unknown.value }) : unknown
}

function acceptsParameter(candidate: Route | undefined, name: string): boolean {
  // The SDKs add `x-id`, which only repeats the operation name.
  if (name === 'x-id') return true
  if (candidate === undefined) return false
  const { selector, parameters = [] } = candidate
  return name === selector || parameters.includes(name)
}

function targetOf({ bucket, key }: Request): 'service' | 'bucket' | 'object' {
  if (bucket === '') return 'service'
  return key === '' ? 'bucket' : 'object'
}
