import { ok } from '../../base/result.ts'
import { isPublicByHeader } from '../protocol/acl.ts'
import { checkRead, checkWrite, matches, PRECONDITION_FAILED } from '../protocol/conditions.ts'
import { metadataOf } from '../protocol/metadata.ts'
import {
  type Headers,
  isKeyTooLong,
  KEY_TOO_LONG,
  parseName,
  splitOnce,
} from '../protocol/request.ts'
import { tagsOfHeader } from '../protocol/tags.ts'
import { childrenOf, childText, malformedXml, type XmlElement } from '../protocol/xml.ts'
import { notImplemented, type Outcome, refuse } from '../refusal.ts'
import type { Precondition } from '../store/objects.ts'
import type { Description, ObjectName, ObjectRecord } from '../store/records.ts'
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

/** The largest body of one request or part, as in S3. Larger objects are uploaded in parts. */
export const BODY_BYTES_MAX = 5 * 1_024 ** 3

/** As in S3. */
const DELETES_MAX = 1_000

export const putObject: Operation = async (call) => {
  const { request, store } = call
  const description = descriptionOf(request.headers)
  if (!description.ok) return description
  const payload = call.payload({ bytesMax: BODY_BYTES_MAX, needsSize: true })
  if (!payload.ok) return payload
  const options = { ...description.value, precondition: preconditionOf(call) }
  const stored = await store.objects.put(request, payload.value, options)
  return stored.ok ? ok({ kind: 'ok', headers: storedHeaders(stored.value) }) : stored
}

/** What the headers of an upload say of its object. */
export function descriptionOf(headers: Headers): Outcome<Description> {
  const metadata = metadataOf(headers)
  if (!metadata.ok) return metadata
  const tags = tagsOfHeader(headers)
  if (!tags.ok) return tags
  const isPublic = isPublicByHeader(headers)
  if (!isPublic.ok) return isPublic
  return ok({ metadata: metadata.value, tags: tags.value, isPublic: isPublic.value || undefined })
}

/** The headers of the answer to an upload. */
export function storedHeaders({ etag, checksum }: ObjectRecord) {
  return { etag: `"${etag}"`, ...checksumHeaders(checksum) }
}

/**
 * The copy keeps the ETag and the checksum of its source, since no byte is read, but not its ACL.
 */
export const copyObject: Operation = async (call) => {
  const { request, store } = call
  const { headers } = request
  const from = copySourceOf(headers)
  if (!from.ok) return from
  const directive = headers.get('x-amz-metadata-directive') ?? 'COPY'
  const tagDirective = headers.get('x-amz-tagging-directive') ?? 'COPY'
  if ([directive, tagDirective].some((each) => each !== 'COPY' && each !== 'REPLACE')) {
    return refuse('InvalidArgument', 'The metadata and tagging directives must be COPY or REPLACE.')
  }
  const isSame = from.value.bucket === request.bucket && from.value.key === request.key
  if (isSame && directive === 'COPY') {
    const detail =
      'An object can be copied onto itself only with x-amz-metadata-directive: REPLACE.'
    return refuse('InvalidRequest', detail)
  }
  const given = descriptionOf(headers)
  if (!given.ok) return given
  const algorithm = headers.get('x-amz-checksum-algorithm')?.toUpperCase()
  const derive = (source: ObjectRecord) => {
    const allowed = checkCopySource(headers, source)
    if (!allowed.ok) return allowed
    if (algorithm !== undefined && algorithm !== source.checksum?.algorithm) {
      return notImplemented('changing the checksum algorithm during a copy')
    }
    return ok({
      metadata: directive === 'COPY' ? source.metadata : given.value.metadata,
      tags: tagDirective === 'COPY' ? source.tags : given.value.tags,
      isPublic: given.value.isPublic,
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
  const document = bucket.ok ? await readXml(call, 'Delete') : bucket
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
  return xmlReply('DeleteResult', {
    Deleted: results.flatMap(({ name, outcome }) => (outcome.ok && !isQuiet ? name : [])),
    Error: results.flatMap(({ name, outcome }) =>
      outcome.ok ? [] : { ...name, Code: outcome.error.kind, Message: outcome.error.detail },
    ),
  })
}

export function preconditionOf({ request }: Call): Precondition {
  return (current) => checkWrite(request.headers, current)
}

export function copySourceOf(headers: Headers): Outcome<ObjectName> {
  const [path, query] = splitOnce(headers.get('x-amz-copy-source') ?? '', '?')
  if (query !== '' && query !== 'versionId=null') return notImplemented('object versioning')
  // The SDK for JavaScript leaves the encoding to its users, so the header may have raw UTF-8.
  const encoded = path.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)
  const name = parseName(encoded.replace(/^\//, ''))
  if (name.ok && name.value.key !== '') return name
  return refuse('InvalidArgument', 'x-amz-copy-source must be <bucket>/<key>, percent-encoded.')
}

export function checkCopySource(headers: Headers, source: ObjectRecord): Outcome {
  const condition = checkRead(headers, source, 'x-amz-copy-source-')
  return condition === 'proceed' ? ok(undefined) : PRECONDITION_FAILED
}

async function deleteListed({ request, store }: Call, object: XmlElement): Promise<Outcome> {
  const key = childText(object, 'Key') ?? ''
  if (isKeyTooLong(key)) return KEY_TOO_LONG
  if ((childText(object, 'VersionId') || 'null') !== 'null') {
    return notImplemented('object versioning')
  }
  const other = object.children.find(({ name }) => !['Key', 'VersionId', 'ETag'].includes(name))
  if (other !== undefined) return notImplemented(`the condition <${other.name}>`)
  const etag = childText(object, 'ETag') ?? '*'
  return store.objects.delete({ bucket: request.bucket, key }, (current) =>
    matches(etag, current?.etag ?? '') ? ok(undefined) : PRECONDITION_FAILED,
  )
}
