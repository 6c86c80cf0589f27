/** The rules by which the parts that a client lists become an object. */
import { ok } from '../../base/result.ts'
import {
  ALGORITHMS,
  type Checksum,
  checksumHeader,
  combineChecksums,
  multipartEtag,
} from '../protocol/checksum.ts'
import { unquote } from '../protocol/conditions.ts'
import type { Headers } from '../protocol/request.ts'
import { childrenOf, childText, malformedXml, type XmlElement } from '../protocol/xml.ts'
import { type Outcome, refuse } from '../refusal.ts'
import type { PartRecord, UploadRecord } from '../store/records.ts'
import type { Assembly } from '../store/uploads.ts'

/** The least size of every part but the last, as in S3. */
const PART_BYTES_MIN = 5 * 1_024 ** 2

/** `document` is the body of CompleteMultipartUpload. Parts that it does not list are left out. */
export function assemble(
  headers: Headers,
  document: XmlElement,
  upload: UploadRecord,
  stored: readonly PartRecord[],
): Outcome<Assembly> {
  const listed = listedParts(document, stored)
  if (!listed.ok) return listed
  const parts = listed.value
  const small = parts.slice(0, -1).find(({ sizeBytes }) => sizeBytes < PART_BYTES_MIN)
  if (small !== undefined) {
    const detail = `Part ${small.number} has ${small.sizeBytes} bytes; every part except the last must have at least 5 MiB.`
    return refuse('EntityTooSmall', detail)
  }
  const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0)
  if (Number(headers.get('x-amz-mp-object-size') ?? sizeBytes) !== sizeBytes) {
    return refuse(
      'InvalidRequest',
      `The parts total ${sizeBytes} bytes, which does not match x-amz-mp-object-size.`,
    )
  }
  const checksum = checksumOf(headers, upload, parts)
  if (!checksum.ok) return checksum
  return ok({ parts, etag: multipartEtag(parts.map(({ etag }) => etag)), checksum: checksum.value })
}

/** The ETag of an object of the listed parts. Undefined when one of theirs is no MD5. */
export function listedEtag(document: XmlElement): string | undefined {
  const etags = childrenOf(document, 'Part').map((part) => unquote(childText(part, 'ETag') ?? ''))
  return etags.every((etag) => /^[0-9a-f]{32}$/.test(etag)) ? multipartEtag(etags) : undefined
}

function listedParts(document: XmlElement, stored: readonly PartRecord[]): Outcome<PartRecord[]> {
  const byNumber = new Map(stored.map((part) => [part.number, part]))
  const parts: PartRecord[] = []
  for (const element of childrenOf(document, 'Part')) {
    const number = Number(childText(element, 'PartNumber'))
    const etag = childText(element, 'ETag')
    if (!Number.isInteger(number) || etag === undefined) {
      return malformedXml('a <Part> needs <PartNumber> and <ETag>')
    }
    if (parts.length > 0 && number <= (parts.at(-1)?.number ?? 0)) {
      return refuse('InvalidPartOrder', 'The parts must be listed in ascending order.')
    }
    const part = byNumber.get(number)
    if (part === undefined || part.etag !== unquote(etag) || !hasChecksum(element, part)) {
      return refuse(
        'InvalidPart',
        `Part ${number} is missing, or has a different ETag or checksum.`,
      )
    }
    parts.push(part)
  }
  return parts.length > 0 ? ok(parts) : malformedXml('it lists no part')
}

/** True also when the client lists none. */
function hasChecksum(element: XmlElement, { checksum }: PartRecord): boolean {
  const listed = checksum && childText(element, `Checksum${checksum.algorithm}`)?.trim()
  return !listed || listed === checksum?.value
}

/** That of the upload's method. Without one it is computed only to check what the client sends. */
function checksumOf(
  headers: Headers,
  { checksumMethod }: UploadRecord,
  parts: readonly PartRecord[],
): Outcome<Checksum | undefined> {
  const sent = ALGORITHMS.find((each) => headers.has(checksumHeader(each)))
  const method = checksumMethod ?? (sent && ({ algorithm: sent, type: 'FULL_OBJECT' } as const))
  if (method === undefined) return ok(undefined)
  const { algorithm } = method
  if (
    (sent ?? algorithm) !== algorithm ||
    parts.some((it) => it.checksum?.algorithm !== algorithm)
  ) {
    return refuse(
      'InvalidRequest',
      `The upload was not created with the checksum algorithm ${sent}.`,
    )
  }
  const values = parts.map(({ checksum, sizeBytes }) => ({
    value: checksum?.value ?? '',
    sizeBytes,
  }))
  const checksum = combineChecksums(method, values)
  const expected = headers.get(checksumHeader(algorithm)) ?? checksum.value
  const isSame = expected === checksum.value || `${expected}-${parts.length}` === checksum.value
  if (isSame) return ok(checksum)
  return refuse('BadDigest', `The parts do not match ${checksumHeader(algorithm)}.`)
}
