/**
 * Reads all entries of a zip file in one pass, so that a large nested archive is streamed instead
 * of held in memory. The central directory comes last, and must list exactly the entries that were
 * read. Java relies on the directory, and would otherwise see different content than the scan.
 */
import { inflateRawSync } from 'node:zlib'
import { viewOf } from '../../../base/bytes.ts'
import { crc32 } from '../../../base/hash.ts'
import {
  END,
  END_64,
  ENTRY,
  LOCAL_HEADER,
  type LocalHeader,
  localHeaderLength,
  parseDirectoryRecord,
  parseLocalHeader,
  TAIL_BYTES,
  type ZipEntry,
} from '../../../base/zip-directory.ts'
import {
  type ArchiveEntry,
  type ByteReader,
  DAMAGED,
  discard,
  type Inflate,
  type Pieces,
  TRUNCATED_OR_DAMAGED,
  Unreadable,
} from './byte-reader.ts'

/**
 * An entry within both limits is inflated synchronously, which is faster than using the thread
 * pool.
 */
const SMALL_STORED_BYTES = 32 * 1_024
const SMALL_UNPACKED_BYTES = 256 * 1_024

/**
 * The data descriptor: the checksum and sizes that follow an entry's data. Some zip writers omit
 * its signature.
 */
const DESCRIPTOR = { signature: 0x08074b50, bytes: 16, unsignedBytes: 12 }

/** Maximum size of a central directory record, which has three fields of up to 64 KiB each. */
const RECORD_BYTES_MAX = ENTRY.bytes + 3 * 0xffff

/** The bytes `PK`, with which every zip signature begins. */
const [P, K] = [0x50, 0x4b]

/** Offsets of an entry record's fields, from its field "version needed to extract". */
const METHOD_OFFSET = 4
const NAME_LENGTH_OFFSET = 22

/** Offsets of the field "version needed to extract" in a local header and a directory record. */
const LOCAL_VERSION_OFFSET = 4
const DIRECTORY_VERSION_OFFSET = 6

/** Plausible field values. The zip format has the versions 1.0 to 6.3, and methods up to 99. */
const VERSION_MIN = 10
const VERSION_MAX = 63
const METHOD_MAX = 99
const NAME_BYTES_MAX = 4_096

/** Offsets of fields in the end record and the zip64 end record. */
const COMMENT_LENGTH_OFFSET = 20
const DIRECTORY_LENGTH_OFFSET = 12
const DIRECTORY_LENGTH_OFFSET_64 = 40

/**
 * Advances to the next zip record, skipping a launch script or padding. Returns false at the end of
 * the stream.
 */
export async function seekZipRecord(reader: ByteReader): Promise<boolean> {
  for (;;) {
    const bytes = await reader.peek(2 * ENTRY.bytes)
    const at = indexOfZipRecord(bytes)
    if (at >= 0) {
      reader.take(at)
      return true
    }
    const isAtStreamEnd = bytes.length < 2 * ENTRY.bytes
    if (isAtStreamEnd) {
      reader.take(bytes.length)
      return false
    }
    // Keep the last bytes buffered, because a record may begin in them.
    reader.take(bytes.length - ENTRY.bytes)
  }
}

/** Returns the offset of the first zip record, or -1 if there is none. */
function indexOfZipRecord(bytes: Uint8Array): number {
  for (let at = bytes.indexOf(P); at >= 0; at = bytes.indexOf(P, at + 1)) {
    if (bytes[at + 1] === K && isRecord(viewOf(bytes.subarray(at)))) return at
  }
  return -1
}

/**
 * Reports whether a plausible zip record starts here. The signature alone is not enough: it also
 * occurs by chance, and in programs that read zip files.
 */
function isRecord(view: DataView): boolean {
  if (view.byteLength < LOCAL_HEADER.bytes) return false
  const signature = view.getUint32(0, true)
  if (signature !== LOCAL_HEADER.signature && signature !== ENTRY.signature) return false
  // From the version field on, both record types have the same layout.
  const versionOffset =
    signature === ENTRY.signature ? DIRECTORY_VERSION_OFFSET : LOCAL_VERSION_OFFSET
  const version = view.getUint8(versionOffset)
  const method = view.getUint16(versionOffset + METHOD_OFFSET, true)
  const nameBytes = view.getUint16(versionOffset + NAME_LENGTH_OFFSET, true)
  const isKnownVersion = version >= VERSION_MIN && version <= VERSION_MAX
  const hasPlausibleName = nameBytes > 0 && nameBytes <= NAME_BYTES_MAX
  return isKnownVersion && method <= METHOD_MAX && hasPlausibleName
}

/**
 * Yields the entries of a zip file, and any trailing data as one more entry. Throws `Unreadable`.
 */
export async function* zipEntries(
  reader: ByteReader,
  inflate: Inflate,
): AsyncGenerator<ArchiveEntry> {
  let fingerprint = 0
  for (;;) {
    // Where a record is expected, its signature is enough evidence.
    const isAtRecord = isRecordStart(signatureOf(await reader.peek(4)))
    const hasRecord = isAtRecord || (await seekZipRecord(reader))
    if (!hasRecord) break
    const length = localHeaderLength(await reader.peek(LOCAL_HEADER.bytes))
    if (length === undefined) break
    const ahead = await reader.peek(length + SMALL_STORED_BYTES)
    const header = parseLocalHeader(ahead)
    if (header === undefined) throw new Unreadable(TRUNCATED_OR_DAMAGED)
    reader.take(length)
    const data = new EntryData(reader, header)
    const small = data.takeSmall(ahead.subarray(length, length + SMALL_STORED_BYTES))
    yield { name: header.name, content: small ?? data.unpacked(inflate) }
    if (small === undefined) await discard(data.stored())
    await data.skipDescriptor()
    fingerprint = addToFingerprint(fingerprint, header.name, data.entry)
  }
  if ((await readDirectoryFingerprint(reader)) !== fingerprint) throw new Unreadable(DAMAGED)
  await skipEndRecords(reader)
  if ((await reader.peek(1)).length > 0) yield { name: '(appended)', content: reader.until() }
}

function isRecordStart(signature: number): boolean {
  return isHeader(signature) || signature === END.signature
}

async function skipEndRecords(reader: ByteReader): Promise<void> {
  const bytes = await reader.peek(TAIL_BYTES)
  const at = signatureOf(bytes) === END_64.signature ? END_64.bytes + END_64.locatorBytes : 0
  if (bytes.length < at + END.bytes) throw new Unreadable(TRUNCATED_OR_DAMAGED)
  const commentBytes = viewOf(bytes).getUint16(at + COMMENT_LENGTH_OFFSET, true)
  reader.take(at + END.bytes + commentBytes)
}

function signatureOf(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : viewOf(bytes).getUint32(0, true)
}

function isHeader(signature: number): boolean {
  return signature === LOCAL_HEADER.signature || signature === ENTRY.signature
}

/**
 * Adds an entry to a fingerprint. The fingerprint is a sum, so it needs constant memory and does
 * not depend on the entry order.
 */
function addToFingerprint(fingerprint: number, name: string, entry: ZipEntry): number {
  // The method names differ in length, so the length identifies the method.
  let hash = entry.crc32 ^ Math.imul(entry.storedBytes, GOLDEN_RATIO_PRIME) ^ entry.method.length
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), FNV_PRIME)
  return (fingerprint + hash) | 0
}

/** The usual multipliers of 32-bit multiplicative hashing and of the FNV-1a hash. */
const GOLDEN_RATIO_PRIME = 0x9e3779b1
const FNV_PRIME = 0x01000193

/**
 * Reads the central directory and returns its fingerprint. The end record must state the
 * directory's correct length.
 */
async function readDirectoryFingerprint(reader: ByteReader): Promise<number> {
  const start = reader.position
  let fingerprint = 0
  for (;;) {
    const record = parseDirectoryRecord(await reader.peek(RECORD_BYTES_MAX), 0)
    if (record === undefined) break
    fingerprint = addToFingerprint(fingerprint, record.name, record.entry)
    reader.take(record.length)
  }
  const bytes = await reader.peek(END_64.bytes)
  const isZip64 = signatureOf(bytes) === END_64.signature
  const end = isZip64 ? END_64 : END
  const lengthOffset = isZip64 ? DIRECTORY_LENGTH_OFFSET_64 : DIRECTORY_LENGTH_OFFSET
  const isEnd = signatureOf(bytes) === end.signature && bytes.length >= end.bytes
  if (!isEnd) throw new Unreadable(TRUNCATED_OR_DAMAGED)
  const declaredBytes = viewOf(bytes).getUint32(lengthOffset, true)
  if (declaredBytes !== reader.position - start) throw new Unreadable(TRUNCATED_OR_DAMAGED)
  return fingerprint
}

/** The data of one entry. Its length may be unknown until the descriptor after it is found. */
class EntryData {
  entry: ZipEntry
  readonly #reader: ByteReader
  readonly #start: number
  /**
   * Size of the descriptor. Undefined until it is found, and 0 for an entry without a descriptor.
   */
  #descriptorBytes: number | undefined

  constructor(reader: ByteReader, { entry, hasDescriptor }: LocalHeader) {
    this.entry = entry
    this.#reader = reader
    this.#start = reader.position
    this.#descriptorBytes = hasDescriptor ? undefined : 0
  }

  /** Consumes and returns the content if it is small, intact and completely within `ahead`. */
  takeSmall(ahead: Uint8Array): Uint8Array | undefined {
    if (!this.#findEnd(ahead) || this.entry.storedBytes > ahead.length) return undefined
    const stored = ahead.subarray(0, this.entry.storedBytes)
    const content = unpackSmall(this.entry, stored, SMALL_UNPACKED_BYTES)
    if (content !== undefined) this.#reader.take(stored.length)
    return content
  }

  async *unpacked(inflate: Inflate): Pieces {
    const { method } = this.entry
    if (method === 'other') {
      throw new Unreadable('is encrypted or uses an unsupported compression method')
    }
    const pieces = method === 'stored' ? this.stored() : inflate(this.stored(), 'deflate')
    let checksum = 0
    for await (const piece of pieces) {
      checksum = crc32(piece, checksum)
      yield piece
    }
    if (checksum !== this.entry.crc32) throw new Unreadable(DAMAGED)
  }

  /** Yields the remaining raw bytes, without decompressing them. */
  async *stored(): Pieces {
    while (this.#descriptorBytes === undefined) {
      const ahead = await this.#reader.peek(SMALL_STORED_BYTES)
      if (this.#findEnd(ahead)) break
      if (ahead.length < SMALL_STORED_BYTES) throw new Unreadable(TRUNCATED_OR_DAMAGED)
      // Keep the last bytes buffered, because the descriptor may begin in them.
      yield this.#reader.take(ahead.length - 2 * DESCRIPTOR.bytes)
    }
    yield* this.#reader.until(this.#start + this.entry.storedBytes)
  }

  /**
   * Skips the descriptor. A zip64 descriptor is eight bytes longer; the search for the next record
   * skips those bytes as padding.
   */
  async skipDescriptor(): Promise<void> {
    await this.#reader.peek(DESCRIPTOR.bytes)
    this.#reader.take(this.#descriptorBytes ?? 0)
  }

  /**
   * Searches `ahead` for the entry's descriptor, and reports whether the end of the data is known.
   * A descriptor matches if its size field equals its distance from the start of the data.
   */
  #findEnd(ahead: Uint8Array): boolean {
    if (this.#descriptorBytes !== undefined) return true
    const view = viewOf(ahead)
    const last = ahead.length - DESCRIPTOR.bytes
    for (let at = ahead.indexOf(P); at >= 0 && at <= last; at = ahead.indexOf(P, at + 1)) {
      const signature = view.getUint32(at, true)
      const hasSignature = signature === DESCRIPTOR.signature
      if (!hasSignature && !isHeader(signature)) continue
      // A descriptor without a signature lies directly before the next header.
      const end = hasSignature ? at : at - DESCRIPTOR.unsignedBytes
      if (end < 0) continue
      const crcOffset = hasSignature ? at + 4 : end
      const storedBytes = this.#reader.position - this.#start + end
      // The size follows the CRC. Of a zip64 size, only the low 32 bits are compared.
      const declaredBytes = view.getUint32(crcOffset + 4, true)
      if (declaredBytes !== storedBytes % 2 ** 32) continue
      this.entry = { ...this.entry, storedBytes, crc32: view.getUint32(crcOffset, true) }
      this.#descriptorBytes = hasSignature ? DESCRIPTOR.bytes : DESCRIPTOR.unsignedBytes
      return true
    }
    return false
  }
}

/**
 * Unpacks an entry synchronously. Returns undefined if it is damaged or encrypted, uses an
 * unsupported compression method, or inflates to more than `bytesMax`.
 */
export function unpackSmall(
  entry: ZipEntry,
  stored: Uint8Array,
  bytesMax: number,
): Uint8Array | undefined {
  if (entry.method === 'other') return undefined
  try {
    const isUncompressed = entry.method === 'stored' || stored.length === 0
    const content = isUncompressed ? stored : inflateRawSync(stored, { maxOutputLength: bytesMax })
    return crc32(content) === entry.crc32 ? content : undefined
  } catch {
    return undefined
  }
}
