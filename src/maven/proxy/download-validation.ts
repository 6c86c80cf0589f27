/** Checks of a file that came from an upstream: by its checksums, and by its format. */
import { text } from '../../base/bytes.ts'
import { parseChecksumFile } from '../model/checksum.ts'
import type { Sums } from '../store/record.ts'
import { isErrorPage, latin1Of, START_BYTES, textOf } from './error-page.ts'

/** What a server says of a file; empty when it says nothing. */
export type ExpectedSums = Partial<Pick<Sums, 'sha256' | 'sha1'>>

/**
 * Central, Nexus and Artifactory send the first; copies of Central in the stores of Google and
 * Amazon the others.
 */
const SUM_HEADERS = ['x-checksum-', 'x-goog-meta-checksum-', 'x-amz-meta-checksum-']

/** The checksums that a server sends along with a file. */
export function announcedSums(headers: Readonly<Record<string, string | undefined>>): ExpectedSums {
  const found = (['sha256', 'sha1'] as const).flatMap((algorithm) => {
    const sums = SUM_HEADERS.flatMap((name) => headers[name + algorithm] ?? [])
    const parsed = sums.map((sum) => parseChecksumFile(sum, algorithm)).find(({ ok }) => ok)
    return parsed?.ok ? [[algorithm, parsed.value]] : []
  })
  return Object.fromEntries(found) as ExpectedSums
}

/** The checksum in a checksum file; nothing when the file contains anything else. */
export function sumInFile(bytes: Uint8Array, algorithm: keyof ExpectedSums = 'sha1'): ExpectedSums {
  try {
    const sum = parseChecksumFile(text(bytes), algorithm)
    return sum.ok ? { [algorithm]: sum.value } : {}
  } catch {
    return {}
  }
}

/** What the checksums show to be wrong with the file; undefined when all match. */
export function checksumMismatch(sums: Sums, expected: ExpectedSums): string | undefined {
  for (const algorithm of algorithmsOf(expected)) {
    const [actual, wanted] = [sums[algorithm], expected[algorithm]]
    if (actual !== wanted) {
      return `the ${algorithm} of the received file is ${actual} instead of ${wanted}`
    }
  }
  return undefined
}

/** Whether the checksums are those of two different files. */
export function areDifferent(some: ExpectedSums, others: ExpectedSums): boolean {
  return algorithmsOf(some).some(
    (algorithm) => others[algorithm] !== undefined && others[algorithm] !== some[algorithm],
  )
}

export function algorithmsOf(sums: ExpectedSums): readonly ('sha256' | 'sha1')[] {
  return (['sha256', 'sha1'] as const).filter((algorithm) => sums[algorithm] !== undefined)
}

/** How much of a file's end is checked. A zip ends with 22 bytes and a comment of up to 64 KiB. */
export const END_BYTES = 22 + 65_535

const ZIP = /\.(?:jar|war|ear|aar|rar|hpi|zip)$/i
const XML = /\.(?:pom|xml)$/i
const JSON_FILE = /\.(?:module|json)$/i
const SIGNATURE = /\.[a-z]\w*\.asc$/i
const BINARY =
  /\.(?:t?gz|t?xz|bz2|zst|7z|tar|exe|dll|so|dylib|msi|pkg|dmg|deb|rpm|apk|klib|jpi|nbm|png|jpe?g)$/i

/** Whether the name says enough about a file to tell it from a web page. */
export function hasKnownFormat(path: string): boolean {
  return [ZIP, XML, JSON_FILE, SIGNATURE, BINARY].some((format) => format.test(path))
}

/**
 * What the format shows to be wrong, for a file without a known checksum. `start` and `end` are its
 * first and last bytes.
 */
export function formatError(path: string, start: Uint8Array, end: Uint8Array): string | undefined {
  if (isErrorPage(path, start)) return 'it sent a web page or an error message instead of the file'
  if (ZIP.test(path) && !endsAsZip(end)) return 'the received file is not a complete zip file'
  if (XML.test(path) && !(/^\W*</.test(latin1Of(start)) && endsAsXml(path, end))) {
    return 'the received file is not a complete XML file'
  }
  const text = textOf(start)
  if (text === undefined) return undefined
  const ending = latin1Of(end.subarray(-START_BYTES)).replaceAll('\0', '')
  if (JSON_FILE.test(path) && !(/^\s*[[{]/.test(text) && /[\]}]\s*$/.test(ending))) {
    return 'the received file is not a complete JSON file'
  }
  if (SIGNATURE.test(path) && !ending.includes('-----END ')) {
    return 'the received file is not a complete PGP signature file'
  }
  // Plugins of protoc are called `.exe` on all systems, and some are scripts.
  if (BINARY.test(path) && !text.startsWith('#!')) return 'it sent text instead of a binary file'
  return undefined
}

/**
 * Works for UTF-16 too: without its zero bytes, element names are the same in all encodings that
 * POMs use.
 */
function endsAsXml(path: string, end: Uint8Array): boolean {
  const ending = latin1Of(end.subarray(-START_BYTES)).replaceAll('\0', '')
  return path.endsWith('.pom') ? /<\/(?:[\w.-]+:)?project\s*>/.test(ending) : />\s*$/.test(ending)
}

/**
 * The end of the central directory, which says how long the comment after it is (PKWARE's APPNOTE,
 * 4.3.16).
 */
function endsAsZip(end: Uint8Array): boolean {
  for (let at = end.length - 22; at >= 0; at--) {
    const isRecord =
      end[at] === 0x50 && end[at + 1] === 0x4b && end[at + 2] === 0x05 && end[at + 3] === 0x06
    const commentBytes = (end[at + 20] ?? 0) + (end[at + 21] ?? 0) * 256
    if (isRecord && at + 22 + commentBytes === end.length) return true
  }
  return false
}
