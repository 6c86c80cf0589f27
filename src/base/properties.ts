/** The entries of a Java properties file (java.util.Properties), which is in Latin-1. */
export function parseProperties(bytes: Uint8Array): ReadonlyMap<string, string> {
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte))
    .join('')
    .replace(BYTE_ORDER_MARK, '')
  const entries = new Map<string, string>()
  for (const line of logicalLines(text)) {
    const joined = line.replace(LINE_END, '$1')
    if (/^\s*(?:[#!]|$)/.test(joined)) continue
    const [, key = '', value = ''] = ENTRY.exec(joined) ?? []
    entries.set(unescaped(key), unescaped(value))
  }
  return entries
}

/** Each entry or comment with its line end. In an entry a backslash escapes a line end too. */
export function logicalLines(text: string): readonly string[] {
  return text.match(LOGICAL_LINE) ?? []
}

/** Editors on Windows begin a file with it. */
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

const LOGICAL_LINE = /[ \t\f]*(?:[#!][^\r\n]*|(?:\\(?:\r\n|[\s\S]|$)|[^\\\r\n])*)(?:\r\n?|\n|$)/g

/** With the backslash and the indentation of a continued line. The group skips escaped backslashes. */
const LINE_END = /(\\\\)|\\?(?:\r\n?|\n|$)[ \t\f]*/g

/** The key ends at the first `=`, `:` or space without a backslash. */
const ENTRY = /^\s*((?:\\.|[^\\=:\s])*)(?:\s*[=:]\s*|\s+|$)(.*)$/

const CONTROLS: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

function unescaped(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(.))/g, (_, code?: string, char = '') =>
    code === undefined ? (CONTROLS[char] ?? char) : String.fromCharCode(Number.parseInt(code, 16)),
  )
}
