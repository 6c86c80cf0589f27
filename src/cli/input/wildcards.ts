import { globSync } from 'node:fs'

/** Collects file arguments. Expands `*` and `?` on Windows, whose shells do not expand them. */
export function collectFiles(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...(process.platform === 'win32' ? expandWildcards(value) : [value])]
}

/**
 * Expands a pattern. As in a POSIX shell, a pattern with no match is kept, so that errors show it.
 */
export function expandWildcards(pattern: string): readonly string[] {
  if (!/[*?]/.test(pattern)) return [pattern]
  // Brackets are ordinary characters on Windows.
  const matches = globSync(pattern.replaceAll('[', '[[]'))
  return matches.length === 0 ? [pattern] : matches.sort()
}
