/** The keys and values of the service's entries in the map. */
import { text, utf8 } from '../../base/bytes.ts'

/** A sort key that ascends with `number`. */
export function numberedKey(prefix: string, number: number): string {
  return prefix + number.toString(16).padStart(14, '0')
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8(JSON.stringify(value))
}

export function decodeJson<T>(bytes: Uint8Array): T {
  return JSON.parse(text(bytes)) as T
}
