/**
 * Storage format of an artifact's files in the map. All keys of an artifact share a partition key,
 * so one write can change a file, its inline body and the checksums that arrived before it.
 *
 *     <path>                          the file's record
 *     body:<path>                     the file's bytes, up to INLINE_BODY_BYTES_MAX
 *     claims:<path>                   checksums that were uploaded before their file
 *     evicted:<path>                  checksums of a fetched file that was evicted
 *     <artifact>/complete:<version>   mark: when uploaded metadata last listed this version
 *     <artifact>/reserved:<version>   a publication's reservation; no version for other files
 *     prepared:<id>:<version>:<path>  a record that is hidden until its publication commits
 *     trash:<id>:<version>:<key>      a deleted record or mark; its body is at `body:trash:…`
 *     event:<source>:<sequence>       audit events that the audit log may not have yet
 *     removal:<path>                  whether the last removal of a release or file was deliberate
 *
 * Paths contain no colon, so the kinds of keys cannot collide.
 */
import { assert } from '../../base/assert.ts'
import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import { BODY_PREFIX } from '../../base/stored-names.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import type { FileKind } from '../model/coordinates.ts'
import type { VersionMark } from '../model/file-fact.ts'

/**
 * Maximum size of a body that is stored in the map. It then takes one durable write, instead of
 * writing a blob, its manifest and the record.
 */
export const INLINE_BODY_BYTES_MAX = 64 * 1_024

/**
 * Metadata of one stored file. `timeMs` is the Unix time at which the file was accepted, by this
 * server or by the server from which it was imported.
 */
export type FileRecord = {
  readonly sizeBytes: number
  readonly timeMs: number
  readonly inline: boolean
  readonly sums: Sums
  /** Algorithms whose uploaded checksum file matched. */
  readonly verified: readonly ChecksumAlgorithm[]
  /**
   * Algorithms whose uploaded checksum file did not match. If there are any, the file is
   * quarantined: hidden from readers.
   */
  readonly mismatched: readonly ChecksumAlgorithm[]
  /** Principal that uploaded the file. Only the publisher may replace a quarantined file. */
  readonly publisher: string
  /** Packaging that a POM declares. Absent for other files and for unreadable POMs. */
  readonly packaging?: string
  /** Set for the POM of a project that a build has deployed. It claims its organisation. */
  readonly isBuilt?: true
  /**
   * Reference that keeps the file's bytes in the blob store. Absent for inline files, and in
   * records written by early releases.
   */
  readonly reference?: BlobReference
  /**
   * Set if the file was uploaded under the literal SNAPSHOT name, and the server assigned its
   * timestamp and build number.
   */
  readonly assigned?: true
  /**
   * Classifier and extension as the publisher stated them. Set for a SNAPSHOT file whose name can
   * be split in several ways.
   */
  readonly kind?: FileKind
  /** Upstream from which the file was fetched. Absent for deployed files. */
  readonly origin?: Origin
  /** Set if an administrator or a bundle imported this copy of an upstream file. */
  readonly isBrought?: true
  /**
   * Time of the last download of a proxy's cached file or of a file outside Maven's layout,
   * accurate to a few hours. Absent until a download is recorded.
   */
  readonly usedMs?: number
  /**
   * The seal, which makes a release immutable without a mark. A download sets it, and so does an
   * upload that is complete by itself, such as a form.
   */
  readonly isDownloaded?: true
  /**
   * Set if the file was downloaded while its release lacked its POM or main file. The seal then
   * covers only this file, so that an interrupted deploy can still be repeated.
   */
  readonly isSealedAlone?: true | undefined
  /** Time of the seal. Absent in records written by early releases. */
  readonly sealedMs?: number
  /** Latest time at which the bytes of a slow upload were arriving after this file. */
  readonly activeMs?: number
  /**
   * Set if the file replaced that of an interrupted deploy. The version's files up to this time are
   * leftovers of that deploy.
   */
  readonly leftoversUntilMs?: number
  /** Present if the file was imported with its history from another server. */
  readonly imported?: Imported
  /** Set if the file was restored from the trash by name. Cleanup then keeps it. */
  readonly isRestored?: true | undefined
  /** Set if the file was ever restored from the trash. Its publisher cannot take it back. */
  readonly wasInTrash?: true
  /** Withholds the file while the deletion `id` takes it back. See `write/trash/take-back.ts`. */
  readonly hold?: { readonly id: string; readonly untilMs: number } | undefined
  /** Id of the multi-module publication that added the file. */
  readonly publication?: string | undefined
  /** Present for a file in a stage that was uploaded more than once. */
  readonly redeployed?: Redeployed | undefined
}

/** Repeated uploads of a file: their number, the latest time, and whether any changed the bytes. */
type Redeployed = { readonly count: number; readonly timeMs: number; readonly isChanged: boolean }

/**
 * Time of a file's import, and of its last download before the import. `downloadedMs` is 0 for
 * never, and absent if unknown.
 */
export type Imported = { readonly timeMs: number; readonly downloadedMs?: number | undefined }

/**
 * Upstream response data for a fetched file. `checkedMs` is when the upstream last confirmed that
 * the file is current.
 */
export type Origin = {
  readonly url: string
  readonly checkedMs: number
  readonly etag?: string | undefined
  readonly lastModified?: string | undefined
  /**
   * Final URL, if the upstream redirected to another proxy's upstream. That proxy's rules apply
   * too.
   */
  readonly redirectedTo?: string | undefined
  /** Failing group members that were skipped to fetch the file. Their rules apply too. */
  readonly standsInFor?: readonly string[] | undefined
}

/**
 * Checksums of a file. SHA-1 and SHA-256 are computed during the upload, and so is MD5 for a small
 * file. The other checksums are computed when they are first needed.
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
  return `${BODY_PREFIX}${path}`
}

export function earlySumsKey(path: string): string {
  return `claims:${path}`
}

/**
 * Returns the key for the checksums of an evicted file. The file must match them when it is fetched
 * again.
 */
export function evictedKey(path: string): string {
  return `evicted:${path}`
}

/**
 * Returns the key of a version's mark. It sorts among the artifact's files, so that one scan reads
 * both.
 */
export function completeKey(artifactDirectory: string, version: string): string {
  return `${artifactDirectory}/${COMPLETE_MARK}${version}`
}

/**
 * Returns the version that a sort key below `artifactDirectory` marks as complete, or undefined for
 * other keys.
 */
export function completeVersion(artifactDirectory: string, sortKey: string): string | undefined {
  const name = sortKey.slice(artifactDirectory.length + 1)
  return name.startsWith(COMPLETE_MARK) ? name.slice(COMPLETE_MARK.length) : undefined
}

/** Reports whether a sort key below an artifact's directory is a file path. */
export function isFileKey(sortKey: string): boolean {
  return !sortKey.includes(':')
}

/** Reports whether a sort key belongs to a version mark, including a mark in the trash. */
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

/** A publication's lock on a version. If `hides` is true, version lists omit the version. */
export type Reservation = { readonly publication: string; readonly hides: boolean }

const RESERVED = 'reserved:'

/**
 * Returns the key of a module's reservation. It sorts among the artifact's files, so that one scan
 * reads both.
 */
export function reservationKey(module: {
  readonly artifactDirectory: string
  readonly version: string | undefined
}): string {
  return `${module.artifactDirectory}/${RESERVED}${module.version ?? ''}`
}

/**
 * Returns the version that a sort key below `artifactDirectory` reserves, or undefined for other
 * keys.
 */
export function reservedVersion(artifactDirectory: string, sortKey: string): string | undefined {
  const start = artifactDirectory.length + 1
  return sortKey.startsWith(RESERVED, start) ? sortKey.slice(start + RESERVED.length) : undefined
}

/** Encodes a reservation. With `format`, it also decodes as the record of a file. */
export function encodeReservation(reservation: Reservation): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, ...reservation }))
}

export function decodeReservation(bytes: Uint8Array): Reservation {
  const { publication, hides } = JSON.parse(text(bytes)) as Reservation
  return { publication, hides }
}

/**
 * Reports whether the file is hidden because of a checksum mismatch. It stays hidden until the
 * publisher replaces it or sends the right checksum.
 */
export function isQuarantined(record: FileRecord): boolean {
  return record.mismatched.length > 0
}

const FORMAT = 1

export function encodeRecord(record: FileRecord): Uint8Array {
  return utf8(JSON.stringify({ format: FORMAT, ...record }))
}

/** Decodes the output of `encodeRecord`. The store has already verified the bytes. */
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
