import { ok } from '../../base/result.ts'
import {
  aclFields,
  isPublicByHeader,
  isPublicByPolicy,
  requirePrivateBucket,
} from '../protocol/acl.ts'
import { type Outcome, refuse } from '../refusal.ts'
import { isPublic, withPublic } from '../store/records.ts'
import { type Call, type Operation, ownerOf, readXml, xmlReply } from './call.ts'

const ROOT = 'AccessControlPolicy'

export const getBucketAcl: Operation = async (call) => {
  const found = await call.store.buckets.get(call.request.bucket)
  return found.ok ? xmlReply(ROOT, aclFields(ownerOf(call), false)) : found
}

/** A bucket is always private, so there is nothing to store. */
export const putBucketAcl: Operation = async (call) => {
  const found = await call.store.buckets.get(call.request.bucket)
  const checked = found.ok ? requirePrivateBucket(await wantsPublic(call)) : found
  return checked.ok ? ok({ kind: 'ok' }) : checked
}

export const getObjectAcl: Operation = async (call) => {
  const found = await call.store.objects.head(call.request)
  return found.ok ? xmlReply(ROOT, aclFields(ownerOf(call), isPublic(found.value))) : found
}

export const putObjectAcl: Operation = async (call) => {
  const wanted = await wantsPublic(call)
  if (!wanted.ok) return wanted
  const changed = await call.store.objects.update(call.request, (record) => {
    return withPublic(record, wanted.value)
  })
  return changed.ok ? ok({ kind: 'ok' }) : changed
}

async function wantsPublic(call: Call): Promise<Outcome<boolean>> {
  const { headers } = call.request
  const document = await readXml(call, ROOT)
  if (!document.ok) return document
  if (headers.has('x-amz-acl') === (document.value !== undefined)) {
    return refuse('InvalidRequest', `Send either the x-amz-acl header or an <${ROOT}> body.`)
  }
  if (document.value === undefined) return isPublicByHeader(headers)
  return isPublicByPolicy(document.value, call.store.partition.blueprint)
}
