/** The map entries whose values a backup of format 3 encrypts with its key. */
import { utf8 } from '../base/bytes.ts'
import { MIGRATION_SPACE, USER_SPACE } from '../base/stored-names.ts'
import { backupFailure } from './failure.ts'
import { decodePage, type Entry, encodePage, entryName } from './page.ts'

/** Both have password hashes: those of local users, and those of migrated upstreams. */
const SECRET_SPACES = [USER_SPACE, MIGRATION_SPACE]

/** `name` is authenticated, so that a value is valid only under its own key. */
export type ValueCipher = {
  encryptValue(value: Uint8Array, name: Uint8Array): Uint8Array
  decryptValue(sealed: Uint8Array, name: Uint8Array): Uint8Array | undefined
}

export function isSecret({ space, isDeleted }: Entry): boolean {
  return !isDeleted && SECRET_SPACES.includes(space)
}

/** Returns a page from the server with its secret values encrypted. */
export function encryptSecrets(page: Uint8Array, cipher: ValueCipher): Uint8Array {
  // Most pages have no secret, and a search is much cheaper than decoding them.
  const bytes = Buffer.from(page.buffer, page.byteOffset, page.length)
  if (!SECRET_SPACES.some((space) => bytes.includes(space))) return page
  const entries = decodePage(page)
  if (entries === undefined) {
    throw backupFailure('the server sent a malformed page', 'Run the backup again.')
  }
  const encrypt = (entry: Entry) => cipher.encryptValue(entry.value, utf8(entryName(entry)))
  return encodePage(entries.map((it) => (isSecret(it) ? { ...it, value: encrypt(it) } : it)))
}

/** Decrypts the secret entries, or leaves them out if there is no `cipher`. */
export function decryptSecrets(entries: readonly Entry[], cipher?: ValueCipher): Entry[] {
  return entries.flatMap((entry) => {
    if (!isSecret(entry)) return entry
    if (cipher === undefined) return []
    const value = cipher.decryptValue(entry.value, utf8(entryName(entry)))
    if (value !== undefined) return { ...entry, value }
    throw backupFailure(
      `a record of the backup's ${entry.space} cannot be decrypted`,
      'Restore another backup, or another copy of this one.',
    )
  })
}
