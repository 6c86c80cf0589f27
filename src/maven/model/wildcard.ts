/**
 * Reports whether the text matches a wildcard pattern, without backtracking for any number of `*`.
 */
export function matchesWildcard(pattern: string, text: string): boolean {
  if (pattern === '*') return true
  const [first = '', ...parts] = pattern.split('*')
  const last = parts.pop()
  if (last === undefined) return pattern === text
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const part of parts) {
    const found = text.indexOf(part, at)
    if (found < 0) return false
    at = found + part.length
  }
  return text.length - at >= last.length && text.endsWith(last)
}
