import { text, utf8 } from './bytes.ts'

/** Parses a JSON string or UTF-8 bytes. Returns undefined for invalid input. */
export function parseJson(source: string | Uint8Array): unknown {
  try {
    return JSON.parse(typeof source === 'string' ? source : text(source))
  } catch {
    return undefined
  }
}

/**
 * Parses a JSON object. Returns undefined for invalid input, `null`, a string, a number or a
 * boolean. An array becomes an object whose keys are the indexes.
 */
export function parseJsonObject(source: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(source)
  return typeof value === 'object' && value !== null ? { ...value } : undefined
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8(JSON.stringify(value))
}

/**
 * Decodes JSON that Aether itself has written. Throws on invalid JSON, and does not validate the
 * type.
 */
export function decodeJson<T>(bytes: Uint8Array): T {
  return JSON.parse(text(bytes)) as T
}

/** Media type for one JSON document per line. */
export const JSON_LINES = 'application/x-ndjson'
