/** Returns a binary string with one character per byte, as used for Lua strings and map keys. */
export function textOfBytes(bytes: Uint8Array, start = 0, end = bytes.length): string {
  let text = ''
  if (end - start <= SHORT_BYTES_MAX) {
    for (let at = start; at < end; at++) text += String.fromCharCode(bytes[at] as number)
    return text
  }
  if (isAscii(bytes, start, end)) return decoder.decode(bytes.subarray(start, end))
  for (let at = start; at < end; at += BATCH_BYTES) {
    const batch = bytes.subarray(at, Math.min(at + BATCH_BYTES, end))
    const characters: string = Reflect.apply(String.fromCharCode, undefined, batch)
    text += characters
  }
  return text
}

function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if ((bytes[at] as number) > 0x7f) return false
  return true
}

/** Fast path for ASCII, where UTF-8 decoding also gives one character per byte. */
const decoder = new TextDecoder('utf-8')

/** Returns the bytes of a binary string. This is the inverse of `textOfBytes`. */
export function bytesOfText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
  return bytes
}

/** Length up to which a simple loop is the fastest conversion. */
const SHORT_BYTES_MAX = 16
/** Bytes per `String.fromCharCode` call. Too many arguments would overflow the stack. */
const BATCH_BYTES = 2_048
