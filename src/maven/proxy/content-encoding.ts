/**
 * Finds the file in a body that has a `Content-Encoding`, although none was asked for. Some servers
 * label every `.tar.gz` as gzip, some compress whatever they send, and buckets repeat any label
 * that the uploader gave. The checksum decides, and without one the file's name.
 */
import { err, ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { bytesOf, pieces } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { type Content, receiveBody } from '../write/deploy/request-body.ts'
import { algorithmsOf, checksumMismatch, type ExpectedSums } from './download-validation.ts'
import { isErrorPage, START_BYTES } from './error-page.ts'
import { startOf } from './explanation.ts'

const ENCODINGS = ['gzip', 'deflate', 'br', 'zstd'] as const
export type Encoding = (typeof ENCODINGS)[number]

/** The result throws when the body is not in this encoding. */
export type Decompress = (
  encoding: Encoding,
  body: AsyncIterable<Uint8Array>,
) => AsyncIterable<Uint8Array>

/** The outermost compression that the header names. Labels such as `UTF-8` mean nothing. */
export function encodingOf(header = ''): Encoding | undefined {
  const labels = header.split(',').map((label) => label.trim().toLowerCase().replace(/^x-/, ''))
  return labels.flatMap((label) => ENCODINGS.filter((known) => known === label)).at(-1)
}

type Labelled = {
  readonly path: string
  readonly encoding: Encoding
  /** The body as it was sent. */
  readonly body: Content
  readonly expected: ExpectedSums
  /** The limit for the decompressed file. */
  readonly maxBytes: number
}

type Parts = { readonly store: ArtifactStore; readonly decompress: Decompress }

/** The body itself, or the decompressed one. What is not returned is released. */
export async function fileIn(parts: Parts, labelled: Labelled): Promise<Result<Content, Refusal>> {
  const file = await choose(parts, labelled)
  if (!file.ok || file.value !== labelled.body) await parts.store.release(labelled.body)
  return file
}

async function choose(
  { store, decompress }: Parts,
  { path, encoding, body, expected, maxBytes }: Labelled,
): Promise<Result<Content, Refusal>> {
  const hasChecksum = algorithmsOf(expected).length > 0
  const matches = ({ sums }: Content) =>
    hasChecksum && checksumMismatch(sums, expected) === undefined
  if (matches(body)) return ok(body)
  const magic = await bytesOf(store.blobs, body.source, {
    start: 0,
    end: Math.min(2, body.sizeBytes),
  })
  if (!magic.ok) return magic
  if (encoding === 'gzip' && !isGzip(magic.value)) return ok(body)
  const decompressed = () => decompress(encoding, pieces(store.blobs, body.source))
  const start = await startOf(decompressed(), START_BYTES).catch(() => undefined)
  const isArchive = encoding === 'gzip' && start !== undefined && isGzipArchive(path, start)
  if (isArchive && !hasChecksum) return ok(body)
  const file = await receiveBody(decompressed(), store.blobs, { maxBytes })
  if (!file.ok) return isArchive ? ok(body) : err(file.error)
  if (!isArchive || matches(file.value)) return file
  await store.release(file.value)
  return ok(body)
}

/** Whether the compression is the file's own. `start` is the beginning of what it contains. */
function isGzipArchive(path: string, start: Uint8Array): boolean {
  if (!/\.(?:t?gz|svgz)$/i.test(path) || isGzip(start)) return false
  return !isErrorPage(path.replace(/\.gz$/i, ''), start)
}

/** RFC 1952, 2.3.1. */
function isGzip(start: Uint8Array): boolean {
  return start[0] === 0x1f && start[1] === 0x8b
}
