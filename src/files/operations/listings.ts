import { SCAN_LIMIT_MAX } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { truncateToSecond } from '../protocol/conditions.ts'
import {
  isKeyTooLong,
  KEY_TOO_LONG,
  percentDecode,
  percentEncode,
  percentEncodePath,
  readCount,
} from '../protocol/request.ts'
import type { XmlFields } from '../protocol/xml.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { type Listing, type ListingQuery, list } from '../store/listing.ts'
import type { Row } from '../store/partition.ts'
import { OBJECTS, type ObjectRecord, UPLOADS } from '../store/records.ts'
import { type Call, isoTime, type Operation, ownerOf, xmlReply } from './call.ts'

/** Maximum number of entries per page, as in S3. */
export const PAGE_SIZE_MAX = SCAN_LIMIT_MAX

/** Length at which an upload id marker is truncated. A valid id has 32 characters. */
const ID_MARKER_LENGTH_MAX = 64

type ListingParameters = {
  readonly query: ListingQuery
  /** Percent-encodes a key for the response, if the client requested URL encoding. */
  encode(key: string): string
}

export const listObjects: Operation = async (call) => {
  const marker = call.request.query.get('marker') ?? ''
  const found = await findObjects(call, marker)
  if (!found.ok) return found
  const { listing, query, encode } = found.value
  return xmlReply('ListBucketResult', {
    Name: query.bucket,
    // S3 does not encode the prefix in this listing, unlike in all others. boto3 relies on that.
    Prefix: query.prefix,
    Marker: encode(marker),
    NextMarker: listing.last && encode(listing.last.key),
    MaxKeys: query.countMax,
    ...commonFields(call, found.value, listing),
    Contents: listing.rows.map((row) => objectFields(row, encode, ownerOf(call))),
  })
}

export const listObjectsV2: Operation = async (call) => {
  const parameters = call.request.query
  if (parameters.get('list-type') !== '2') return refuse('InvalidArgument', 'list-type must be 2.')
  const token = parameters.get('continuation-token')
  const startAfter = parameters.get('start-after')
  const after = token ? percentDecode(token) : (startAfter ?? '')
  if (after === undefined) return refuse('InvalidArgument', 'The continuation token is not valid.')
  const found = await findObjects(call, after)
  if (!found.ok) return found
  const { listing, query, encode } = found.value
  const owner = parameters.get('fetch-owner') === 'true' ? ownerOf(call) : undefined
  return xmlReply('ListBucketResult', {
    Name: query.bucket,
    Prefix: encode(query.prefix),
    StartAfter: startAfter && encode(startAfter),
    ContinuationToken: token,
    NextContinuationToken: listing.last && percentEncode(listing.last.key),
    KeyCount: listing.rows.length + listing.commonPrefixes.length,
    MaxKeys: query.countMax,
    ...commonFields(call, found.value, listing),
    Contents: listing.rows.map((row) => objectFields(row, encode, owner)),
  })
}

/** Lists each object with the single version `null`. Tools list versions to empty a bucket. */
export const listObjectVersions: Operation = async (call) => {
  const marker = call.request.query.get('key-marker') ?? ''
  const found = await findObjects(call, marker)
  if (!found.ok) return found
  const { listing, query, encode } = found.value
  return xmlReply('ListVersionsResult', {
    Name: query.bucket,
    Prefix: encode(query.prefix),
    KeyMarker: encode(marker),
    VersionIdMarker: '',
    NextKeyMarker: listing.last && encode(listing.last.key),
    NextVersionIdMarker: listing.last && 'null',
    MaxKeys: query.countMax,
    ...commonFields(call, found.value, listing),
    Version: listing.rows.map((row) => {
      return { ...objectFields(row, encode, ownerOf(call)), VersionId: 'null', IsLatest: true }
    }),
  })
}

export const listMultipartUploads: Operation = async (call) => {
  const { request, store } = call
  const marker = request.query.get('key-marker') ?? ''
  const idMarker = request.query.get('upload-id-marker') ?? ''
  const parameters = await readParameters(call, marker, 'max-uploads')
  if (!parameters.ok) return parameters
  const { query, encode } = parameters.value
  // Upload ids are hex digits, so without an id marker, `~` skips every upload of the key.
  const afterId = idMarker.slice(0, ID_MARKER_LENGTH_MAX) || '~'
  const after = marker === '' ? '' : `${marker}\0${afterId}`
  const listing = await list(store.partition, UPLOADS, { ...query, after }, (row) => row.value.key)
  if (!listing.ok) return listing
  const { rows, last } = listing.value
  return xmlReply('ListMultipartUploadsResult', {
    Bucket: query.bucket,
    Prefix: encode(query.prefix),
    KeyMarker: encode(marker),
    UploadIdMarker: idMarker,
    NextKeyMarker: last && encode(last.key),
    NextUploadIdMarker: last?.value?.id,
    MaxUploads: query.countMax,
    ...commonFields(call, parameters.value, listing.value),
    Upload: rows.map(({ key, value }) => ({
      Key: encode(key),
      UploadId: value.id,
      Initiator: ownerOf(call),
      Owner: ownerOf(call),
      StorageClass: 'STANDARD',
      Initiated: isoTime(value.createdMs),
      ChecksumAlgorithm: value.checksumMethod?.algorithm,
      ChecksumType: value.checksumMethod?.type,
    })),
  })
}

async function findObjects(call: Call, after: string) {
  const parameters = await readParameters(call, after, 'max-keys')
  if (!parameters.ok) return parameters
  const listing = await list(call.store.partition, OBJECTS, parameters.value.query)
  return listing.ok ? ok({ ...parameters.value, listing: listing.value }) : listing
}

/** Parses the parameters that all listings share. Fails if the bucket does not exist. */
async function readParameters(
  { request, store }: Call,
  after: string,
  countName: string,
): Promise<S3Result<ListingParameters>> {
  const count = readCount(request, countName, PAGE_SIZE_MAX)
  if (!count.ok) return count
  const prefix = request.query.get('prefix') ?? ''
  if (isKeyTooLong(prefix) || isKeyTooLong(after)) return KEY_TOO_LONG
  const encoding = request.query.get('encoding-type')
  if (encoding !== undefined && encoding !== 'url') {
    return refuse('InvalidArgument', 'encoding-type must be url.')
  }
  const { bucket } = request
  const found = await store.buckets.get(bucket)
  if (!found.ok) return found
  const delimiter = request.query.get('delimiter') ?? ''
  return ok({
    query: { bucket, prefix, delimiter, after, countMax: Math.min(count.value, PAGE_SIZE_MAX) },
    encode: encoding === undefined ? (key) => key : percentEncodePath,
  })
}

function commonFields(
  { request }: Call,
  { query, encode }: ListingParameters,
  { last, commonPrefixes }: Listing<unknown>,
): XmlFields {
  return {
    Delimiter: query.delimiter === '' ? undefined : encode(query.delimiter),
    EncodingType: request.query.get('encoding-type'),
    IsTruncated: last !== undefined,
    CommonPrefixes: commonPrefixes.map((prefix) => ({ Prefix: encode(prefix) })),
  }
}

function objectFields(
  { key, value }: Row<ObjectRecord>,
  encode: ListingParameters['encode'],
  owner: XmlFields | undefined,
): XmlFields {
  return {
    Key: encode(key),
    LastModified: isoTime(truncateToSecond(value.modifiedMs)),
    ETag: `"${value.etag}"`,
    Size: value.sizeBytes,
    StorageClass: 'STANDARD',
    Owner: owner,
  }
}
