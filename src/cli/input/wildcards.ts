import { globSync } from 'node:fs'

/** The parser of a list of files. The shells of Windows leave `*` and `?` to the program. */
export function collectFiles(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...(process.platform === 'win32' ? expandWildcards(value) : [value])]
}

/** As in a POSIX shell, a pattern without a match stays, so that the error names it. */
export function expandWildcards(pattern: string): readonly string[] {
  if (!/[*?]/.test(pattern)) return [pattern]
  // Brackets are ordinary characters on Windows.
  const matches = globSync(pattern.replaceAll('[', '[[]'))
  return matches.length === 0 ? [pattern] : matches.sort()
}
