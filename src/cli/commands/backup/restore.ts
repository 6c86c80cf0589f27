import type { BackupDirectory } from '../../../backup/directory.driver.ts'
import {
  type Backup,
  backupFailure,
  type ControlRecord,
  countUnreadable,
} from '../../../backup/index.ts'
import { BackupKey } from '../../../backup/key.disk.ts'
import { BackupRestore } from '../../../backup/restore.driver.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { targetOf } from './client.ts'
import { restoredAccess } from './restored-access.ts'
import {
  archiveAdvice,
  chooseBackups,
  damageLines,
  excludedLines,
  findKeyFile,
  runBackupCommand,
  unreadableLines,
} from './run.ts'

export type RestoreFlags = {
  readonly key?: string
  readonly withoutKey?: boolean
  readonly skipDamaged?: boolean
}

/** Runs `aether backup restore`. The key is checked before anything is changed on the server. */
export async function restore(
  location: string,
  requestedId: string | undefined,
  flags: RestoreFlags,
  session: Session,
): CommandOutcome {
  if (flags.withoutKey && flags.key !== undefined) {
    return err(badUsage('--key and --without-key cannot be used together'))
  }
  return runBackupCommand(location, session, async (directory, onProgress) => {
    const backup = await chooseBackup(directory, requestedId)
    const { id, createdMs, sizeBytes, unreadableBlobs, unreadableRecords, excluded } = backup
    const control = flags.withoutKey
      ? []
      : await decrypt(backup, findKeyFile(flags.key, directory, session))
    const { damage, end: completion } = await new BackupRestore({
      directory,
      backup,
      control,
      target: targetOf(session.server),
      skipsDamaged: flags.skipDamaged === true,
      onProgress,
    }).run()
    const data = {
      id,
      createdMs,
      sizeBytes,
      damage,
      unreadableBlobs,
      unreadableRecords,
      excluded,
      ...completion,
    }
    if (completion === undefined) {
      const failure = refused(
        `the restore is incomplete, because files of the backup ${id} cannot be read:`,
        archiveAdvice(damage) ??
          'Either replace these files with intact copies and run this again, or add --skip-damaged to restore everything else.',
      )
      return err({ ...failure, lines: damageLines(damage), data })
    }
    const lines = [`Restored ${id} (${showBytes(sizeBytes)}) into ${session.server.url}.`]
    for (const { from, to } of completion.renamedTokens) {
      lines.push(
        plain(`This server's existing token ${from} was renamed to ${to}, and stays valid.`),
      )
    }
    const access = await restoredAccess(control, session.server)
    lines.push(...access.lines)
    lines.push(...excludedLines(backup))
    if (flags.withoutKey) lines.push(WITHOUT_KEY_NOTE)
    if (damage.length > 0) lines.push('Skipped:', ...damageLines(damage))
    if (countUnreadable(backup) > 0) {
      lines.push(
        'These files were already damaged when the backup was created:',
        ...unreadableLines(backup),
      )
    }
    return ok({ data: { ...data, ...access.data }, text: lines.join('\n') })
  })
}

async function chooseBackup(directory: BackupDirectory, id: string | undefined): Promise<Backup> {
  const ids = await chooseBackups(directory, id)
  const backup = await directory.readBackup(ids.at(-1) ?? '')
  if (backup.ok) return backup.value
  throw backupFailure(
    `${backup.error.file} in ${directory.path} is ${backup.error.problem}`,
    archiveAdvice([backup.error]) ??
      `Choose another backup from aether backup list ${shellWord(directory.path)}`,
  )
}

async function decrypt(backup: Backup, keyFile: string | undefined): Promise<ControlRecord[]> {
  const key = keyFile === undefined ? undefined : await BackupKey.read(keyFile)
  if (key === undefined || key.id !== backup.keyId) {
    const keyState = key === undefined ? 'does not exist' : `has the key ${key.id}`
    const detail = keyFile === undefined ? '' : `, but ${keyFile} ${keyState}`
    throw backupFailure(
      `the backup ${backup.id} needs the key ${backup.keyId}${detail}`,
      'Specify the key file with --key <file>. If it is lost, --without-key restores the artifacts.',
    )
  }
  const control = key.decrypt(backup)
  if (control !== undefined) return control
  throw backupFailure(
    `the backup ${backup.id} was modified after it was created`,
    'Restore another backup, or another copy of this one.',
  )
}

const WITHOUT_KEY_NOTE =
  "Repositories, tokens, blueprints and secrets were not restored. To get a repository's artifacts back, add the repository again under its old name."
