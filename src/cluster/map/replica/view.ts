import { isDamage } from '../../../base/fault.ts'

/** The engine's `get`. */
export type View = (key: Uint8Array) => Uint8Array | undefined

/** As `view`, but a damaged value is returned empty. No entry and no record is empty. */
export function readOrEmpty(view: View, key: Uint8Array): Uint8Array | undefined {
  try {
    return view(key)
  } catch (fault) {
    if (isDamage(fault)) return new Uint8Array()
    throw fault
  }
}
