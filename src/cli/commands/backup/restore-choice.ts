import type { BackupDirectory } from '../../../backup/directory.driver.ts'
import { type Backup, backupFailure } from '../../../backup/index.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { isEmptyBackup } from '../../../node/backup/emptiness.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { archiveAdvice, chooseBackups } from './run.ts'

/** Returns the backup to restore: the requested one, or else the newest. */
export async function chooseBackup(
  directory: BackupDirectory,
  id: string | undefined,
  session: Session,
): Promise<Backup> {
  const ids = await chooseBackups(directory, id)
  const backup = await directory.readBackup(ids.at(-1) ?? '')
  if (!backup.ok) {
    throw backupFailure(
      `${backup.error.file} in ${directory.path} is ${backup.error.problem}`,
      archiveAdvice([backup.error]) ??
        `Choose another backup from aether backup list ${shellWord(directory.path)}`,
    )
  }
  if (id === undefined && (await isEmptyBackup(directory, backup.value))) {
    await requireAllEmpty(directory, backup.value)
    warn(session, `the backup ${backup.value.id} has no artifacts`)
  }
  return backup.value
}

/** Rejects if an older backup has data, as when a replacement server has backed itself up. */
async function requireAllEmpty(directory: BackupDirectory, newest: Backup): Promise<void> {
  for await (const backup of directory.newestFirst()) {
    if (backup.id === newest.id || (await isEmptyBackup(directory, backup))) continue
    throw backupFailure(
      `the newest backup, ${newest.id}, has no artifacts, but an older backup has data`,
      `Name the backup to restore: aether backup restore ${shellWord(directory.path)} ${shellWord(backup.id)}`,
    )
  }
}
