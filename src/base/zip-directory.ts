/** The records of a zip file (PKWARE's APPNOTE, section 4.3). Pure. */
import { viewOf } from './bytes.ts'

export type ZipEntry = {
  /** Of its local header, in the file. */
  readonly offset: number
  readonly storedBytes: number
  readonly sizeBytes: number
  readonly crc32: number
  /** `other`: encrypted, or compressed in a way that no jar is. */
  readonly method: 'stored' | 'deflated' | 'other'
}

export type DirectoryPlace = {
  readonly start: number
  readonly end: number
  /** The length of what precedes the archive, such as the script of an executable jar. */
  readonly prefix: number
}

export const END = { signature: 0x06054b50, bytes: 22 }
export const END_64 = { signature: 0x06064b50, bytes: 56, locatorBytes: 20 }
export const ENTRY = { signature: 0x02014b50, bytes: 46 }
export const LOCAL_HEADER = { signature: 0x04034b50, bytes: 30 }

/** The end record with the longest comment, and those of zip64 before it. */
export const TAIL_BYTES = END_64.bytes + END_64.locatorBytes + END.bytes + 0xffff

/** In a field of 32 bits: the value is in the extra field of zip64. */
const IN_ZIP_64 = 0xffffffff

/** `tail` are the last bytes of a file of `sizeBytes`. Undefined when it is no zip file. */
export function locateDirectory(tail: Uint8Array, sizeBytes: number): DirectoryPlace | undefined {
  const view = viewOf(tail)
  for (let at = tail.length - END.bytes; at >= Math.max(0, tail.length - TAIL_BYTES); at--) {
    if (view.getUint32(at, true) !== END.signature) continue
    const at64 = at - END_64.locatorBytes - END_64.bytes
    const is64 = at64 >= 0 && view.getUint32(at64, true) === END_64.signature
    const length = is64 ? uint64(view, at64 + 40) : view.getUint32(at + 12, true)
    const recorded = is64 ? uint64(view, at64 + 48) : view.getUint32(at + 16, true)
    const end = sizeBytes - tail.length + (is64 ? at64 : at)
    const start = end - length
    if (start >= recorded) return { start, end, prefix: start - recorded }
  }
  return undefined
}

/** A record of the directory, or a local header. `length` is that of the record itself. */
export type ZipRecord = { readonly name: string; readonly entry: ZipEntry; readonly length: number }

/** The record of the directory that `bytes` begin with; undefined when it is damaged or cut off. */
export function parseDirectoryRecord(bytes: Uint8Array, prefix: number): ZipRecord | undefined {
  const view = viewOf(bytes)
  if (bytes.length < ENTRY.bytes || view.getUint32(0, true) !== ENTRY.signature) return undefined
  const extra = ENTRY.bytes + view.getUint16(28, true)
  const comment = extra + view.getUint16(30, true)
  const length = comment + view.getUint16(32, true)
  if (length > bytes.length) return undefined
  const [sizeBytes = 0, storedBytes = 0, offset = 0] = numbersAt(view, [24, 20, 42], extra, comment)
  const method = methodOf(view.getUint16(8, true), view.getUint16(10, true))
  const crc32 = view.getUint32(16, true)
  const entry = { offset: offset + prefix, storedBytes, sizeBytes, crc32, method }
  return { name: decodeName(bytes.subarray(ENTRY.bytes, extra)), entry, length }
}

/** With `hasDescriptor`, the sizes and the checksum follow the data, and those here are void. */
export type LocalHeader = ZipRecord & { readonly hasDescriptor: boolean }

/** The local header that `bytes` begin with; undefined when it is damaged or cut off. */
export function parseLocalHeader(bytes: Uint8Array): LocalHeader | undefined {
  const length = localHeaderLength(bytes)
  if (length === undefined || length > bytes.length) return undefined
  const view = viewOf(bytes)
  const extra = LOCAL_HEADER.bytes + view.getUint16(26, true)
  const [sizeBytes = 0, storedBytes = 0] = numbersAt(view, [22, 18], extra, length)
  const flags = view.getUint16(6, true)
  const method = methodOf(flags, view.getUint16(8, true))
  const entry = { offset: 0, storedBytes, sizeBytes, crc32: view.getUint32(14, true), method }
  const name = decodeName(bytes.subarray(LOCAL_HEADER.bytes, extra))
  return { name, entry, length, hasDescriptor: (flags & 8) !== 0 }
}

/** How far an entry's data lies behind its local header; undefined when this is none. */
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

/** Fields of 32 bits. Larger values are in the extra fields, from `extra` to `end`. */
function numbersAt(view: DataView, fields: readonly number[], extra: number, end: number) {
  const values = fields.map((at) => view.getUint32(at, true))
  if (!values.includes(IN_ZIP_64)) return values
  const large = zip64Values(view, extra, end)
  return values.map((value) => (value === IN_ZIP_64 ? (large.shift() ?? value) : value))
}

function methodOf(flags: number, method: number): ZipEntry['method'] {
  const isEncrypted = (flags & 1) !== 0
  if (isEncrypted) return 'other'
  if (method === 0) return 'stored'
  return method === 8 ? 'deflated' : 'other'
}

/** The numbers in the extra field with the id 1. */
function zip64Values(view: DataView, start: number, end: number): number[] {
  for (let at = start; at + 4 <= end; at += 4 + view.getUint16(at + 2, true)) {
    if (view.getUint16(at, true) !== 1) continue
    const length = Math.floor(Math.min(view.getUint16(at + 2, true), end - at - 4) / 8)
    return Array.from({ length }, (_, index) => uint64(view, at + 4 + 8 * index))
  }
  return []
}

function uint64(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, true))
}
