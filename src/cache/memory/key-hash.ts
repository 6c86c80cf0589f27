import type { Span } from '../engine.ts'

/**
 * Returns the HalfSipHash-1-3 (Aumasson and Bernstein) of a key as a signed 32-bit integer. The
 * seed is secret, so clients cannot choose keys that collide.
 */
export function hashOf({ bytes, start, end }: Span, seed: number, secret: number): number {
  let v0 = seed
  let v1 = secret
  let v2 = 0x6c796765 ^ seed
  let v3 = 0x74656462 ^ secret
  const fullWordsEnd = start + ((end - start) & ~3)
  // The SipRound appears twice below, since a function could not update the four local variables.
  for (let at = start; at <= fullWordsEnd; at += 4) {
    let word: number
    if (at < fullWordsEnd) {
      word =
        (bytes[at] as number) |
        ((bytes[at + 1] as number) << 8) |
        ((bytes[at + 2] as number) << 16) |
        ((bytes[at + 3] as number) << 24)
    } else {
      // The last word holds the remaining bytes, and the key's length in its highest byte.
      word = (end - start) << 24
      for (let rest = at; rest < end; rest++) word |= (bytes[rest] as number) << ((rest - at) * 8)
    }
    v3 ^= word
    v0 = (v0 + v1) | 0
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
    v0 = (v0 << 16) | (v0 >>> 16)
    v2 = (v2 + v3) | 0
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
    v0 = (v0 + v3) | 0
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
    v2 = (v2 + v1) | 0
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
    v2 = (v2 << 16) | (v2 >>> 16)
    v0 ^= word
  }
  v2 ^= 0xff
  for (let round = 0; round < 3; round++) {
    v0 = (v0 + v1) | 0
    v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0
    v0 = (v0 << 16) | (v0 >>> 16)
    v2 = (v2 + v3) | 0
    v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2
    v0 = (v0 + v3) | 0
    v3 = ((v3 << 7) | (v3 >>> 25)) ^ v0
    v2 = (v2 + v1) | 0
    v1 = ((v1 << 13) | (v1 >>> 19)) ^ v2
    v2 = (v2 << 16) | (v2 >>> 16)
  }
  return v1 ^ v3
}
