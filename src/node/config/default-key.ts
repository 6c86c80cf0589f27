/** The encryption key that a single node creates in a place that its installation has named. */
import { existsSync } from 'node:fs'
import { writeDurablySync } from '../../base/durable-file.disk.ts'
import type { GivenSettings } from './given.ts'
import { generateSecret } from './package-defaults.ts'

const SETTING = 'default_encryption_key_file'

/** Makes the default key the node's key, if it exists and no other key is set. */
export function withDefaultKey(given: GivenSettings): GivenSettings {
  const path = findDefaultKeyFile(given)
  if (path === undefined || !existsSync(path)) return given
  return given.withDefaults({ encryption_key_file: path }, SETTING)
}

/** Creates the default key if the node needs it, and returns its path. Throws a system error. */
export function createDefaultKey(given: GivenSettings): string | undefined {
  const path = findDefaultKeyFile(given)
  // The members of a cluster must share one key, so none of them may generate its own.
  if (path === undefined || existsSync(path) || has(given, ['cluster'])) return undefined
  writeDurablySync(path, `${generateSecret('encryption_key_file')}\n`, { mode: 0o600 })
  return path
}

function findDefaultKeyFile(given: GivenSettings): string | undefined {
  const [path] = Object.values(given.pick([SETTING]))
  const hasOwnKey = has(given, ['encryption_key', 'encryption_key_file'])
  return typeof path === 'string' && !hasOwnKey ? path : undefined
}

function has(given: GivenSettings, names: readonly string[]): boolean {
  return Object.keys(given.pick(names)).length > 0
}
