import type { ScriptFault } from './fault.ts'
import { numberIn } from './number-text.ts'
import { type Run, TABLE_STEPS } from './run.ts'
import { Table } from './table.ts'
import { NULL, type Value } from './values.ts'

/**
 * Reads JSON, as `cjson.decode` does it: null is `cjson.null`, and what is escaped becomes UTF-8.
 */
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
    this.#skip()
    if (this.#at < this.#text.length) throw this.#unexpected('the end')
    return value
  }

  #match(expression: RegExp): string | undefined {
    expression.lastIndex = this.#at
    const found = expression.exec(this.#text)?.[0]
    this.#at += found?.length ?? 0
    return found
  }

  #skip(): void {
    while (SPACES.has(this.#text.charCodeAt(this.#at))) this.#at++
  }

  /** Whether this sign is next. */
  #takes(sign: string): boolean {
    this.#skip()
    const isNext = this.#text[this.#at] === sign
    if (isNext) this.#at++
    return isNext
  }

  #value(depth: number): Value {
    this.#run.spend(1)
    if (this.#takes('"')) return this.#string('value')
    if (this.#takes('{')) return this.#nested(depth, () => this.#object(depth))
    if (this.#takes('[')) return this.#nested(depth, () => this.#list(depth))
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
    if (this.#takes('}')) return table
    do {
      if (!this.#takes('"')) throw this.#unexpected('object key string')
      const key = this.#string('object key string')
      if (!this.#takes(':')) throw this.#unexpected('colon')
      table.set(key, this.#value(depth + 1))
    } while (this.#takes(','))
    if (!this.#takes('}')) throw this.#unexpected('comma or object end')
    return table
  }

  #list(depth: number): Table {
    const list: Value[] = []
    if (this.#takes(']')) return new Table()
    do list.push(this.#value(depth + 1))
    while (this.#takes(','))
    if (!this.#takes(']')) throw this.#unexpected('comma or array end')
    return new Table(list)
  }

  /** Behind its first quote. */
  #string(expected: string): string {
    let text = this.#match(PLAIN) ?? ''
    while (this.#text[this.#at] !== '"') {
      if (this.#at >= this.#text.length) throw this.#fault(expected, 'unexpected end of string')
      text += this.#escaped(expected) + (this.#match(PLAIN) ?? '')
    }
    this.#at++
    this.#run.size(text.length)
    return text
  }

  #escaped(expected: string): string {
    const letter = this.#text[this.#at + 1] ?? ''
    if (letter !== 'u') {
      const meant = ESCAPES.get(letter)
      if (meant === undefined) throw this.#fault(expected, 'invalid escape code')
      this.#at += 2
      return meant
    }
    const start = this.#at
    const [, high = '', low = ''] = UNICODE.exec(this.#text.slice(start, start + 12)) ?? []
    const code = Number.parseInt(high, 16)
    const isPair = (code & 0xfc00) === 0xd800
    const second = Number.parseInt(low, 16)
    if (high === '' || (code & 0xfc00) === 0xdc00 || (isPair && (second & 0xfc00) !== 0xdc00)) {
      throw this.#fault(expected, 'invalid unicode escape code')
    }
    this.#at += isPair ? 12 : 6
    return utf8(isPair ? 0x10000 + ((code & 0x3ff) << 10) + (second & 0x3ff) : code)
  }

  /** Names what is here instead. */
  #unexpected(expected: string): ScriptFault {
    this.#skip()
    const letter = this.#text[this.#at] ?? ''
    if (letter === '"') {
      const start = this.#at++
      this.#string(expected)
      this.#at = start
    }
    const number = /\d/.test(letter) ? 'T_NUMBER' : 'invalid number'
    const found = TOKENS.get(letter) ?? (/[\d-]/.test(letter) ? number : undefined)
    const word = found === undefined ? this.#match(WORD) : undefined
    this.#at -= word?.length ?? 0
    if (word !== undefined) return this.#fault(expected, word === 'null' ? 'T_NULL' : 'T_BOOLEAN')
    return this.#fault(expected, found ?? 'invalid token')
  }

  #fault(expected: string, found: string): ScriptFault {
    return this.#run.fault(`Expected ${expected} but found ${found} at character ${this.#at + 1}`)
  }
}

/** What a table in another takes of the stack. */
const TABLE_LEVELS = 5
const SPACES = new Set([0x20, 0x09, 0x0a, 0x0d])
const PLAIN = /[^"\\]*/y
const WORD = /true|false|null/y
/** Also hexadecimal and infinite ones, which it should not have. */
const NUMBER = /-?(?:0x[\da-f]+|\d+(?:\.\d*)?(?:e[+-]?\d+)?|inf(?:inity)?|nan)/iy
const UNICODE = /^\\u([\da-f]{4})(?:\\u([\da-f]{4}))?/i

const WORDS = new Map<string, Value>([
  ['true', true],
  ['false', false],
  ['null', NULL],
])
const ESCAPES = new Map([
  ...['"', '\\', '/'].map((letter) => [letter, letter] as const),
  ...([
    ['b', '\b'],
    ['t', '\t'],
    ['n', '\n'],
    ['f', '\f'],
    ['r', '\r'],
  ] as const),
])
/** As faults call them. */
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

/** A letter for each byte. */
function utf8(code: number): string {
  const rest = (shift: number) => 0x80 | ((code >> shift) & 0x3f)
  if (code < 0x80) return String.fromCharCode(code)
  if (code < 0x800) return String.fromCharCode(0xc0 | (code >> 6), rest(0))
  if (code < 0x10000) return String.fromCharCode(0xe0 | (code >> 12), rest(6), rest(0))
  return String.fromCharCode(0xf0 | (code >> 18), rest(12), rest(6), rest(0))
}
