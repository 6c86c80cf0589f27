/**
 * How one artifact's files are stored in the map. All its keys share a partition key, so a file,
 * its inline body and the checksums that arrived before it change in one write.
 *
 *     <path>                       the file's record
 *     body:<path>                  its bytes, when they are at most INLINE_BODY_BYTES_MAX
 *     claims:<path>                the checksums that were uploaded before their file
 *     evicted:<path>               those of a fetched file that was evicted
 *     <artifact>/complete:<version>  the mark: when a client's metadata last named this version
 *     <artifact>/reserved:<version>  a publication holds this version; empty for other files
 *     prepared:<id>:<version>:<path>  a record that appears when that publication is decided
 *     trash:<id>:<version>:<key>   a deleted record or mark; its body has `body:` before all that
 *     event:<source>:<sequence>    what a write has yet to tell the audit log
 *     removal:<path>               whether a release or its file was last removed deliberately
 *
 * No path contains a colon, so the kinds cannot be mixed up.
 */
import { assert } from '../../base/assert.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import type { FileKind } from '../model/coordinates.ts'
import type { VersionMark } from '../model/file-fact.ts'

/**
 * Small bodies live in the map: one durable write instead of a blob, its manifest and the record.
 */
export const INLINE_BODY_BYTES_MAX = 64 * 1_024

/**
 * One stored file. `timeMs` is when it was accepted, in milliseconds since 1970: here, or by the
 * server from which it was imported.
 */
export type FileRecord = {
  readonly sizeBytes: number
  readonly timeMs: number
  readonly inline: boolean
  readonly sums: Sums
  /** Algorithms whose uploaded checksum file matched. */
  readonly verified: readonly ChecksumAlgorithm[]
  /**
   * Algorithms whose uploaded checksum file did not match: not empty means quarantined, hidden from
   * readers.
   */
  readonly mismatched: readonly ChecksumAlgorithm[]
  /** The principal that uploaded it; only it may replace a quarantined file. */
  readonly publisher: string
  /**
   * The packaging that a POM names; absent for other files and for a POM that could not be read.
   */
  readonly packaging?: string
  /**
   * The reference that keeps its bytes in the blob store; absent when they are inline, and in
   * records of early versions.
   */
  readonly reference?: BlobReference
  /**
   * The server chose this timestamp and build number for an upload under the literal SNAPSHOT name.
   */
  readonly assigned?: true
  /**
   * Classifier and extension as the publisher named them, for a file of a SNAPSHOT whose name can
   * be split in several ways.
   */
  readonly kind?: FileKind
  /** Where it was fetched, for a file that nobody deployed. */
  readonly origin?: Origin
  /** An administrator or a bundle has brought this copy of an upstream's file. */
  readonly isBrought?: true
  /**
   * When a client last got such a file, to within some hours; absent until the first time after
   * that.
   */
  readonly usedMs?: number
  /** Somebody else than its publisher has downloaded it while it could still be replaced. */
  readonly isDownloaded?: true
  /** Present for a file that has brought its history from elsewhere. */
  readonly imported?: Imported
  /** The publication of several modules that has added it. */
  readonly publication?: string | undefined
  /** Only in a stage, for a file that was uploaded more than once. */
  readonly redeployed?: Redeployed | undefined
}

/** How often and when last a file was uploaded again, and whether ever with other bytes. */
type Redeployed = { readonly count: number; readonly timeMs: number; readonly isChanged: boolean }

/** When a file came here, and its last download before that: 0 for never, absent if unknown. */
export type Imported = { readonly timeMs: number; readonly downloadedMs?: number | undefined }

/**
 * What a proxy repository said of a file. `checkedMs` is when it last confirmed that the file is
 * current.
 */
export type Origin = {
  readonly url: string
  readonly checkedMs: number
  readonly etag?: string | undefined
  readonly lastModified?: string | undefined
  /** The file's URL, if the upstream redirected into another proxy, whose rules then apply too. */
  readonly redirectedTo?: string | undefined
  /** The failing members that a group skipped to fetch the file. Their rules apply too. */
  readonly standsInFor?: readonly string[] | undefined
}

/**
 * SHA-1 and SHA-256 are computed while a file streams in, MD5 too of a small one; the others when
 * first needed.
 */
export type Sums = {
  readonly sha256: Digest
  readonly sha1: string
  readonly md5?: string
  readonly sha512?: string
}

/** Checksums that were uploaded before their file, in hex. */
export type EarlySums = Readonly<Partial<Record<ChecksumAlgorithm, string>>>

export function bodyKey(path: string): string {
  return `body:${path}`
}

export function earlySumsKey(path: string): string {
  return `claims:${path}`
}

/**
 * The checksums of a fetched file that was evicted: it must be the same when it is fetched again.
 */
export function evictedKey(path: string): string {
  return `evicted:${path}`
}

/** Among the artifact's files, so that one scan reads both. */
export function completeKey(artifactDirectory: string, version: string): string {
  return `${artifactDirectory}/${COMPLETE_MARK}${version}`
}

/**
 * The version that a sort key below `artifactDirectory` marks as complete; undefined for a file's
 * path.
 */
export function completeVersion(artifactDirectory: string, sortKey: string): string | undefined {
  const name = sortKey.slice(artifactDirectory.length + 1)
  return name.startsWith(COMPLETE_MARK) ? name.slice(COMPLETE_MARK.length) : undefined
}

/** Whether a sort key below an artifact's directory is a file's path. */
export function isFileKey(sortKey: string): boolean {
  return !sortKey.includes(':')
}

/** Whether a sort key is that of a mark, in the trash or not. */
export function isMarkKey(sortKey: string): boolean {
  return /\/complete:[^/:]*$/.test(sortKey)
}

const COMPLETE_MARK = 'complete:'

export function encodeMark({ timeMs }: Pick<VersionMark, 'timeMs'>): Uint8Array {
  return utf8(String(timeMs))
}

export function decodeMark(version: string, bytes: Uint8Array): VersionMark {
  return { version, timeMs: Number(text(bytes)) }
}

/** With `hides`, version lists leave the version out. */
export type Reservation = { readonly publication: string; readonly hides: boolean }

const RESERVED = 'reserved:'

/** Among the artifact's files, so that one scan reads both. */
export function reservationKey(module: {
  readonly artifactDirectory: string
  readonly version: string | undefined
}): string {
  return `${module.artifactDirectory}/${RESERVED}${module.version ?? ''}`
}

/** The version that a sort key below `artifactDirectory` reserves; undefined for other keys. */
export function reservedVersion(artifactDirectory: string, sortKey: string): string | undefined {
  const start = artifactDirectory.length + 1
  return sortKey.startsWith(RESERVED, start) ? sortKey.slice(start + RESERVED.length) : undefined
}

/** With `format`, versions before 0.5.0 take it for the record of a file outside the layout. */
export function encodeReservation(reservation: Reservation): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, ...reservation }))
}

export function decodeReservation(bytes: Uint8Array): Reservation {
  const { publication, hides } = JSON.parse(text(bytes)) as Reservation
  return { publication, hides }
}

/** Hidden until the publisher replaces it or sends the right checksum. */
export function isQuarantined(record: FileRecord): boolean {
  return record.mismatched.length > 0
}

const FORMAT = 1

export function encodeRecord(record: FileRecord): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, ...record }))
}

/** The record of bytes that `encodeRecord` made; the store has verified them already. */
export function decodeRecord(bytes: Uint8Array): FileRecord {
  const { format, ...record } = JSON.parse(text(bytes)) as FileRecord & { readonly format: number }
  assert(format === FORMAT, `a file record has format ${format}; expected format ${FORMAT}`)
  return record
}

export function encodeEarlySums(earlySums: EarlySums): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, sums: earlySums }))
}

export function decodeEarlySums(bytes: Uint8Array): EarlySums {
  const { format, sums } = JSON.parse(text(bytes)) as { format: number; sums: EarlySums }
  assert(format === FORMAT, `a checksum record has format ${format}; expected format ${FORMAT}`)
  return sums
}
