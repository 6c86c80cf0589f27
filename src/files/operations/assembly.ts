/** Rules for assembling an object from the parts that a client lists in a multipart upload. */
import { ok } from '../../base/result.ts'
import {
  ALGORITHMS,
  type Checksum,
  checksumHeader,
  combineChecksums,
  isCrc,
  multipartEtag,
} from '../protocol/checksum.ts'
import { unquote } from '../protocol/conditions.ts'
import type { Headers } from '../protocol/request.ts'
import { childrenOf, childText, malformedXml, type XmlElement } from '../protocol/xml.ts'
import { refuse, type S3Result } from '../refusal.ts'
import type { PartRecord, UploadRecord } from '../store/records.ts'
import type { Assembly } from '../store/uploads.ts'

/** Minimum size of every part except the last, as in S3. */
const PART_BYTES_MIN = 5 * 1_024 ** 2

/**
 * Validates the parts listed in `document`, the CompleteMultipartUpload body, and computes the
 * object's ETag and checksum. Stored parts that are not listed are left out.
 */
export function assemble(
  headers: Headers,
  document: XmlElement,
  upload: UploadRecord,
  stored: readonly PartRecord[],
): S3Result<Assembly> {
  const listed = listedParts(document, stored)
  if (!listed.ok) return listed
  const parts = listed.value
  const tooSmall = parts.slice(0, -1).find(({ sizeBytes }) => sizeBytes < PART_BYTES_MIN)
  if (tooSmall !== undefined) {
    const detail = `Part ${tooSmall.number} has ${tooSmall.sizeBytes} bytes; every part except the last must have at least 5 MiB.`
    return refuse('EntityTooSmall', detail)
  }
  const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0)
  const declaredSize = headers.get('x-amz-mp-object-size')
  if (declaredSize !== undefined && Number(declaredSize) !== sizeBytes) {
    return refuse(
      'InvalidRequest',
      `The parts total ${sizeBytes} bytes, which does not match x-amz-mp-object-size.`,
    )
  }
  const checksum = computeChecksum(headers, upload, parts)
  if (!checksum.ok) return checksum
  return ok({ parts, etag: multipartEtag(parts.map(({ etag }) => etag)), checksum: checksum.value })
}

/**
 * Computes the ETag of an object made of the listed parts. Returns undefined if a part's ETag is
 * not an MD5.
 */
export function listedEtag(document: XmlElement): string | undefined {
  const etags = childrenOf(document, 'Part').map((part) => unquote(childText(part, 'ETag') ?? ''))
  return etags.every((etag) => /^[0-9a-f]{32}$/.test(etag)) ? multipartEtag(etags) : undefined
}

function listedParts(document: XmlElement, stored: readonly PartRecord[]): S3Result<PartRecord[]> {
  const byNumber = new Map(stored.map((part) => [part.number, part]))
  const parts: PartRecord[] = []
  for (const element of childrenOf(document, 'Part')) {
    const number = Number(childText(element, 'PartNumber'))
    const etag = childText(element, 'ETag')
    if (!Number.isInteger(number) || etag === undefined) {
      return malformedXml('a <Part> needs <PartNumber> and <ETag>')
    }
    const previous = parts.at(-1)
    if (previous !== undefined && number <= previous.number) {
      return refuse('InvalidPartOrder', 'The parts must be listed in ascending order.')
    }
    const part = byNumber.get(number)
    if (part === undefined || part.etag !== unquote(etag) || !checksumMatches(element, part)) {
      return refuse(
        'InvalidPart',
        `Part ${number} is missing, or has a different ETag or checksum.`,
      )
    }
    parts.push(part)
  }
  return parts.length > 0 ? ok(parts) : malformedXml('it lists no part')
}

/** Reports whether the listed checksum matches the stored part. A missing checksum matches. */
function checksumMatches(element: XmlElement, { checksum }: PartRecord): boolean {
  if (checksum === undefined) return true
  const listed = childText(element, `Checksum${checksum.algorithm}`)?.trim()
  return !listed || listed === checksum.value
}

/**
 * Computes the object's checksum with the upload's checksum method, and verifies any checksum that
 * the client sent. If the upload was created without a checksum method, the client's checksum
 * header selects the algorithm.
 */
function computeChecksum(
  headers: Headers,
  { checksumMethod }: UploadRecord,
  parts: readonly PartRecord[],
): S3Result<Checksum | undefined> {
  const sentAlgorithm = ALGORITHMS.find((each) => headers.has(checksumHeader(each)))
  const sentMethod =
    sentAlgorithm &&
    ({
      algorithm: sentAlgorithm,
      type: isCrc(sentAlgorithm) ? 'FULL_OBJECT' : 'COMPOSITE',
    } as const)
  const method = checksumMethod ?? sentMethod
  if (method === undefined) return ok(undefined)
  const { algorithm } = method
  const isOtherAlgorithm = sentAlgorithm !== undefined && sentAlgorithm !== algorithm
  if (isOtherAlgorithm || parts.some((part) => part.checksum?.algorithm !== algorithm)) {
    return refuse(
      'InvalidRequest',
      `The upload was not created with the checksum algorithm ${sentAlgorithm}.`,
    )
  }
  const values = parts.map(({ checksum, sizeBytes }) => ({
    value: checksum?.value ?? '',
    sizeBytes,
  }))
  const checksum = combineChecksums(method, values)
  const expected = headers.get(checksumHeader(algorithm))
  if (expected === undefined) return ok(checksum)
  // A composite checksum is accepted with or without its part count.
  const isSame = expected === checksum.value || `${expected}-${parts.length}` === checksum.value
  if (isSame) return ok(checksum)
  return refuse('BadDigest', `The parts do not match ${checksumHeader(algorithm)}.`)
}
