import { logicalLines, parseProperties } from '../../../base/properties.ts'

export function propertiesIn(text: string): ReadonlyMap<string, string> {
  return parseProperties(Buffer.from(text, 'latin1'))
}

/** A properties file with these entries at its end. Keys and values need no escapes. */
export function withProperties(text: string, entries: Readonly<Record<string, string>>): string {
  const lineEnd = text.includes('\r\n') ? '\r\n' : '\n'
  const kept = withoutProperties(text, Object.keys(entries))
  const ended = kept === '' || /[\r\n]$/.test(kept) ? kept : kept + lineEnd
  // After a backslash the next line would continue the last entry.
  const gap = /\\[\r\n]{1,2}$/.test(ended) ? lineEnd : ''
  const added = Object.entries(entries).map(([key, value]) => `${key}=${value}${lineEnd}`)
  return ended + gap + added.join('')
}

export function withoutProperties(text: string, keys: readonly string[]): string {
  return logicalLines(text)
    .filter((line) => !hasProperty(line, keys))
    .join('')
}

export function hasProperty(line: string, keys: readonly string[]): boolean {
  return [...propertiesIn(line).keys()].some((key) => keys.includes(key))
}
