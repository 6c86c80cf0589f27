import type { Validators } from '../model/conditional-request.ts'
import type { LayoutPath } from '../model/layout.ts'
import { isImmutable, isPage, mediaTypeOf } from '../model/media-type.ts'
import type { ArrivingFile } from '../proxy/index.ts'
import { sumsOf } from '../store/content.ts'
import { publishedMs, timesOf } from '../store/published.ts'
import type { FileRecord, Sums } from '../store/record.ts'

/**
 * The head of an answer, prepared once for each state of a file: flat name-value pairs, as Node
 * writes them fastest.
 */
export type Head = { readonly fields: string[]; readonly validators: Validators }

/**
 * Whatever was uploaded is shown as data, and no browser guesses a type. Sandboxed, a document has
 * an origin of its own: it can read nothing here, and the node refuses what it would change.
 * `allow-downloads` lets links in a listing save files.
 */
const SANDBOX = 'sandbox allow-downloads'

/**
 * The pages of a site may run their scripts, and open links in new windows, which are then as free
 * as any. Never add `allow-same-origin`: a page could then do here whatever its reader may.
 */
const PAGE_SANDBOX = `${SANDBOX} allow-scripts allow-popups allow-popups-to-escape-sandbox`

/** The Content-Security-Policy for whatever was uploaded. */
export function sandboxFor(mediaType: string): string {
  return isPage(mediaType) ? PAGE_SANDBOX : SANDBOX
}

/**
 * A year, the customary "for ever". Not `public`, which would let a shared cache hand it to those
 * without a token.
 */
const IMMUTABLE = 'max-age=31536000, immutable'
const REVALIDATE = 'no-cache'

/**
 * The head for a stored file under the name that was asked for. `isFinal`: under that name there
 * will be no other.
 */
export function fileHead(layout: LayoutPath, record: FileRecord, isFinal: boolean): Head {
  const { sums, sizeBytes } = record
  const modifiedMs = publishedMs(timesOf(record))
  const mediaType = mediaTypeOf(layout.path)
  const cacheControl = isFinal && isImmutable(layout) ? IMMUTABLE : REVALIDATE
  const fields = [
    ...commonFields(mediaType, sums, modifiedMs, sizeBytes),
    'Cache-Control',
    cacheControl,
    'Content-Security-Policy',
    sandboxFor(mediaType),
  ]
  return { fields, validators: { etag: sums.sha256, modifiedMs, isDated: true, sizeBytes } }
}

/** The head for a file that is still being fetched. It has the checksums that are known already. */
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
  return { fields, validators: { etag, modifiedMs, isDated: true, sizeBytes } }
}

/** The head for bytes that the server made: metadata, a checksum, a listing. */
export function generatedHead(mediaType: string, bytes: Uint8Array, modifiedMs?: number): Head {
  const sums = sumsOf(bytes)
  const fields = [
    ...commonFields(mediaType, sums, modifiedMs, bytes.length),
    'Cache-Control',
    REVALIDATE,
    'Content-Security-Policy',
    SANDBOX,
  ]
  const validators = { etag: sums.sha256, modifiedMs, isDated: false, sizeBytes: bytes.length }
  return { fields, validators }
}

/** The head for a file of a build cache. It has no validators, since no build asks twice. */
export function cachedOutputHead(sizeBytes: number): Head {
  const fields = [
    ...commonFields('application/octet-stream', {}, undefined, sizeBytes),
    'Cache-Control',
    REVALIDATE,
    'Content-Security-Policy',
    SANDBOX,
  ]
  return { fields, validators: { etag: '', modifiedMs: undefined, isDated: false, sizeBytes } }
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
