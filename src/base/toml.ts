import { parse, stringify, TomlError, type TomlTable } from 'smol-toml'
import { err, ok, type Result } from './result.ts'
import { decodeUserText } from './user-text.ts'

export type TomlRefusal = { readonly line: number; readonly detail: string }

/** A parsed TOML file. It may be in UTF-8 or UTF-16, and have any line endings. */
export class TomlFile {
  readonly table: Readonly<Record<string, unknown>>
  /** The file's text, with Unix line endings. */
  readonly text: string

  private constructor(text: string) {
    this.table = parse(text)
    this.text = text
  }

  static read(bytes: Uint8Array): Result<TomlFile, TomlRefusal> {
    const text = decodeUserText(bytes).replace(/\r\n?/g, '\n')
    const garbledIndex = withoutComments(text).search(/[\ufffd\0]/)
    if (garbledIndex >= 0) {
      const line = text.slice(0, garbledIndex).split('\n').length
      return err({
        line,
        detail: 'the file encoding is neither UTF-8 nor UTF-16 with a BOM: save the file as UTF-8',
      })
    }
    try {
      return ok(new TomlFile(text))
    } catch (cause) {
      if (!(cause instanceof TomlError)) throw cause
      const [summary = '', ...rest] = cause.message.trimEnd().split('\n')
      const syntax = text.split('\n')[cause.line - 1]?.replace(STRING_OR_COMMENT, '')
      const [, hint = ''] = HINTS.find(([cue]) => cue.test(`${syntax}\n${summary}`)) ?? []
      return err({ line: cause.line, detail: [summary + hint, ...rest].join('\n') })
    }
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
}

/** Returns the reason without the parser's excerpt of nearby lines, which may contain a secret. */
export function withoutExcerpt({ detail }: TomlRefusal): string {
  return detail.split('\n')[0] ?? ''
}

/** Formats a table as TOML. Keys whose value is undefined are left out. */
export function formatToml(table: Readonly<Record<string, unknown>>): string {
  return stringify(table).trim()
}

/** Hints for the usual causes of an error, by the faulty line or the library's message. */
const HINTS = [
  [/[\u2018-\u201f]/, ': replace the typographic quotes with straight ones'],
  [/[^\S\n\t ]|\u200b/, ': replace the non-breaking or invisible space with an ordinary one'],
  [/[=,[]\s*(?:True|False|TRUE|FALSE)\b/, ': write true and false in lowercase'],
  [/invalid value$/, ': put text in quotes'],
  [/escape sequence$/, ": put a path that contains \\ in single quotes, such as 'C:\\data'"],
] as const

const STRING_OR_COMMENT = /"""[\s\S]*?"""|'''[\s\S]*?'''|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#[^\n]*/g

/**
 * Replaces comments with spaces, so that offsets are preserved. A comment may be in any code page,
 * since its content is ignored.
 */
function withoutComments(text: string): string {
  return text.replace(STRING_OR_COMMENT, (part) =>
    part.startsWith('#') ? ' '.repeat(part.length) : part,
  )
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
