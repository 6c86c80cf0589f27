import { ok } from '../../base/result.ts'
import { isPublicByHeader } from '../protocol/acl.ts'
import { checkRead, checkWrite, matchesEtag, PRECONDITION_FAILED } from '../protocol/conditions.ts'
import { parseMetadata } from '../protocol/metadata.ts'
import {
  type Headers,
  isKeyTooLong,
  KEY_TOO_LONG,
  parseName,
  splitOnce,
} from '../protocol/request.ts'
import { parseTagHeader } from '../protocol/tags.ts'
import { childrenOf, childText, malformedXml, type XmlElement } from '../protocol/xml.ts'
import { notImplemented, refuse, type S3Result } from '../refusal.ts'
import type { Precondition } from '../store/objects.ts'
import type { ObjectDescription, ObjectName, ObjectRecord } from '../store/records.ts'
import {
  type Call,
  checksumField,
  isoTime,
  NO_CONTENT,
  type Operation,
  readXml,
  xmlReply,
} from './call.ts'
import { checksumHeaders } from './downloads.ts'

/** Maximum size of one request body or part, as in S3. Larger objects are uploaded in parts. */
export const BODY_BYTES_MAX = 5 * 1_024 ** 3

/** Maximum number of objects per DeleteObjects request, as in S3. */
const DELETES_MAX = 1_000

export const putObject: Operation = async (call) => {
  const { request, store } = call
  const description = parseDescription(request.headers)
  if (!description.ok) return description
  const payload = call.payload({ bytesMax: BODY_BYTES_MAX, needsSize: true })
  if (!payload.ok) return payload
  const options = { ...description.value, precondition: preconditionOf(call) }
  const stored = await store.objects.put(request, payload.value, options)
  return stored.ok ? ok({ kind: 'ok', headers: storedHeaders(stored.value) }) : stored
}

/** Reads an object's metadata, tags and ACL from the headers of an upload. */
export function parseDescription(headers: Headers): S3Result<ObjectDescription> {
  const metadata = parseMetadata(headers)
  if (!metadata.ok) return metadata
  const tags = parseTagHeader(headers)
  if (!tags.ok) return tags
  const isPublic = isPublicByHeader(headers)
  if (!isPublic.ok) return isPublic
  return ok({ metadata: metadata.value, tags: tags.value, isPublic: isPublic.value || undefined })
}

/** Returns the response headers for a successful upload. */
export function storedHeaders({ etag, checksum }: ObjectRecord) {
  return { etag: `"${etag}"`, ...checksumHeaders(checksum) }
}

/**
 * Copies an object without reading its bytes. The copy keeps the source's ETag and checksum, but
 * not its ACL.
 */
export const copyObject: Operation = async (call) => {
  const { request, store } = call
  const { headers } = request
  const from = parseCopySource(headers)
  if (!from.ok) return from
  const metadataDirective = headers.get('x-amz-metadata-directive') ?? 'COPY'
  const tagDirective = headers.get('x-amz-tagging-directive') ?? 'COPY'
  if ([metadataDirective, tagDirective].some((each) => each !== 'COPY' && each !== 'REPLACE')) {
    return refuse('InvalidArgument', 'The metadata and tagging directives must be COPY or REPLACE.')
  }
  const isSelfCopy = from.value.bucket === request.bucket && from.value.key === request.key
  if (isSelfCopy && metadataDirective === 'COPY') {
    const detail =
      'An object can be copied onto itself only with x-amz-metadata-directive: REPLACE.'
    return refuse('InvalidRequest', detail)
  }
  const requested = parseDescription(headers)
  if (!requested.ok) return requested
  const algorithm = headers.get('x-amz-checksum-algorithm')?.toUpperCase()
  const derive = (source: ObjectRecord) => {
    const allowed = checkCopySource(headers, source)
    if (!allowed.ok) return allowed
    if (algorithm !== undefined && algorithm !== source.checksum?.algorithm) {
      return notImplemented('changing the checksum algorithm during a copy')
    }
    return ok({
      metadata: metadataDirective === 'COPY' ? source.metadata : requested.value.metadata,
      tags: tagDirective === 'COPY' ? source.tags : requested.value.tags,
      isPublic: requested.value.isPublic,
    })
  }
  const precondition = preconditionOf(call)
  const copied = await store.objects.copy(from.value, request, { derive, precondition })
  if (!copied.ok) return copied
  const { etag, modifiedMs, checksum } = copied.value
  const fields = { ETag: `"${etag}"`, LastModified: isoTime(modifiedMs) }
  return xmlReply('CopyObjectResult', { ...fields, ...checksumField(checksum) })
}

export const deleteObject: Operation = async (call) => {
  const deleted = await call.store.objects.delete(call.request, preconditionOf(call))
  return deleted.ok ? NO_CONTENT : deleted
}

export const deleteObjects: Operation = async (call) => {
  const bucket = await call.store.buckets.get(call.request.bucket)
  if (!bucket.ok) return bucket
  const document = await readXml(call, 'Delete')
  if (!document.ok) return document
  const objects = document.value === undefined ? [] : childrenOf(document.value, 'Object')
  if (objects.length === 0 || objects.length > DELETES_MAX) {
    return malformedXml(`<Delete> must list 1 to ${DELETES_MAX} objects`)
  }
  if (objects.some((object) => !childText(object, 'Key'))) return malformedXml('a <Key> is missing')
  const results = await Promise.all(
    objects.map(async (object) => ({
      name: { Key: childText(object, 'Key'), VersionId: childText(object, 'VersionId') },
      outcome: await deleteListed(call, object),
    })),
  )
  const isQuiet = document.value && childText(document.value, 'Quiet')?.trim() === 'true'
  const deletedNames = results.filter(({ outcome }) => outcome.ok).map(({ name }) => name)
  return xmlReply('DeleteResult', {
    Deleted: isQuiet ? [] : deletedNames,
    Error: results.flatMap(({ name, outcome }) =>
      outcome.ok ? [] : { ...name, Code: outcome.error.kind, Message: outcome.error.detail },
    ),
  })
}

export function preconditionOf({ request }: Call): Precondition {
  return (current) => checkWrite(request.headers, current)
}

export function parseCopySource(headers: Headers): S3Result<ObjectName> {
  const [path, query] = splitOnce(headers.get('x-amz-copy-source') ?? '', '?')
  if (query !== '' && query !== 'versionId=null') return notImplemented('object versioning')
  // The JavaScript SDK leaves encoding to its users, so the header may contain raw UTF-8.
  const encoded = path.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)
  const name = parseName(encoded.replace(/^\//, ''))
  if (name.ok && name.value.key !== '') return name
  return refuse('InvalidArgument', 'x-amz-copy-source must be <bucket>/<key>, percent-encoded.')
}

export function checkCopySource(headers: Headers, source: ObjectRecord): S3Result {
  const condition = checkRead(headers, source, 'x-amz-copy-source-')
  return condition === 'proceed' ? ok(undefined) : PRECONDITION_FAILED
}

async function deleteListed({ request, store }: Call, object: XmlElement): Promise<S3Result> {
  const key = childText(object, 'Key') ?? ''
  if (isKeyTooLong(key)) return KEY_TOO_LONG
  const versionId = childText(object, 'VersionId')
  if (versionId && versionId !== 'null') return notImplemented('object versioning')
  const unsupported = object.children.find(
    ({ name }) => !['Key', 'VersionId', 'ETag'].includes(name),
  )
  if (unsupported !== undefined) return notImplemented(`the condition <${unsupported.name}>`)
  const etag = childText(object, 'ETag') ?? '*'
  return store.objects.delete({ bucket: request.bucket, key }, (current) =>
    matchesEtag(etag, current?.etag ?? '') ? ok(undefined) : PRECONDITION_FAILED,
  )
}
