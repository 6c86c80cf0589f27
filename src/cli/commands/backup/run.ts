/**
 * Code shared by the backup commands: opening backups and keys, showing progress, and reporting
 * errors.
 */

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
import { badUsage, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Progress } from '../../output/progress.ts'
import { userConfigPath } from '../../session/kept-tokens.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { RequestFailed } from './client.ts'
import { configuredKey, findSettings } from './configured.ts'

/** Limit on listed items, so that the advice stays on the screen. `--json` lists all. */
const LINES_MAX = 20

/**
 * Opens the backups at `given`, or else in the configured directory, and runs `work` with a
 * progress line. Request, backup and file system errors are converted into a `Failure`.
 */
export async function runBackupCommand(
  given: string | undefined,
  session: Session,
  work: (directory: BackupDirectory, onProgress: OnProgress) => CommandOutcome,
): CommandOutcome {
  const location = given ?? findSettings(undefined, session.environment)?.directory
  if (location === undefined) {
    const next = 'Name the directory, or run the command where and as you ran aether backup setup.'
    return err(badUsage('found no settings with a [backup] directory', next))
  }
  let current: { readonly step: string; readonly progress: Progress } | undefined
  const onProgress: OnProgress = (step, doneBytes, totalBytes) => {
    if (current?.step !== step) {
      current = { step, progress: new Progress(session, step, totalBytes) }
    }
    current.progress.show(doneBytes)
  }
  try {
    using directory = await openBackups(location, session.environment.cwd)
    return await work(directory, onProgress)
  } catch (error) {
    if (error instanceof RequestFailed) return err(error.failure)
    if (error instanceof AetherError) return err(refused(plain(error.message), plain(error.next)))
    const { syscall, path = resolve(session.environment.cwd, location) } =
      error as NodeJS.ErrnoException
    if (syscall === undefined) throw error
    return err(fileFailure(path, error))
  } finally {
    current?.progress.end()
  }
}

/**
 * Returns the key file's absolute path, from `--key`, the `[backup]` settings, or the user's
 * default.
 */
export function findKeyFile(
  flag: string | undefined,
  directory: BackupDirectory,
  { environment }: Session,
): string | undefined {
  const file =
    flag ?? configuredKey(directory, environment) ?? userConfigPath('backup.key', environment.env)
  return file === undefined ? undefined : resolve(environment.cwd, file)
}

/**
 * Returns `id` if it is given, or else all backup ids, oldest first. Rejects if no backup matches.
 */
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
  return truncateLines(damage.map(({ file, problem }) => `  ${file} is ${problem}`))
}

/**
 * Returns advice for backup files in archive storage such as Glacier, or undefined if there are
 * none.
 */
export function archiveAdvice(damage: readonly Damage[]): string | undefined {
  if (!damage.some(({ problem }) => problem === 'archived')) return undefined
  return 'Restore the archived files with aws s3api restore-object, and run this again. Remove the lifecycle rule that archives them.'
}

export function unreadableLines({ unreadableBlobs, unreadableRecords }: Unreadable): string[] {
  const blobs = unreadableBlobs.map((digest) => `the file with the SHA-256 ${digest}`)
  return truncateLines([...unreadableRecords, ...blobs].map((name) => `  ${plain(name)}`))
}

export function excludedLines({ excluded }: Pick<Backup, 'excluded'>): string[] {
  if (excluded === undefined) {
    return ['Persistent caches and data directories are not in this backup.']
  }
  if (excluded.length === 0) return []
  return ['Not in this backup:', ...truncateLines(excluded.map((item) => `  ${plain(item)}`))]
}

export function truncateLines(lines: readonly string[]): string[] {
  const omittedCount = lines.length - LINES_MAX
  return omittedCount > 0
    ? [...lines.slice(0, LINES_MAX), `  and ${omittedCount} more`]
    : [...lines]
}
