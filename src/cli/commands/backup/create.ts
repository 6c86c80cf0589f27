import { getBackupStatus } from '../../../api-types/backup-status.ts'
import { type CreatedBackup, createBackup } from '../../../backup/create.driver.ts'
import type { BackupDirectory } from '../../../backup/directory.driver.ts'
import { addMark, countUnreadable, hasMark } from '../../../backup/index.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { requireOutsideStore } from '../../../node/backup/outside-store.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { sourceOf } from './client.ts'
import { enterUnitFor, isAt } from './configured.ts'
import { excludedLines, findKeyFile, runBackupCommand, unreadableLines } from './run.ts'

export type CreateFlags = { readonly key?: string; readonly keep?: number }

/** Objects copied concurrently, so that fetching and hashing overlap with syncing to disk. */
const CONCURRENCY = 4

/**
 * Runs `aether backup create`. Fails if files were left out because they are damaged on the server.
 */
export function create(location: string, flags: CreateFlags, session: Session): CommandOutcome {
  return runBackupCommand(location, session, async (backups, onProgress) => {
    const keyFile = findKeyFile(flags.key, backups, session)
    if (keyFile === undefined) {
      return err(
        badUsage(
          'cannot store the key: the current user has no home directory',
          'Specify a file with --key <file>.',
        ),
      )
    }
    enterUnitFor(backups, session.environment)
    const directory = backups.path
    const removed: string[] = []
    const created = await createBackup({
      source: sourceOf(session.server),
      directory: backups,
      keyFile,
      keep: flags.keep,
      concurrency: CONCURRENCY,
      requireOutside: requireOutsideStore,
      checkDirectory: () => warnOfLostBackups(backups, session),
      onProgress,
      onRemoved: (id) => removed.push(id),
    }).catch((error) => {
      if (removed.length > 0) warn(session, `removed before the failure: ${removed.join(', ')}`)
      throw error
    })
    const { id, createdMs, sizeBytes, keyId, unreadableBlobs, unreadableRecords } = created.backup
    const { addedBytes, archivedCount, foreign, isNewKey } = created
    const key = { id: keyId, file: keyFile, isNew: isNewKey }
    const data = {
      id,
      directory,
      createdMs,
      sizeBytes,
      addedBytes,
      key,
      removed,
      foreign,
      unreadableBlobs,
      unreadableRecords,
      archivedCount,
      excluded: created.backup.excluded,
    }
    const lines = describe(created, directory, keyFile)
    if (countUnreadable(created.backup) === 0) return ok({ data, text: lines.join('\n') })
    const failure = refused(
      'the backup was created, but is missing files that are damaged on the server:',
      'Either redeploy the damaged files or delete them from the server. Then take another backup.',
    )
    return err({ ...failure, lines: [...unreadableLines(created.backup), ...lines], data })
  })
}

/**
 * Warns if a schedule's backups are missing from the directory, and marks it so that the new backup
 * does not end the schedule's failure. The backup is still taken, since scripts rotate disks.
 */
async function warnOfLostBackups(directory: BackupDirectory, session: Session): Promise<void> {
  const { path, storage } = directory
  if (!(await hasMark(storage, '.substitute'))) {
    if ((await directory.ids()).length > 0) return
    const status = await callApi(session.server, getBackupStatus)
    const schedules = status.ok ? status.value.schedules : []
    if (!schedules.some((each) => each.hasLostBackups && isAt(directory, each.directory))) return
    await directory.prepare()
    await addMark(storage, '.substitute')
  }
  warn(
    session,
    `the earlier backups in ${path} are gone, so its disk may not be mounted. Scheduled backups fail until you mount it, or accept this place: aether backup setup ${shellWord(path)}`,
  )
}

function describe(created: CreatedBackup, directory: string, keyFile: string): string[] {
  const { backup, addedBytes, archivedCount, removed, foreign, damage, isNewKey } = created
  const size = `${showBytes(backup.sizeBytes)}, of which ${showBytes(addedBytes)} were copied`
  const lines = [
    `Backup ${backup.id} is in ${directory}: ${size}.`,
    `Its secrets are encrypted with the ${isNewKey ? 'new ' : ''}key ${backup.keyId} in ${keyFile}.`,
    'Store a copy of the key file separately from the backup. Secrets cannot be restored without it.',
    ...excludedLines(backup),
  ]
  if (removed.length > 0) lines.push(`Removed: ${removed.join(', ')}.`)
  if (foreign.length > 0) {
    lines.push(
      `Kept the backups of other servers: ${foreign.join(', ')}. To remove one, delete its file in ${directory}/backups.`,
    )
  }
  if (archivedCount > 0) {
    lines.push(
      `${showCount(archivedCount, 'file was', 'files were')} in archive storage such as Glacier, where Aether cannot read files. The archived files that this backup needs were copied again from the server to the bucket.`,
      "Remove the bucket's lifecycle rule that archives backup files. The rule can make any backup unrestorable, including the newest.",
    )
  }
  if (damage !== undefined) {
    lines.push(
      `Unused backup data was not deleted, because an older backup cannot be read: ${damage.file} is ${damage.problem}.`,
      `Find the affected backups: aether backup verify ${shellWord(directory)}`,
    )
  }
  return lines
}
