/** ACLs. A blueprint owns all that is in its buckets, and may let everybody read an object. */
import { ok } from '../../base/result.ts'
import { notImplemented, type Outcome } from '../refusal.ts'
import type { Headers } from './request.ts'
import {
  childrenOf,
  childText,
  malformedXml,
  type XmlElement,
  type XmlFields,
  XmlTyped,
} from './xml.ts'

/** With one owner, these canned ACLs all mean the same. */
const PRIVATE = ['', 'private', 'bucket-owner-read', 'bucket-owner-full-control']

const ALL_USERS = 'http://acs.amazonaws.com/groups/global/AllUsers'

/** Whether `x-amz-acl` is `public-read`. Refuses what is neither that nor private. */
export function isPublicByHeader(headers: Headers): Outcome<boolean> {
  const acl = headers.get('x-amz-acl') ?? ''
  if (acl === 'public-read' || PRIVATE.includes(acl)) return ok(acl === 'public-read')
  return notImplemented(`the ACL ${acl}. Only private and public-read are supported`)
}

/** The same for `<AccessControlPolicy>`. */
export function isPublicByPolicy(document: XmlElement, owner: string): Outcome<boolean> {
  const [list] = childrenOf(document, 'AccessControlList')
  if (list === undefined) return malformedXml('<AccessControlList> is missing')
  let isPublic = false
  let hasOwner = false
  for (const grant of childrenOf(list, 'Grant')) {
    const [grantee] = childrenOf(grant, 'Grantee')
    if (grantee === undefined) return malformedXml('a <Grant> needs a <Grantee>')
    const permission = childText(grant, 'Permission')?.trim()
    if (childText(grantee, 'ID')?.trim() === owner && permission === 'FULL_CONTROL') {
      hasOwner = true
      continue
    }
    if (childText(grantee, 'URI')?.trim() !== ALL_USERS || permission !== 'READ') {
      return notImplemented(`grants other than FULL_CONTROL for ${owner} and READ for AllUsers`)
    }
    isPublic = true
  }
  return hasOwner ? ok(isPublic) : notImplemented(`an ACL without FULL_CONTROL for ${owner}`)
}

/** Refuses the public ACL of a bucket, which in S3 lets everybody list it. */
export function requirePrivateBucket(isPublic: Outcome<boolean>): Outcome {
  if (!isPublic.ok) return isPublic
  if (!isPublic.value) return ok(undefined)
  return notImplemented(
    'public listings of a bucket. Set the ACL public-read on individual objects instead',
  )
}

export function aclFields(owner: XmlFields, isPublic: boolean): XmlFields {
  const ofOwner = { Grantee: new XmlTyped('CanonicalUser', owner), Permission: 'FULL_CONTROL' }
  const ofAll = { Grantee: new XmlTyped('Group', { URI: ALL_USERS }), Permission: 'READ' }
  return { Owner: owner, AccessControlList: { Grant: isPublic ? [ofAll, ofOwner] : [ofOwner] } }
}
