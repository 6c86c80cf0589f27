/**
 * Upgrades an unencrypted connection to TLS. The greeting is unencrypted, so that a member of any
 * release can connect, and be recognized as too old.
 *
 * 1. An acceptor that supports TLS puts a marker at the start of the greeting's nonce.
 * 2. A dialer that finds the marker starts TLS and repeats the handshake inside it. An older dialer
 *    treats the marker as random bytes and continues unencrypted.
 * 3. The handshake proofs cover the nonce, so they fail if the marker is removed in transit. Two
 *    nodes that support TLS therefore never exchange an unencrypted frame (as in RFC 8446, 4.1.3).
 */
import { concat, utf8 } from '../../base/bytes.ts'

const OFFER_MARKER = utf8('starttls')

/**
 * First byte of a TLS connection: the content type `handshake`. An unencrypted message begins with
 * its length instead, whose first byte is 0.
 */
export const TLS_FIRST_BYTE = 22

/** Returns the nonce with the marker in place of its first bytes. 192 random bits remain. */
export function withTlsOffer(nonce: Uint8Array): Uint8Array {
  return concat([OFFER_MARKER, nonce.subarray(OFFER_MARKER.length)])
}

/** Reports whether the greeting's nonce, which follows the version byte, starts with the marker. */
export function offersTls(greeting: Uint8Array): boolean {
  return OFFER_MARKER.every((byte, index) => greeting[1 + index] === byte)
}
