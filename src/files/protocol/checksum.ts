/** ETags, and the checksums that clients send in `x-amz-checksum-…`. */
import { createHash } from 'node:crypto'
import { concat, decodeHex } from '../../base/bytes.ts'
import { crc32 } from '../../base/hash.ts'
import type { Digest } from '../../base/ids.ts'
import { CRCS } from './crc.ts'

const HASHES = { MD5: 'md5', SHA1: 'sha1', SHA256: 'sha256', SHA512: 'sha512' } as const

type CrcName = keyof typeof CRCS
export type Algorithm = CrcName | keyof typeof HASHES

export const ALGORITHMS = [...Object.keys(CRCS), ...Object.keys(HASHES)] as readonly Algorithm[]

/**
 * Checksum algorithm and type. `COMPOSITE` is a checksum of the part checksums. For multipart
 * uploads, only CRCs support `FULL_OBJECT`.
 */
export type ChecksumMethod = {
  readonly algorithm: Algorithm
  readonly type: 'FULL_OBJECT' | 'COMPOSITE'
}

/** A checksum with a base64 `value`. A composite value ends with `-` and the part count. */
export type Checksum = ChecksumMethod & { readonly value: string }

export type Digests = {
  readonly sizeBytes: number
  /** Hex-encoded MD5. */
  readonly md5: string
  readonly sha256: Digest
  readonly checksum: Checksum | undefined
}

type RunningHash = { update(bytes: Uint8Array): unknown; digest(): Uint8Array }

/** Computes the digests of a body while it streams. */
export class Digester {
  readonly #algorithm: Algorithm | undefined
  readonly #md5 = createHash('md5')
  readonly #sha256 = createHash('sha256')
  readonly #checksum: RunningHash | undefined
  #sizeBytes = 0

  constructor(algorithm: Algorithm | undefined) {
    this.#algorithm = algorithm
    this.#checksum = algorithm && createRunningHash(algorithm)
  }

  /** Adds `bytes` to the digests, and returns `bytes`. */
  update(bytes: Uint8Array): Uint8Array {
    this.#sizeBytes += bytes.length
    this.#md5.update(bytes)
    this.#sha256.update(bytes)
    this.#checksum?.update(bytes)
    return bytes
  }

  /** Returns the final digests. Must be called only once. */
  finish(): Digests {
    const algorithm = this.#algorithm
    const value = this.#checksum?.digest().toBase64() ?? ''
    return {
      sizeBytes: this.#sizeBytes,
      md5: this.#md5.digest('hex'),
      sha256: this.#sha256.digest('hex') as Digest,
      checksum: algorithm && { algorithm, type: 'FULL_OBJECT', value },
    }
  }
}

export function checksumHeader(algorithm: Algorithm): string {
  return `x-amz-checksum-${algorithm.toLowerCase()}`
}

export function isCrc(algorithm: Algorithm): algorithm is CrcName {
  return algorithm in CRCS
}

/** Returns a multipart object's ETag: the MD5 of the part MD5s, followed by the part count. */
export function multipartEtag(etags: readonly string[]): string {
  const md5 = createHash('md5').update(decodeHex(etags.join('')))
  return `${md5.digest('hex')}-${etags.length}`
}

/** Computes an object's checksum from its base64-encoded part checksums. */
export function combineChecksums(
  { algorithm, type }: ChecksumMethod,
  parts: readonly { readonly value: string; readonly sizeBytes: number }[],
): Checksum {
  if (type === 'FULL_OBJECT' && isCrc(algorithm)) {
    const crcs = parts.map(({ value, sizeBytes }) => {
      return { crc: BigInt(`0x${Uint8Array.fromBase64(value).toHex()}`), sizeBytes }
    })
    const value = bytesOfCrc(algorithm, CRCS[algorithm].combine(crcs)).toBase64()
    return { algorithm, type, value }
  }
  const hash = createRunningHash(algorithm)
  hash.update(concat(parts.map(({ value }) => Uint8Array.fromBase64(value))))
  return { algorithm, type, value: `${hash.digest().toBase64()}-${parts.length}` }
}

function createRunningHash(algorithm: Algorithm): RunningHash {
  if (!isCrc(algorithm)) return createHash(HASHES[algorithm])
  let crc = 0n
  return {
    update(bytes) {
      // Use Node's native implementation for CRC-32, the most common algorithm.
      if (algorithm === 'CRC32') crc = BigInt(crc32(bytes, Number(crc)))
      else crc = CRCS[algorithm].update(bytes, crc)
    },
    digest: () => bytesOfCrc(algorithm, crc),
  }
}

function bytesOfCrc(name: CrcName, crc: bigint): Uint8Array {
  return decodeHex(crc.toString(16).padStart(2 * CRCS[name].sizeBytes, '0'))
}
