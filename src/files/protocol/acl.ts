/** S3 ACLs. A blueprint owns everything in its buckets, and may make objects publicly readable. */
import { ok } from '../../base/result.ts'
import { notImplemented, type S3Result } from '../refusal.ts'
import type { Headers } from './request.ts'
import {
  childrenOf,
  childText,
  malformedXml,
  type XmlElement,
  type XmlFields,
  XmlTyped,
} from './xml.ts'

/** Canned ACLs that all mean "private", since every object belongs to its bucket's owner. */
const PRIVATE_ACLS = ['', 'private', 'bucket-owner-read', 'bucket-owner-full-control']

const ALL_USERS = 'http://acs.amazonaws.com/groups/global/AllUsers'

/** Reports whether `x-amz-acl` is `public-read`. Rejects any other ACL that is not private. */
export function isPublicByHeader(headers: Headers): S3Result<boolean> {
  const acl = headers.get('x-amz-acl') ?? ''
  if (acl === 'public-read') return ok(true)
  if (PRIVATE_ACLS.includes(acl)) return ok(false)
  return notImplemented(`the ACL ${acl}. Only private and public-read are supported`)
}

/**
 * Reports whether an `<AccessControlPolicy>` grants public read access. Rejects all other grants
 * except the owner's, which is required.
 */
export function isPublicByPolicy(document: XmlElement, owner: string): S3Result<boolean> {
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

/** Rejects a public bucket ACL, which in S3 lets anyone list the bucket. */
export function requirePrivateBucket(isPublic: S3Result<boolean>): S3Result {
  if (!isPublic.ok) return isPublic
  if (!isPublic.value) return ok(undefined)
  return notImplemented(
    'public listings of a bucket. Set the ACL public-read on individual objects instead',
  )
}

export function aclFields(owner: XmlFields, { isPublic }: { isPublic: boolean }): XmlFields {
  const ownerGrant = { Grantee: new XmlTyped('CanonicalUser', owner), Permission: 'FULL_CONTROL' }
  const publicGrant = { Grantee: new XmlTyped('Group', { URI: ALL_USERS }), Permission: 'READ' }
  return {
    Owner: owner,
    AccessControlList: { Grant: isPublic ? [publicGrant, ownerGrant] : [ownerGrant] },
  }
}
