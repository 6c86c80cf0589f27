/** Parses JSON. Returns undefined for an empty text, and `MALFORMED` for invalid JSON. */
export function parse(text: string): unknown {
  try {
    return text === '' ? undefined : JSON.parse(text)
  } catch {
    return MALFORMED
  }
}

export const MALFORMED = Symbol('malformed')
