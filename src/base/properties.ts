import { parseLines } from 'dot-properties'
import { decodeUserText } from './user-text.ts'

/** Parses a Java properties file (java.util.Properties), which is encoded in Latin-1. */
export function parseProperties(bytes: Uint8Array): ReadonlyMap<string, string> {
  const lines = parseLines(decodeUserText(bytes, 'latin1').replace(/\r\n?/g, '\n'))
  return new Map(lines.filter((line): line is [string, string] => Array.isArray(line)))
}

/** Splits text into entries, comments and blank lines, each with its indentation and line ending. */
export function logicalLines(text: string): readonly string[] {
  // The library continues a key only at LF. This replacement keeps the offsets.
  const ends = parseLines(text.replaceAll('\r\n', '\n '), true).map(({ range }) => {
    const end = Math.max(...range)
    return end + (text.startsWith('\r\n', end) ? 2 : 1)
  })
  return ends.map((end, index) => text.slice(ends[index - 1] ?? 0, end))
}
