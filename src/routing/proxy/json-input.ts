import { CALL_BYTES_MAX } from '../../slice/calls/index.ts'

/**
 * Watches a client's body on its way into the input of a method. As a part of an object it has to
 * be a single value, or the client could add members of its own. The rest of JSON's rules is left
 * to the program.
 */
export class JsonInput {
  readonly isPart: boolean
  #left = CALL_BYTES_MAX
  #depth = 0
  #isBegun = false
  #isInString = false
  #isEscaped = false

  constructor(isPart: boolean) {
    this.isPart = isPart
  }

  /** The bytes to pass on, which are a view of `bytes`, or why there are none. */
  take<Bytes extends Uint8Array>(bytes: Bytes): Bytes | 'no-json' | 'too-large' {
    this.#left -= bytes.length
    if (this.#left < 0) return 'too-large'
    if (!this.isPart) return bytes
    const isMarked = !this.#isBegun && BYTE_ORDER_MARK.every((byte, at) => bytes[at] === byte)
    const text = isMarked ? (bytes.subarray(BYTE_ORDER_MARK.length) as Bytes) : bytes
    this.#isBegun ||= bytes.length > 0
    return this.#isValue(text) ? text : 'no-json'
  }

  /** Whether what has come can be all. */
  get isWhole(): boolean {
    return !this.isPart || (this.#isBegun && this.#depth === 0 && !this.#isInString)
  }

  #isValue(text: Uint8Array): boolean {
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
      if (role === STRING) this.#isInString = true
      else if (role === OPEN) this.#depth++
      // Unknown signs too: some parsers take comments.
      else if (role === undefined || this.#depth === 0) return false
      else if (role === CLOSE) this.#depth--
    }
    return true
  }
}

const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf]
const BACKSLASH = 0x5c
const QUOTE = 0x22

const [PLAIN, STRING, OPEN, CLOSE, SEPARATOR] = [1, 2, 3, 4, 5]

/** What each byte outside of a string does; undefined for those that JSON does not have there. */
const ROLES: readonly (number | undefined)[] = Array.from({ length: 256 }, (_, byte) => {
  const sign = String.fromCharCode(byte)
  if (/[\s\w.+-]/.test(sign) && byte < 0x7f) return PLAIN
  return {
    '"': STRING,
    '{': OPEN,
    '[': OPEN,
    '}': CLOSE,
    ']': CLOSE,
    ',': SEPARATOR,
    ':': SEPARATOR,
  }[sign]
})
