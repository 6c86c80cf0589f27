import { ScriptFault } from './fault.ts'
import { numberIn } from './number-text.ts'
import { withLinePrefix } from './run.ts'

/** A token: a keyword (`word`), identifier (`name`), symbol (`sign`), number or string (`text`). */
export type Token = {
  readonly kind: 'word' | 'name' | 'sign' | 'number' | 'text' | 'end'
  /** The value of a string literal; the source text of any other token. */
  readonly text: string
  readonly number: number
  readonly line: number
}

/**
 * Splits a script into tokens. Strings have one character per byte. Throws a `ScriptFault` on
 * invalid input.
 */
export class Scanner {
  readonly #source: string
  #at = 0
  #line = 1

  constructor(source: string) {
    this.#source = source
  }

  next(): Token {
    this.#skipWhitespaceAndComments()
    const source = this.#source
    const start = this.#at
    if (start >= source.length) return this.#token('end', '<eof>')
    const char = source[start] as string
    if (char === '"' || char === "'") return this.#token('text', this.#quotedString(char))
    const longString = this.#longString()
    if (longString !== undefined) return this.#token('text', longString)
    const isNumber = /[\d.]/.test(char) && /^\.?\d/.test(source.slice(start, start + 2))
    if (isNumber) return this.#number()
    const name = this.#match(NAME)
    if (name !== '') return this.#token(KEYWORDS.has(name) ? 'word' : 'name', name)
    const symbol = this.#match(SYMBOL)
    if (symbol !== '') return this.#token('sign', symbol)
    throw this.fault('unexpected symbol', char)
  }

  fault(message: string, near: string): ScriptFault {
    return new ScriptFault(withLinePrefix(`${message} near '${near}'`, this.#line), this.#line)
  }

  #token(kind: Token['kind'], text: string, number = 0): Token {
    return { kind, text, number, line: this.#line }
  }

  /** Consumes and returns the text that the expression matches here, or '' if it does not match. */
  #match(expression: RegExp): string {
    expression.lastIndex = this.#at
    const found = expression.exec(this.#source)?.[0] ?? ''
    this.#at += found.length
    return found
  }

  #skipWhitespaceAndComments(): void {
    for (;;) {
      this.#countLines(this.#match(SPACE))
      if (!this.#source.startsWith('--', this.#at)) return
      this.#at += 2
      if (this.#longString('comment') === undefined) this.#match(REST_OF_LINE)
    }
  }

  #countLines(text: string): void {
    if (/[\r\n]/.test(text)) this.#line += text.match(LINE_END)?.length ?? 0
  }

  #number(): Token {
    const text = this.#match(NUMBER)
    const number = numberIn(text)
    if (number === undefined) throw this.fault('malformed number', text)
    return this.#token('number', text, number)
  }

  /** Reads a long string, from `[==[` to `]==]`. Returns undefined if none starts here. */
  #longString(construct: 'string' | 'comment' = 'string'): string | undefined {
    const opening = this.#match(LONG_BRACKET)
    if (opening === '') return undefined
    const end = this.#source.indexOf(opening.replaceAll('[', ']'), this.#at)
    if (end < 0) {
      this.#countLines(this.#source.slice(this.#at))
      throw this.fault(`unfinished long ${construct}`, '<eof>')
    }
    const text = this.#source.slice(this.#at, end)
    this.#at = end + opening.length
    this.#countLines(text)
    // Lua drops a line break that directly follows the opening bracket.
    return text.replace(/^(?:\r\n|\n\r|\n|\r)/, '').replace(LINE_END, '\n')
  }

  #quotedString(quote: string): string {
    const start = this.#at++
    let text = ''
    for (;;) {
      text += this.#match(quote === '"' ? DOUBLE_QUOTED_TEXT : SINGLE_QUOTED_TEXT)
      const char = this.#source[this.#at]
      if (char === '\\') {
        text += this.#escapeSequence(start)
        continue
      }
      if (char === undefined) throw this.fault('unfinished string', '<eof>')
      if (char !== quote) {
        throw this.fault('unfinished string', this.#source.slice(start, this.#at))
      }
      this.#at++
      return text
    }
  }

  /**
   * Reads an escape sequence, and returns the character that it represents. `start` is the offset
   * of the string literal, for error messages.
   */
  #escapeSequence(start: number): string {
    this.#at++
    const digits = this.#match(/\d{1,3}/y)
    if (digits !== '') {
      if (Number(digits) < 256) return String.fromCharCode(Number(digits))
      throw this.fault('escape sequence too large', this.#source.slice(start, this.#at))
    }
    const lineBreak = this.#match(/\r\n|\n\r|\n|\r/y)
    if (lineBreak !== '') {
      this.#line++
      return '\n'
    }
    const char = this.#source[this.#at] ?? ''
    this.#at += char.length
    return ESCAPES.get(char) ?? char
  }
}

const SPACE = /[ \t\r\n\v\f]*/y
const REST_OF_LINE = /[^\r\n]*/y
const LINE_END = /\r\n|\n\r|\n|\r/g
const LONG_BRACKET = /\[=*\[/y
const NAME = /[A-Za-z_]\w*/y
/** Everything that could be part of a number. It is validated afterwards. */
const NUMBER = /[\d.]+(?:[eE][+-]?)?\w*/y
const SYMBOL = /\.{1,3}|[=~<>]=|[-+*/%^#<>=(){}[\];:,]/y
const DOUBLE_QUOTED_TEXT = /[^"\\\r\n]*/y
const SINGLE_QUOTED_TEXT = /[^'\\\r\n]*/y

const ESCAPES = new Map<string, string>([
  ['n', '\n'],
  ['t', '\t'],
  ['r', '\r'],
  ['a', '\x07'],
  ['b', '\b'],
  ['f', '\f'],
  ['v', '\v'],
])

const KEYWORDS = new Set([
  'and',
  'break',
  'do',
  'else',
  'elseif',
  'end',
  'false',
  'for',
  'function',
  'if',
  'in',
  'local',
  'nil',
  'not',
  'or',
  'repeat',
  'return',
  'then',
  'true',
  'until',
  'while',
])
