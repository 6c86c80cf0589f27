/**
 * The defaults of the Linux package's node: an encryption key, and a file with the admin token. They
 * belong to the data directory that was created with them, so no settings file can lose the key by
 * omission, and older directories never get them.
 */
import { randomBytes } from 'node:crypto'
import { existsSync, lstatSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { makeDirectory } from '../../base/directory.disk.ts'
import { writeDurablySync } from '../../base/durable-file.disk.ts'
import { containsData, DEFAULT_DATA } from './data-directory.ts'
import type { GivenSettings, Variables } from './given.ts'

/** The directories of the package's program and settings. */
export type PackageLayout = { readonly program: string; readonly settings: string }

export const PACKAGE_LAYOUT: PackageLayout = { program: '/usr/lib/aether', settings: '/etc/aether' }

export type PackageDefaults = {
  /** The defaults that no explicit setting overrides, by setting name. */
  readonly values: Readonly<Record<string, unknown>>
  /** The files that the first start creates, by setting name. Until then, these are unset. */
  readonly missingFiles: Readonly<Record<string, string>>
}

/** The file that marks a data directory as created with the defaults. */
const MARKER = 'package-defaults'

const MARKER_TEXT = 'While this file exists, the node uses the key in /etc/aether by default.\n'

/** 256 bits, the size of the AES key that is derived from an encryption key. */
const SECRET_BYTES = 32

/** Returns the defaults for a node with these settings, or undefined if they do not apply. */
export function findPackageDefaults(
  given: GivenSettings,
  env: Variables,
  layout: PackageLayout,
): PackageDefaults | undefined {
  const explicit = (name: string) => Object.values(given.pick([name]))[0]
  const data = resolve(`${explicit('data') ?? DEFAULT_DATA}`)
  const isNew = !containsData(data)
  // The members of a cluster must share one key, so none of them may generate its own.
  const applies = isNew
    ? isPackageNode(given, env, layout) && explicit('cluster') === undefined
    : hasPackageDefaults(data)
  if (!applies) return undefined

  const files: Record<string, string> = {}
  if (explicit('encryption_key') === undefined) {
    files['encryption_key_file'] = join(layout.settings, 'encryption.key')
  }
  // Once the token is registered, its file may be deleted.
  const tokenFile = join(layout.settings, 'admin.token')
  if (isNew || existsSync(tokenFile)) files['admin_token_file'] = tokenFile

  const missing = Object.entries(files).filter(
    ([name, path]) => isNew && resolve(`${explicit(name) ?? path}`) === path && isAbsent(path),
  )
  const values = Object.entries(files).filter(([name]) => explicit(name) === undefined)
  return { values: Object.fromEntries(values), missingFiles: Object.fromEntries(missing) }
}

/**
 * Prepares the first start on a data directory: creates the missing key and token, and records
 * whether the defaults apply. Throws a system error.
 */
export function prepareFirstStart(data: string, defaults: PackageDefaults | undefined): void {
  if (containsData(data)) return
  for (const [setting, path] of Object.entries(defaults?.missingFiles ?? {})) {
    writeDurablySync(path, `${generateSecret(setting)}\n`, { mode: 0o600 })
  }
  setPackageDefaults(data, defaults !== undefined)
}

/** Generates the content for one of the `missingFiles`. */
export function generateSecret(setting: string): string {
  const prefix = setting === 'admin_token_file' ? 'aether_' : ''
  return prefix + randomBytes(SECRET_BYTES).toString('hex')
}

export function hasPackageDefaults(data: string): boolean {
  return existsSync(join(data, MARKER))
}

/** Records in a data directory whether the defaults apply to it. */
export function setPackageDefaults(data: string, applies: boolean): void {
  if (applies === hasPackageDefaults(data)) return
  if (applies) {
    makeDirectory(data)
    writeDurablySync(join(data, MARKER), MARKER_TEXT)
  } else {
    rmSync(join(data, MARKER))
  }
}

/** Reports whether this is the package's program, with the unit's environment or settings. */
function isPackageNode(given: GivenSettings, env: Variables, layout: PackageLayout): boolean {
  const directories = env['CONFIGURATION_DIRECTORY']?.split(':') ?? []
  const isService = [...directories, dirname(resolve(given.path))].includes(layout.settings)
  return isService && import.meta.dirname.startsWith(`${layout.program}/`)
}

/** Reports whether nothing is at `path`, not even a link to a disk that is not mounted yet. */
function isAbsent(path: string): boolean {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) === undefined
  } catch {
    // Reading the file reports the error.
    return false
  }
}
