import { takeOver } from '../../../api-types/backup.ts'
import { HOLD_TEXT, resumeAdvice, TAKE_OVER_ADVICE } from '../../../api-types/backup-pause-text.ts'
import { listCertificates } from '../../../api-types/certificates.ts'
import type { Damage } from '../../../backup/directory.driver.ts'
import {
  type Backup,
  backupFailure,
  type ControlRecord,
  countUnreadable,
  FORMATS,
} from '../../../backup/index.ts'
import { BackupKey } from '../../../backup/key.disk.ts'
import { BackupRestore } from '../../../backup/restore.driver.ts'
import { roughDuration } from '../../../base/duration.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { ACME_PREFIX } from '../../../base/stored-names.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { type Losses, repairDamage } from '../../../node/backup/damage-repair.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { targetOf } from './client.ts'
import { chooseBackup } from './restore-choice.ts'
import { restoredAccess } from './restored-access.ts'
import {
  archiveAdvice,
  damageLines,
  excludedLines,
  findKeyFile,
  runBackupCommand,
  truncateLines,
  unreadableLines,
} from './run.ts'
import { TAKEN_OVER } from './take-over.ts'

export type RestoreFlags = {
  readonly key?: string
  readonly withoutKey?: boolean
  readonly skipDamaged?: boolean
  readonly takeOver?: boolean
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
    const backup = await chooseBackup(directory, requestedId, session)
    const { id, createdMs, sizeBytes, unreadableBlobs, unreadableRecords, excluded } = backup
    const { key, control } = flags.withoutKey
      ? { key: undefined, control: [] }
      : await decrypt(backup, findKeyFile(flags.key, directory, session))
    announce(backup, session)
    const target = targetOf(session.server)
    const skipsDamaged = flags.skipDamaged === true
    const run = new BackupRestore({ directory, backup, key, target, skipsDamaged, onProgress })
    const damage = await run.restoreData()
    const isDamaged = damage.length > 0
    const losses =
      isDamaged && skipsDamaged ? await repairDamage(directory, backup, run) : undefined
    const completion = isDamaged && !skipsDamaged ? undefined : await target.finish(id, control)
    const data = {
      id,
      createdMs,
      sizeBytes,
      damage,
      unreadableBlobs,
      unreadableRecords,
      excluded,
      ...losses,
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
    if (flags.withoutKey) lines.push(withoutKeyNote(backup))
    if (losses !== undefined) lines.push(...lossLines(damage, losses))
    if (countUnreadable(backup) > 0) {
      lines.push(
        'These files were already damaged when the backup was created:',
        ...unreadableLines(backup),
      )
    }
    if (completion.isSchedulePaused) {
      const advice = flags.withoutKey ? NEW_DIRECTORY_ADVICE : resumeAdvice(directory.path)
      lines.push(`Scheduled backups are paused. Leave them so in a drill, but ${advice}`)
    }
    let { isHeld } = completion
    if (flags.takeOver) {
      const taken = await callApi(session.server, takeOver)
      if (!taken.ok) return err({ ...taken.error, lines, next: 'aether backup take-over' })
      isHeld = false
      lines.push(TAKEN_OVER)
    } else if (isHeld) {
      lines.push(`Note: ${HOLD_TEXT}. Leave it so in a drill, but ${TAKE_OVER_ADVICE}`)
    }
    const areOrdersPaused = (!flags.takeOver && (await usesAcme(control, session))) || undefined
    return ok({
      data: { ...data, ...access.data, areOrdersPaused, isHeld },
      text: lines.join('\n'),
    })
  })
}

/** Reports whether the original server or the restored one orders certificates. */
async function usesAcme(control: readonly ControlRecord[], { server }: Session): Promise<boolean> {
  if (control.some(({ key }) => key.startsWith(ACME_PREFIX))) return true
  const listed = await callApi(server, listCertificates)
  return listed.ok && listed.value.isAutomatic
}

function announce({ id, createdMs, sizeBytes, aetherVersion }: Backup, session: Session): void {
  if (session.json) return
  const age = roughDuration(Math.max(0, Date.now() - createdMs))
  const facts = `${showBytes(sizeBytes)}, taken ${age} ago by Aether ${plain(aetherVersion)}`
  session.environment.stderr.write(`Restoring ${id} (${facts}) into ${session.server.url}.\n`)
}

function lossLines(damage: readonly Damage[], { missing, outdated }: Losses): string[] {
  const list = (heading: string, names: readonly string[]) =>
    names.length === 0 ? [] : [heading, ...truncateLines(names.map((name) => `  ${plain(name)}`))]
  return [
    'Skipped:',
    ...damageLines(damage),
    ...list('These files have lost their content. Deploy them again, or delete them:', missing),
    ...list('These may lack files or recent changes, including deletions:', outdated),
    'The skipped files may also have held other data, such as users, messages or audit entries.',
  ]
}

async function decrypt(backup: Backup, keyFile: string | undefined) {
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
  if (control !== undefined) return { key, control }
  throw backupFailure(
    `the backup ${backup.id} was modified after it was created`,
    'Restore another backup, or another copy of this one.',
  )
}

const NEW_DIRECTORY_ADVICE = 'otherwise run on the server: aether backup setup <new directory>'

function withoutKeyNote({ format }: Backup): string {
  const users = format >= FORMATS.withEncryptedUsers ? 'users, ' : ''
  return `Repositories, ${users}tokens, grants, blueprints and secrets were not restored. To get a repository's artifacts back, add the repository again under its old name.`
}
