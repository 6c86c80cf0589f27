/** The keys that encrypt secrets at rest, each from a file or from a variable. */

import { readFileSync, realpathSync } from 'node:fs'
import { resolve, sep } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { EncryptionKeys } from '../../cluster/control/keyring.driver.ts'

/** A key itself is checked here, since the message of a schema would show its value. */
type EncryptionSettings = {
  readonly encryptionKey?: unknown
  readonly encryptionKeyFile?: string | undefined
  readonly previousEncryptionKey?: unknown
  readonly previousEncryptionKeyFile?: string | undefined
}

/** The setting that is wrong, as it is spelt in the file, and a sentence about it. */
type Refusal = { readonly setting: string; readonly detail: string }

/** As many as the cluster's secret has; `openssl rand -hex 32` makes twice as many. */
const KEY_CHARACTERS_MIN = 32

/** Undefined without a key. `data` is the data directory. */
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
  given: unknown,
  file: string | undefined,
  data: string,
): Result<Uint8Array | undefined, Refusal> {
  if (file === undefined) return given === undefined ? ok(undefined) : keyOf(name, given)
  const setting = `${name}_file`
  if (given !== undefined) return err({ setting, detail: `set ${name} or ${setting}, not both` })
  try {
    if (!isInside(file, data)) return keyOf(setting, readFileSync(file))
  } catch (cause) {
    return err({ setting, detail: `${setting}: ${errorMessage(cause)}` })
  }
  const detail =
    `${setting}: ${file} is in the data directory, ` +
    'so every copy of the directory would contain the key: move it elsewhere'
  return err({ setting, detail })
}

/** A key from an editor or a password manager may have a BOM, CRLF, or be UTF-16. */
function keyOf(setting: string, given: unknown): Result<Uint8Array, Refusal> {
  const bytes =
    typeof given === 'string' || given instanceof Buffer ? Buffer.from(given) : undefined
  const key = (bytes?.toString('latin1') ?? '')
    .replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)/, '')
    .replace(/[\0\t\n\r ]/g, '')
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
    // The data directory is made at the first start.
    return path.startsWith(resolve(directory) + sep)
  }
}
