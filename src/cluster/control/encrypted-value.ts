/**
 * The form of encrypted values in the control state: a mark, the id of the key, a colon, and the
 * ciphertext. The log, its snapshots and the state machine hold only this form, and need no key.
 */
import type { ControlState, StoredValue } from './state.ts'

/** Encrypts and decrypts control values. Throws an AetherError when it lacks the key. */
export type ValueCipher = {
  /** Gives another text each time. */
  encrypt(keyId: string, key: string, value: string): string
  /** A value that is not encrypted is returned as it is. */
  decrypt(key: string, stored: string): string
}

/** The part of the replicated state that says how values are encrypted. */
export type Encryption = {
  /** New values are encrypted with this key. */
  readonly keyId: string
  /**
   * The state after this slot, and every later command, has only values under that key. Undefined
   * while others remain.
   */
  readonly completeSlot?: number | undefined
}

/** Half a surrogate pair, which `assertCommand` refuses: no value of a client can begin with it. */
const MARK = '\ud800'

/** Members and partitions are no secret, and recovery and salvage read them without a key. */
const CLEAR_KEYS = 'cluster/'

/** All other keys are encrypted, so that a new kind of secret needs no code of its own. */
export function needsEncryption(key: string): boolean {
  return !key.startsWith(CLEAR_KEYS)
}

/** What every value under that key begins with. */
export function prefixOf(keyId: string): string {
  return `${MARK}${keyId}:`
}

/** Undefined for a value in the clear. */
export function keyIdOf(stored: string): string | undefined {
  return stored.startsWith(MARK) ? stored.slice(MARK.length, stored.indexOf(':')) : undefined
}

/** Whether a value is in the clear, or under another key, though it should be under `keyId`. */
export function isOutdated({ key, value }: Omit<StoredValue, 'revision'>, keyId: string): boolean {
  return needsEncryption(key) && keyIdOf(value) !== keyId
}

/** The values that have yet to be encrypted with `keyId`, those of the retained history too. */
export function outdatedValues(state: ControlState, keyId: string): StoredValue[] {
  return state.storedValues().filter((stored) => isOutdated(stored, keyId))
}
