import { ok } from '../../base/result.ts'
import { isPublicByHeader, requirePrivateBucket } from '../protocol/acl.ts'
import { INVALID_BUCKET_NAME, isBucketName, readCount } from '../protocol/request.ts'
import { childText } from '../protocol/xml.ts'
import { notImplemented, refuse } from '../refusal.ts'
import { BUCKETS } from '../store/records.ts'
import { isoTime, NO_CONTENT, type Operation, ownerOf, readXml, xmlReply } from './call.ts'

/** Region reported to applications. Requests may be signed for any region. */
export const REGION = 'us-east-1'

export const listBuckets: Operation = async (call) => {
  const { request, store } = call
  const countMax = readCount(request, 'max-buckets', 0)
  if (!countMax.ok) return countMax
  const all = await store.partition.all(BUCKETS)
  if (!all.ok) return all
  const prefix = request.query.get('prefix')
  const after = request.query.get('continuation-token') ?? ''
  const matching = all.value.filter(({ key }) => key.startsWith(prefix ?? '') && key > after)
  const isUnlimited = countMax.value === 0
  const shown = isUnlimited ? matching : matching.slice(0, countMax.value)
  const Bucket = shown.map(({ key, value }) => ({
    Name: key,
    CreationDate: isoTime(value.createdMs),
  }))
  return xmlReply('ListAllMyBucketsResult', {
    Owner: ownerOf(call),
    Buckets: { Bucket },
    ContinuationToken: shown.length < matching.length ? shown.at(-1)?.key : undefined,
    Prefix: prefix,
  })
}

/**
 * Creates a bucket. As in S3's us-east-1, creating an existing bucket succeeds and changes nothing.
 */
export const createBucket: Operation = async (call) => {
  const { bucket } = call.request
  if (!isBucketName(bucket)) return INVALID_BUCKET_NAME
  const aclChecked = requirePrivateBucket(isPublicByHeader(call.request.headers))
  if (!aclChecked.ok) return aclChecked
  const configuration = await readXml(call, 'CreateBucketConfiguration')
  if (!configuration.ok) return configuration
  const unsupported = configuration.value?.children.find(({ name, children }) => {
    return name !== 'LocationConstraint' && children.length > 0
  })
  if (unsupported !== undefined) return notImplemented(`<${unsupported.name}> for a bucket`)
  const location =
    configuration.value && childText(configuration.value, 'LocationConstraint')?.trim()
  if (!/^[\w.-]{0,64}$/.test(location ?? '')) {
    return refuse('InvalidArgument', 'LocationConstraint must be the name of a region.')
  }
  const created = await call.store.createBucket(bucket, location || undefined)
  return created.ok ? ok({ kind: 'ok', headers: { location: `/${bucket}` } }) : created
}

export const headBucket: Operation = async ({ request, store }) => {
  const found = await store.buckets.get(request.bucket)
  if (!found.ok) return found
  return ok({ kind: 'ok', headers: { 'x-amz-bucket-region': found.value.location ?? REGION } })
}

export const deleteBucket: Operation = async ({ request, store }) => {
  const deleted = await store.buckets.delete(request.bucket)
  return deleted.ok ? NO_CONTENT : deleted
}

/** Returns the bucket's region. An empty value means us-east-1. */
export const getBucketLocation: Operation = async ({ request, store }) => {
  const found = await store.buckets.get(request.bucket)
  return found.ok ? xmlReply('LocationConstraint', found.value.location ?? '') : found
}

/** Returns an empty configuration, which means that versioning was never enabled. */
export const getBucketVersioning: Operation = async ({ request, store }) => {
  const found = await store.buckets.get(request.bucket)
  return found.ok ? xmlReply('VersioningConfiguration', '') : found
}
