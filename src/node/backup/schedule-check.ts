/** Decides whether the schedule may write to its directory without an administrator's request. */
import type { PauseReason } from '../../api-types/backup-status.ts'
import type { BackupDirectory } from '../../backup/directory.driver.ts'
import { type Backup, hasMark, isWrittenBy, writerOf } from '../../backup/index.ts'
import { BackupKey } from '../../backup/key.disk.ts'
import { AetherError } from '../../base/fault.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import { type BackupParts, readRestore, unwrap } from './cluster-access.ts'
import { BACKUP_KEYS, LAST_BACKUP, ORIGIN } from './control-keys.ts'
import { findData } from './emptiness.ts'
import type { LastDestination } from './last-destination.ts'

export type ScheduleCheckParts = {
  readonly schedule: BackupSchedule
  readonly parts: BackupParts
  readonly lastDestination: LastDestination
}

/** Thrown when a directory that had backups has none, as when its disk is not mounted. */
export class BackupsVanished extends AetherError {}

/** Returns why the schedule must wait, or undefined if it may take backups. */
export async function findPause(
  directory: BackupDirectory,
  { schedule, parts, lastDestination }: ScheduleCheckParts,
): Promise<PauseReason | undefined> {
  if ((await readRestore(parts))?.isFinished === false) return 'restored'
  const control = unwrap(await parts.control.list(BACKUP_KEYS))
  const origin = control.find(({ key }) => key === ORIGIN)?.value ?? ''
  const server = { origin, writer: writerOf(control) }
  const isNewlyRestored =
    server.writer !== undefined && !control.some(({ key }) => key === LAST_BACKUP)
  let newest: Backup | undefined
  let isWriter: boolean | undefined
  try {
    newest = await findNewest(directory, origin)
    const key = await BackupKey.read(schedule.keyFile)
    isWriter = newest && key && isWrittenBy(server, newest, key)
  } catch (error) {
    // On a new machine, the files may not belong to the node's user until `backup setup` has run.
    if (!isNewlyRestored) throw error
  }
  if (isNewlyRestored && !isWriter) return 'restored'
  if (isWriter === false) return 'superseded'
  await requireEarlierBackups(directory, lastDestination)
  if (newest !== undefined) {
    await lastDestination.set(directory.path)
    return undefined
  }
  return (await findData(parts)) === undefined ? 'empty' : undefined
}

/** Rejects with `BackupsVanished` if the directory has lost its backups. */
export async function requireEarlierBackups(
  directory: BackupDirectory,
  lastDestination: LastDestination,
): Promise<void> {
  if (await hasLostBackups(directory, lastDestination)) {
    throw new BackupsVanished(
      'backup-failed',
      `the earlier backups in ${directory.path} are gone, so its disk may not be mounted`,
      `Mount the disk. Or, to start again in this place: aether backup setup ${shellWord(directory.path)}`,
    )
  }
}

/**
 * Reports whether the directory's earlier backups are gone, and `backup setup` has not accepted
 * that. Backups that `backup create` has put in their place do not count.
 */
export async function hasLostBackups(
  directory: BackupDirectory,
  lastDestination: LastDestination,
): Promise<boolean> {
  const { storage, path } = directory
  if ((await directory.ids()).length > 0) return hasMark(storage, '.substitute')
  return (await lastDestination.is(path)) && !(await hasMark(storage, '.accepted'))
}

async function findNewest(directory: BackupDirectory, origin: string): Promise<Backup | undefined> {
  for await (const backup of directory.newestFirst()) {
    if (backup.origin === origin) return backup
  }
  return undefined
}
