/** Detects whether a backup directory is configured in the `[backup]` section of a local node. */
import { existsSync } from 'node:fs'
import type { BackupDirectory } from '../../../backup/directory.driver.ts'
import type { Environment } from '../../../client/caller.ts'
import { readBackupSection } from '../../../node/config/backup-section.ts'
import { isSameDirectory } from '../../../node/config/data-directory.ts'
import { nodeOf, settingsPathOf } from '../../../node/config/systemd-unit.ts'
import { readInstalledUnit } from '../../../node/config/unit-file.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import { isUnreadable } from '../../../node/file-access.ts'

/** Returns the key file that is configured for this directory, if the current user can read it. */
export function configuredKey(
  directory: BackupDirectory,
  environment: Environment,
): string | undefined {
  const keyFile = findSettings(directory, environment)?.keyFile
  if (keyFile === undefined || !existsSync(keyFile) || isUnreadable(keyFile)) return undefined
  return keyFile
}

/**
 * Switches to the systemd service's user if `directory` is its local backup directory. Otherwise
 * root would create files there that the service cannot open.
 */
export function enterUnitFor(directory: BackupDirectory, { env, cwd }: Environment): void {
  const settingsPath = findSettings(directory, { env, cwd })?.settingsPath
  if (settingsPath !== undefined && directory.store === undefined) {
    enterUnit({ flags: { config: settingsPath }, env, cwd })
  }
}

/**
 * Finds the settings file whose `[backup]` section names `directory`, or any directory if that is
 * undefined. Tries the current user's settings and the systemd unit's settings. Root prefers the
 * unit's, since the working directory may have a saved copy of them.
 */
export function findSettings(directory: BackupDirectory | undefined, { env, cwd }: Environment) {
  const unit = readInstalledUnit()
  const nodes = [{ flags: {}, env, cwd }, ...(unit === undefined ? [] : [nodeOf(unit)])]
  if (process.getuid?.() === 0 && !env['AETHER_CONFIG']) nodes.reverse()
  for (const node of nodes) {
    const settingsPath = settingsPathOf(node)
    const section = readBackupSection(settingsPath, node.cwd)
    if (!section.ok || section.value === undefined) continue
    if (!directory || isAt(directory, section.value.directory))
      return { settingsPath, ...section.value }
  }
  return undefined
}

/** Reports whether a configured path or URL names the directory. */
export function isAt(directory: BackupDirectory, configured: string): boolean {
  return directory.store === undefined
    ? isSameDirectory(configured, directory.path)
    : withoutTrailingSlash(configured) === withoutTrailingSlash(directory.path)
}

function withoutTrailingSlash(url: string): string {
  return url.replace(/\/+$/, '')
}
