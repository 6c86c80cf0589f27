import { text, utf8 } from './bytes.ts'

/** Undefined for what is no JSON. Bytes are UTF-8. */
export function parseJson(source: string | Uint8Array): unknown {
  try {
    return JSON.parse(typeof source === 'string' ? source : text(source))
  } catch {
    return undefined
  }
}

/** Undefined also for `null`, a string, a number and a boolean. */
export function parseJsonObject(source: string): Readonly<Record<string, unknown>> | undefined {
  const value = parseJson(source)
  return typeof value === 'object' && value !== null ? { ...value } : undefined
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8(JSON.stringify(value))
}

/** For what Aether has written itself: it throws for what is no JSON, and checks no type. */
export function decodeJson<T>(bytes: Uint8Array): T {
  return JSON.parse(text(bytes)) as T
}
