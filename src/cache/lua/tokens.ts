import { ScriptFault } from './fault.ts'
import { numberIn } from './number-text.ts'
import { placed } from './run.ts'

/** A word, name, sign, number or text of a script. */
export type Token = {
  readonly kind: 'word' | 'name' | 'sign' | 'number' | 'text' | 'end'
  /** The value of a string literal; the source text of any other token. */
  readonly text: string
  readonly number: number
  readonly line: number
}

/**
 * Cuts a script into tokens. Texts have a letter for each byte. Throws a `ScriptFault` where it
 * finds none.
 */
export class Scanner {
  readonly #source: string
  #at = 0
  #line = 1

  constructor(source: string) {
    this.#source = source
  }

  next(): Token {
    this.#skip()
    const source = this.#source
    const start = this.#at
    if (start >= source.length) return this.#token('end', '<eof>')
    const letter = source[start] as string
    if (letter === '"' || letter === "'") return this.#token('text', this.#quoted(letter))
    const long = this.#longText()
    if (long !== undefined) return this.#token('text', long)
    if (/[\d.]/.test(letter) && /^\.?\d/.test(source.slice(start, start + 2))) return this.#number()
    const name = this.#match(NAME)
    if (name !== '') return this.#token(WORDS.has(name) ? 'word' : 'name', name)
    const sign = this.#match(SIGN)
    if (sign !== '') return this.#token('sign', sign)
    throw this.fault('unexpected symbol', letter)
  }

  fault(message: string, near: string): ScriptFault {
    return new ScriptFault(placed(`${message} near '${near}'`, this.#line), this.#line)
  }

  #token(kind: Token['kind'], text: string, number = 0): Token {
    return { kind, text, number, line: this.#line }
  }

  /** What the expression finds here; empty if nothing. */
  #match(expression: RegExp): string {
    expression.lastIndex = this.#at
    const found = expression.exec(this.#source)?.[0] ?? ''
    this.#at += found.length
    return found
  }

  /** Spaces and comments. */
  #skip(): void {
    for (;;) {
      this.#countLines(this.#match(SPACE))
      if (!this.#source.startsWith('--', this.#at)) return
      this.#at += 2
      if (this.#longText('comment') === undefined) this.#match(REST_OF_LINE)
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

  /** A text in brackets, `[==[` to `]==]`; undefined if there is none here. */
  #longText(what: 'string' | 'comment' = 'string'): string | undefined {
    const opening = this.#match(LONG)
    if (opening === '') return undefined
    const end = this.#source.indexOf(opening.replaceAll('[', ']'), this.#at)
    if (end < 0) {
      this.#countLines(this.#source.slice(this.#at))
      throw this.fault(`unfinished long ${what}`, '<eof>')
    }
    const text = this.#source.slice(this.#at, end)
    this.#at = end + opening.length
    this.#countLines(text)
    return text.replace(/^(?:\r\n|\n\r|\n|\r)/, '').replace(LINE_END, '\n')
  }

  #quoted(quote: string): string {
    const start = this.#at++
    let text = ''
    for (;;) {
      text += this.#match(quote === '"' ? IN_DOUBLE : IN_SINGLE)
      const letter = this.#source[this.#at]
      if (letter === '\\') {
        text += this.#escaped(start)
        continue
      }
      if (letter === undefined) throw this.fault('unfinished string', '<eof>')
      if (letter !== quote) {
        throw this.fault('unfinished string', this.#source.slice(start, this.#at))
      }
      this.#at++
      return text
    }
  }

  /** What follows a backslash. */
  #escaped(start: number): string {
    this.#at++
    const digits = this.#match(/\d{1,3}/y)
    if (digits !== '') {
      if (Number(digits) < 256) return String.fromCharCode(Number(digits))
      throw this.fault('escape sequence too large', this.#source.slice(start, this.#at))
    }
    const end = this.#match(/\r\n|\n\r|\n|\r/y)
    if (end !== '') {
      this.#line++
      return '\n'
    }
    const letter = this.#source[this.#at] ?? ''
    this.#at += letter.length
    return ESCAPES.get(letter) ?? letter
  }
}

const SPACE = /[ \t\r\n\v\f]*/y
const REST_OF_LINE = /[^\r\n]*/y
const LINE_END = /\r\n|\n\r|\n|\r/g
const LONG = /\[=*\[/y
const NAME = /[A-Za-z_]\w*/y
/** As much as could be meant as one. */
const NUMBER = /[\d.]+(?:[eE][+-]?)?\w*/y
const SIGN = /\.{1,3}|[=~<>]=|[-+*/%^#<>=(){}[\];:,]/y
const IN_DOUBLE = /[^"\\\r\n]*/y
const IN_SINGLE = /[^'\\\r\n]*/y

const ESCAPES = new Map<string, string>([
  ...([
    ['n', '\n'],
    ['t', '\t'],
    ['r', '\r'],
    ['a', '\x07'],
    ['b', '\b'],
    ['f', '\f'],
    ['v', '\v'],
  ] as const),
])

const WORDS = new Set([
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
