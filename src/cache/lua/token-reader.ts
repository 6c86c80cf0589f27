import type { ScriptFault } from './fault.ts'
import { Scanner, type Token } from './tokens.ts'

/** A token stream with one token of look-ahead, and the basic operations of a parser. */
export class TokenReader {
  readonly #scanner: Scanner
  /** The next token, which has not been consumed yet. */
  protected token: Token
  /** The token after `token`, if it was already scanned. */
  #lookAhead: Token | undefined
  /** Line of the last consumed token. */
  protected line = 1
  /** Current nesting depth. */
  protected levels = 0

  constructor(source: string) {
    this.#scanner = new Scanner(source)
    this.token = this.#scanner.next()
  }

  protected fault(message: string): ScriptFault {
    const { kind, text } = this.token
    return this.#scanner.fault(message, kind === 'text' ? `"${text}"` : text)
  }

  protected take(): Token {
    const { token } = this
    this.line = token.line
    this.token = this.#lookAhead ?? this.#scanner.next()
    this.#lookAhead = undefined
    return token
  }

  protected isNext(text: string): boolean {
    return isKeywordOrSymbol(this.token, text)
  }

  /** Reports whether the token after the next token is `text`. */
  protected isAfterNext(text: string): boolean {
    this.#lookAhead ??= this.#scanner.next()
    return isKeywordOrSymbol(this.#lookAhead, text)
  }

  /** Consumes the next token if it is `text`, and reports whether it was. */
  protected accept(text: string): boolean {
    const isNext = this.isNext(text)
    if (isNext) this.take()
    return isNext
  }

  protected expect(text: string): void {
    if (!this.accept(text)) throw this.fault(`'${text}' expected`)
  }

  /** Consumes the closing token of the construct that `opener` started in `line`. */
  protected expectEnd(text: string, opener: string, line: number): void {
    if (this.accept(text)) return
    const where = line === this.token.line ? '' : ` (to close '${opener}' at line ${line})`
    throw this.fault(`'${text}' expected${where}`)
  }

  protected name(): string {
    if (this.token.kind !== 'name') throw this.fault('<name> expected')
    return this.take().text
  }

  /** Increments the nesting depth. The caller must restore `levels` afterwards. */
  protected deepen(): void {
    this.levels++
    if (this.levels > LEVELS_MAX) throw this.fault('chunk has too many syntax levels')
  }
}

function isKeywordOrSymbol({ kind, text }: Token, expected: string): boolean {
  return text === expected && (kind === 'sign' || kind === 'word')
}

/** Maximum nesting depth. Chained operators count too. Parentheses can nest as deeply as in Lua. */
const LEVELS_MAX = 400
