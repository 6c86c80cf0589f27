/** Finds out whether a backup directory is the one in `[backup]` of a node on this machine. */
import { existsSync } from 'node:fs'
import type { BackupDirectory } from '../../../backup/directory.driver.ts'
import type { Environment } from '../../../client/caller.ts'
import { readBackupSection } from '../../../node/config/backup-section.ts'
import { isSameDirectory } from '../../../node/config/data-directory.ts'
import { nodeOf, settingsPathOf } from '../../../node/config/systemd-unit.ts'
import { installedUnit } from '../../../node/config/unit-file.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import { isUnreadable } from '../../../node/file-access.ts'

/** Returns the key that the settings name for this directory, if this user can read it. */
export function configuredKey(
  directory: BackupDirectory,
  environment: Environment,
): string | undefined {
  const keyFile = findSettings(directory, environment)?.keyFile
  return keyFile !== undefined && existsSync(keyFile) && !isUnreadable(keyFile)
    ? keyFile
    : undefined
}

/** Becomes the service's user before writing to its directory: it could not read root's files. */
export function enterUnitFor(directory: BackupDirectory, { env, cwd }: Environment): void {
  const config = findSettings(directory, { env, cwd })?.config
  if (config !== undefined && directory.store === undefined) {
    enterUnit({ flags: { config }, env, cwd })
  }
}

function findSettings(directory: BackupDirectory, { env, cwd }: Environment) {
  const unit = installedUnit()
  const nodes = [{ flags: {}, env, cwd }, ...(unit === undefined ? [] : [nodeOf(unit)])]
  for (const node of nodes) {
    const config = settingsPathOf(node)
    const read = readBackupSection(config, node.cwd)
    if (!read.ok || read.value === undefined) continue
    const configured = read.value.directory
    const isSame =
      directory.store === undefined
        ? isSameDirectory(configured, directory.path)
        : withoutFinalSlash(configured) === withoutFinalSlash(directory.path)
    if (isSame) return { config, keyFile: read.value.keyFile }
  }
  return undefined
}

function withoutFinalSlash(url: string): string {
  return url.replace(/\/+$/, '')
}
