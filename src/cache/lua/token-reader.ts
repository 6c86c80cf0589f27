import type { ScriptFault } from './fault.ts'
import { Scanner, type Token } from './tokens.ts'

/** The tokens of a script one after the other, and what a parser asks about them. */
export class TokenReader {
  readonly #scanner: Scanner
  /** The next one. */
  protected token: Token
  /** The look-ahead token, if it was read. */
  #ahead: Token | undefined
  /** The line of the last token that was taken. */
  protected line = 1
  /** How deeply this place is nested. */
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
    this.token = this.#ahead ?? this.#scanner.next()
    this.#ahead = undefined
    return token
  }

  protected isNext(text: string): boolean {
    return isWritten(this.token, text)
  }

  /** Whether this follows on the next token. */
  protected isBefore(text: string): boolean {
    this.#ahead ??= this.#scanner.next()
    return isWritten(this.#ahead, text)
  }

  protected takes(text: string): boolean {
    const isNext = this.isNext(text)
    if (isNext) this.take()
    return isNext
  }

  protected expect(text: string): void {
    if (!this.takes(text)) throw this.fault(`'${text}' expected`)
  }

  /** The end of what began in another line. */
  protected expectEnd(text: string, beginning: string, line: number): void {
    if (this.takes(text)) return
    const where = line === this.token.line ? '' : ` (to close '${beginning}' at line ${line})`
    throw this.fault(`'${text}' expected${where}`)
  }

  protected name(): string {
    if (this.token.kind !== 'name') throw this.fault('<name> expected')
    return this.take().text
  }

  /** Goes one level deeper. Whoever calls it sets `levels` back in the end. */
  protected deepen(): void {
    if (++this.levels > LEVELS_MAX) throw this.fault('chunk has too many syntax levels')
  }
}

function isWritten({ kind, text }: Token, expected: string): boolean {
  return text === expected && (kind === 'sign' || kind === 'word')
}

/** Operators in a row count too. Parentheses can be as deep as in Lua. */
const LEVELS_MAX = 400
