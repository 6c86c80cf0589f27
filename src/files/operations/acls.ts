import { ok } from '../../base/result.ts'
import {
  aclFields,
  isPublicByHeader,
  isPublicByPolicy,
  requirePrivateBucket,
} from '../protocol/acl.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { isPublic, withPublic } from '../store/records.ts'
import { type Call, type Operation, ownerOf, readXml, xmlReply } from './call.ts'

const ROOT = 'AccessControlPolicy'

export const getBucketAcl: Operation = async (call) => {
  const found = await call.store.buckets.get(call.request.bucket)
  return found.ok ? xmlReply(ROOT, aclFields(ownerOf(call), { isPublic: false })) : found
}

/** Validates a bucket ACL. Buckets are always private, so there is nothing to store. */
export const putBucketAcl: Operation = async (call) => {
  const found = await call.store.buckets.get(call.request.bucket)
  if (!found.ok) return found
  const checked = requirePrivateBucket(await requestsPublicAcl(call))
  return checked.ok ? ok({ kind: 'ok' }) : checked
}

export const getObjectAcl: Operation = async (call) => {
  const found = await call.store.objects.head(call.request)
  if (!found.ok) return found
  return xmlReply(ROOT, aclFields(ownerOf(call), { isPublic: isPublic(found.value) }))
}

export const putObjectAcl: Operation = async (call) => {
  const requested = await requestsPublicAcl(call)
  if (!requested.ok) return requested
  const changed = await call.store.objects.update(call.request, (record) => {
    return withPublic(record, requested.value)
  })
  return changed.ok ? ok({ kind: 'ok' }) : changed
}

/** Reads the requested ACL from the header or the body, and reports whether it is public. */
async function requestsPublicAcl(call: Call): Promise<S3Result<boolean>> {
  const { headers } = call.request
  const document = await readXml(call, ROOT)
  if (!document.ok) return document
  const hasHeader = headers.has('x-amz-acl')
  const hasBody = document.value !== undefined
  if (hasHeader === hasBody) {
    return refuse('InvalidRequest', `Send either the x-amz-acl header or an <${ROOT}> body.`)
  }
  if (document.value === undefined) return isPublicByHeader(headers)
  return isPublicByPolicy(document.value, call.store.partition.blueprint)
}
