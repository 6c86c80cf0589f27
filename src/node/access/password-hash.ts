import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'

/** scrypt cost (16 MB, five passes), one of the settings in OWASP's password storage guide. */
const SCRYPT = { N: 2 ** 14, r: 8, p: 5 }
const HASH_BYTES = 32

/** Returns the stored form of a password: `scrypt:<salt>:<hash>`. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(16).toString('base64url')
  return `scrypt:${salt}:${(await derive(password, salt)).toString('base64url')}`
}

/**
 * Reports whether the password matches the hash. Without a hash it returns false, but takes the
 * same time.
 */
export async function matchesHash(password: string, passwordHash = ''): Promise<boolean> {
  const [, salt = '', hash = ''] = passwordHash.split(':')
  const expected = Buffer.from(hash, 'base64url')
  const derived = await derive(password, salt)
  return expected.length === HASH_BYTES && timingSafeEqual(derived, expected)
}

function derive(password: string, salt: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    scrypt(password.normalize('NFC'), salt, HASH_BYTES, SCRYPT, (error, hash) =>
      error === null ? resolve(hash) : reject(error),
    )
  })
}
