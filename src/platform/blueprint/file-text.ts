import { utf8 } from '../../base/bytes.ts'
import { TomlFile, type TomlRefusal } from '../../base/toml.ts'

/**
 * The syntax errors of a file, and its content without the faulty lines. `file` is undefined if the
 * remaining lines cannot be parsed either.
 */
export type LenientRead = {
  readonly errors: readonly TomlRefusal[]
  readonly file: TomlFile | undefined
}

/**
 * Parses a file. Skips single-line settings with syntax errors, so that later errors are found too.
 */
export function readLeniently(
  bytes: Uint8Array,
  read: (bytes: Uint8Array) => ReturnType<typeof TomlFile.read>,
): LenientRead {
  const errors: TomlRefusal[] = []
  let rest = bytes
  while (errors.length < ERRORS_MAX) {
    const file = read(rest)
    if (file.ok) return { errors, file: file.value }
    errors.push(file.error)
    const lines = new TextDecoder('utf-8').decode(rest).split(/\r\n?|\n/)
    if (!isCompleteSetting(lines[file.error.line - 1] ?? '')) break
    rest = utf8(lines.with(file.error.line - 1, '').join('\n'))
  }
  return { errors, file: undefined }
}

/** Each error costs another parse, and a file with more errors is unlikely to be a blueprint. */
const ERRORS_MAX = 20

/**
 * Reports whether a line is a complete setting, which can be removed without changing the meaning
 * of other lines. A NUL character suggests a UTF-16 file.
 */
function isCompleteSetting(line: string): boolean {
  const count = (pattern: RegExp) => line.match(pattern)?.length ?? 0
  const spansLines = count(/[[{]/g) !== count(/[\]}]/g) || /"{3}|'{3}/.test(line)
  return /^\s*[^\s[].*=/.test(line) && !spansLines && !line.includes('\0')
}

/**
 * Returns the file's tables with decimal numbers as strings, so that a version such as `1.10` does
 * not become 1.1.
 */
export function withDecimalsAsText({ text, table }: TomlFile): TomlFile['table'] {
  const quoted = text.replace(TOKEN, (token) => (DECIMAL.test(token) ? `"${token}"` : token))
  if (quoted === text) return table
  const file = TomlFile.read(utf8(quoted))
  return file.ok ? file.value.table : table
}

/** Matches a string, a comment, or a bare word at the end of a value. */
const TOKEN =
  /"{3}(?:\\[\s\S]|[^\\])*?"{3,5}|'{3}[\s\S]*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#.*|(?<![\w.:+-])[\w.:+-]+(?=[ \t]*(?:[,\]}#]|$))/gm
const DECIMAL = /^[+-]?\d+(?:\.\d+|(?:\.\d+)?e[+-]?\d+)$/i
