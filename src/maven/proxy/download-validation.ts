/** Validates a file from an upstream by its checksums and its format. */
import { text } from '../../base/bytes.ts'
import { parseChecksumFile } from '../model/checksum.ts'
import type { Sums } from '../store/record.ts'
import { decodeText, isErrorPage, START_BYTES } from './error-page.ts'

/** The checksums that an upstream publishes for a file. Empty if it publishes none. */
export type ExpectedSums = Partial<Pick<Sums, 'sha256' | 'sha1'>>

const ALGORITHMS = ['sha256', 'sha1'] as const

/** Layout of a zip's end-of-central-directory record (PKWARE's APPNOTE, 4.3.16). */
const ZIP_END_RECORD_BYTES = 22
const ZIP_END_SIGNATURE = 0x06054b50
const ZIP_COMMENT_LENGTH_OFFSET = 20

/**
 * Prefixes of checksum headers. Central, Nexus and Artifactory send the first. Mirrors of Central
 * in Google Cloud Storage and S3 send the others.
 */
const SUM_HEADER_PREFIXES = ['x-checksum-', 'x-goog-meta-checksum-', 'x-amz-meta-checksum-']

/** Returns the checksums in a response's headers. */
export function announcedSums(headers: Readonly<Record<string, string | undefined>>): ExpectedSums {
  const found = ALGORITHMS.flatMap((algorithm) => {
    const sums = SUM_HEADER_PREFIXES.flatMap((prefix) => headers[prefix + algorithm] ?? [])
    const parsed = sums.map((sum) => parseChecksumFile(sum, algorithm)).find(({ ok }) => ok)
    return parsed?.ok ? [[algorithm, parsed.value]] : []
  })
  return Object.fromEntries(found) as ExpectedSums
}

/** Parses a checksum file. The result is empty if the file contains no valid checksum. */
export function parseSumFile(
  bytes: Uint8Array,
  algorithm: keyof ExpectedSums = 'sha1',
): ExpectedSums {
  try {
    const sum = parseChecksumFile(text(bytes), algorithm)
    return sum.ok ? { [algorithm]: sum.value } : {}
  } catch {
    return {}
  }
}

/** Describes the first checksum mismatch, or returns undefined if all checksums match. */
export function checksumMismatch(sums: Sums, expected: ExpectedSums): string | undefined {
  for (const algorithm of algorithmsOf(expected)) {
    const actual = sums[algorithm]
    const wanted = expected[algorithm]
    if (actual !== wanted) {
      return `the ${algorithm} of the received file is ${actual} instead of ${wanted}`
    }
  }
  return undefined
}

/** Reports whether two sets of checksums differ in an algorithm that both have. */
export function areDifferent(first: ExpectedSums, second: ExpectedSums): boolean {
  return algorithmsOf(first).some(
    (algorithm) => second[algorithm] !== undefined && second[algorithm] !== first[algorithm],
  )
}

export function algorithmsOf(sums: ExpectedSums): readonly ('sha256' | 'sha1')[] {
  return ALGORITHMS.filter((algorithm) => sums[algorithm] !== undefined)
}

/** Bytes checked at the end of a file: a zip's end record, and a comment of up to 64 KiB. */
export const END_BYTES = ZIP_END_RECORD_BYTES + 65_535

const ZIP = /\.(?:jar|war|ear|aar|rar|hpi|zip)$/i
const XML = /\.(?:pom|xml)$/i
const JSON_FILE = /\.(?:module|json)$/i
const SIGNATURE = /\.[a-z]\w*\.asc$/i
const BINARY =
  /\.(?:t?gz|t?xz|bz2|zst|7z|tar|exe|dll|so|dylib|msi|pkg|dmg|deb|rpm|apk|klib|jpi|nbm|png|jpe?g)$/i

const JSON_START = /^\s*[[{]/
const JSON_END = /[\]}]\s*$/

/** Reports whether the extension implies a format that can be told apart from a web page. */
export function hasKnownFormat(path: string): boolean {
  return [ZIP, XML, JSON_FILE, SIGNATURE, BINARY].some((format) => format.test(path))
}

/**
 * Describes the format error of a file without a known checksum, if it has one. `start` and `end`
 * are its first and last bytes.
 */
export function formatError(path: string, start: Uint8Array, end: Uint8Array): string | undefined {
  if (isErrorPage(path, start)) return 'it sent a web page or an error message instead of the file'
  if (ZIP.test(path) && !endsAsZip(end)) return 'the received file is not a complete zip file'
  if (XML.test(path) && !(startsAsXml(start) && endsAsXml(path, end))) {
    return 'the received file is not a complete XML file'
  }
  const text = decodeText(start)
  if (text === undefined) return undefined
  const ending = decodeEnding(end)
  if (JSON_FILE.test(path) && !(JSON_START.test(text) && JSON_END.test(ending))) {
    return 'the received file is not a complete JSON file'
  }
  if (SIGNATURE.test(path) && !ending.includes('-----END ')) {
    return 'the received file is not a complete PGP signature file'
  }
  // protoc plugins are named `.exe` on all systems, and some of them are scripts.
  if (BINARY.test(path) && !text.startsWith('#!')) return 'it sent text instead of a binary file'
  return undefined
}

const LATIN_1 = new TextDecoder('latin1')

function startsAsXml(start: Uint8Array): boolean {
  return /^\W*</.test(LATIN_1.decode(start))
}

/** Reports whether the file ends like complete XML. */
function endsAsXml(path: string, end: Uint8Array): boolean {
  const ending = decodeEnding(end)
  return path.endsWith('.pom') ? /<\/(?:[\w.-]+:)?project\s*>/.test(ending) : />\s*$/.test(ending)
}

/**
 * Decodes the last bytes of a text. Zero bytes are dropped, so that ASCII characters are the same
 * in UTF-16 as in the other encodings that POMs use.
 */
function decodeEnding(end: Uint8Array): string {
  return LATIN_1.decode(end.subarray(-START_BYTES)).replaceAll('\0', '')
}

/**
 * Reports whether the bytes end with a zip end-of-central-directory record, followed by a comment
 * of the declared length.
 */
function endsAsZip(end: Uint8Array): boolean {
  const view = new DataView(end.buffer, end.byteOffset, end.length)
  const isLittleEndian = true
  for (let at = end.length - ZIP_END_RECORD_BYTES; at >= 0; at--) {
    if (view.getUint32(at, isLittleEndian) !== ZIP_END_SIGNATURE) continue
    const commentBytes = view.getUint16(at + ZIP_COMMENT_LENGTH_OFFSET, isLittleEndian)
    if (at + ZIP_END_RECORD_BYTES + commentBytes === end.length) return true
  }
  return false
}
