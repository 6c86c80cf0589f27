/** Handles unsigned requests: CORS preflights and downloads of public objects. */

import { ok } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import type { Reply, ReplyHeaders } from './operations/call.ts'
import { downloadReply } from './operations/downloads.ts'
import { corsHeaders, VARY } from './protocol/cors.ts'
import type { Request } from './protocol/request.ts'
import { refuse, type S3Result } from './refusal.ts'
import type { BlueprintStore } from './store/blueprint-store.ts'
import type { OwnedBucket, PublicNames } from './store/public-names.ts'
import { isPublic } from './store/records.ts'

export type BucketDirectory = {
  readonly publicNames: PublicNames
  storeOf(blueprint: string): BlueprintStore
  /** Returns the blueprints that require the service. Only their buckets are served. */
  served(): readonly string[]
}

/**
 * Security headers for public objects. All buckets share one origin and hold user uploads, so a
 * browser may display a public object but must not run its scripts.
 */
const PUBLIC_HEADERS = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': 'sandbox',
  vary: VARY,
}

/** Error for both private and missing objects, so that responses do not reveal which keys exist. */
const NOT_PUBLIC = refuse(
  'AccessDenied',
  'Unsigned requests can only read objects with the ACL public-read. This object is missing ' +
    'or not public. Upload the object with that ACL, or sign the request.',
)

/**
 * Looks up the bucket that is published under `name`. Denies access if there is none, or if its
 * blueprint no longer requires the service.
 */
export async function findPublicBucket(
  directory: BucketDirectory,
  name: string,
): Promise<S3Result<OwnedBucket>> {
  const found = await directory.publicNames.find(name)
  if (!found.ok) return found
  if (found.value && directory.served().includes(found.value.blueprint)) return ok(found.value)
  return refuse(
    'AccessDenied',
    `The request is not signed, and no bucket is published as '${name}'. To allow unsigned reads of ` +
      'public-read objects, an administrator must publish the bucket: aether files publish ' +
      `BLUEPRINT ${shellWord(name)}`,
  )
}

/** Handles an unsigned GetObject or HeadObject request. */
export async function publicDownload(
  request: Request,
  bucket: string,
  store: BlueprintStore,
): Promise<S3Result<Reply>> {
  if ([...request.query.keys()].some((name) => name.startsWith('response-'))) {
    return refuse('InvalidRequest', 'Only a signed request can override response headers.')
  }
  const object = await store.objects.open({ bucket, key: request.key })
  if (!object.ok) return object.error.kind === 'NoSuchKey' ? NOT_PUBLIC : object
  if (!isPublic(object.value.record)) return NOT_PUBLIC
  const reply = downloadReply(request, store, object.value)
  if (!reply.ok) return reply
  return ok({ ...reply.value, headers: { ...PUBLIC_HEADERS, ...reply.value.headers } })
}

/**
 * Handles a CORS preflight. Only the preflight for a presigned URL identifies a blueprint. Any
 * other preflight succeeds if some bucket that has the requested name, or is published under it,
 * allows it. This grants no access: the actual request must still pass the access checks, and its
 * own bucket's rules decide whether the page can read the response.
 */
export async function preflight(
  directory: BucketDirectory,
  request: Request,
  blueprint: string | undefined,
): Promise<S3Result<Reply>> {
  const { bucket, headers } = request
  if (!headers.has('origin') || !headers.has('access-control-request-method')) {
    return refuse(
      'BadRequest',
      'A CORS preflight request needs the headers Origin and Access-Control-Request-Method.',
    )
  }
  const found = blueprint === undefined ? await directory.publicNames.find(bucket) : ok(undefined)
  if (!found.ok) return found
  const served = directory.served()
  const published = found.value === undefined ? [] : [found.value]
  const sameName = served.map((each) => ({ blueprint: each, bucket }))
  const candidates = [...published, ...sameName]
    .filter((each) => served.includes(each.blueprint))
    .filter((each) => blueprint === undefined || each.blueprint === blueprint)
  for (const candidate of candidates) {
    const allowed = await crossOriginHeaders(directory, request, candidate)
    if (!allowed.ok) return allowed
    if (allowed.value !== undefined) return ok({ kind: 'ok', headers: allowed.value })
  }
  return refuse(
    'AccessForbidden',
    `No CORS rule of the bucket '${bucket}' allows this origin, method and headers. Add a rule: ` +
      `aws s3api put-bucket-cors --bucket ${shellWord(bucket)} --cors-configuration file://cors.json`,
  )
}

/**
 * Returns the CORS response headers, or undefined if the bucket does not exist or none of its rules
 * allows the request.
 */
export async function crossOriginHeaders(
  directory: BucketDirectory,
  { method, headers }: Request,
  { blueprint, bucket }: OwnedBucket,
): Promise<S3Result<ReplyHeaders | undefined>> {
  const settings = await directory.storeOf(blueprint).buckets.settings(bucket)
  if (!settings.ok) return settings.error.kind === 'NoSuchBucket' ? ok(undefined) : settings
  return ok(corsHeaders(settings.value.cors ?? [], method, headers))
}
