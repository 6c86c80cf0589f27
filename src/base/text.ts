/** Formats a number with thousands separators and at most two decimals, such as `12,345.6`. */
export function showNumber(value: number): string {
  return Number(value.toFixed(2)).toLocaleString('en')
}

/** Formats a count with its noun: `1 file`, `12,345 files`. */
export function showCount(count: number, singular: string, plural = `${singular}s`): string {
  return `${showNumber(count)} ${count === 1 ? singular : plural}`
}

/** Returns the message of a thrown value. */
export function errorMessage(cause: unknown): string {
  return cause instanceof Error ? cause.message : String(cause)
}

/** Returns the message and stack trace of a thrown value, for logging a bug. */
export function errorStack(cause: unknown): string {
  return cause instanceof Error && cause.stack ? cause.stack : String(cause)
}

/** Splits a comma-separated list, trims the items, and drops the empty items. */
export function splitList(text: string): string[] {
  const items = text.split(',').map((item) => item.trim())
  return items.filter((item) => item !== '')
}

/** Compares strings by UTF-16 code units, which gives the same order in every locale. */
export function compareText(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}

/** Converts camel case to snake case: `maxBytes` gives `max_bytes`. */
export function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
}

/** Decodes the percent escapes of a URL path. Returns a malformed path unchanged. */
export function decodePath(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

export function simpleNameOf(className: string): string {
  return className.slice(className.lastIndexOf('.') + 1)
}

/** Removes letter case and word separators, so that `max_age` and `maxAge` compare equal. */
export function normalizeName(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, '')
}

/** Highest code point, which sorts after every other character. */
export const LAST_CHARACTER = '\u{10ffff}'
