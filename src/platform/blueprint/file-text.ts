import { utf8 } from '../../base/bytes.ts'
import { TomlFile, type TomlRefusal } from '../../base/toml.ts'
import { decodeUserText } from '../../base/user-text.ts'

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
    const lines = decodeUserText(rest).split(/\r\n?|\n/)
    const lineIndex = file.error.line - 1
    if (!isCompleteSetting(lines[lineIndex] ?? '')) break
    rest = utf8(lines.with(lineIndex, '').join('\n'))
  }
  return { errors, file: undefined }
}

/**
 * Maximum number of syntax errors to report. Each costs another parse, and a file with more errors
 * is unlikely to be a blueprint.
 */
const ERRORS_MAX = 20

/**
 * Reports whether a line is a complete setting, which can be removed without changing the meaning
 * of other lines. Rejects a line with a NUL character, since its file is not decoded.
 */
function isCompleteSetting(line: string): boolean {
  const count = (pattern: RegExp) => line.match(pattern)?.length ?? 0
  const isAssignment = /^\s*[^\s[].*=/.test(line)
  const hasBalancedBrackets = count(/[[{]/g) === count(/[\]}]/g)
  const hasMultilineString = /"{3}|'{3}/.test(line)
  return isAssignment && hasBalancedBrackets && !hasMultilineString && !line.includes('\0')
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

const MULTILINE_STRING = /"{3}(?:\\[\s\S]|[^\\])*?"{3,5}|'{3}[\s\S]*?'{3,5}/
const STRING = /"(?:\\.|[^"\\\n])*"|'[^'\n]*'/
const COMMENT = /#.*/
/** A word without quotes that ends a value. */
const BARE_VALUE = /(?<![\w.:+-])[\w.:+-]+(?=[ \t]*(?:[,\]}#]|$))/

/** Any of the above. Strings and comments are matched whole, so that numbers in them are skipped. */
const TOKEN = new RegExp(
  [MULTILINE_STRING, STRING, COMMENT, BARE_VALUE].map(({ source }) => source).join('|'),
  'gm',
)

const DECIMAL = /^[+-]?\d+(?:\.\d+|(?:\.\d+)?e[+-]?\d+)$/i
