/**
 * Encodes the headers of an uncompressed zip file (PKWARE's APPNOTE 6.3). No library is used,
 * because none can add a signature to a gigabyte-sized archive without copying it.
 */
import { concat, utf8 } from '../base/bytes.ts'
import { LOCAL_HEADER } from '../base/zip-directory.ts'

export type ZipEntry = {
  readonly name: string
  readonly sizeBytes: number
  readonly crc32: number
  /** Position of the entry's local header in the archive. */
  readonly offset: number
}

/**
 * Encodes the header that precedes a file's bytes. Its length does not depend on the checksum, so
 * it can be rewritten once the checksum is known.
 */
export function localHeader({
  name,
  sizeBytes,
  crc32,
}: Pick<ZipEntry, 'name' | 'sizeBytes' | 'crc32'>): Uint8Array {
  const extra = sizeBytes >= LIMIT_32 ? zip64Extra([sizeBytes, sizeBytes]) : EMPTY
  const nameBytes = utf8(name)
  const size = clampToU32(sizeBytes)
  const fields = [
    u32(LOCAL_HEADER.signature),
    ...commonFields(extra),
    u32(crc32),
    u32(size),
    u32(size),
    u16(nameBytes.length),
    u16(extra.length),
  ]
  return concat([...fields, nameBytes, extra])
}

/**
 * Encodes the central directory, which follows all files. `offset` is its position in the archive.
 */
export function centralDirectory(entries: readonly ZipEntry[], offset: number): Uint8Array {
  const headers = concat(entries.map(centralHeader))
  const end = offset + headers.length
  const needsZip64 = entries.length >= LIMIT_16 || end >= LIMIT_32
  const count = Math.min(entries.length, LIMIT_16)
  const zip64 = [
    u32(ZIP64_END_SIGNATURE),
    u64(44), // size of the rest of this record
    u16(ZIP64_VERSION), // version made by
    u16(ZIP64_VERSION), // version needed to extract
    u32(0), // number of this disk
    u32(0), // disk with the central directory
    u64(entries.length), // entries on this disk
    u64(entries.length), // total entries
    u64(headers.length),
    u64(offset),
    u32(ZIP64_LOCATOR_SIGNATURE),
    u32(0), // disk with the ZIP64 end record
    u64(end),
    u32(1), // total disks
  ]
  return concat([
    headers,
    ...(needsZip64 ? zip64 : []),
    u32(END_SIGNATURE),
    u16(0), // number of this disk
    u16(0), // disk with the central directory
    u16(count), // entries on this disk
    u16(count), // total entries
    u32(clampToU32(headers.length)),
    u32(clampToU32(offset)),
    u16(0), // comment length
  ])
}

function centralHeader({ name, sizeBytes, crc32, offset }: ZipEntry): Uint8Array {
  const zip64Values = [
    ...(sizeBytes >= LIMIT_32 ? [sizeBytes, sizeBytes] : []),
    ...(offset >= LIMIT_32 ? [offset] : []),
  ]
  const extra = zip64Values.length > 0 ? zip64Extra(zip64Values) : EMPTY
  const nameBytes = utf8(name)
  const size = clampToU32(sizeBytes)
  const fields = [
    u32(CENTRAL_HEADER_SIGNATURE),
    u16(ZIP64_VERSION),
    ...commonFields(extra),
    u32(crc32),
    u32(size),
    u32(size),
    u16(nameBytes.length),
    u16(extra.length),
    u16(0), // comment length
    u16(0), // disk on which the file starts
    u16(0), // internal attributes
    u32(0), // external attributes
    u32(clampToU32(offset)),
  ]
  return concat([...fields, nameBytes, extra])
}

/**
 * Encodes the fields that local and central headers share: version, flags, method, time and date.
 */
function commonFields(extra: Uint8Array): readonly Uint8Array[] {
  const versionNeeded = extra.length > 0 ? ZIP64_VERSION : STORED_VERSION
  return [
    u16(versionNeeded),
    u16(UTF8_FLAG),
    u16(0), // method: stored
    u16(0), // modification time
    u16(DOS_EPOCH_DATE),
  ]
}

/** Zip specification version 4.5, which ZIP64 requires. */
const ZIP64_VERSION = 45
/** Zip specification version 1.0, which suffices for uncompressed files. */
const STORED_VERSION = 10
const ZIP64_EXTRA_ID = 1
const UTF8_FLAG = 0x0800
/** 1980-01-01 in MS-DOS format. A fixed date makes parts reproducible. */
const DOS_EPOCH_DATE = 0x21

const LIMIT_16 = 0xffff
const LIMIT_32 = 0xffffffff
const EMPTY = new Uint8Array()

const CENTRAL_HEADER_SIGNATURE = 0x02014b50
const END_SIGNATURE = 0x06054b50
const ZIP64_END_SIGNATURE = 0x06064b50
const ZIP64_LOCATOR_SIGNATURE = 0x07064b50

function clampToU32(value: number): number {
  return Math.min(value, LIMIT_32)
}

function zip64Extra(values: readonly number[]): Uint8Array {
  const data = concat(values.map(u64))
  return concat([u16(ZIP64_EXTRA_ID), u16(data.length), data])
}

function u16(value: number): Uint8Array {
  return Uint8Array.of(value, value >>> 8)
}

function u32(value: number): Uint8Array {
  return Uint8Array.of(value, value >>> 8, value >>> 16, value >>> 24)
}

function u64(value: number): Uint8Array {
  return concat([u32(value % 2 ** 32), u32(Math.floor(value / 2 ** 32))])
}
