import { CALL_BYTES_MAX } from '../../slice/calls/index.ts'

/**
 * Validates a client's body while it streams into a method's input. A body that is embedded in a
 * JSON object must be a single value, or the client could inject extra members. All other JSON
 * validation is left to the program.
 */
export class JsonInput {
  readonly isEmbedded: boolean
  #remainingBytes = CALL_BYTES_MAX
  #depth = 0
  #hasStarted = false
  #isInString = false
  #isEscaped = false

  constructor(isEmbedded: boolean) {
    this.isEmbedded = isEmbedded
  }

  /** Checks the next piece of the body. Returns a view of `bytes` to forward, or an error code. */
  push<Bytes extends Uint8Array>(bytes: Bytes): Bytes | 'no-json' | 'too-large' {
    this.#remainingBytes -= bytes.length
    if (this.#remainingBytes < 0) return 'too-large'
    if (!this.isEmbedded) return bytes
    const text = this.#hasStarted ? bytes : withoutByteOrderMark(bytes)
    if (bytes.length > 0) this.#hasStarted = true
    return this.#scan(text) ? text : 'no-json'
  }

  /** Whether the body may end after the bytes received so far. */
  get isComplete(): boolean {
    return !this.isEmbedded || (this.#hasStarted && this.#depth === 0 && !this.#isInString)
  }

  /** Tracks strings and nesting. Returns false if `text` could escape from the embedded value. */
  #scan(text: Uint8Array): boolean {
    for (let at = 0; at < text.length; at++) {
      const byte = text[at] as number
      if (this.#isInString) {
        if (this.#isEscaped) this.#isEscaped = false
        else if (byte === BACKSLASH) this.#isEscaped = true
        else if (byte === QUOTE) this.#isInString = false
        continue
      }
      const role = ROLES[byte]
      if (role === PLAIN) continue
      // Unknown characters are rejected, because some parsers accept comments.
      if (role === undefined) return false
      const needsEnclosingValue = role === CLOSE || role === SEPARATOR
      if (needsEnclosingValue && this.#depth === 0) return false
      if (role === STRING) this.#isInString = true
      else if (role === OPEN) this.#depth++
      else if (role === CLOSE) this.#depth--
    }
    return true
  }
}

function withoutByteOrderMark<Bytes extends Uint8Array>(bytes: Bytes): Bytes {
  const hasMark = BYTE_ORDER_MARK.every((byte, at) => bytes[at] === byte)
  return hasMark ? (bytes.subarray(BYTE_ORDER_MARK.length) as Bytes) : bytes
}

const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf]
const BACKSLASH = 0x5c
const QUOTE = 0x22

const PLAIN = 1
const STRING = 2
const OPEN = 3
const CLOSE = 4
const SEPARATOR = 5

/** Role of each byte outside a string. Undefined for bytes that JSON does not allow there. */
const ROLES: readonly (number | undefined)[] = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte)
  if (/[\s\w.+-]/.test(character) && byte < 0x7f) return PLAIN
  return {
    '"': STRING,
    '{': OPEN,
    '[': OPEN,
    '}': CLOSE,
    ']': CLOSE,
    ',': SEPARATOR,
    ':': SEPARATOR,
  }[character]
})
