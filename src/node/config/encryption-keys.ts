/** Reads the keys that encrypt secrets at rest, from files or environment variables. */

import { readFileSync, realpathSync } from 'node:fs'
import { resolve, sep } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { EncryptionKeys } from '../../cluster/control/keyring.driver.ts'

/**
 * Encryption settings. Inline keys are validated here, because a schema error would print their
 * value.
 */
type EncryptionSettings = {
  readonly encryptionKey?: unknown
  readonly encryptionKeyFile?: string | undefined
  readonly previousEncryptionKey?: unknown
  readonly previousEncryptionKeyFile?: string | undefined
}

/** An invalid setting: its name as spelled in the settings file, and an error message. */
type Refusal = { readonly setting: string; readonly detail: string }

/**
 * Minimum key length, the same as for the cluster secret. `openssl rand -hex 32` prints 64
 * characters.
 */
const KEY_CHARACTERS_MIN = 32

/** The byte order mark of UTF-8 or UTF-16, in text that was decoded as Latin-1. */
const BYTE_ORDER_MARK = /^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/

/** White space, and the zero bytes that UTF-16 adds to ASCII characters. */
const IGNORED_BYTES = /[\0\t\n\r ]/g

/** Returns the configured keys, or undefined if there are none. `data` is the data directory. */
export function readEncryptionKeys(
  settings: EncryptionSettings & { readonly data: string },
): Result<EncryptionKeys | undefined, Refusal> {
  const { data, encryptionKey, encryptionKeyFile } = settings
  const { previousEncryptionKey, previousEncryptionKeyFile } = settings
  const current = readKey('encryption_key', encryptionKey, encryptionKeyFile, data)
  if (!current.ok) return current
  const name = 'previous_encryption_key'
  const previous = readKey(name, previousEncryptionKey, previousEncryptionKeyFile, data)
  if (!previous.ok) return previous
  if (current.value !== undefined) return ok({ current: current.value, previous: previous.value })
  if (previous.value === undefined) return ok(undefined)
  const setting = previousEncryptionKeyFile === undefined ? name : `${name}_file`
  const detail = `${setting} is set without a new key. Encryption cannot be disabled, so set encryption_key_file too`
  return err({ setting, detail })
}

function readKey(
  name: string,
  inlineKey: unknown,
  file: string | undefined,
  data: string,
): Result<Uint8Array | undefined, Refusal> {
  if (file === undefined) return inlineKey === undefined ? ok(undefined) : parseKey(name, inlineKey)
  const setting = `${name}_file`
  if (inlineKey !== undefined)
    return err({ setting, detail: `set ${name} or ${setting}, not both` })
  try {
    if (!isInside(file, data)) return parseKey(setting, readFileSync(file))
  } catch (cause) {
    return err({ setting, detail: `${setting}: ${errorMessage(cause)}` })
  }
  const detail =
    `${setting}: ${file} is in the data directory, ` +
    'so every copy of the directory would contain the key: move it elsewhere'
  return err({ setting, detail })
}

/**
 * Normalizes and validates a key. Editors and password managers may add a BOM or CRLF, or use
 * UTF-16.
 */
function parseKey(setting: string, rawKey: unknown): Result<Uint8Array, Refusal> {
  const isText = typeof rawKey === 'string' || rawKey instanceof Buffer
  const text = isText ? Buffer.from(rawKey).toString('latin1') : ''
  const key = text.replace(BYTE_ORDER_MARK, '').replace(IGNORED_BYTES, '')
  if (key.length >= KEY_CHARACTERS_MIN) return ok(Buffer.from(key, 'latin1'))
  const detail =
    `${setting}: the key must have at least ${KEY_CHARACTERS_MIN} characters; ` +
    'generate one with `openssl rand -hex 32`'
  return err({ setting, detail })
}

function isInside(file: string, directory: string): boolean {
  const path = realpathSync(file)
  try {
    return path.startsWith(realpathSync(directory) + sep)
  } catch {
    // The data directory does not exist before the first start.
    return path.startsWith(resolve(directory) + sep)
  }
}
