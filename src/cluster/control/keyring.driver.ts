import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { hex, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import { hmacSha256 } from '../../base/hash.ts'
import { keyIdOf, prefixOf, type ValueCipher } from './encrypted-value.ts'

/** The encryption keys from a node's settings. */
export type EncryptionKeys = {
  readonly current: Uint8Array
  /** The old key, during a key rotation. */
  readonly previous?: Uint8Array | undefined
}

const NONCE_BYTES = 12
const TAG_BYTES = 16
const FINGERPRINT_HEX_DIGITS = 12

/**
 * This node's encryption keys, if any. Values are encrypted with AES-256-GCM and a random nonce,
 * with the control key as associated data.
 */
export class Keyring implements ValueCipher {
  /** Id of the key that this node is configured to encrypt with. */
  readonly currentId: string | undefined
  readonly hasPrevious: boolean
  readonly #keys: ReadonlyMap<string, Uint8Array>

  constructor(keys: EncryptionKeys | undefined) {
    const configured = [keys?.current, keys?.previous].filter((key) => key !== undefined)
    this.currentId = keys && fingerprintOf(keys.current)
    this.hasPrevious = keys?.previous !== undefined
    this.#keys = new Map(
      configured.map((key) => [fingerprintOf(key), hmacSha256(key, utf8('aether control values'))]),
    )
  }

  encrypt(keyId: string, key: string, value: string): string {
    const nonce = randomBytes(NONCE_BYTES)
    const cipher = createCipheriv('aes-256-gcm', this.require(keyId), nonce).setAAD(utf8(key))
    const body = [cipher.update(value, 'utf8'), cipher.final()]
    return prefixOf(keyId) + Buffer.concat([nonce, ...body, cipher.getAuthTag()]).toString('base64')
  }

  decrypt(key: string, stored: string): string {
    const keyId = keyIdOf(stored)
    if (keyId === undefined) return stored
    const bytes = Buffer.from(stored.slice(prefixOf(keyId).length), 'base64')
    const nonce = bytes.subarray(0, NONCE_BYTES)
    const cipher = createDecipheriv('aes-256-gcm', this.require(keyId), nonce, {
      authTagLength: TAG_BYTES,
    })
    cipher.setAAD(utf8(key)).setAuthTag(bytes.subarray(-TAG_BYTES))
    const body = cipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES))
    try {
      return Buffer.concat([body, cipher.final()]).toString()
    } catch (cause) {
      throw tamperedError(key, cause)
    }
  }

  /**
   * Returns the AES key that is derived from the configured key with this id. Throws an AetherError
   * if this node does not have that key.
   */
  require(keyId: string): Uint8Array {
    const key = this.#keys.get(keyId)
    if (key === undefined) throw keyMissingError(keyId, [...this.#keys.keys()])
    return key
  }
}

/**
 * Returns a short id for a key or secret, for the status and messages. The id is a truncated HMAC,
 * so it does not disclose the key.
 */
export function fingerprintOf(key: Uint8Array): string {
  return hex(hmacSha256(key, utf8('aether key id'))).slice(0, FINGERPRINT_HEX_DIGITS)
}

function keyMissingError(keyId: string, availableIds: readonly string[]): AetherError {
  const available = availableIds.length === 0 ? 'none' : `only ${availableIds.join(' and ')}`
  const remedy =
    availableIds.length === 0
      ? 'Set encryption_key_file to the key file, or set AETHER_ENCRYPTION_KEY.'
      : "Set encryption_key_file to the file with the cluster's key. If you are rotating keys, set previous_encryption_key_file to that file instead."
  return new AetherError(
    'settings-refused',
    `the secrets of this cluster are encrypted with the key ${keyId}, but this node has ${available}`,
    `${remedy} Nothing was changed. If the key is lost, start the nodes with new data directories, and restore a backup: aether backup restore <directory>`,
  )
}

function tamperedError(key: string, cause: unknown): AetherError {
  return new AetherError(
    'data-damaged',
    `the encrypted value of ${key} was altered`,
    'restore the data directory from a backup or, in a multi-node cluster, move the directory aside and add the node again',
    cause,
  )
}
