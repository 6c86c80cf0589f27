import type { ScriptFault } from './fault.ts'
import { numberIn } from './number-text.ts'
import { type Run, TABLE_STEPS } from './run.ts'
import { Table } from './table.ts'
import { NULL, type Value } from './values.ts'

/** Parses JSON like `cjson.decode`: null becomes `cjson.null`, and Unicode escapes become UTF-8. */
export class JsonReader {
  readonly #run: Run
  readonly #text: string
  #at = 0

  constructor(run: Run, text: string) {
    this.#run = run
    this.#text = text
  }

  read(): Value {
    const value = this.#value(1)
    this.#skipWhitespace()
    if (this.#at < this.#text.length) throw this.#unexpected('the end')
    return value
  }

  #match(expression: RegExp): string | undefined {
    expression.lastIndex = this.#at
    const found = expression.exec(this.#text)?.[0]
    this.#at += found?.length ?? 0
    return found
  }

  #skipWhitespace(): void {
    while (SPACES.has(this.#text.charCodeAt(this.#at))) this.#at++
  }

  /** Consumes `char` if it is next after whitespace, and reports whether it was. */
  #accept(char: string): boolean {
    this.#skipWhitespace()
    const isNext = this.#text[this.#at] === char
    if (isNext) this.#at++
    return isNext
  }

  #value(depth: number): Value {
    this.#run.spend(1)
    if (this.#accept('"')) return this.#string('value')
    if (this.#accept('{')) return this.#nested(depth, () => this.#object(depth))
    if (this.#accept('[')) return this.#nested(depth, () => this.#list(depth))
    const start = this.#at
    const word = this.#match(WORD)
    if (word !== undefined) return WORDS.get(word)
    const number = numberIn(this.#match(NUMBER) ?? '')
    if (number !== undefined) return number
    this.#at = start
    throw this.#unexpected('value')
  }

  #nested(depth: number, read: () => Table): Table {
    if (depth > this.#run.json.decodeDepth) {
      const where = `(${depth}) at character ${this.#at}`
      throw this.#run.fault(`Found too many nested data structures ${where}`)
    }
    this.#run.spend(TABLE_STEPS)
    this.#run.enter(TABLE_LEVELS)
    const table = read()
    this.#run.leave(TABLE_LEVELS)
    return table
  }

  #object(depth: number): Table {
    const table = new Table()
    if (this.#accept('}')) return table
    do {
      if (!this.#accept('"')) throw this.#unexpected('object key string')
      const key = this.#string('object key string')
      if (!this.#accept(':')) throw this.#unexpected('colon')
      table.set(key, this.#value(depth + 1))
    } while (this.#accept(','))
    if (!this.#accept('}')) throw this.#unexpected('comma or object end')
    return table
  }

  #list(depth: number): Table {
    const list: Value[] = []
    if (this.#accept(']')) return new Table()
    do list.push(this.#value(depth + 1))
    while (this.#accept(','))
    if (!this.#accept(']')) throw this.#unexpected('comma or array end')
    return new Table(list)
  }

  /** Reads the rest of a string after its opening quote. */
  #string(expected: string): string {
    let text = this.#match(UNESCAPED) ?? ''
    while (this.#text[this.#at] !== '"') {
      if (this.#at >= this.#text.length) throw this.#fault(expected, 'unexpected end of string')
      text += this.#escapeSequence(expected) + (this.#match(UNESCAPED) ?? '')
    }
    this.#at++
    this.#run.chargeString(text.length)
    return text
  }

  #escapeSequence(expected: string): string {
    const char = this.#text[this.#at + 1] ?? ''
    if (char === 'u') return this.#unicodeEscape(expected)
    const unescaped = ESCAPES.get(char)
    if (unescaped === undefined) throw this.#fault(expected, 'invalid escape code')
    this.#at += 2
    return unescaped
  }

  /** Reads one Unicode escape, or the two escapes of a surrogate pair, as UTF-8. */
  #unicodeEscape(expected: string): string {
    const escapes = this.#text.slice(this.#at, this.#at + 2 * UNICODE_ESCAPE_LENGTH)
    const [, firstDigits = '', secondDigits = ''] = UNICODE.exec(escapes) ?? []
    const first = Number.parseInt(firstDigits, 16)
    const second = Number.parseInt(secondDigits, 16)
    if (isHighSurrogate(first) && isLowSurrogate(second)) {
      this.#at += 2 * UNICODE_ESCAPE_LENGTH
      return encodeUtf8(codePointOfPair(first, second))
    }
    if (firstDigits === '' || isHighSurrogate(first) || isLowSurrogate(first)) {
      throw this.#fault(expected, 'invalid unicode escape code')
    }
    this.#at += UNICODE_ESCAPE_LENGTH
    return encodeUtf8(first)
  }

  /** Returns a syntax error that names the token at the current position. */
  #unexpected(expected: string): ScriptFault {
    this.#skipWhitespace()
    const char = this.#text[this.#at] ?? ''
    if (char === '"') {
      // Read the string first, so that an error inside it is reported instead.
      const start = this.#at++
      this.#string(expected)
      this.#at = start
    }
    const token = TOKENS.get(char)
    if (token !== undefined) return this.#fault(expected, token)
    if (/\d/.test(char)) return this.#fault(expected, 'T_NUMBER')
    if (char === '-') return this.#fault(expected, 'invalid number')
    const word = this.#match(WORD)
    if (word === undefined) return this.#fault(expected, 'invalid token')
    this.#at -= word.length
    return this.#fault(expected, word === 'null' ? 'T_NULL' : 'T_BOOLEAN')
  }

  #fault(expected: string, found: string): ScriptFault {
    return this.#run.fault(`Expected ${expected} but found ${found} at character ${this.#at + 1}`)
  }
}

/** Stack levels used by one nested table. */
const TABLE_LEVELS = 5
const SPACES = new Set([0x20, 0x09, 0x0a, 0x0d])
const UNESCAPED = /[^"\\]*/y
const WORD = /true|false|null/y
/** Like `cjson`, also accepts hexadecimal numbers, infinity and NaN, which are not valid JSON. */
const NUMBER = /-?(?:0x[\da-f]+|\d+(?:\.\d*)?(?:e[+-]?\d+)?|inf(?:inity)?|nan)/iy
const UNICODE = /^\\u([\da-f]{4})(?:\\u([\da-f]{4}))?/i
const UNICODE_ESCAPE_LENGTH = 6

const WORDS = new Map<string, Value>([
  ['true', true],
  ['false', false],
  ['null', NULL],
])
const ESCAPES = new Map([
  ['"', '"'],
  ['\\', '\\'],
  ['/', '/'],
  ['b', '\b'],
  ['t', '\t'],
  ['n', '\n'],
  ['f', '\f'],
  ['r', '\r'],
])
/** Token names for error messages. */
const TOKENS = new Map([
  ['', 'T_END'],
  ['{', 'T_OBJ_BEGIN'],
  ['}', 'T_OBJ_END'],
  ['[', 'T_ARR_BEGIN'],
  [']', 'T_ARR_END'],
  ['"', 'T_STRING'],
  [':', 'T_COLON'],
  [',', 'T_COMMA'],
])

function isHighSurrogate(code: number): boolean {
  return code >= 0xd800 && code < 0xdc00
}

function isLowSurrogate(code: number): boolean {
  return code >= 0xdc00 && code < 0xe000
}

function codePointOfPair(high: number, low: number): number {
  return 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff)
}

/** Encodes a code point as UTF-8, with one character per byte. */
function encodeUtf8(code: number): string {
  const continuationByte = (shift: number) => 0x80 | ((code >> shift) & 0x3f)
  if (code < 0x80) return String.fromCharCode(code)
  if (code < 0x800) return String.fromCharCode(0xc0 | (code >> 6), continuationByte(0))
  if (code < 0x10000) {
    return String.fromCharCode(0xe0 | (code >> 12), continuationByte(6), continuationByte(0))
  }
  return String.fromCharCode(
    0xf0 | (code >> 18),
    continuationByte(12),
    continuationByte(6),
    continuationByte(0),
  )
}
