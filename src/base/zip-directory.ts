/** Parses the records of a zip file (PKWARE's APPNOTE, section 4.3). Performs no I/O. */
import { viewOf } from './bytes.ts'

export type ZipEntry = {
  /** File offset of the entry's local header. */
  readonly offset: number
  readonly storedBytes: number
  readonly sizeBytes: number
  readonly crc32: number
  /** Compression method. `other` means encrypted, or a method that jars do not use. */
  readonly method: 'stored' | 'deflated' | 'other'
}

export type DirectoryLocation = {
  readonly start: number
  readonly end: number
  /** Length of the data before the archive, such as the launch script of an executable jar. */
  readonly prefix: number
}

export const END = { signature: 0x06054b50, bytes: 22 }
export const END_64 = { signature: 0x06064b50, bytes: 56, locatorBytes: 20 }
export const ENTRY = { signature: 0x02014b50, bytes: 46 }
export const LOCAL_HEADER = { signature: 0x04034b50, bytes: 30 }

/**
 * Maximum size of a file's tail: the zip64 end records, and the end record with the longest
 * comment.
 */
export const TAIL_BYTES = END_64.bytes + END_64.locatorBytes + END.bytes + 0xffff

/** Marker in a 32-bit field whose actual value is in the zip64 extra field. */
const ZIP_64_MARKER = 0xffffffff
const ZIP_64_EXTRA_ID = 1
const EXTRA_HEADER_BYTES = 4
const UINT64_BYTES = 8

const ENCRYPTED_FLAG = 1
const DESCRIPTOR_FLAG = 8
const METHOD_STORED = 0
const METHOD_DEFLATED = 8

/** Field offsets in the end record and in the zip64 end record. */
const END_FIELD = { directoryBytes: 12, directoryStart: 16 }
const END_64_FIELD = { directoryBytes: 40, directoryStart: 48 }

/** Field offsets in a central directory record. */
const ENTRY_FIELD = {
  flags: 8,
  method: 10,
  crc32: 16,
  storedBytes: 20,
  sizeBytes: 24,
  nameBytes: 28,
  extraBytes: 30,
  commentBytes: 32,
  offset: 42,
}

/** Field offsets in a local header. */
const LOCAL_FIELD = {
  flags: 6,
  method: 8,
  crc32: 14,
  storedBytes: 18,
  sizeBytes: 22,
  nameBytes: 26,
  extraBytes: 28,
}

/**
 * Locates the central directory from `tail`, the last bytes of a file of `sizeBytes`. Returns
 * undefined if it is not a zip file.
 */
export function locateDirectory(
  tail: Uint8Array,
  sizeBytes: number,
): DirectoryLocation | undefined {
  const view = viewOf(tail)
  const tailStart = sizeBytes - tail.length
  const searchStart = Math.max(0, tail.length - TAIL_BYTES)
  for (let position = tail.length - END.bytes; position >= searchStart; position--) {
    if (uint32(view, position) !== END.signature) continue
    const record = readEndRecord(view, position)
    const end = tailStart + record.position
    const start = end - record.directoryBytes
    if (start >= record.directoryStart) return { start, end, prefix: start - record.directoryStart }
  }
  return undefined
}

/** Reads the end record at `position`, or the zip64 end record if one precedes it. */
function readEndRecord(view: DataView, position: number) {
  const position64 = position - END_64.locatorBytes - END_64.bytes
  if (position64 >= 0 && uint32(view, position64) === END_64.signature) {
    return {
      position: position64,
      directoryBytes: uint64(view, position64 + END_64_FIELD.directoryBytes),
      directoryStart: uint64(view, position64 + END_64_FIELD.directoryStart),
    }
  }
  return {
    position,
    directoryBytes: uint32(view, position + END_FIELD.directoryBytes),
    directoryStart: uint32(view, position + END_FIELD.directoryStart),
  }
}

/** A central directory record or a local header. `length` is the size of the record itself. */
export type ZipRecord = { readonly name: string; readonly entry: ZipEntry; readonly length: number }

/**
 * Parses the directory record at the start of `bytes`. Returns undefined if it is damaged or
 * truncated.
 */
export function parseDirectoryRecord(bytes: Uint8Array, prefix: number): ZipRecord | undefined {
  const view = viewOf(bytes)
  if (bytes.length < ENTRY.bytes || uint32(view, 0) !== ENTRY.signature) return undefined
  const extraStart = ENTRY.bytes + uint16(view, ENTRY_FIELD.nameBytes)
  const commentStart = extraStart + uint16(view, ENTRY_FIELD.extraBytes)
  const length = commentStart + uint16(view, ENTRY_FIELD.commentBytes)
  if (length > bytes.length) return undefined
  const fields = [ENTRY_FIELD.sizeBytes, ENTRY_FIELD.storedBytes, ENTRY_FIELD.offset]
  const [sizeBytes = 0, storedBytes = 0, offset = 0] = readFields(
    view,
    fields,
    extraStart,
    commentStart,
  )
  const method = methodOf(uint16(view, ENTRY_FIELD.flags), uint16(view, ENTRY_FIELD.method))
  const crc32 = uint32(view, ENTRY_FIELD.crc32)
  const entry = { offset: offset + prefix, storedBytes, sizeBytes, crc32, method }
  return { name: decodeName(bytes.subarray(ENTRY.bytes, extraStart)), entry, length }
}

/**
 * A local header. With `hasDescriptor`, its sizes and checksum are invalid, and the real values
 * follow the data.
 */
export type LocalHeader = ZipRecord & { readonly hasDescriptor: boolean }

/**
 * Parses the local header at the start of `bytes`. Returns undefined if it is damaged or truncated.
 */
export function parseLocalHeader(bytes: Uint8Array): LocalHeader | undefined {
  const length = localHeaderLength(bytes)
  if (length === undefined || length > bytes.length) return undefined
  const view = viewOf(bytes)
  const extraStart = LOCAL_HEADER.bytes + uint16(view, LOCAL_FIELD.nameBytes)
  const fields = [LOCAL_FIELD.sizeBytes, LOCAL_FIELD.storedBytes]
  const [sizeBytes = 0, storedBytes = 0] = readFields(view, fields, extraStart, length)
  const flags = uint16(view, LOCAL_FIELD.flags)
  const method = methodOf(flags, uint16(view, LOCAL_FIELD.method))
  const crc32 = uint32(view, LOCAL_FIELD.crc32)
  const entry = { offset: 0, storedBytes, sizeBytes, crc32, method }
  const name = decodeName(bytes.subarray(LOCAL_HEADER.bytes, extraStart))
  return { name, entry, length, hasDescriptor: (flags & DESCRIPTOR_FLAG) !== 0 }
}

/**
 * Returns the length of a local header, after which the entry's data begins. Returns undefined if
 * `header` is not a local header.
 */
export function localHeaderLength(header: Uint8Array): number | undefined {
  const view = viewOf(header)
  if (header.length < LOCAL_HEADER.bytes) return undefined
  if (uint32(view, 0) !== LOCAL_HEADER.signature) return undefined
  const nameBytes = uint16(view, LOCAL_FIELD.nameBytes)
  return LOCAL_HEADER.bytes + nameBytes + uint16(view, LOCAL_FIELD.extraBytes)
}

const DECODER = new TextDecoder('utf-8')

function decodeName(bytes: Uint8Array): string {
  return DECODER.decode(bytes).replaceAll('\\', '/')
}

/**
 * Reads the 32-bit fields at the offsets `fields`. Larger values are read in the same order from
 * the zip64 extra field, which lies between `extraStart` and `end`.
 */
function readFields(view: DataView, fields: readonly number[], extraStart: number, end: number) {
  const values = fields.map((position) => uint32(view, position))
  if (!values.includes(ZIP_64_MARKER)) return values
  const large = zip64Values(view, extraStart, end)
  return values.map((value) => {
    if (value !== ZIP_64_MARKER) return value
    return large.shift() ?? value
  })
}

function methodOf(flags: number, method: number): ZipEntry['method'] {
  const isEncrypted = (flags & ENCRYPTED_FLAG) !== 0
  if (isEncrypted) return 'other'
  if (method === METHOD_STORED) return 'stored'
  return method === METHOD_DEFLATED ? 'deflated' : 'other'
}

/**
 * Returns the values in the zip64 extra field. Each extra field begins with its id and its data
 * size, which have two bytes each.
 */
function zip64Values(view: DataView, start: number, end: number): number[] {
  let position = start
  while (position + EXTRA_HEADER_BYTES <= end) {
    const id = uint16(view, position)
    const dataBytes = uint16(view, position + 2)
    const dataStart = position + EXTRA_HEADER_BYTES
    if (id === ZIP_64_EXTRA_ID) {
      const availableBytes = Math.min(dataBytes, end - dataStart)
      const length = Math.floor(availableBytes / UINT64_BYTES)
      return Array.from({ length }, (_, index) => uint64(view, dataStart + UINT64_BYTES * index))
    }
    position = dataStart + dataBytes
  }
  return []
}

function uint16(view: DataView, position: number): number {
  return view.getUint16(position, true)
}

function uint32(view: DataView, position: number): number {
  return view.getUint32(position, true)
}

function uint64(view: DataView, position: number): number {
  return Number(view.getBigUint64(position, true))
}
