const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** The UTF-8 bytes of `text`. */
export function utf8(text: string): Uint8Array {
  return encoder.encode(text)
}

/**
 * The text of UTF-8 `bytes`, a byte order mark included; throws a TypeError when they are not valid
 * UTF-8.
 */
export function text(bytes: Uint8Array): string {
  return decoder.decode(bytes)
}

/** A new array that holds `parts` one after the other. */
export function concat(parts: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const part of parts) size += part.length
  const whole = new Uint8Array(size)
  let offset = 0
  for (const part of parts) {
    whole.set(part, offset)
    offset += part.length
  }
  return whole
}

/** Lexicographic order of unsigned bytes: negative, zero or positive. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length)
  for (let i = 0; i < shared; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

/** The bytes of an even number of hex digits. */
export function bytesOfHex(digits: string): Uint8Array {
  return Uint8Array.fromHex(digits)
}

/** Lowercase hex. */
export function hex(bytes: Uint8Array): string {
  return bytes.toHex()
}

/** For reading and writing numbers in `bytes`. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Bytes in memory, for whoever takes a stream. */
export async function* streamOf(
  pieces: readonly Uint8Array[],
): AsyncGenerator<Uint8Array, undefined> {
  yield* pieces
}
