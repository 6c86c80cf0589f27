import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import type { ControlAccess } from './control-table.ts'

const KEY_BYTES = 32
const IV_BYTES = 12
const TAG_BYTES = 16

/**
 * Encrypts and authenticates tokens with a key from the control state. Backups encrypt that key,
 * but not the map, which holds the refresh tokens. All methods reject if the key cannot be read.
 */
export class TokenCipher {
  readonly #access: ControlAccess
  readonly #controlKey: string
  readonly #cachesKey: boolean
  #key: Buffer | undefined

  constructor(access: ControlAccess, controlKey: string, { cachesKey } = { cachesKey: true }) {
    this.#cachesKey = cachesKey
    this.#access = access
    this.#controlKey = controlKey
  }

  async encrypt(text: string): Promise<string> {
    const key = (await this.#readKey()) ?? (await this.#createKey())
    const iv = randomBytes(IV_BYTES)
    const cipher = createCipheriv('aes-256-gcm', key, iv)
    const encrypted = Buffer.concat([cipher.update(text), cipher.final()])
    return Buffer.concat([iv, cipher.getAuthTag(), encrypted]).toString('base64')
  }

  /**
   * Returns the plaintext, or undefined if the data was modified or encrypted with another key.
   * Rejects if the key is missing. It never creates the key, because a restore writes the users
   * before their key.
   */
  async decrypt(stored: string): Promise<string | undefined> {
    const key = await this.#readKey()
    if (key === undefined) throw new Error(`the key ${this.#controlKey} is missing`)
    const bytes = Buffer.from(stored, 'base64')
    if (bytes.length < IV_BYTES + TAG_BYTES) return undefined
    const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, IV_BYTES))
    decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES))
    const plaintext = decipher.update(bytes.subarray(IV_BYTES + TAG_BYTES))
    try {
      return Buffer.concat([plaintext, decipher.final()]).toString()
    } catch {
      return undefined
    }
  }

  /** Reports whether the key exists. The first `encrypt` call creates it. */
  async hasKey(): Promise<boolean> {
    return (await this.#readKey()) !== undefined
  }

  async #readKey(): Promise<Buffer | undefined> {
    if (this.#cachesKey && this.#key !== undefined) return this.#key
    const entry = await this.#access.control.get(this.#controlKey)
    if (!entry.ok) throw new Error(entry.error.reason)
    this.#key = entry.value && Buffer.from(entry.value.value, 'base64')
    return this.#key
  }

  /** Creates the key. If several nodes race, the first write wins and all of them use that key. */
  async #createKey(): Promise<Buffer> {
    const { control, newRequestId } = this.#access
    const value = randomBytes(KEY_BYTES).toString('base64')
    await control.write([{ kind: 'put', key: this.#controlKey, value }], {
      preconditions: [{ key: this.#controlKey, revision: 'absent' }],
      requestId: newRequestId(),
    })
    const key = await this.#readKey()
    if (key === undefined)
      throw new Error(
        `the encryption key ${this.#controlKey} could not be stored in the control state`,
      )
    return key
  }
}
