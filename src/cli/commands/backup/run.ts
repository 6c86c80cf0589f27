/** What the backup commands share: their files, their progress line and their failures. */

import { resolve } from 'node:path'
import type { BackupDirectory, Damage } from '../../../backup/directory.driver.ts'
import {
  type Backup,
  backupFailure,
  type OnProgress,
  type Unreadable,
} from '../../../backup/index.ts'
import { openBackups } from '../../../backup/open.driver.ts'
import { AetherError } from '../../../base/fault.ts'
import { err } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Progress } from '../../output/progress.ts'
import { userFile } from '../../session/kept-tokens.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { RequestFailed } from './client.ts'
import { configuredKey } from './configured.ts'

/** More lines would push the advice off the screen; `--json` has all. */
const LINES_MAX = 20

/** Runs a command on the backups at `given` with a progress line, and turns what it throws into a failure. */
export async function runBackupCommand(
  given: string,
  session: Session,
  work: (directory: BackupDirectory, onProgress: OnProgress) => Outcome,
): Outcome {
  let shown: { readonly step: string; readonly progress: Progress } | undefined
  const onProgress: OnProgress = (step, doneBytes, totalBytes) => {
    if (shown?.step !== step) shown = { step, progress: new Progress(session, step, totalBytes) }
    shown.progress.show(doneBytes)
  }
  try {
    using directory = await openBackups(given, session.environment.cwd)
    return await work(directory, onProgress)
  } catch (error) {
    if (error instanceof RequestFailed) return err(error.failure)
    if (error instanceof AetherError) return err(refused(plain(error.message), plain(error.next)))
    const { syscall, path = resolve(session.environment.cwd, given) } =
      error as NodeJS.ErrnoException
    if (syscall === undefined) throw error
    return err(fileFailure(path, error))
  } finally {
    shown?.progress.end()
  }
}

/** Returns the key's absolute path: `--key`, that of `[backup]`, or the user's own key. */
export function keyFileOf(
  flag: string | undefined,
  directory: BackupDirectory,
  { environment }: Session,
): string | undefined {
  const file =
    flag ?? configuredKey(directory, environment) ?? userFile('backup.key', environment.env)
  return file === undefined ? undefined : resolve(environment.cwd, file)
}

/** The ids of all backups, oldest first, or only `id`. Rejects when there is none. */
export async function chooseBackups(
  directory: BackupDirectory,
  id: string | undefined,
): Promise<string[]> {
  const ids = await directory.ids()
  if (ids.length === 0) {
    throw backupFailure(
      `there is no complete backup in ${directory.path}`,
      `Create a backup, or resume an interrupted backup: aether backup create ${shellWord(directory.path)}`,
    )
  }
  if (id === undefined) return ids
  if (ids.includes(id)) return [id]
  throw backupFailure(
    `there is no backup ${id} in ${directory.path}; the latest is ${ids.at(-1)}`,
    `See all: aether backup list ${shellWord(directory.path)}`,
  )
}

export function damageLines(damage: readonly Damage[]): string[] {
  return shortened(damage.map(({ file, problem }) => `  ${file} is ${problem}`))
}

/** What to do about files of a backup that are in an archive; undefined if there are none. */
export function archiveAdvice(damage: readonly Damage[]): string | undefined {
  if (!damage.some(({ problem }) => problem === 'archived')) return undefined
  return 'Restore the archived files with aws s3api restore-object, and run this again. Remove the lifecycle rule that archives them.'
}

export function unreadableLines({ unreadableBlobs, unreadableRecords }: Unreadable): string[] {
  const blobs = unreadableBlobs.map((digest) => `the file with the SHA-256 ${digest}`)
  return shortened([...unreadableRecords, ...blobs].map((name) => `  ${plain(name)}`))
}

export function excludedLines({ excluded }: Backup): string[] {
  if (excluded === undefined)
    return ['Persistent caches and data directories are not included in backups.']
  if (excluded.length === 0) return []
  return ['Not in this backup:', ...shortened(excluded.map((item) => `  ${plain(item)}`))]
}

function shortened(lines: readonly string[]): string[] {
  const more = lines.length - LINES_MAX
  return more > 0 ? [...lines.slice(0, LINES_MAX), `  and ${more} more`] : [...lines]
}
