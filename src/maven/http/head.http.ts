import type { Validators } from '../model/conditional-request.ts'
import type { LayoutPath } from '../model/layout.ts'
import { isImmutable, isPage, mediaTypeOf } from '../model/media-type.ts'
import type { ArrivingFile } from '../proxy/index.ts'
import { computeSums } from '../store/content.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import type { FileRecord, Sums } from '../store/record.ts'

/**
 * Response headers, prepared once for each state of a file. `fields` is a flat list of names and
 * values, the form that Node writes fastest.
 */
export type Head = { readonly fields: string[]; readonly validators: Validators }

/**
 * Policy for uploaded content, which is served as data and without type sniffing. A sandboxed
 * document has a unique origin, so it cannot read from this server, and the node rejects its
 * writes. `allow-downloads` lets links in a listing save files.
 */
const SANDBOX = 'sandbox allow-downloads'

/**
 * Policy for the pages of a published site. They may run scripts and open links in new, unsandboxed
 * windows. Never add `allow-same-origin`: a page could then act on this server with its reader's
 * permissions.
 */
const PAGE_SANDBOX = `${SANDBOX} allow-scripts allow-popups allow-popups-to-escape-sandbox`

/** Returns the Content-Security-Policy for an uploaded file. */
export function sandboxFor(mediaType: string): string {
  return isPage(mediaType) ? PAGE_SANDBOX : SANDBOX
}

/**
 * `Cache-Control` for a year, the usual maximum. It omits `public`, which would let a shared cache
 * serve the file to clients without a token.
 */
const IMMUTABLE = 'max-age=31536000, immutable'
const REVALIDATE = 'no-cache'

/**
 * Returns the headers for a stored file under the requested path. `isFinal` means that the content
 * at that path will never change. `resolvedMs` replaces the file's own date; see `FoundFile`.
 */
export function fileHead(
  layout: LayoutPath,
  record: FileRecord,
  isFinal: boolean,
  resolvedMs?: number,
): Head {
  const { sums, sizeBytes } = record
  const modifiedMs = resolvedMs ?? publishedMs(timesOf(record))
  const mediaType = mediaTypeOf(layout.path)
  const cacheControl = isFinal && isImmutable(layout) ? IMMUTABLE : REVALIDATE
  const fields = [
    ...commonFields(mediaType, sums, modifiedMs, sizeBytes),
    'Cache-Control',
    cacheControl,
    'Content-Security-Policy',
    sandboxFor(mediaType),
  ]
  return { fields, validators: { etag: sums.sha256, modifiedMs, sizeBytes } }
}

/** Returns the headers for a file that is still being fetched, with the checksums known so far. */
export function arrivingHead(layout: LayoutPath, file: ArrivingFile): Head {
  const { sums, sizeBytes } = file
  const modifiedMs = publishedMs(file)
  const mediaType = mediaTypeOf(layout.path)
  const fields = [
    ...commonFields(mediaType, sums, modifiedMs, sizeBytes),
    'Cache-Control',
    isImmutable(layout) ? IMMUTABLE : REVALIDATE,
    'Content-Security-Policy',
    sandboxFor(mediaType),
  ]
  const etag = sums.sha256 ?? ''
  return { fields, validators: { etag, modifiedMs, sizeBytes } }
}

/**
 * Returns the headers for generated content, such as metadata, a checksum or a listing. It has no
 * date: Coursier keeps its copy unless the date is later, and a block or a delete leaves no record
 * that could advance it.
 */
export function generatedHead(mediaType: string, bytes: Uint8Array): Head {
  const sums = computeSums(bytes)
  const fields = [
    ...commonFields(mediaType, sums, undefined, bytes.length),
    'Cache-Control',
    REVALIDATE,
    'Content-Security-Policy',
    SANDBOX,
  ]
  const validators = { etag: sums.sha256, modifiedMs: undefined, sizeBytes: bytes.length }
  return { fields, validators }
}

/**
 * Returns the headers for a build cache file. It has no ETag or modification time, because build
 * cache clients send no conditional requests.
 */
export function cachedOutputHead(sizeBytes: number): Head {
  const fields = [
    ...commonFields('application/octet-stream', {}, undefined, sizeBytes),
    'Cache-Control',
    REVALIDATE,
    'Content-Security-Policy',
    SANDBOX,
  ]
  return { fields, validators: { etag: '', modifiedMs: undefined, sizeBytes } }
}

function commonFields(
  mediaType: string,
  sums: Partial<Sums>,
  modifiedMs: number | undefined,
  sizeBytes: number,
): string[] {
  const fields = [
    'Content-Type',
    mediaType,
    'Content-Length',
    String(sizeBytes),
    'Accept-Ranges',
    'bytes',
    'X-Content-Type-Options',
    'nosniff',
  ]
  if (sums.sha256 !== undefined) {
    fields.push('ETag', `"${sums.sha256}"`, 'X-Checksum-SHA256', sums.sha256)
  }
  if (sums.sha1 !== undefined) fields.push('X-Checksum-SHA1', sums.sha1)
  if (sums.md5 !== undefined) fields.push('X-Checksum-MD5', sums.md5)
  if (sums.sha512 !== undefined) fields.push('X-Checksum-SHA512', sums.sha512)
  if (modifiedMs !== undefined) fields.push('Last-Modified', new Date(modifiedMs).toUTCString())
  return fields
}
