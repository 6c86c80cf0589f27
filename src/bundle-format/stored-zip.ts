/**
 * The parts of a zip file whose files are stored as they are (PKWARE's APPNOTE 6.3). Written here,
 * since a signature has to be added to a file of a gigabyte without copying it, which no library
 * does.
 */
import { concat, utf8 } from '../base/bytes.ts'

export type ZipEntry = {
  readonly name: string
  readonly sizeBytes: number
  readonly crc32: number
  /** Where its local header begins. */
  readonly offset: number
}

/**
 * What stands before a file's bytes. Its length does not depend on the checksum, which can be
 * written later.
 */
export function localHeader({
  name,
  sizeBytes,
  crc32,
}: Pick<ZipEntry, 'name' | 'sizeBytes' | 'crc32'>): Uint8Array {
  const extra = sizeBytes >= LIMIT_32 ? zip64Extra([sizeBytes, sizeBytes]) : NOTHING
  const nameBytes = utf8(name)
  const size = clipped(sizeBytes)
  const fields = [
    u32(0x04034b50),
    ...shared(extra),
    u32(crc32),
    u32(size),
    u32(size),
    u16(nameBytes.length),
    u16(extra.length),
  ]
  return concat([...fields, nameBytes, extra])
}

/** The central directory, which follows all files. `offset` is its position in the archive. */
export function centralDirectory(entries: readonly ZipEntry[], offset: number): Uint8Array {
  const headers = concat(entries.map(centralHeader))
  const isLarge = entries.length >= LIMIT_16 || offset + headers.length >= LIMIT_32
  const end = offset + headers.length
  const count = Math.min(entries.length, LIMIT_16)
  const zip64 = [
    u32(0x06064b50),
    u64(44),
    u16(VERSION),
    u16(VERSION),
    u32(0),
    u32(0),
    u64(entries.length),
    u64(entries.length),
    u64(headers.length),
    u64(offset),
    u32(0x07064b50),
    u32(0),
    u64(end),
    u32(1),
  ]
  return concat([
    headers,
    ...(isLarge ? zip64 : []),
    u32(0x06054b50),
    u16(0),
    u16(0),
    u16(count),
    u16(count),
    u32(clipped(headers.length)),
    u32(clipped(offset)),
    u16(0),
  ])
}

function centralHeader({ name, sizeBytes, crc32, offset }: ZipEntry): Uint8Array {
  const large = [
    ...(sizeBytes >= LIMIT_32 ? [sizeBytes, sizeBytes] : []),
    ...(offset >= LIMIT_32 ? [offset] : []),
  ]
  const extra = large.length > 0 ? zip64Extra(large) : NOTHING
  const nameBytes = utf8(name)
  const size = clipped(sizeBytes)
  const fields = [
    u32(0x02014b50),
    u16(VERSION),
    ...shared(extra),
    u32(crc32),
    u32(size),
    u32(size),
    u16(nameBytes.length),
    u16(extra.length),
    u16(0),
    u16(0),
    u16(0),
    u32(0),
    u32(clipped(offset)),
  ]
  return concat([...fields, nameBytes, extra])
}

/** Version, flags, method, time and date, which both headers have. */
function shared(extra: Uint8Array): readonly Uint8Array[] {
  return [u16(extra.length > 0 ? VERSION : 10), u16(UTF_8), u16(0), u16(0), u16(FIRST_DAY)]
}

/** 4.5, which ZIP64 needs. */
const VERSION = 45
const UTF_8 = 0x0800
/** 1980-01-01: equal files make equal parts. */
const FIRST_DAY = 0x21

const LIMIT_16 = 0xffff
const LIMIT_32 = 0xffffffff
const NOTHING = new Uint8Array()

function clipped(value: number): number {
  return Math.min(value, LIMIT_32)
}

function zip64Extra(values: readonly number[]): Uint8Array {
  return concat([u16(1), u16(8 * values.length), ...values.map(u64)])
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
