import type { ByteRange } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { type Checksum, checksumHeader } from '../protocol/checksum.ts'
import { checkRead, httpDate, PRECONDITION_FAILED, parseRange } from '../protocol/conditions.ts'
import { parseOverrides } from '../protocol/metadata.ts'
import { type Request, readCount } from '../protocol/request.ts'
import { refuse, type S3Result } from '../refusal.ts'
import type { BlueprintStore } from '../store/blueprint-store.ts'
import { type OpenObject, readObject, withGrace } from '../store/object-reader.ts'
import type { Download, Operation, Receiver, Reply, ReplyHeaders } from './call.ts'

export const getObject: Operation = async ({ request, store }) => {
  const object = await store.objects.open(request)
  return object.ok ? downloadReply(request, store, object.value) : object
}

export const headObject: Operation = async ({ request, store }) => {
  if (request.query.has('partNumber')) {
    const object = await store.objects.open(request)
    return object.ok ? buildHead(request, object.value) : object
  }
  const record = await store.objects.head(request)
  return record.ok ? buildHead(request, { record: record.value }) : record
}

/** Builds the response to a GET or HEAD request for an existing object. */
export function downloadReply(
  request: Request,
  store: BlueprintStore,
  object: OpenObject,
): S3Result<Reply> {
  const head = buildHead(request, object)
  if (!head.ok) return head
  const { range, ...reply } = head.value
  if (range === undefined || request.method === 'HEAD') return ok(reply)
  return ok({ ...reply, body: bodyOf(store, object, range) })
}

export function checksumHeaders(checksum: Checksum | undefined): ReplyHeaders {
  if (checksum === undefined) return {}
  const { algorithm, value, type } = checksum
  return { [checksumHeader(algorithm)]: value, 'x-amz-checksum-type': type }
}

/** Builds the response without its body, and determines the byte range to send. */
function buildHead(request: Request, object: OpenObject): S3Result<Reply & { range?: ByteRange }> {
  const { record } = object
  const overrides = parseOverrides(request)
  if (!overrides.ok) return overrides
  const validators = { etag: `"${record.etag}"`, 'last-modified': httpDate(record.modifiedMs) }
  const condition = checkRead(request.headers, record)
  if (condition === 'failed') return PRECONDITION_FAILED
  if (condition === 'not-modified') return ok({ kind: 'not-modified', headers: validators })

  const hasPartNumber = request.query.has('partNumber')
  const requested = hasPartNumber
    ? rangeOfPart(request, object)
    : parseRange(request.headers, record)
  if (!requested.ok) return requested
  const range = requested.value ?? { start: 0, end: record.sizeBytes }
  const isPartial = requested.value !== undefined && range.start < range.end
  // Omit the checksum from a partial response, or the client would verify the range against it.
  const sendsChecksum = !isPartial && request.headers.get('x-amz-checksum-mode') === 'ENABLED'
  const { content } = record
  const sendsPartCount = hasPartNumber && content.kind === 'parts'
  const headers = {
    ...record.metadata,
    ...overrides.value,
    ...validators,
    ...(sendsChecksum && checksumHeaders(record.checksum)),
    ...(record.tags && { 'x-amz-tagging-count': `${record.tags.length}` }),
    ...(sendsPartCount && { 'x-amz-mp-parts-count': `${content.count}` }),
    ...(isPartial && {
      'content-range': `bytes ${range.start}-${range.end - 1}/${record.sizeBytes}`,
    }),
    'accept-ranges': 'bytes',
    // Must come last: Node decodes a Content-Disposition that follows this header as UTF-8.
    'content-length': `${range.end - range.start}`,
  }
  return ok({ kind: isPartial ? 'partial' : 'ok', headers, range })
}

/** Returns the byte range of the requested part. A non-multipart object has only part 1. */
function rangeOfPart(request: Request, { record, layout }: OpenObject): S3Result<ByteRange> {
  if (request.headers.has('range')) {
    return refuse('InvalidRequest', 'Specify either a range or a part number, not both.')
  }
  const number = readCount(request, 'partNumber', 0)
  if (!number.ok) return number
  const sizes = layout?.map(([, sizeBytes]) => sizeBytes) ?? [record.sizeBytes]
  const sizeBytes = sizes[number.value - 1]
  if (sizeBytes === undefined) {
    return refuse(
      'InvalidPart',
      `The part number must be from 1 to ${sizes.length} for this object.`,
    )
  }
  const start = sizes.slice(0, number.value - 1).reduce((sum, each) => sum + each, 0)
  return ok({ start, end: start + sizeBytes })
}

function bodyOf(
  store: BlueprintStore,
  object: OpenObject,
  range: ByteRange,
): Uint8Array | Download {
  if (object.bytes !== undefined) return object.bytes.subarray(range.start, range.end)
  const stream = async (receiver: Receiver) => {
    for await (const piece of readObject(store.partition, object, range)) {
      if (!piece.ok) return piece
      if (!(await receiver.send(piece.value))) break
    }
    return ok(undefined)
  }
  return (receiver) =>
    withGrace(store.partition, object, async () => {
      // Wait for the socket before taking one of the limited download slots. Otherwise pipelined
      // downloads could hold the slots that earlier downloads on the same connection are waiting
      // for.
      if (!(await receiver.ready())) return ok(undefined)
      return store.transfers.download(() => stream(receiver))
    })
}
