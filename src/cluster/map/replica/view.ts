import { isDamage } from '../../../base/fault.ts'

/** Reads a value from the engine synchronously. */
export type View = (key: Uint8Array) => Uint8Array | undefined

/**
 * Reads a value, and returns an empty array if it is damaged. No valid entry or record is empty.
 */
export function readOrEmpty(view: View, key: Uint8Array): Uint8Array | undefined {
  try {
    return view(key)
  } catch (error) {
    if (isDamage(error)) return new Uint8Array()
    throw error
  }
}
