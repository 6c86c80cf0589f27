/** The value of a JSON text; undefined for an empty one. */
export function parse(text: string): unknown {
  try {
    return text === '' ? undefined : JSON.parse(text)
  } catch {
    return MALFORMED
  }
}

export const MALFORMED = Symbol('malformed')
