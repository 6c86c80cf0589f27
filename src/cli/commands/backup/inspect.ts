/** `aether backup list` and `aether backup verify`. Both only read the backup directory. */

import { countUnreadable } from '../../../backup/index.ts'
import { BackupKey } from '../../../backup/key.disk.ts'
import { isLocked } from '../../../backup/lock.disk.ts'
import { BackupVerifier, type VerifyResult } from '../../../backup/verify.driver.ts'
import { describeFileError } from '../../../base/file-error.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcSecond } from '../../../base/timestamp.ts'
import { refused } from '../../../client/failure.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import {
  archiveAdvice,
  chooseBackups,
  damageLines,
  findKeyFile,
  runBackupCommand,
  unreadableLines,
} from './run.ts'

/**
 * Runs `aether backup list`, which prints backups oldest first. It reads only each backup's index.
 */
export function list(location: string | undefined, session: Session): CommandOutcome {
  return runBackupCommand(location, session, async (directory) => {
    // The lock is read first, so that a backup that ends meanwhile is running or listed.
    const isRunning = await isLocked(directory.storage).catch((error) => {
      warn(session, `cannot tell whether a backup is running: ${describeFileError(error)}`)
      return undefined
    })
    if (isRunning && (await directory.ids()).length === 0) {
      const message = `a backup is running, but there is no complete backup in ${directory.path} yet`
      const failure = refused(message, 'Run this command again when it has finished.')
      return err({ ...failure, data: { isRunning } })
    }
    const backups: object[] = []
    const rows: string[][] = []
    for (const id of await chooseBackups(directory, undefined)) {
      const read = await directory.readBackup(id)
      if (!read.ok) {
        backups.push({ id, isDamaged: true })
        rows.push([id, '', '', '', '', `the backup index is ${read.error.problem}`])
        continue
      }
      const { createdMs, sizeBytes, aetherVersion, keyId, unreadableBlobs, unreadableRecords } =
        read.value
      backups.push({
        id,
        createdMs,
        sizeBytes,
        aetherVersion,
        keyId,
        unreadableBlobs,
        unreadableRecords,
      })
      const time = formatUtcSecond(createdMs)
      const missingCount = countUnreadable(read.value)
      const note = missingCount > 0 ? `missing files: ${missingCount}` : ''
      rows.push([id, time, showBytes(sizeBytes), aetherVersion, keyId, note])
    }
    const table = plainTable(['id', 'created (UTC)', 'size', 'version', 'key', ''], rows)
    const text = isRunning
      ? `${table}\nA backup is running, and is listed once it is complete.`
      : table
    return ok({ data: { backups, isRunning }, text })
  })
}

/** Runs `aether backup verify`. Fails if a backup cannot be restored completely. */
export function verify(
  location: string | undefined,
  id: string | undefined,
  keyFlag: string | undefined,
  session: Session,
): CommandOutcome {
  return runBackupCommand(location, session, async (directory, onProgress) => {
    const ids = await chooseBackups(directory, id)
    const keyFile = findKeyFile(keyFlag, directory, session)
    const key = keyFile === undefined ? undefined : await BackupKey.read(keyFile)
    const verifier = new BackupVerifier(directory, key, onProgress)
    const backups: VerifyResult[] = []
    for (const each of ids) backups.push(await verifier.verify(each))
    const data = { backups, checkedBytes: verifier.checkedBytes }
    const lines = backups.flatMap(describe)
    const damage = backups.flatMap((backup) => backup.damage)
    if (damage.length > 0 || backups.some((backup) => countUnreadable(backup) > 0)) {
      const next =
        damage.length > 0
          ? `Replace the damaged files from a copy. If you have no copy, delete them and run aether backup create ${shellWord(directory.path)}. That command downloads the missing files that the server still has.`
          : 'Either redeploy the damaged files or delete them from the server. Then take another backup.'
      const failure = refused(
        `not all backups in ${directory.path} are intact`,
        archiveAdvice(damage) ?? next,
      )
      return err({ ...failure, lines, data })
    }
    if (keyFlag !== undefined && backups.some(({ isKeyChecked }) => !isKeyChecked)) {
      const problem =
        key === undefined ? 'does not exist' : 'is not the key that encrypted these backups'
      const next = `See which key they need: aether backup list ${shellWord(directory.path)}`
      return err({ ...refused(`${keyFile} ${problem}`, next), lines, data })
    }
    return ok({ data, text: [...lines, `${showBytes(data.checkedBytes)} checked.`].join('\n') })
  })
}

function describe(backup: VerifyResult): string[] {
  const { id, damage, isKeyChecked } = backup
  const lines = damage.length > 0 ? [`${id} is damaged:`, ...damageLines(damage)] : []
  if (countUnreadable(backup) > 0) {
    lines.push(
      `${id} does not include these files, because they were damaged on the server:`,
      ...unreadableLines(backup),
    )
  }
  if (lines.length > 0) return lines
  const unchecked = '; its secrets were not decrypted. To verify them, add --key <file>'
  return [`${id} is intact${isKeyChecked ? '' : unchecked}`]
}
