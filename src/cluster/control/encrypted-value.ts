/**
 * The format of encrypted control values: a marker, the key id, a colon and the ciphertext. The
 * log, its snapshots and the state machine treat such a value as opaque text, so they need no key.
 */
import type { ControlState, StoredValue } from './state.ts'

/** Encrypts and decrypts control values. Throws an AetherError if the encryption key is missing. */
export type ValueCipher = {
  /** Encrypts the value of the control key `key`. Each call returns a different ciphertext. */
  encrypt(keyId: string, key: string, value: string): string
  /** Decrypts a stored value. An unencrypted value is returned unchanged. */
  decrypt(key: string, stored: string): string
}

/** The encryption settings in the replicated state. */
export type Encryption = {
  /** Id of the key that encrypts new values. */
  readonly keyId: string
  /**
   * The slot after which the state and all commands contain only values encrypted with `keyId`.
   * Undefined while other values remain.
   */
  readonly completeSlot?: number | undefined
}

/**
 * Marker of an encrypted value. It is an unpaired surrogate, which `assertCommand` rejects, so no
 * client value can begin with it.
 */
const MARKER = '\ud800'

/**
 * Prefix of the control keys that stay unencrypted. Members and partitions are not secret, and
 * recovery and salvage read them without an encryption key.
 */
const UNENCRYPTED_PREFIX = 'cluster/'

/**
 * Reports whether the key's value must be encrypted. Encryption is the default, so a new kind of
 * secret needs no extra code.
 */
export function needsEncryption(key: string): boolean {
  return !key.startsWith(UNENCRYPTED_PREFIX)
}

/** Returns the prefix of all values that are encrypted with `keyId`. */
export function prefixOf(keyId: string): string {
  return `${MARKER}${keyId}:`
}

/** Returns the id of the key that encrypted a value, or undefined if the value is unencrypted. */
export function keyIdOf(stored: string): string | undefined {
  return stored.startsWith(MARKER) ? stored.slice(MARKER.length, stored.indexOf(':')) : undefined
}

/**
 * Reports whether a value should be encrypted with `keyId`, but is unencrypted or uses another key.
 */
export function isOutdated({ key, value }: Omit<StoredValue, 'revision'>, keyId: string): boolean {
  return needsEncryption(key) && keyIdOf(value) !== keyId
}

/**
 * Returns the values that still have to be encrypted with `keyId`, including values in the retained
 * history.
 */
export function outdatedValues(state: ControlState, keyId: string): StoredValue[] {
  return state.storedValues().filter((stored) => isOutdated(stored, keyId))
}
