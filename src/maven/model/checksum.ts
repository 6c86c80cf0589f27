import { err, ok, type Result } from '../../base/result.ts'

export const CHECKSUM_ALGORITHMS = ['sha1', 'md5', 'sha256', 'sha512'] as const

/** A hash algorithm. Its name is also the extension of its checksum files. */
export type ChecksumAlgorithm = (typeof CHECKSUM_ALGORITHMS)[number]

/** Length of each algorithm's digest in hex digits. */
export const HEX_DIGITS: Readonly<Record<ChecksumAlgorithm, number>> = {
  md5: 32,
  sha1: 40,
  sha256: 64,
  sha512: 128,
}

export type ChecksumRefusal = {
  readonly kind: 'too-large' | 'not-a-checksum'
  readonly detail: string
}

/**
 * Size limit of a checksum file. It is more than twice what a SHA-512 in digit groups and the
 * longest path need.
 */
export const CHECKSUM_FILE_BYTES_MAX = 4_096

/**
 * Returns the digest in a checksum file as lowercase hex. Accepts the formats that tools have
 * published, with or without a file name: the bare digest, the output of `sha1sum`, `openssl` and
 * BSD `md5`, and the digit groups of `gpg --print-md`.
 */
export function parseChecksumFile(
  text: string,
  algorithm: ChecksumAlgorithm,
): Result<string, ChecksumRefusal> {
  if (text.length > CHECKSUM_FILE_BYTES_MAX) {
    return err({
      kind: 'too-large',
      detail: `A checksum file must contain one digest and be at most ${CHECKSUM_FILE_BYTES_MAX} bytes.`,
    })
  }
  const digest = findDigest(text.trim())?.replace(/\s+/g, '').toLowerCase()
  const digits = HEX_DIGITS[algorithm]
  if (
    digest === undefined ||
    digest.length > digits ||
    digest.length < digits - MISSING_ZEROS_MAX
  ) {
    return err({
      kind: 'not-a-checksum',
      detail: `A .${algorithm} file must contain one ${algorithm.toUpperCase()} digest of ${digits} hexadecimal digits.`,
    })
  }
  return ok(digest.padStart(digits, '0'))
}

/**
 * Splits the path of a checksum file into its algorithm and its target path. Returns undefined for
 * other paths.
 */
export function checksumExtension(
  path: string,
): { readonly algorithm: ChecksumAlgorithm; readonly target: string } | undefined {
  const dot = path.lastIndexOf('.')
  const extension = path.slice(dot + 1)
  const algorithm = CHECKSUM_ALGORITHMS.find((name) => name === extension)
  return dot < 1 || algorithm === undefined ? undefined : { algorithm, target: path.slice(0, dot) }
}

/**
 * Leading zeros that a digest may omit. Old Gradle versions wrote digests as numbers, and only one
 * digest in a million begins with more than four zeros.
 */
const MISSING_ZEROS_MAX = 4

const PLAIN_FORMATS = [
  // The digest alone, or followed by spaces and a file name.
  /^([0-9a-f]+)(?:\s|$)/i,
  // `SHA1(path)= digest`, `MD5 (path) = digest`
  /^[\w-]+ ?\(.*\) ?= ?([0-9a-f]+)$/i,
]

/**
 * Formats of `gpg --print-md`. It groups MD5 by two digits, SHA-1 by four and longer digests by
 * eight, over several lines.
 */
const GROUPED_FORMATS = [2, 4, 8].map(
  (size) =>
    new RegExp(
      `^(?:.*:)?\\s*([0-9a-f]{${size}}(?:\\s+[0-9a-f]{${size}}){3,64})(?:\\s+\\S.*)?$`,
      'i',
    ),
)

function findDigest(text: string): string | undefined {
  for (const format of [...GROUPED_FORMATS, ...PLAIN_FORMATS]) {
    const digest = format.exec(text)?.[1]
    if (digest !== undefined) return digest
  }
  return undefined
}
