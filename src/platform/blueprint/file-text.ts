import { utf8 } from '../../base/bytes.ts'
import { TomlFile, type TomlRefusal } from '../../base/toml.ts'

/** The syntax errors of a file, and its tables without the lines of those if that can be read. */
export type LenientRead = {
  readonly errors: readonly TomlRefusal[]
  readonly file: TomlFile | undefined
}

/** Goes on after a syntax error in a setting of one line, to find the errors that follow. */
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
    if (!isWholeSetting(lines[file.error.line - 1] ?? '')) break
    rest = utf8(lines.with(file.error.line - 1, '').join('\n'))
  }
  return { errors, file: undefined }
}

/** Each costs another parse; a file with more is hardly a blueprint. */
const ERRORS_MAX = 20

/** Whether the line can go without changing what other lines mean. A NUL is a sign of UTF-16. */
function isWholeSetting(line: string): boolean {
  const count = (signs: RegExp) => line.match(signs)?.length ?? 0
  const isOpen = count(/[[{]/g) !== count(/[\]}]/g) || /"{3}|'{3}/.test(line)
  return /^\s*[^\s[].*=/.test(line) && !isOpen && !line.includes('\0')
}

/** The tables of the file with each decimal number as written: `1.10` is a version, not 1.1. */
export function withDecimalsAsText({ text, table }: TomlFile): TomlFile['table'] {
  const quoted = text.replace(TOKEN, (token) => (DECIMAL.test(token) ? `"${token}"` : token))
  if (quoted === text) return table
  const file = TomlFile.read(utf8(quoted))
  return file.ok ? file.value.table : table
}

/** A string, a comment, or a bare word that ends a value. */
const TOKEN =
  /"{3}(?:\\[\s\S]|[^\\])*?"{3,5}|'{3}[\s\S]*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#.*|(?<![\w.:+-])[\w.:+-]+(?=[ \t]*(?:[,\]}#]|$))/gm
const DECIMAL = /^[+-]?\d+(?:\.\d+|(?:\.\d+)?e[+-]?\d+)$/i
