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

/**
 * Locates the central directory from `tail`, the last bytes of a file of `sizeBytes`. Returns
 * undefined if it is not a zip file.
 */
export function locateDirectory(
  tail: Uint8Array,
  sizeBytes: number,
): DirectoryLocation | undefined {
  const view = viewOf(tail)
  const searchStart = Math.max(0, tail.length - TAIL_BYTES)
  for (let position = tail.length - END.bytes; position >= searchStart; position--) {
    if (view.getUint32(position, true) !== END.signature) continue
    const position64 = position - END_64.locatorBytes - END_64.bytes
    const is64 = position64 >= 0 && view.getUint32(position64, true) === END_64.signature
    const length = is64 ? uint64(view, position64 + 40) : view.getUint32(position + 12, true)
    const recordedStart = is64 ? uint64(view, position64 + 48) : view.getUint32(position + 16, true)
    const end = sizeBytes - tail.length + (is64 ? position64 : position)
    const start = end - length
    if (start >= recordedStart) return { start, end, prefix: start - recordedStart }
  }
  return undefined
}

/** A central directory record or a local header. `length` is the size of the record itself. */
export type ZipRecord = { readonly name: string; readonly entry: ZipEntry; readonly length: number }

/**
 * Parses the directory record at the start of `bytes`. Returns undefined if it is damaged or
 * truncated.
 */
export function parseDirectoryRecord(bytes: Uint8Array, prefix: number): ZipRecord | undefined {
  const view = viewOf(bytes)
  if (bytes.length < ENTRY.bytes || view.getUint32(0, true) !== ENTRY.signature) return undefined
  const extra = ENTRY.bytes + view.getUint16(28, true)
  const comment = extra + view.getUint16(30, true)
  const length = comment + view.getUint16(32, true)
  if (length > bytes.length) return undefined
  const [sizeBytes = 0, storedBytes = 0, offset = 0] = readFields(
    view,
    [24, 20, 42],
    extra,
    comment,
  )
  const method = methodOf(view.getUint16(8, true), view.getUint16(10, true))
  const crc32 = view.getUint32(16, true)
  const entry = { offset: offset + prefix, storedBytes, sizeBytes, crc32, method }
  return { name: decodeName(bytes.subarray(ENTRY.bytes, extra)), entry, length }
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
  const extra = LOCAL_HEADER.bytes + view.getUint16(26, true)
  const [sizeBytes = 0, storedBytes = 0] = readFields(view, [22, 18], extra, length)
  const flags = view.getUint16(6, true)
  const method = methodOf(flags, view.getUint16(8, true))
  const entry = { offset: 0, storedBytes, sizeBytes, crc32: view.getUint32(14, true), method }
  const name = decodeName(bytes.subarray(LOCAL_HEADER.bytes, extra))
  return { name, entry, length, hasDescriptor: (flags & 8) !== 0 }
}

/**
 * Returns the length of a local header, after which the entry's data begins. Returns undefined if
 * `header` is not a local header.
 */
export function localHeaderLength(header: Uint8Array): number | undefined {
  const view = viewOf(header)
  if (header.length < LOCAL_HEADER.bytes) return undefined
  if (view.getUint32(0, true) !== LOCAL_HEADER.signature) return undefined
  return LOCAL_HEADER.bytes + view.getUint16(26, true) + view.getUint16(28, true)
}

const DECODER = new TextDecoder('utf-8')

function decodeName(bytes: Uint8Array): string {
  return DECODER.decode(bytes).replaceAll('\\', '/')
}

/**
 * Reads the 32-bit fields at the offsets `fields`. Larger values are read from the extra fields,
 * which lie between `extra` and `end`.
 */
function readFields(view: DataView, fields: readonly number[], extra: number, end: number) {
  const values = fields.map((position) => view.getUint32(position, true))
  if (!values.includes(ZIP_64_MARKER)) return values
  const large = zip64Values(view, extra, end)
  return values.map((value) => (value === ZIP_64_MARKER ? (large.shift() ?? value) : value))
}

function methodOf(flags: number, method: number): ZipEntry['method'] {
  const isEncrypted = (flags & 1) !== 0
  if (isEncrypted) return 'other'
  if (method === 0) return 'stored'
  return method === 8 ? 'deflated' : 'other'
}

/** Returns the values in the zip64 extra field, which has the id 1. */
function zip64Values(view: DataView, start: number, end: number): number[] {
  let position = start
  while (position + 4 <= end) {
    const id = view.getUint16(position, true)
    const dataBytes = view.getUint16(position + 2, true)
    const dataStart = position + 4
    if (id === 1) {
      const length = Math.floor(Math.min(dataBytes, end - dataStart) / 8)
      return Array.from({ length }, (_, index) => uint64(view, dataStart + 8 * index))
    }
    position = dataStart + dataBytes
  }
  return []
}

function uint64(view: DataView, position: number): number {
  return Number(view.getBigUint64(position, true))
}
