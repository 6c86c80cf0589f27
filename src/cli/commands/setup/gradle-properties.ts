import { logicalLines, parseProperties } from '../../../base/properties.ts'

export function propertiesIn(text: string): ReadonlyMap<string, string> {
  return parseProperties(Buffer.from(text, 'latin1'))
}

/**
 * Appends entries to a properties file, and removes earlier entries with the same keys. Keys and
 * values are written as they are, so they must not need escaping.
 */
export function withProperties(text: string, entries: Readonly<Record<string, string>>): string {
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const kept = withoutProperties(text, Object.keys(entries))
  const terminated = kept === '' || /[\r\n]$/.test(kept) ? kept : kept + lineEnd
  // After a trailing backslash, add a blank line so that the last entry does not continue.
  const gap = /\\[\r\n]{1,2}$/.test(terminated) ? lineEnd : ''
  const added = Object.entries(entries).map(([key, value]) => `${key}=${value}${lineEnd}`)
  return terminated + gap + added.join('')
}

export function withoutProperties(text: string, keys: readonly string[]): string {
  return logicalLines(text)
    .filter((line) => !hasProperty(line, keys))
    .join('')
}

export function hasProperty(line: string, keys: readonly string[]): boolean {
  return [...propertiesIn(line).keys()].some((key) => keys.includes(key))
}
