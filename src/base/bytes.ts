const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Encodes `text` as UTF-8. */
export function utf8(text: string): Uint8Array {
  return encoder.encode(text)
}

/**
 * Decodes UTF-8 `bytes`, keeping a byte order mark. Throws a TypeError if they are not valid UTF-8.
 */
export function text(bytes: Uint8Array): string {
  return decoder.decode(bytes)
}

/** Concatenates `parts` into a new array. */
export function concat(parts: readonly Uint8Array[]): Uint8Array {
  let size = 0
  for (const part of parts) size += part.length
  const joined = new Uint8Array(size)
  let offset = 0
  for (const part of parts) {
    joined.set(part, offset)
    offset += part.length
  }
  return joined
}

/**
 * Compares two arrays lexicographically as unsigned bytes. Returns a negative number, zero or a
 * positive number.
 */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const commonLength = Math.min(a.length, b.length)
  for (let i = 0; i < commonLength; i++) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

/** Decodes an even number of hex digits. */
export function decodeHex(digits: string): Uint8Array {
  return Uint8Array.fromHex(digits)
}

/** Encodes `bytes` as lowercase hex. */
export function hex(bytes: Uint8Array): string {
  return bytes.toHex()
}

/** Returns a `DataView` over exactly these bytes. */
export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Wraps in-memory pieces as a stream. */
export async function* streamOf(
  pieces: readonly Uint8Array[],
): AsyncGenerator<Uint8Array, undefined> {
  yield* pieces
}

/** Reads a big-endian integer of six bytes. */
export function getUint48(view: DataView, offset: number): number {
  return view.getUint16(offset) * 2 ** 32 + view.getUint32(offset + 2)
}

/** Returns the smallest key that is greater than `key`, at which the next page of a scan starts. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concat([key, Uint8Array.of(0)])
}

/**
 * Maximum UTF-8 bytes per UTF-16 code unit: a surrogate pair takes four bytes for two units. A
 * string that fits at this ratio does not have to be encoded to check its size.
 */
export const UTF8_BYTES_PER_UNIT = 3
