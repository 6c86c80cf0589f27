import { text } from './bytes.ts'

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
