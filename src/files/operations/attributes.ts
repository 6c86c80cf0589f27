import { ok } from '../../base/result.ts'
import { checkRead, httpDate, PRECONDITION_FAILED } from '../protocol/conditions.ts'
import type { XmlFields } from '../protocol/xml.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { type Layout, PARTS } from '../store/records.ts'
import { type Call, checksumField, type Operation, xmlReply } from './call.ts'
import { PAGE_SIZE_MAX } from './listings.ts'

const ATTRIBUTES = ['ETag', 'Checksum', 'ObjectParts', 'StorageClass', 'ObjectSize']

export const getObjectAttributes: Operation = async (call) => {
  const { request, store } = call
  const requested = (request.headers.get('x-amz-object-attributes') ?? '').split(/\s*,\s*/)
  if (!requested.every((name) => ATTRIBUTES.includes(name))) {
    return refuse('InvalidArgument', `x-amz-object-attributes takes ${ATTRIBUTES.join(', ')}.`)
  }
  const object = await store.objects.open(request)
  if (!object.ok) return object
  const { record, layout } = object.value
  const headers = { 'last-modified': httpDate(record.modifiedMs) }
  const condition = checkRead(request.headers, record)
  if (condition === 'failed') return PRECONDITION_FAILED
  if (condition === 'not-modified') return ok({ kind: 'not-modified', headers })
  const includesParts = layout !== undefined && requested.includes('ObjectParts')
  const parts = includesParts
    ? await readPartFields(call, record.content.id, layout)
    : ok(undefined)
  if (!parts.ok) return parts
  const all: XmlFields = {
    ETag: record.etag,
    Checksum: record.checksum && {
      ...checksumField(record.checksum),
      ChecksumType: record.checksum.type,
    },
    ObjectParts: parts.value,
    StorageClass: 'STANDARD',
    ObjectSize: record.sizeBytes,
  }
  const fields = Object.entries(all).filter(([name]) => requested.includes(name))
  return xmlReply('GetObjectAttributesResponse', Object.fromEntries(fields), headers)
}

/**
 * Builds the `ObjectParts` element. Parts are numbered from 1 without gaps, like the `partNumber`
 * of a download.
 */
async function readPartFields(
  { request, store }: Call,
  uploadId: string,
  layout: Layout,
): Promise<S3Result<XmlFields>> {
  const maxText = request.headers.get('x-amz-max-parts') ?? `${PAGE_SIZE_MAX}`
  const markerText = request.headers.get('x-amz-part-number-marker') ?? '0'
  if (!/^\d+$/.test(maxText) || !/^\d+$/.test(markerText)) {
    return refuse(
      'InvalidArgument',
      'x-amz-max-parts and x-amz-part-number-marker must be numbers.',
    )
  }
  const countMax = Math.min(Number(maxText), PAGE_SIZE_MAX)
  const marker = Number(markerText)
  const stored = await store.partition.all(PARTS, `${uploadId}/`)
  if (!stored.ok) return stored
  const checksums = new Map(stored.value.map(({ value }) => [value.number, value.checksum]))
  const shown = layout.slice(marker, marker + countMax)
  return ok({
    PartsCount: layout.length,
    PartNumberMarker: marker,
    NextPartNumberMarker: marker + shown.length,
    MaxParts: countMax,
    IsTruncated: marker + shown.length < layout.length,
    Part: shown.map(([number, sizeBytes], at) => ({
      PartNumber: marker + at + 1,
      Size: sizeBytes,
      ...checksumField(checksums.get(number)),
    })),
  })
}
