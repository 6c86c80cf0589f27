/** Parses a Java properties file (java.util.Properties), which is encoded in Latin-1. */
export function parseProperties(bytes: Uint8Array): ReadonlyMap<string, string> {
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte))
    .join('')
    .replace(BYTE_ORDER_MARK, '')
  const entries = new Map<string, string>()
  for (const line of logicalLines(text)) {
    const joined = line.replace(LINE_END, '$1')
    const isCommentOrBlank = /^\s*(?:[#!]|$)/.test(joined)
    if (isCommentOrBlank) continue
    const [, key = '', value = ''] = ENTRY.exec(joined) ?? []
    entries.set(decodeEscapes(key), decodeEscapes(value))
  }
  return entries
}

/**
 * Splits text into entries and comments, each with its line ending. A backslash at the end of a
 * line continues an entry.
 */
export function logicalLines(text: string): readonly string[] {
  return text.match(LOGICAL_LINE) ?? []
}

/** UTF-8 byte order mark, which some Windows editors add. */
const BYTE_ORDER_MARK = /^\xef\xbb\xbf/

/**
 * Matches one comment or entry with its indentation and line ending. In an entry, a backslash
 * escapes the next character, which may be a line ending.
 */
const LOGICAL_LINE = /[ \t\f]*(?:[#!][^\r\n]*|(?:\\(?:\r\n|[\s\S]|$)|[^\\\r\n])*)(?:\r\n?|\n|$)/g

/**
 * Matches a line ending, including a continuation's backslash and indentation. The group preserves
 * escaped backslashes.
 */
const LINE_END = /(\\\\)|\\?(?:\r\n?|\n|$)[ \t\f]*/g

/** Captures key and value. The key ends at the first unescaped `=`, `:` or whitespace. */
const ENTRY = /^\s*((?:\\.|[^\\=:\s])*)(?:\s*[=:]\s*|\s+|$)(.*)$/

const CONTROL_ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' }

function decodeEscapes(text: string): string {
  return text.replace(/\\(?:u([0-9a-fA-F]{4})|(.))/g, (_, code?: string, char = '') =>
    code === undefined
      ? (CONTROL_ESCAPES[char] ?? char)
      : String.fromCharCode(Number.parseInt(code, 16)),
  )
}
