/**
 * Extracts the file from a body that has an unrequested `Content-Encoding`. Some servers label
 * every `.tar.gz` as gzip, some compress everything, and buckets repeat whatever label the uploader
 * set. The checksum decides whether to decompress. Without a checksum, the file name decides.
 */
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { readContent, readPieces } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type Content, receiveBody } from '../write/deploy/request-body.ts'
import { algorithmsOf, checksumMismatch, type ExpectedSums } from './download-validation.ts'
import { isErrorPage, START_BYTES } from './error-page.ts'
import { readStart } from './explanation.ts'

const ENCODINGS = ['gzip', 'deflate', 'br', 'zstd'] as const
export type Encoding = (typeof ENCODINGS)[number]

const GZIP_MAGIC_BYTES = 2

/** Decompresses a stream. Reading the result throws if the body is not in this encoding. */
export type Decompress = (
  encoding: Encoding,
  body: AsyncIterable<Uint8Array>,
) => AsyncIterable<Uint8Array>

/** Returns the outermost compression in the header. Labels such as `UTF-8` are ignored. */
export function encodingOf(header = ''): Encoding | undefined {
  const labels = header.split(',').map((label) => label.trim().toLowerCase().replace(/^x-/, ''))
  return labels.findLast(isEncoding)
}

function isEncoding(label: string): label is Encoding {
  return ENCODINGS.some((encoding) => encoding === label)
}

type EncodedBody = {
  readonly path: string
  readonly encoding: Encoding
  /** The body as received. */
  readonly body: Content
  readonly expected: ExpectedSums
  /** Size limit of the decompressed file. */
  readonly maxBytes: number
}

type Parts = { readonly store: ArtifactStore; readonly decompress: Decompress }

/** Returns either the original or the decompressed body, and releases the other. */
export async function extractFile(
  parts: Parts,
  encoded: EncodedBody,
): Promise<Result<Content, Refusal>> {
  const file = await chooseBody(parts, encoded)
  const keepsOriginal = file.ok && file.value === encoded.body
  if (!keepsOriginal) await parts.store.release(encoded.body)
  return file
}

async function chooseBody(
  { store, decompress }: Parts,
  { path, encoding, body, expected, maxBytes }: EncodedBody,
): Promise<Result<Content, Refusal>> {
  const hasChecksum = algorithmsOf(expected).length > 0
  const matches = ({ sums }: Content) =>
    hasChecksum && checksumMismatch(sums, expected) === undefined
  if (matches(body)) return ok(body)
  const magic = await readContent(store.blobs, body.source, {
    start: 0,
    end: Math.min(GZIP_MAGIC_BYTES, body.sizeBytes),
  })
  if (!magic.ok) return magic
  if (encoding === 'gzip' && !isGzip(magic.value)) return ok(body)
  const decompressed = () => decompress(encoding, readPieces(store.blobs, body.source))
  const start = await readStart(decompressed(), START_BYTES).catch(() => undefined)
  const isArchive = encoding === 'gzip' && start !== undefined && isGzipArchive(path, start)
  if (isArchive && !hasChecksum) return ok(body)
  const file = await receiveBody(decompressed(), store.blobs, { maxBytes })
  if (!isArchive) return file
  // A gzip archive stays compressed, unless the checksum matches its decompressed content.
  if (!file.ok) return ok(body)
  if (matches(file.value)) return file
  await store.release(file.value)
  return ok(body)
}

/**
 * Reports whether the gzip layer is part of the file itself. `start` holds the first decompressed
 * bytes.
 */
function isGzipArchive(path: string, start: Uint8Array): boolean {
  if (!/\.(?:t?gz|svgz)$/i.test(path) || isGzip(start)) return false
  return !isErrorPage(path.replace(/\.gz$/i, ''), start)
}

/** Checks for the gzip magic number (RFC 1952 §2.3.1). */
function isGzip(start: Uint8Array): boolean {
  return start[0] === 0x1f && start[1] === 0x8b
}
