import { createCipheriv, createHmac, hash } from 'node:crypto'
import { crc32 as zlibCrc32 } from 'node:zlib'

/** Returns the SHA-256 (FIPS 180-4) of `bytes`. */
export function sha256(bytes: Uint8Array): Uint8Array {
  return hash('sha256', bytes, 'buffer')
}

/** Returns the hex SHA-256 of a string's UTF-8 encoding. */
export function sha256Hex(text: string): string {
  return hash('sha256', text, 'hex')
}

/** Returns the HMAC-SHA-256 (RFC 2104) of the concatenated `parts`. */
export function hmacSha256(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  const hmac = createHmac('sha256', key)
  for (const part of parts) hmac.update(part)
  return hmac.digest()
}

/**
 * Returns the 16-byte GMAC (NIST SP 800-38D) of the concatenated `parts`. The key has 32 bytes, and
 * the nonce 12. Never use a nonce twice with the same key.
 */
export function gmac(
  key: Uint8Array,
  nonce: Uint8Array,
  ...parts: readonly Uint8Array[]
): Uint8Array {
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  for (const part of parts) cipher.setAAD(part)
  cipher.final()
  return cipher.getAuthTag()
}

/**
 * Returns a MAC for short messages: the first half of the SHA-256 of the 32-byte `key` followed by
 * `parts`. The truncation prevents length extension (Coron, Dodis, Malinaud and Puniya,
 * "Merkle-Damgård Revisited", 2005). For a few hundred bytes it takes a third of the time of a
 * GMAC. `parts` may total at most `SHORT_MAC_BYTES_MAX`.
 */
export function shortMac(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const part of [key, ...parts]) {
    macInput.set(part, size)
    size += part.length
  }
  return hash('sha256', macInput.subarray(0, size), 'buffer').subarray(0, SHORT_MAC_OUTPUT_BYTES)
}

/** Input limit of `shortMac`. For longer inputs, a GMAC is faster. */
export const SHORT_MAC_BYTES_MAX = 8 * 1_024

const KEY_BYTES = 32
const SHORT_MAC_OUTPUT_BYTES = 16

const macInput = new Uint8Array(KEY_BYTES + SHORT_MAC_BYTES_MAX)

/**
 * Returns the CRC-32 (ISO 3309) of `bytes`, continuing from `previous`. It detects accidental
 * damage, but not tampering.
 */
export function crc32(bytes: Uint8Array, previous = 0): number {
  return zlibCrc32(bytes, previous)
}

/**
 * Returns the first 4 bytes of a GMAC with a fixed, non-secret key. Like CRC-32, it detects
 * accidental damage, but not tampering. It is about twice as fast as Node's CRC-32 for 256 KiB, and
 * slower below 32 KiB.
 */
export function fastChecksum(bytes: Uint8Array): number {
  const [a = 0, b = 0, c = 0, d = 0] = gmac(CHECKSUM_KEY, CHECKSUM_NONCE, bytes)
  return ((a << 24) | (b << 16) | (c << 8) | d) >>> 0
}

const CHECKSUM_KEY = new Uint8Array(KEY_BYTES)
const CHECKSUM_NONCE = new Uint8Array(12)

export const SHA256_BYTES = 32
