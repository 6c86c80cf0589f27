/**
 * Reads all entries of a zip file in one pass, so that a nested one is inflated once and never held
 * in memory. The directory comes last, and must list exactly the entries that were read: Java goes
 * by the directory, and would otherwise see something else.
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
  CUT_OFF,
  DAMAGED,
  discard,
  type Inflate,
  type Pieces,
  Unreadable,
} from './byte-reader.ts'

/** An entry within both is inflated at once, which is quicker than a trip to the thread pool. */
const SMALL_STORED_BYTES = 32 * 1_024
const SMALL_UNPACKED_BYTES = 256 * 1_024

/** The checksum and the sizes behind an entry's data. Some writers leave out the signature. */
const DESCRIPTOR = { signature: 0x08074b50, bytes: 16, unsignedBytes: 12 }

/** A record of the directory has three fields of up to 64 KiB. */
const RECORD_BYTES_MAX = ENTRY.bytes + 3 * 0xffff

/** Every signature begins with `PK`. */
const [P, K] = [0x50, 0x4b]

/**
 * Moves to the next record of a zip file, past a launch script or padding. Resolves with false at
 * the end of the stream.
 */
export async function seekZipRecord(reader: ByteReader): Promise<boolean> {
  for (;;) {
    const bytes = await reader.peek(2 * ENTRY.bytes)
    const at = indexOfZipRecord(bytes)
    const isLast = bytes.length < 2 * ENTRY.bytes
    if (at >= 0 || isLast) {
      reader.take(at >= 0 ? at : bytes.length)
      return at >= 0
    }
    reader.take(bytes.length - ENTRY.bytes)
  }
}

/** -1 when there is none. */
function indexOfZipRecord(bytes: Uint8Array): number {
  let at = bytes.indexOf(P)
  while (at >= 0 && !(bytes[at + 1] === K && isRecord(viewOf(bytes.subarray(at))))) {
    at = bytes.indexOf(P, at + 1)
  }
  return at
}

/** A signature alone also occurs by chance, and in programs that read zip files. */
function isRecord(view: DataView): boolean {
  if (view.byteLength < LOCAL_HEADER.bytes) return false
  const signature = view.getUint32(0, true)
  if (signature !== LOCAL_HEADER.signature && signature !== ENTRY.signature) return false
  const at = signature === ENTRY.signature ? 6 : 4
  const [version, method, nameBytes] = [
    view.getUint8(at),
    view.getUint16(at + 4, true),
    view.getUint16(at + 22, true),
  ]
  return version >= 10 && version <= 63 && method <= 99 && nameBytes > 0 && nameBytes <= 4_096
}

/** Whatever follows the zip file comes as one more entry. Throws `Unreadable`. */
export async function* zipEntries(
  reader: ByteReader,
  inflate: Inflate,
): AsyncGenerator<ArchiveEntry> {
  let fingerprint = 0
  // Where a record is due, its signature is enough.
  while (isRecordStart(signatureOf(await reader.peek(4))) || (await seekZipRecord(reader))) {
    const length = localHeaderLength(await reader.peek(LOCAL_HEADER.bytes))
    if (length === undefined) break
    const ahead = await reader.peek(length + SMALL_STORED_BYTES)
    const header = parseLocalHeader(ahead)
    if (header === undefined) throw new Unreadable(CUT_OFF)
    reader.take(length)
    const data = new EntryData(reader, header)
    const small = data.takeSmall(ahead.subarray(length, length + SMALL_STORED_BYTES))
    yield { name: header.name, content: small ?? data.unpacked(inflate) }
    if (small === undefined) await discard(data.stored())
    await data.skipDescriptor()
    fingerprint = addTo(fingerprint, header.name, data.entry)
  }
  if ((await fingerprintOfDirectory(reader)) !== fingerprint) throw new Unreadable(DAMAGED)
  await skipEndRecords(reader)
  if ((await reader.peek(1)).length > 0) yield { name: '(appended)', content: reader.until() }
}

function isRecordStart(signature: number): boolean {
  return isHeader(signature) || signature === END.signature
}

async function skipEndRecords(reader: ByteReader): Promise<void> {
  const bytes = await reader.peek(TAIL_BYTES)
  const at = signatureOf(bytes) === END_64.signature ? END_64.bytes + END_64.locatorBytes : 0
  if (bytes.length < at + END.bytes) throw new Unreadable(CUT_OFF)
  reader.take(at + END.bytes + viewOf(bytes).getUint16(at + 20, true))
}

function signatureOf(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : viewOf(bytes).getUint32(0, true)
}

function isHeader(signature: number): boolean {
  return signature === LOCAL_HEADER.signature || signature === ENTRY.signature
}

/** A sum over entries, which takes no memory and is the same in any order. */
function addTo(fingerprint: number, name: string, entry: ZipEntry): number {
  let hash = entry.crc32 ^ Math.imul(entry.storedBytes, 0x9e3779b1) ^ entry.method.length
  for (let at = 0; at < name.length; at++) hash = Math.imul(hash ^ name.charCodeAt(at), 0x01000193)
  return (fingerprint + hash) | 0
}

/** Reads the directory up to its end record, which must give its length. */
async function fingerprintOfDirectory(reader: ByteReader): Promise<number> {
  const start = reader.position
  let fingerprint = 0
  for (;;) {
    const record = parseDirectoryRecord(await reader.peek(RECORD_BYTES_MAX), 0)
    if (record === undefined) break
    fingerprint = addTo(fingerprint, record.name, record.entry)
    reader.take(record.length)
  }
  const bytes = await reader.peek(END_64.bytes)
  const [end, lengthAt] = signatureOf(bytes) === END_64.signature ? [END_64, 40] : [END, 12]
  const isEnd = signatureOf(bytes) === end.signature && bytes.length >= end.bytes
  if (isEnd && viewOf(bytes).getUint32(lengthAt, true) === reader.position - start)
    return fingerprint
  throw new Unreadable(CUT_OFF)
}

/** The data of one entry. Its end may be known only when the descriptor behind it is found. */
class EntryData {
  entry: ZipEntry
  readonly #reader: ByteReader
  readonly #start: number
  /** Undefined until the descriptor is found; 0 for an entry without one. */
  #descriptorBytes: number | undefined

  constructor(reader: ByteReader, { entry, hasDescriptor }: LocalHeader) {
    this.entry = entry
    this.#reader = reader
    this.#start = reader.position
    this.#descriptorBytes = hasDescriptor ? undefined : 0
  }

  /** The content, if it is small and intact, and all of it is in `ahead`. */
  takeSmall(ahead: Uint8Array): Uint8Array | undefined {
    if (!this.#findEnd(ahead) || this.entry.storedBytes > ahead.length) return undefined
    const stored = ahead.subarray(0, this.entry.storedBytes)
    const content = unpackSmall(this.entry, stored, SMALL_UNPACKED_BYTES)
    if (content !== undefined) this.#reader.take(stored.length)
    return content
  }

  async *unpacked(inflate: Inflate): Pieces {
    const { method } = this.entry
    if (method === 'other')
      throw new Unreadable('is encrypted or uses an unsupported compression method')
    let sum = 0
    for await (const piece of method === 'stored'
      ? this.stored()
      : inflate(this.stored(), 'deflate')) {
      sum = crc32(piece, sum)
      yield piece
    }
    if (sum !== this.entry.crc32) throw new Unreadable(DAMAGED)
  }

  /** The stored bytes that were not read yet. */
  async *stored(): Pieces {
    while (this.#descriptorBytes === undefined) {
      const ahead = await this.#reader.peek(SMALL_STORED_BYTES)
      if (this.#findEnd(ahead)) break
      if (ahead.length < SMALL_STORED_BYTES) throw new Unreadable(CUT_OFF)
      // The descriptor may begin in the last bytes.
      yield this.#reader.take(ahead.length - 2 * DESCRIPTOR.bytes)
    }
    yield* this.#reader.until(this.#start + this.entry.storedBytes)
  }

  /** The longer sizes of zip64 leave eight bytes, which are passed like padding. */
  async skipDescriptor(): Promise<void> {
    await this.#reader.peek(DESCRIPTOR.bytes)
    this.#reader.take(this.#descriptorBytes ?? 0)
  }

  /** The entry's descriptor is the one that gives its own distance from the start of the data. */
  #findEnd(ahead: Uint8Array): boolean {
    if (this.#descriptorBytes !== undefined) return true
    const view = viewOf(ahead)
    const last = ahead.length - DESCRIPTOR.bytes
    for (let at = ahead.indexOf(P); at >= 0 && at <= last; at = ahead.indexOf(P, at + 1)) {
      const signature = view.getUint32(at, true)
      const isSigned = signature === DESCRIPTOR.signature
      const end = isSigned ? at : at - DESCRIPTOR.unsignedBytes
      if (end < 0 || !(isSigned || isHeader(signature))) continue
      const fields = isSigned ? at + 4 : end
      const storedBytes = this.#reader.position - this.#start + end
      if (view.getUint32(fields + 4, true) !== storedBytes % 2 ** 32) continue
      this.entry = { ...this.entry, storedBytes, crc32: view.getUint32(fields, true) }
      this.#descriptorBytes = isSigned ? DESCRIPTOR.bytes : DESCRIPTOR.unsignedBytes
      return true
    }
    return false
  }
}

/** Undefined when the entry is damaged or encrypted, or unpacks to more than `bytesMax`. */
export function unpackSmall(
  entry: ZipEntry,
  stored: Uint8Array,
  bytesMax: number,
): Uint8Array | undefined {
  if (entry.method === 'other') return undefined
  try {
    const isPlain = entry.method === 'stored' || stored.length === 0
    const content = isPlain ? stored : inflateRawSync(stored, { maxOutputLength: bytesMax })
    return crc32(content) === entry.crc32 ? content : undefined
  } catch {
    return undefined
  }
}
