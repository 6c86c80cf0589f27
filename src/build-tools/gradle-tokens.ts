/** Splits a Groovy or Kotlin script into words, strings and symbols, without its comments. */

export type Token = {
  readonly kind: 'word' | 'string' | 'symbol'
  /** A word includes its dots, as in `libs.web`. A string has no quotes, but keeps `${name}`. */
  readonly text: string
  readonly startsLine: boolean
  /** The words before the innermost `{`, such as `jacoco`. It is empty at the top level. */
  readonly block: string
  /** The same for the outermost `{`. */
  readonly outermost: string
  /** Whether the innermost bracket is a `(` or `[`. */
  readonly isArgument: boolean
}

export type Language = 'groovy' | 'kotlin'

const WORD = /[\p{L}\d_]+(?:\.[\p{L}\d_]+)*|`[^`\n]*`/uy
const BLANK = /\s+|\/\/.*/y
const QUOTE = /"""|'''|"|'/y

/** Groovy's `/text/`. Unless it ends on its line, the slash is taken for a division. */
const SLASHY = /\/(?:\\\/|[^/\n])+\//y

/** The symbols after which a slash cannot divide. */
const OPERATORS = '=(,:[~!&|?{;'

/** Limit on strings inside of placeholders inside of strings. Real scripts have two or three. */
const NESTING_MAX = 20

/** Limit on the words that name a block, as in `configure<JacocoPluginExtension>`. */
const BLOCK_WORDS_MAX = 4

export function tokenize(script: string, language: Language): readonly Token[] {
  const scanner = new Scanner(script, language)
  const tokens: Token[] = []
  const enclosing: Pick<Token, 'block' | 'isArgument'>[] = []
  let words: string[] = []
  for (let next = scanner.next(); next !== undefined; next = scanner.next(next)) {
    const symbol = next.kind === 'symbol' ? next.text : ''
    if (/[)\]}]/.test(symbol)) enclosing.pop()
    const { block = '', isArgument = false } = enclosing.at(-1) ?? {}
    tokens.push({ ...next, block, isArgument, outermost: enclosing[0]?.block ?? '' })
    if (/[([]/.test(symbol)) enclosing.push({ block, isArgument: true })
    if (symbol === '{') {
      enclosing.push({ block: words.slice(-BLOCK_WORDS_MAX).join(' '), isArgument: false })
    }
    if (next.startsLine || /[{};]/.test(symbol)) words = []
    if (next.kind === 'word') words.push(next.text)
  }
  return tokens
}

type Lexeme = Pick<Token, 'kind' | 'text' | 'startsLine'>

class Scanner {
  readonly #script: string
  readonly #isGroovy: boolean
  #at = 0

  constructor(script: string, language: Language) {
    this.#script = script.replace(/\r\n?/g, '\n')
    this.#isGroovy = language === 'groovy'
  }

  next(previous?: Lexeme, nesting = 0): Lexeme | undefined {
    const start = this.#at
    while (this.#take(BLANK) ?? this.#skipComment());
    if (this.#at >= this.#script.length) return undefined
    const startsLine = start === 0 || this.#script.slice(start, this.#at).includes('\n')
    const string = this.#takeString(previous, nesting)
    if (string !== undefined) return { kind: 'string', text: string, startsLine }
    const word = this.#take(WORD)
    if (word !== undefined) return { kind: 'word', text: word.replaceAll('`', ''), startsLine }
    return { kind: 'symbol', text: this.#script.charAt(this.#at++), startsLine }
  }

  /** Skips a block comment. Only Kotlin's can nest. */
  #skipComment(): boolean {
    if (!this.#skip('/*')) return false
    for (let depth = 1; depth > 0 && this.#at < this.#script.length;) {
      if (this.#skip('*/')) depth--
      else if (!this.#isGroovy && this.#skip('/*')) depth++
      else this.#at++
    }
    return true
  }

  #takeString(previous: Lexeme | undefined, nesting: number): string | undefined {
    if (this.#isGroovy && this.#skip('$/')) return this.#takeUntil('/$', nesting)
    const quote = this.#take(QUOTE)
    if (quote !== undefined) return this.#takeUntil(quote, nesting)
    const expectsValue = previous?.kind === 'symbol' && OPERATORS.includes(previous.text)
    return this.#isGroovy && expectsValue ? this.#take(SLASHY)?.slice(1, -1) : undefined
  }

  /** Takes the rest of a string. A one-line string that is never closed ends with its line. */
  #takeUntil(quote: string, nesting: number): string {
    const hasEscapes = quote.length === 1 || (this.#isGroovy && quote.length === 3)
    const hasPlaceholders = quote.startsWith('"') && nesting < NESTING_MAX
    const start = this.#at
    while (this.#at < this.#script.length) {
      const text = () => this.#script.slice(start, this.#at)
      if (quote.length === 1 && this.#script[this.#at] === '\n') return text()
      if (this.#skip(quote)) {
        // A raw string of Kotlin may end with further quotes.
        while (!hasEscapes && quote === '"""' && this.#skip('"'));
        return text().slice(0, -quote.length)
      }
      if (hasPlaceholders && this.#skip('${')) this.#skipPlaceholder(nesting + 1)
      else this.#at += hasEscapes && this.#script[this.#at] === '\\' ? 2 : 1
    }
    return this.#script.slice(start)
  }

  #skipPlaceholder(nesting: number): void {
    let lexeme: Lexeme | undefined
    for (let depth = 1; depth > 0;) {
      lexeme = this.next(lexeme, nesting)
      if (lexeme === undefined) return
      if (lexeme.kind === 'symbol' && lexeme.text === '{') depth++
      if (lexeme.kind === 'symbol' && lexeme.text === '}') depth--
    }
  }

  #skip(text: string): boolean {
    const isThere = this.#script.startsWith(text, this.#at)
    if (isThere) this.#at += text.length
    return isThere
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const [text] = pattern.exec(this.#script) ?? []
    this.#at += text?.length ?? 0
    return text
  }
}
