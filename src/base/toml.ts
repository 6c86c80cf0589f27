import { parse, stringify, TomlError, type TomlTable } from 'smol-toml'
import { err, ok, type Result } from './result.ts'
import { decodeUserText } from './user-text.ts'

export type TomlRefusal = { readonly line: number; readonly detail: string }

/**
 * A leniently parsed TOML file. It may be in UTF-8 or UTF-16, have any line endings, and contain
 * the typographic quotes and spaces of a word processor.
 */
export class TomlFile {
  readonly table: Readonly<Record<string, unknown>>
  /** The file's text, normalized to standard TOML. */
  readonly text: string

  private constructor(text: string) {
    this.table = parse(text)
    this.text = text
  }

  static read(bytes: Uint8Array): Result<TomlFile, TomlRefusal> {
    const text = decodeUserText(bytes).replace(/\r\n?/g, '\n')
    const garbledIndex = withoutComments(text).indexOf('\ufffd')
    if (garbledIndex >= 0) {
      const line = text.slice(0, garbledIndex).split('\n').length
      return err({
        line,
        detail: 'the file encoding is neither UTF-8 nor UTF-16: save the file as UTF-8',
      })
    }
    const file = TomlFile.#parse(text)
    // Only a file that fails to parse is repaired: valid TOML is never reinterpreted.
    if (file.ok) return file
    const normalized = normalizeSyntax(text)
    return normalized === text ? file : TomlFile.#parse(normalized)
  }

  /**
   * Returns the 1-based line on which the value at `path` begins. If there is no such value,
   * returns the line of the closest enclosing table.
   */
  lineOf(path: readonly PropertyKey[]): number {
    let arrayHeaders = ''
    let header = ''
    let closest = { depth: 0, line: 1 }
    for (const { line, text } of splitStatements(this.text)) {
      const isArray = text.trimStart().startsWith('[[')
      const isHeader = text.trimStart().startsWith('[')
      // Earlier array headers are kept, because they determine a table's index in its array.
      if (isArray) arrayHeaders += text
      if (isHeader) header = isArray ? '' : text
      const pair = isHeader ? '' : text
      const depth = depthOf(parse(arrayHeaders + header + pair), path)
      if (depth > closest.depth) closest = { depth, line }
      if (depth === path.length) break
    }
    return closest.line
  }

  /**
   * Returns the text without the top-level keys and sections for which `isDropped` returns true.
   */
  textWithout(isDropped: (key: string) => boolean): string {
    const droppedLines = new Set<number>()
    let section: string | undefined
    for (const { line, text } of splitStatements(this.text)) {
      const [key = ''] = Object.keys(parse(text))
      if (text.trimStart().startsWith('[')) section = key
      if (!isDropped(section ?? key)) continue
      const lineCount = text.trimEnd().split('\n').length
      for (let offset = 0; offset < lineCount; offset++) droppedLines.add(line + offset)
    }
    return this.text
      .split('\n')
      .filter((_, index) => !droppedLines.has(index + 1))
      .join('\n')
  }

  static #parse(text: string): Result<TomlFile, TomlRefusal> {
    try {
      return ok(new TomlFile(text))
    } catch (cause) {
      if (!(cause instanceof TomlError)) throw cause
      const [summary = '', ...rest] = cause.message.trimEnd().split('\n')
      const [, hint = ''] = HINTS.find(([suffix]) => summary.endsWith(suffix)) ?? []
      return err({ line: cause.line, detail: [summary + hint, ...rest].join('\n') })
    }
  }
}

/** Returns the reason without the parser's excerpt of nearby lines, which may contain a secret. */
export function withoutExcerpt({ detail }: TomlRefusal): string {
  return detail.split('\n')[0] ?? ''
}

/** Formats a table as TOML. Keys whose value is undefined are left out. */
export function formatToml(table: Readonly<Record<string, unknown>>): string {
  return stringify(table).trim()
}

/** Hints for the usual cause of an error from the TOML library, by the ending of its message. */
const HINTS = [
  ['invalid value', ': put text in quotes'],
  [
    'unrecognised escape sequence',
    ": put a path that contains \\ in single quotes, such as 'C:\\data'",
  ],
] as const

const COMMENT = '#[^\\n]*'
const STRING = `"""[^]*?"""|'''[^]*?'''|"(?:\\\\.|[^"\\\\\\n])*"|'[^'\\n]*'`
const DOUBLE_QUOTES = '"“”„‟'
const SINGLE_QUOTES = "'‘’‚‛"

const DOUBLE_QUOTED = `[${DOUBLE_QUOTES}]([^${DOUBLE_QUOTES}\\n]*)[${DOUBLE_QUOTES}]`
const SINGLE_QUOTED = `[${SINGLE_QUOTES}]([^${SINGLE_QUOTES}\\n]*)[${SINGLE_QUOTES}]`
const ZERO_WIDTH_SPACE = '\u200b'
const NONSTANDARD_SPACE = `[^\\S\\n\\t ]|${ZERO_WIDTH_SPACE}`
const CAPITALIZED_BOOLEAN = '\\b(?:True|False|TRUE|FALSE)\\b'
const STRING_OR_COMMENT = new RegExp(`${STRING}|${COMMENT}`, 'g')

/**
 * Replaces comments with spaces, so that offsets are preserved. A comment may be in any code page,
 * since its content is ignored.
 */
function withoutComments(text: string): string {
  return text.replace(STRING_OR_COMMENT, (part) =>
    part.startsWith('#') ? ' '.repeat(part.length) : part,
  )
}

/**
 * Matches typographic quotes, nonstandard whitespace and capitalized booleans. It also matches
 * valid strings and comments, so that their content is skipped.
 */
const NONSTANDARD_SYNTAX = new RegExp(
  [STRING, COMMENT, DOUBLE_QUOTED, SINGLE_QUOTED, NONSTANDARD_SPACE, CAPITALIZED_BOOLEAN].join('|'),
  'g',
)

function normalizeSyntax(text: string): string {
  return text.replace(NONSTANDARD_SYNTAX, (part, inDouble?: string, inSingle?: string) => {
    if (inDouble !== undefined) return `"${inDouble}"`
    if (inSingle !== undefined) return `'${inSingle}'`
    const isBoolean = /^[a-z]/i.test(part)
    if (isBoolean) return part.toLowerCase()
    const isSpace = part.trim() === '' || part === ZERO_WIDTH_SPACE
    return isSpace ? ' ' : part
  })
}

type Statement = { readonly line: number; readonly text: string }

/**
 * Yields the headers and key-value pairs of valid TOML. A statement may span lines, and ends at the
 * first line with which it parses.
 */
function* splitStatements(text: string): Generator<Statement> {
  let pending: Statement | undefined
  for (const [index, line] of text.split('\n').entries()) {
    const firstLine = pending?.line ?? index + 1
    pending = { line: firstLine, text: `${pending?.text ?? ''}${line}\n` }
    if (!isValidToml(pending.text)) continue
    if (Object.keys(parse(pending.text)).length > 0) yield pending
    pending = undefined
  }
}

function isValidToml(text: string): boolean {
  try {
    parse(text)
    return true
  } catch {
    return false
  }
}

/** Returns how many leading parts of `path` exist in `table`. */
function depthOf(table: TomlTable, path: readonly PropertyKey[]): number {
  let value: unknown = table
  for (const [depth, part] of path.entries()) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, part)) return depth
    value = (value as Record<PropertyKey, unknown>)[part]
  }
  return path.length
}
