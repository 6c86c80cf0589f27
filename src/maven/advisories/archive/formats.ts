/** What the first bytes of a file say that it is. Pure. */
import { bytesOfHex, viewOf } from '../../../base/bytes.ts'

export type Format =
  | { readonly kind: 'class' | 'zip' | 'gzip' | 'tar' | 'script' | 'other' }
  | { readonly kind: 'closed'; readonly name: string }

/** The head covers the constants of nearly every class, and the main part of a manifest. */
export const HEAD_BYTES = 64 * 1_024

/** These formats may hold Java's code, and are not opened. */
const CLOSED = Object.entries({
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
}).map(([name, magic]) => ({ name, magic: bytesOfHex(magic) }))

const CLASS = bytesOfHex('cafebabe')
const ZIP = bytesOfHex('504b0304')
const EMPTY_ZIP = bytesOfHex('504b0506')
const GZIP = bytesOfHex('1f8b08')
const SCRIPT = bytesOfHex('2321')
const USTAR = bytesOfHex('7573746172')

/** Programs for macOS begin like classes, and have a small count where those have their version. */
const FIRST_CLASS_VERSION = 45

/** A zip file may also follow the head of a `script`, or of `other`. */
export function formatOf(head: Uint8Array): Format {
  if (has(head, CLASS) && head.length >= 10 && viewOf(head).getUint16(6) >= FIRST_CLASS_VERSION) {
    return { kind: 'class' }
  }
  if (has(head, ZIP) || has(head, EMPTY_ZIP)) return { kind: 'zip' }
  if (has(head, GZIP)) return { kind: 'gzip' }
  if (isTar(head)) return { kind: 'tar' }
  if (has(head, SCRIPT)) return { kind: 'script' }
  const closed = CLOSED.find(({ magic }) => has(head, magic))
  return closed ? { kind: 'closed', name: closed.name } : { kind: 'other' }
}

function has(bytes: Uint8Array, magic: Uint8Array, offset = 0): boolean {
  return magic.every((byte, at) => bytes[offset + at] === byte)
}

/** The oldest tars have no magic, only the octal numbers of their first header. Text has no zeros. */
function isTar(head: Uint8Array): boolean {
  if (!head.subarray(0, 265).includes(0)) return false
  const numbers = String.fromCharCode(...head.subarray(100, 148))
  return (
    has(head, USTAR, 257) ||
    /^(?:[ 0-7]{5}[0-7][ 0-7][ \0]){3}(?:[ 0-7]{10}[0-7][ \0]){2}$/.test(numbers)
  )
}

/** A name never excuses a file. It adds a gap when it promises an archive, and the bytes show none. */
export function promisesArchive(name: string): boolean {
  return /\.(?:[jwerasnk]ar|[hj]pi|zip|jmod|tar(?:\.(?:gz|xz|bz2|zst|br))?|t[gbx]z2?|7z|rpm|deb|msi|dmg|iso)$/i.test(
    name,
  )
}
