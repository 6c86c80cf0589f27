import { ok } from '../../base/result.ts'
import { ALGORITHMS, type ChecksumMethod, checksumHeader, isCrc } from '../protocol/checksum.ts'
import { parseCopyRange } from '../protocol/conditions.ts'
import { type Headers, type Request, readCount } from '../protocol/request.ts'
import { malformedXml } from '../protocol/xml.ts'
import { NO_SUCH_UPLOAD, notImplemented, refuse, type S3Result } from '../refusal.ts'
import { PARTS, partKey, type UploadName } from '../store/records.ts'
import { assemble, listedEtag } from './assembly.ts'
import {
  type Call,
  checksumField,
  isoTime,
  NO_CONTENT,
  type Operation,
  ownerOf,
  readXml,
  xmlReply,
} from './call.ts'
import { PAGE_SIZE_MAX } from './listings.ts'
import {
  BODY_BYTES_MAX,
  checkCopySource,
  parseCopySource,
  parseDescription,
  preconditionOf,
} from './objects.ts'

/** Maximum number of parts per upload, as in S3. */
const PARTS_MAX = 10_000

export const createMultipartUpload: Operation = async ({ request, store }) => {
  const description = parseDescription(request.headers)
  if (!description.ok) return description
  const method = parseChecksumMethod(request.headers)
  if (!method.ok) return method
  const id = await store.uploads.create(request, description.value, method.value)
  if (!id.ok) return id
  const fields = { Bucket: request.bucket, Key: request.key, UploadId: id.value }
  const headers = method.value && {
    'x-amz-checksum-algorithm': method.value.algorithm,
    'x-amz-checksum-type': method.value.type,
  }
  return xmlReply('InitiateMultipartUploadResult', fields, headers)
}

export const uploadPart: Operation = async (call) => {
  const found = await findUploadForPart(call)
  if (!found.ok) return found
  const algorithm = found.value.upload.checksumMethod?.algorithm
  const payload = call.payload({ bytesMax: BODY_BYTES_MAX, needsSize: true, algorithm })
  if (!payload.ok) return payload
  const part = await call.store.uploads.putPart(found.value.name, payload.value)
  if (!part.ok) return part
  const { etag, checksum } = part.value
  const checksumHeaders = checksum && { [checksumHeader(checksum.algorithm)]: checksum.value }
  return ok({ kind: 'ok', headers: { etag: `"${etag}"`, ...checksumHeaders } })
}

export const uploadPartCopy: Operation = async (call) => {
  const { request, store } = call
  const found = await findUploadForPart(call)
  if (!found.ok) return found
  const from = parseCopySource(request.headers)
  if (!from.ok) return from
  const object = await store.objects.open(from.value)
  if (!object.ok) return object
  const allowed = checkCopySource(request.headers, object.value.record)
  if (!allowed.ok) return allowed
  const range = parseCopyRange(request.headers, object.value.record.sizeBytes)
  if (!range.ok) return range
  if (range.value.end - range.value.start > BODY_BYTES_MAX) {
    return refuse('EntityTooLarge', `A part can have at most ${BODY_BYTES_MAX} bytes.`)
  }
  const { name, upload } = found.value
  const part = await store.uploads.copyPart(name, upload, object.value, range.value)
  if (!part.ok) return part
  const { etag, modifiedMs, checksum } = part.value
  const fields = { ETag: `"${etag}"`, LastModified: isoTime(modifiedMs) }
  return xmlReply('CopyPartResult', { ...fields, ...checksumField(checksum) })
}

export const completeMultipartUpload: Operation = async (call) => {
  const { request, store } = call
  const name = parseUploadName(request)
  if (!name.ok) return name
  // The checksum headers of this request describe the whole object, not the XML body.
  const read = await readXml(call, 'CompleteMultipartUpload', { ignoresChecksum: true })
  if (!read.ok) return read
  const document = read.value
  if (document === undefined) return malformedXml('it is empty')
  const object = await store.uploads.complete(
    name.value,
    (upload, stored) => assemble(request.headers, document, upload, stored),
    preconditionOf(call),
    listedEtag(document),
  )
  if (!object.ok) return object
  return xmlReply('CompleteMultipartUploadResult', {
    Location: request.path,
    Bucket: request.bucket,
    Key: request.key,
    ETag: `"${object.value.etag}"`,
    ...checksumField(object.value.checksum),
    ChecksumType: object.value.checksum?.type,
  })
}

export const abortMultipartUpload: Operation = async (call) => {
  const found = await findUpload(call)
  if (!found.ok) return found
  const aborted = await call.store.uploads.abort(found.value.name)
  return aborted.ok ? NO_CONTENT : aborted
}

export const listParts: Operation = async (call) => {
  const { request, store } = call
  const count = readCount(request, 'max-parts', PAGE_SIZE_MAX)
  if (!count.ok) return count
  const marker = readCount(request, 'part-number-marker', 0)
  if (!marker.ok) return marker
  const found = await findUpload(call)
  if (!found.ok) return found
  const { id, checksumMethod } = found.value.upload
  const countMax = Math.min(count.value, PAGE_SIZE_MAX)
  const after = partKey(id, Math.min(marker.value, PARTS_MAX))
  // A client may request zero parts, but a scan needs a positive limit.
  const page = await store.partition.page(PARTS, `${id}/`, { after, limit: Math.max(1, countMax) })
  if (!page.ok) return page
  const parts = page.value.rows.slice(0, countMax).map(({ value }) => value)
  return xmlReply('ListPartsResult', {
    Bucket: request.bucket,
    Key: request.key,
    UploadId: id,
    Initiator: ownerOf(call),
    Owner: ownerOf(call),
    StorageClass: 'STANDARD',
    ChecksumAlgorithm: checksumMethod?.algorithm,
    ChecksumType: checksumMethod?.type,
    PartNumberMarker: marker.value,
    NextPartNumberMarker: parts.at(-1)?.number,
    MaxParts: countMax,
    IsTruncated: countMax > 0 && page.value.hasMore,
    Part: parts.map(({ number, modifiedMs, etag, sizeBytes, checksum }) => ({
      PartNumber: number,
      LastModified: isoTime(modifiedMs),
      ETag: `"${etag}"`,
      Size: sizeBytes,
      ...checksumField(checksum),
    })),
  })
}

function parseUploadName({ bucket, key, query }: Request): S3Result<UploadName> {
  const id = query.get('uploadId') ?? ''
  return /^[0-9a-f]{32}$/.test(id) ? ok({ bucket, key, id }) : NO_SUCH_UPLOAD
}

async function findUpload({ request, store }: Call) {
  const name = parseUploadName(request)
  if (!name.ok) return name
  const upload = await store.uploads.get(name.value)
  return upload.ok ? ok({ name: name.value, upload: upload.value }) : upload
}

async function findUploadForPart(call: Call) {
  const number = readCount(call.request, 'partNumber', 0)
  if (!number.ok || number.value < 1 || number.value > PARTS_MAX) {
    return refuse('InvalidArgument', `partNumber must be from 1 to ${PARTS_MAX}.`)
  }
  const found = await findUpload(call)
  if (!found.ok) return found
  return ok({ name: { ...found.value.name, number: number.value }, upload: found.value.upload })
}

function parseChecksumMethod(headers: Headers): S3Result<ChecksumMethod | undefined> {
  const name = headers.get('x-amz-checksum-algorithm')?.toUpperCase()
  if (name === undefined) return ok(undefined)
  const algorithm = ALGORITHMS.find((each) => each === name)
  if (algorithm === undefined) return notImplemented(`the checksum ${name}`)
  const defaultType = algorithm === 'CRC64NVME' ? 'FULL_OBJECT' : 'COMPOSITE'
  const type = headers.get('x-amz-checksum-type') ?? defaultType
  if (type === defaultType) return ok({ algorithm, type })
  if (type === 'FULL_OBJECT' && isCrc(algorithm)) return ok({ algorithm, type })
  return refuse(
    'InvalidRequest',
    `The checksum algorithm ${algorithm} does not support x-amz-checksum-type: ${type}.`,
  )
}
