/** Verifies that a response from an upstream is the file that was requested. */
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { RemoteResponse } from '../../slice/index.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { Content } from '../write/deploy/request-body.ts'
import type { ChecksumFile } from './checksum-files.ts'
import {
  algorithmsOf,
  announcedSums,
  checksumMismatch,
  END_BYTES,
  type ExpectedSums,
  formatError,
  hasKnownFormat,
  parseSumFile,
} from './download-validation.ts'
import { decodeText, isErrorPage, isHtmlName, START_BYTES } from './error-page.ts'
import type { Fault, ReceiveResult, Upstream, UpstreamRequest } from './upstream.ts'

/** A file that was requested from an upstream. */
export type RequestedFile = {
  readonly proxy: ProxyRepository
  readonly upstream: Upstream
  readonly request: UpstreamRequest
  readonly layout: ArtifactPath | MetadataPath | OtherPath
  /** The file's `.sha1`, if it was requested concurrently with the file. */
  readonly earlySha1?: Promise<ChecksumFile> | undefined
}

/** The information against which a downloaded file is verified. */
export type Expectation = {
  readonly sums: ExpectedSums
  /** The start of a page that the upstream sent with status 200 instead of a checksum file. */
  readonly pageForMissing?: Uint8Array
}

/**
 * Returns the file's checksum from `checksum_overrides`, if it has one. An override replaces the
 * upstream's checksums and, except for metadata, the format checks.
 */
export function overrideOf({ proxy, layout }: RequestedFile): ExpectedSums | undefined {
  const prefix = `${layout.path}=`
  const sum = (proxy.checksumOverrides ?? [])
    .filter((override) => override.startsWith(prefix))
    .map((override) => override.slice(prefix.length).toLowerCase())
    // A further `=` means that the override is for a longer path, which itself contains a `=`.
    .findLast((value) => !value.includes('='))
  if (sum === undefined) return undefined
  return (sum.length === SHA1_LENGTH ? { sha1: sum } : { sha256: sum }) as ExpectedSums
}

const SHA1_LENGTH = 40

/** Returns the checksums that are known without another request. */
export function knownSums(requested: RequestedFile, { headers }: RemoteResponse): ExpectedSums {
  return overrideOf(requested) ?? announcedSums(headers)
}

/**
 * Returns the expected checksums. Requests the checksum file unless a checksum is already known.
 */
export async function fetchExpectation(
  requested: RequestedFile,
  response: RemoteResponse,
): Promise<Result<Expectation, Fault>> {
  const { layout } = requested
  const sumsWithoutRequest = knownSums(requested, response)
  // Metadata's checksum file is not requested, because metadata may change between the two
  // requests.
  if (layout.kind === 'metadata' || algorithmsOf(sumsWithoutRequest).length > 0)
    return ok({ sums: sumsWithoutRequest })
  // Download sites, such as Gradle's, publish SHA-256 only.
  const algorithms = layout.kind === 'other' ? (['sha1', 'sha256'] as const) : (['sha1'] as const)
  let expectation: Expectation = { sums: {} }
  for (const algorithm of algorithms) {
    const found = await fetchChecksumFile(requested, algorithm)
    if (!found.ok) return found
    if (found.value === undefined) continue
    const sums = parseSumFile(found.value, algorithm)
    if (algorithmsOf(sums).length > 0) return ok({ sums })
    expectation = { sums, pageForMissing: found.value }
  }
  return ok(expectation)
}

async function fetchChecksumFile(
  { upstream, request, earlySha1 }: RequestedFile,
  algorithm: 'sha1' | 'sha256',
): Promise<ChecksumFile> {
  const early = algorithm === 'sha1' ? await earlySha1 : undefined
  // An upstream that is itself a proxy may have the checksum only after it has fetched the file.
  const needsRequest = early === undefined || (early.ok && early.value === undefined)
  return needsRequest ? upstream.checksums.read(request, algorithm) : early
}

/** A file that was received completely. */
type ReceivedFile = {
  readonly content: Content
  readonly contentType: string | undefined
  readonly expectation: Expectation
}

/**
 * Verifies a received file. A placeholder is a failure of the upstream. For other defects, except
 * in metadata, the error names the command with which an administrator can accept the file anyway.
 */
export async function verify(
  blobs: BlobStore,
  requested: RequestedFile,
  received: ReceivedFile,
): Promise<ReceiveResult> {
  const { proxy, layout } = requested
  const defect = await findDefect(blobs, requested, received)
  if (!defect.ok) return err({ by: 'us', refusal: defect.error })
  if (defect.value === undefined) return ok(undefined)
  const placeholder = await describePlaceholder(blobs, requested, received)
  if (!placeholder.ok) return err({ by: 'us', refusal: placeholder.error })
  if (placeholder.value !== undefined) {
    const remedy = `If this continues, check the upstream's URL: aether repo test ${shellWord(proxy.name)}`
    return err({ by: 'file', reason: placeholder.value, remedy, maySkip: true })
  }
  if (layout.kind === 'metadata') return err({ by: 'file', reason: defect.value })
  const override = `${layout.path}=${received.content.sums.sha256}`
  const command = `aether repo set ${shellWord(proxy.name)} --checksum-overrides ${shellWord(override)}`
  const remedy = `To accept the file after you have verified it: ${command}`
  return err({ by: 'file', reason: defect.value, remedy })
}

/**
 * Describes an invalid file that is empty or a web page, as from a parked domain. Returns undefined
 * for anything else, which may be the real file, damaged or altered.
 */
async function describePlaceholder(
  blobs: BlobStore,
  { layout: { path } }: RequestedFile,
  received: ReceivedFile,
): Promise<Result<string | undefined, Refusal>> {
  const { source, sizeBytes } = received.content
  if (sizeBytes === 0) return ok('it sent an empty response instead of the file')
  const range = { start: 0, end: Math.min(START_BYTES, sizeBytes) }
  const start = await readContent(blobs, source, range)
  if (!start.ok) return start
  const isPage = isErrorPage(path, start.value) || isServedAsErrorPage(path, start.value, received)
  return ok(isPage ? 'it sent a web page or an error page instead of the file' : undefined)
}

/** Returns the reason why the file is invalid, or undefined if it is valid. */
async function findDefect(
  blobs: BlobStore,
  requested: RequestedFile,
  received: ReceivedFile,
): Promise<Result<string | undefined, Refusal>> {
  const { kind, path } = requested.layout
  const { source, sizeBytes, sums } = received.content
  const expected = received.expectation.sums
  const mismatch = checksumMismatch(sums, expected)
  if (kind === 'metadata') {
    if (mismatch !== undefined) return ok(mismatch)
    const bytes = await readContent(blobs, source)
    if (!bytes.ok) return bytes
    const parsed = parseMetadataHint(bytes.value)
    if (parsed.ok) return ok(undefined)
    return ok(`the received file is not valid metadata: ${parsed.error.detail}`)
  }
  if (mismatch !== undefined || overrideOf(requested) !== undefined) return ok(mismatch)
  const hasChecksum = algorithmsOf(expected).length > 0
  if (hasChecksum) {
    const mayBeErrorPage = hasKnownFormat(path) && sizeBytes <= PAGE_BYTES_MAX
    if (!mayBeErrorPage) return ok(undefined)
  }
  const start = await readContent(blobs, source, {
    start: 0,
    end: Math.min(START_BYTES, sizeBytes),
  })
  if (!start.ok) return start
  // A cache that has stored an error page publishes the checksum of that page.
  if (hasChecksum) return ok(isErrorPage(path, start.value) ? ERROR_PAGE : undefined)
  const endRange = { start: Math.max(0, sizeBytes - END_BYTES), end: sizeBytes }
  const end = await readContent(blobs, source, endRange)
  if (!end.ok) return end
  if (isServedAsErrorPage(path, start.value, received)) return ok(ERROR_PAGE)
  return ok(formatError(path, start.value, end.value))
}

/** Maximum size of an error page. A larger file with a matching checksum is not read again. */
const PAGE_BYTES_MAX = 512 * 1_024

const ERROR_PAGE = 'it sent an error page instead of the file'

/**
 * Reports whether a text is an error page, regardless of its wording: either its content type says
 * so, or it equals the page that the upstream sent for the missing checksum file.
 */
function isServedAsErrorPage(
  path: string,
  start: Uint8Array,
  { contentType = '', expectation: { pageForMissing } }: ReceivedFile,
): boolean {
  const text = decodeText(start)
  if (text === undefined) return false
  const missingFilePage = pageForMissing && decodeText(pageForMissing)
  // A page may contain the requested path, which ends in `.sha1` for the checksum.
  const comparedPart = (page: string) =>
    page.replace(/\.sha(?:1|256)/g, '').slice(0, COMPARED_LENGTH)
  if (missingFilePage !== undefined && comparedPart(missingFilePage) === comparedPart(text))
    return true
  if (/^application\/problem\+/i.test(contentType)) return true
  return /^text\/html\b/i.test(contentType) && !isHtmlName(path) && !hasKnownFormat(path)
}

/** Number of leading characters that must be equal for two texts to count as the same page. */
const COMPARED_LENGTH = 1_024
