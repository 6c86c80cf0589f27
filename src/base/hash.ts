import { createCipheriv, createHmac, hash } from 'node:crypto'
import { crc32 as zlibCrc32 } from 'node:zlib'

/** SHA-256 (FIPS 180-4) of `bytes`. */
export function sha256(bytes: Uint8Array): Uint8Array {
  return hash('sha256', bytes, 'buffer')
}

/** SHA-256 of a text in UTF-8, in hex. */
export function sha256Hex(text: string): string {
  return hash('sha256', text, 'hex')
}

/** HMAC-SHA-256 (RFC 2104) of `parts`, one after the other. */
export function hmacSha256(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  const hmac = createHmac('sha256', key)
  for (const part of parts) hmac.update(part)
  return hmac.digest()
}

/**
 * GMAC (NIST SP 800-38D) of the concatenated `parts`: 16 bytes. The key has 32 bytes, the nonce 12.
 * Never use a nonce twice with the same key.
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
 * The first half of the SHA-256 of `key` (32 bytes) and the concatenated `parts`. Only holders of
 * the key can compute it, and dropping the other half prevents length extension (Coron, Dodis,
 * Malinaud and Puniya, "Merkle-Damgård Revisited", 2005). Takes a third of the time of a GMAC for a
 * few hundred bytes; `parts` have at most `SHORT_MAC_BYTES_MAX`.
 */
export function shortMac(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const part of [key, ...parts]) {
    macText.set(part, size)
    size += part.length
  }
  return hash('sha256', macText.subarray(0, size), 'buffer').subarray(0, 16)
}

/** For more a GMAC takes less time. */
export const SHORT_MAC_BYTES_MAX = 8 * 1_024

const macText = new Uint8Array(32 + SHORT_MAC_BYTES_MAX)

/** CRC-32 (ISO 3309) of `bytes`, continued from `previous`: finds accidents, not attackers. */
export function crc32(bytes: Uint8Array, previous = 0): number {
  return zlibCrc32(bytes, previous)
}

/**
 * The first 4 bytes of a GMAC under a public key: detects accidental damage as well as CRC-32 does,
 * but no attacks. For 256 KiB it takes about half the time of Node's CRC-32; for less than 32 KiB
 * it takes more.
 */
export function fastChecksum(bytes: Uint8Array): number {
  const [a = 0, b = 0, c = 0, d = 0] = gmac(PUBLIC_KEY, PUBLIC_NONCE, bytes)
  return ((a << 24) | (b << 16) | (c << 8) | d) >>> 0
}

const PUBLIC_KEY = new Uint8Array(32)
const PUBLIC_NONCE = new Uint8Array(12)
