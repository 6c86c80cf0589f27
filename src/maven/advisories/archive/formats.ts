/** Detects a file's format from its first bytes. */
import { decodeHex, viewOf } from '../../../base/bytes.ts'

export type Format =
  | { readonly kind: 'class' | 'zip' | 'gzip' | 'tar' | 'script' | 'other' }
  /** An archive format that the scanner cannot open. */
  | { readonly kind: 'closed'; readonly name: string }

/**
 * Number of leading bytes to examine. It covers the constant pool of nearly every class, and the
 * main section of a manifest.
 */
export const HEAD_BYTES = 64 * 1_024

/** Magic numbers of formats that may contain Java code, but that the scanner cannot open. */
const UNSUPPORTED_FORMATS = Object.entries({
  '7z': '377abcaf271c',
  bzip2: '425a68',
  cab: '4d53434600000000',
  compress: '1f9d90',
  cpio: '3037303730',
  deb: '213c617263683e0a64656269616e',
  dex: '6465780a30',
  jimage: 'dadafeca',
  lz4: '04224d18',
  lzip: '4c5a495001',
  lzma: '5d00008000',
  pack200: 'cafed00d',
  RAR: '526172211a07',
  rpm: 'edabeedb',
  squashfs: '68737173',
  xar: '78617221',
  xz: 'fd377a585a00',
  zstd: '28b52ffd',
}).map(([name, magic]) => ({ name, magic: decodeHex(magic) }))

const CLASS = decodeHex('cafebabe')
const ZIP = decodeHex('504b0304')
const EMPTY_ZIP = decodeHex('504b0506')
const GZIP = decodeHex('1f8b08')
const SCRIPT = decodeHex('2321')
const USTAR = decodeHex('7573746172')

/**
 * Lowest class file version. macOS universal binaries have the same magic number as class files,
 * but a small architecture count in place of the version.
 */
const FIRST_CLASS_VERSION = 45

/** Size of the fields before a class file's constant pool, and the offset of its major version. */
const CLASS_HEADER_BYTES = 10
const CLASS_VERSION_OFFSET = 6

/** Offsets in a tar header: the numeric fields from `mode` to `mtime`, and the `ustar` signature. */
const TAR = { numbersStart: 100, numbersEnd: 148, magicStart: 257, magicEnd: 265 }

/** Matches a tar header's octal fields: mode, uid and gid of 8 bytes, and size and mtime of 12. */
const TAR_NUMBERS = /^(?:[ 0-7]{5}[0-7][ 0-7][ \0]){3}(?:[ 0-7]{10}[0-7][ \0]){2}$/

/** Detects the format. A `script` or `other` file may still have a zip file embedded in it. */
export function detectFormat(head: Uint8Array): Format {
  if (isClass(head)) return { kind: 'class' }
  if (hasMagic(head, ZIP) || hasMagic(head, EMPTY_ZIP)) return { kind: 'zip' }
  if (hasMagic(head, GZIP)) return { kind: 'gzip' }
  if (isTar(head)) return { kind: 'tar' }
  if (hasMagic(head, SCRIPT)) return { kind: 'script' }
  const unsupported = UNSUPPORTED_FORMATS.find(({ magic }) => hasMagic(head, magic))
  return unsupported ? { kind: 'closed', name: unsupported.name } : { kind: 'other' }
}

function hasMagic(bytes: Uint8Array, magic: Uint8Array, offset = 0): boolean {
  return magic.every((byte, at) => bytes[offset + at] === byte)
}

function isClass(head: Uint8Array): boolean {
  if (!hasMagic(head, CLASS) || head.length < CLASS_HEADER_BYTES) return false
  return viewOf(head).getUint16(CLASS_VERSION_OFFSET) >= FIRST_CLASS_VERSION
}

/**
 * Detects a tar header. The oldest format has no magic number, so it is recognised by its octal
 * fields. A header contains zero bytes, which text does not.
 */
function isTar(head: Uint8Array): boolean {
  if (!head.subarray(0, TAR.magicEnd).includes(0)) return false
  if (hasMagic(head, USTAR, TAR.magicStart)) return true
  const numbers = String.fromCharCode(...head.subarray(TAR.numbersStart, TAR.numbersEnd))
  return TAR_NUMBERS.test(numbers)
}

/**
 * Reports whether the name has an archive extension. The content determines a file's format; the
 * name only shows whether the file should have been an archive.
 */
export function hasArchiveExtension(name: string): boolean {
  return /\.(?:[jwerasnk]ar|[hj]pi|zip|jmod|tar(?:\.(?:gz|xz|bz2|zst|br))?|t[gbx]z2?|7z|rpm|deb|msi|dmg|iso)$/i.test(
    name,
  )
}
