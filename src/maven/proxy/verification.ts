/** Decides whether what an upstream has sent is the file that was requested. */
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { RemoteAnswer } from '../../slice/index.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { bytesOf } from '../store/content.ts'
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
  sumInFile,
} from './download-validation.ts'
import { isErrorPage, isHtmlName, START_BYTES, textOf } from './error-page.ts'
import type { Fault, Taken, Upstream, UpstreamRequest } from './upstream.ts'

/** A file that was requested from an upstream. */
export type Requested = {
  readonly proxy: ProxyRepository
  readonly upstream: Upstream
  readonly request: UpstreamRequest
  readonly layout: ArtifactPath | MetadataPath | OtherPath
  /** Its `.sha1`, if that was requested together with it. */
  readonly earlySha1?: Promise<ChecksumFile> | undefined
}

/** What is known of a file apart from its bytes. */
export type Expectation = {
  readonly sums: ExpectedSums
  /** The beginning of what the upstream sent with status 200 in place of a checksum. */
  readonly pageForMissing?: Uint8Array
}

/** The checksum that `checksum_overrides` has for the file. It replaces all other checks. */
export function overrideOf({ proxy, layout }: Requested): ExpectedSums | undefined {
  const prefix = `${layout.path}=`
  const sums = (proxy.checksumOverrides ?? []).flatMap((each) =>
    each.startsWith(prefix) && !each.includes('=', prefix.length) ? each.slice(prefix.length) : [],
  )
  const sum = sums.at(-1)?.toLowerCase()
  if (sum === undefined) return undefined
  return (sum.length === SHA1_LENGTH ? { sha1: sum } : { sha256: sum }) as ExpectedSums
}

const SHA1_LENGTH = 40

/** The checksums that are known without another request. */
export function sumsAtOnce(requested: Requested, { headers }: RemoteAnswer): ExpectedSums {
  return overrideOf(requested) ?? announcedSums(headers)
}

/** Requests the checksum file, unless a checksum is known already. */
export async function expectationOf(
  requested: Requested,
  answer: RemoteAnswer,
): Promise<Result<Expectation, Fault>> {
  const { layout } = requested
  const known = sumsAtOnce(requested, answer)
  // Metadata may change between the two requests.
  if (layout.kind === 'metadata' || algorithmsOf(known).length > 0) return ok({ sums: known })
  // Download sites, such as Gradle's, publish SHA-256 only.
  const algorithms = layout.kind === 'other' ? (['sha1', 'sha256'] as const) : (['sha1'] as const)
  let expectation: Expectation = { sums: {} }
  for (const algorithm of algorithms) {
    const found = await checksumFileOf(requested, algorithm)
    if (!found.ok) return found
    if (found.value === undefined) continue
    const sums = sumInFile(found.value, algorithm)
    if (algorithmsOf(sums).length > 0) return ok({ sums })
    expectation = { sums, pageForMissing: found.value }
  }
  return ok(expectation)
}

async function checksumFileOf(
  { upstream, request, earlySha1 }: Requested,
  algorithm: 'sha1' | 'sha256',
): Promise<ChecksumFile> {
  const early = algorithm === 'sha1' ? await earlySha1 : undefined
  // An upstream that fetches files itself may have the checksum only after the file.
  const isFinal = early !== undefined && (!early.ok || early.value !== undefined)
  return isFinal ? early : upstream.checksums.read(request, algorithm)
}

/** A file that has arrived whole. */
type Received = {
  readonly content: Content
  readonly contentType: string | undefined
  readonly expectation: Expectation
}

/** A fault names the command with which an administrator accepts these bytes anyway. */
export async function verify(
  blobs: BlobStore,
  requested: Requested,
  received: Received,
): Promise<Taken> {
  const { proxy, layout } = requested
  const invalid = await validate(blobs, requested, received)
  if (!invalid.ok) return err({ by: 'us', refusal: invalid.error })
  if (invalid.value === undefined) return ok(undefined)
  if (layout.kind === 'metadata') return err({ by: 'file', reason: invalid.value })
  const override = `${layout.path}=${received.content.sums.sha256}`
  const command = `aether repo set ${shellWord(proxy.name)} --checksum-overrides ${shellWord(override)}`
  const remedy = `To accept the file after you have verified it: ${command}`
  return err({ by: 'file', reason: invalid.value, remedy })
}

async function validate(
  blobs: BlobStore,
  requested: Requested,
  received: Received,
): Promise<Result<string | undefined, Refusal>> {
  const { kind, path } = requested.layout
  const { source, sizeBytes, sums } = received.content
  const expected = received.expectation.sums
  const mismatch = checksumMismatch(sums, expected)
  if (kind === 'metadata') {
    if (mismatch !== undefined) return ok(mismatch)
    const bytes = await bytesOf(blobs, source)
    if (!bytes.ok) return bytes
    const parsed = parseMetadataHint(bytes.value)
    if (parsed.ok) return ok(undefined)
    return ok(`the received file is not valid metadata: ${parsed.error.detail}`)
  }
  if (mismatch !== undefined || overrideOf(requested) !== undefined) return ok(mismatch)
  const hasChecksum = algorithmsOf(expected).length > 0
  if (hasChecksum && !(hasKnownFormat(path) && sizeBytes <= PAGE_BYTES_MAX)) return ok(undefined)
  const start = await bytesOf(blobs, source, { start: 0, end: Math.min(START_BYTES, sizeBytes) })
  if (!start.ok) return start
  // A cache that has stored an error page publishes the checksum of that page.
  if (hasChecksum) return ok(isErrorPage(path, start.value) ? ERROR_PAGE : undefined)
  const last = { start: Math.max(0, sizeBytes - END_BYTES), end: sizeBytes }
  const end = await bytesOf(blobs, source, last)
  if (!end.ok) return end
  if (isAnsweredAsPage(path, start.value, received)) return ok(ERROR_PAGE)
  return ok(formatError(path, start.value, end.value))
}

/** Larger files with the right checksum are not read again. */
const PAGE_BYTES_MAX = 512 * 1_024

const ERROR_PAGE = 'it sent an error page instead of the file'

/** Whether the upstream's answers show a text to be a page, whatever it says. */
function isAnsweredAsPage(
  path: string,
  start: Uint8Array,
  { contentType = '', expectation: { pageForMissing } }: Received,
): boolean {
  const text = textOf(start)
  if (text === undefined) return false
  const missing = pageForMissing && textOf(pageForMissing)
  // A page may contain the requested path, which ends in `.sha1` for the checksum.
  const withoutSuffix = (page: string) => page.replace(/\.sha(?:1|256)/g, '').slice(0, SAME_LENGTH)
  if (missing !== undefined && withoutSuffix(missing) === withoutSuffix(text)) return true
  if (/^application\/problem\+/i.test(contentType)) return true
  return /^text\/html\b/i.test(contentType) && !isHtmlName(path) && !hasKnownFormat(path)
}

/** Two texts that begin with as many equal characters are the same page. */
const SAME_LENGTH = 1_024
