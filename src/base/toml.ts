import { parse, stringify, TomlError, type TomlTable } from 'smol-toml'
import { err, ok, type Result } from './result.ts'
import { decodeUserText } from './user-text.ts'

export type TomlRefusal = { readonly line: number; readonly detail: string }

/**
 * A TOML file as people save it: in UTF-8 or UTF-16, with any line ends, and with what a word
 * processor makes of quotes and spaces.
 */
export class TomlFile {
  readonly table: Readonly<Record<string, unknown>>
  /** What was read, as plain TOML. */
  readonly text: string

  private constructor(text: string) {
    this.table = parse(text)
    this.text = text
  }

  static read(bytes: Uint8Array): Result<TomlFile, TomlRefusal> {
    const text = decodeUserText(bytes).replace(/\r\n?/g, '\n')
    const garbled = withoutComments(text).indexOf('\ufffd')
    if (garbled >= 0) {
      const line = text.slice(0, garbled).split('\n').length
      return err({
        line,
        detail: 'the file encoding is neither UTF-8 nor UTF-16: save the file as UTF-8',
      })
    }
    const file = TomlFile.#parse(text)
    // Only a file that fails to parse is repaired: valid TOML is never reinterpreted.
    const plain = file.ok ? text : withPlainSigns(text)
    return plain === text ? file : TomlFile.#parse(plain)
  }

  /**
   * The line, from 1 on, on which what `path` leads to begins; that of the table around it when
   * there is no such thing.
   */
  lineOf(path: readonly PropertyKey[]): number {
    let arrays = ''
    let header = ''
    let found = { depth: 0, line: 1 }
    for (const { line, text } of statementsOf(this.text)) {
      const isArray = text.trimStart().startsWith('[[')
      const isHeader = text.trimStart().startsWith('[')
      // The number of a table in its array is known from those before it.
      if (isArray) arrays += text
      if (isHeader) header = isArray ? '' : text
      const depth = depthOf(parse(arrays + header + (isHeader ? '' : text)), path)
      if (depth > found.depth) found = { depth, line }
      if (depth === path.length) break
    }
    return found.line
  }

  /** Returns the text without the top-level keys and sections for which `isDropped` holds. */
  textWithout(isDropped: (key: string) => boolean): string {
    const dropped = new Set<number>()
    let section: string | undefined
    for (const { line, text } of statementsOf(this.text)) {
      const [key = ''] = Object.keys(parse(text))
      if (text.trimStart().startsWith('[')) section = key
      if (!isDropped(section ?? key)) continue
      for (const offset of text.trimEnd().split('\n').keys()) dropped.add(line - 1 + offset)
    }
    return this.text
      .split('\n')
      .filter((_, at) => !dropped.has(at))
      .join('\n')
  }

  static #parse(text: string): Result<TomlFile, TomlRefusal> {
    try {
      return ok(new TomlFile(text))
    } catch (cause) {
      if (!(cause instanceof TomlError)) throw cause
      const [what = '', ...rest] = cause.message.trimEnd().split('\n')
      const hint = HINTS.find(([end]) => what.endsWith(end))?.[1] ?? ''
      return err({ line: cause.line, detail: [what + hint, ...rest].join('\n') })
    }
  }
}

/** Formats a table as TOML. Keys whose value is undefined are left out. */
export function formatToml(table: Readonly<Record<string, unknown>>): string {
  return stringify(table).trim()
}

/** What is mostly behind an error of the parser. */
const HINTS = [
  ['invalid value', ': put text in quotes'],
  [
    'unrecognised escape sequence',
    ": put a path that contains \\ in single quotes, such as 'C:\\data'",
  ],
] as const

const COMMENT = '#[^\\n]*'
const STRING = `"""[^]*?"""|'''[^]*?'''|"(?:\\\\.|[^"\\\\\\n])*"|'[^'\\n]*'`
const DOUBLE = '"“”„‟'
const SINGLE = "'‘’‚‛"

const COMMENTS = new RegExp(`${STRING}|${COMMENT}`, 'g')

/** In the same places. A comment may be in any code page: it means nothing. */
function withoutComments(text: string): string {
  return text.replace(COMMENTS, (part) => (part.startsWith('#') ? ' '.repeat(part.length) : part))
}

/** Strings in other quotes than TOML's, white space that it does not know, and `True`. */
const FOREIGN_SIGNS = new RegExp(
  `${STRING}|${COMMENT}|[${DOUBLE}]([^${DOUBLE}\\n]*)[${DOUBLE}]|[${SINGLE}]([^${SINGLE}\\n]*)[${SINGLE}]|[^\\S\\n\\t ]|\\u200b|\\b(?:True|False|TRUE|FALSE)\\b`,
  'g',
)

function withPlainSigns(text: string): string {
  return text.replace(FOREIGN_SIGNS, (part, inDouble?: string, inSingle?: string) => {
    if (inDouble !== undefined) return `"${inDouble}"`
    if (inSingle !== undefined) return `'${inSingle}'`
    if (/^[a-z]/i.test(part)) return part.toLowerCase()
    return part.trim() === '' || part === '\u200b' ? ' ' : part
  })
}

type Statement = { readonly line: number; readonly text: string }

/**
 * The headers and the pairs of a text that is in order, each with all of its lines: it ends where
 * the parser can read it.
 */
function* statementsOf(text: string): Generator<Statement> {
  let begun: Statement | undefined
  for (const [at, line] of text.split('\n').entries()) {
    begun = { line: begun?.line ?? at + 1, text: `${begun?.text ?? ''}${line}\n` }
    if (!isWhole(begun.text)) continue
    if (Object.keys(parse(begun.text)).length > 0) yield begun
    begun = undefined
  }
}

function isWhole(text: string): boolean {
  try {
    parse(text)
    return true
  } catch {
    return false
  }
}

/** How much of `path` leads to something. */
function depthOf(table: TomlTable, path: readonly PropertyKey[]): number {
  let value: unknown = table
  for (const [depth, part] of path.entries()) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, part)) return depth
    value = (value as Record<PropertyKey, unknown>)[part]
  }
  return path.length
}
