import { addAbortListener } from 'node:events'
import type { Logger } from 'pino'
import type { PauseReason, ScheduleStatus } from '../../api-types/backup-status.ts'
import { createBackup } from '../../backup/create.driver.ts'
import type { BackupDirectory } from '../../backup/directory.driver.ts'
import { countUnreadable } from '../../backup/index.ts'
import { DirectoryBusy } from '../../backup/lock.disk.ts'
import { openBackups } from '../../backup/open.driver.ts'
import { AetherError } from '../../base/fault.ts'
import { describeFileError } from '../../base/file-error.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { errorMessage } from '../../base/text.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import { ClusterSource } from './cluster-source.ts'
import type { LastDestination } from './last-destination.ts'
import { requireOutsideStore } from './outside-store.ts'
import {
  BackupsVanished,
  findPause,
  hasLostBackups,
  requireEarlierBackups,
  type ScheduleCheckParts,
} from './schedule-check.ts'

/**
 * Counters of requests for an immediate backup. A request during a backup triggers another backup.
 */
export type BackupRequests = { made: number; handled: number }

export type ScheduleOptions = ScheduleCheckParts & {
  readonly requests: BackupRequests
  readonly audit: AuditRecorder
  readonly log: Logger
  /** Called after each attempt, with the error message and any advice if the attempt failed. */
  readonly onOutcome: (failure: string | undefined, advice?: string) => void
  /** Called in each run, with undefined if the schedule is not paused. */
  readonly onPause: (reason: PauseReason | undefined) => void
  readonly jobs: Jobs
}

/**
 * Longest wait between two runs of the job, also after a failure. Longer timers would be
 * unreliable, since timers pause on a suspended machine.
 */
const WAIT_MS_MAX = 300_000

/** How far in the future a backup may be dated, since the clocks of machines differ. */
const CLOCK_SKEW_MS_MAX = 300_000

/** Interval at which an empty server looks for its first data. */
const EMPTY_POLL_MS = 10_000

/** Random extra delay, so that nodes sharing a directory do not request its lock simultaneously. */
const JITTER_MS_MAX = 1_000

/** Backups copy one file at a time, to leave disk bandwidth and I/O threads for builds. */
const CONCURRENCY = 1

/**
 * Starts a job that takes a backup on request, and whenever the newest backup in the directory is
 * older than `every`. Nodes that share a directory therefore take one backup per interval between
 * them.
 */
export function startSchedule(options: ScheduleOptions): Job {
  const { schedule, log, jobs, requests } = options
  const delayMs = (waitMs: number) => Math.min(waitMs, WAIT_MS_MAX) + Math.random() * JITTER_MS_MAX
  let haveBackupsVanished = false
  const onOutcome = (failure: string | undefined) => {
    haveBackupsVanished = false
    options.onOutcome(failure)
  }

  const run = async (signal: AbortSignal): Promise<void> => {
    const { made } = requests
    try {
      const isRequested = made > requests.handled
      const dueInMs = await backUpIfDue({ ...options, onOutcome }, isRequested, signal)
      // The disk is back, even if no backup was due.
      if (haveBackupsVanished) onOutcome(undefined)
      job.wake(delayMs(dueInMs))
      requests.handled = made
    } catch (error) {
      if (signal.aborted) return
      job.wake(delayMs(schedule.every))
      const detail = { directory: schedule.directory, ...explainFailure(error) }
      if (error instanceof DirectoryBusy) {
        log.info(detail, 'the scheduled backup is waiting because its directory is in use')
        return
      }
      requests.handled = made
      haveBackupsVanished = error instanceof BackupsVanished
      options.onOutcome(detail.reason, detail.next)
      log.error(detail, 'the scheduled backup failed')
      throw error
    }
  }
  const job = jobs.start({ name: 'backup', run, backOff: 'none' }, 0)
  return job
}

/** Returns why backups could not be written or listed, and what to do, if that is known. */
export function explainFailure(error: unknown): { reason: string; next?: string } {
  if (error instanceof AetherError) return { reason: error.message, next: error.next }
  const path = (error as NodeJS.ErrnoException | undefined)?.path
  if (path === undefined) return { reason: errorMessage(error) }
  const next = 'Repair that path, or change it in [backup] of aether.toml, which needs no restart.'
  return { reason: `${path}: ${describeFileError(error)}`, next }
}

/** Maximum number of backups listed: over a month of daily backups. Each costs one read. */
const LISTED_MAX = 50

/** Lists the newest backups of a schedule, skipping any whose table of contents is damaged. */
export async function listBackups(
  schedule: BackupSchedule,
  lastDestination: LastDestination,
): Promise<Pick<ScheduleStatus, 'backups' | 'keyId' | 'hasLostBackups'>> {
  using directory = await openBackups(schedule.directory, '.')
  const ids = (await directory.ids()).slice(-LISTED_MAX).reverse()
  const read = await Promise.all(ids.map((id) => directory.readBackup(id)))
  const intact = read.flatMap((backup) => (backup.ok ? backup.value : []))
  const backups = intact.map(({ id, createdMs, sizeBytes }) => ({ id, createdMs, sizeBytes }))
  const isLost = await hasLostBackups(directory, lastDestination)
  return { backups, keyId: intact[0]?.keyId, hasLostBackups: isLost || undefined }
}

/**
 * Takes a backup if one is due or requested. Returns the milliseconds until the next backup is due.
 */
async function backUpIfDue(
  options: ScheduleOptions,
  isRequested: boolean,
  signal: AbortSignal,
): Promise<number> {
  const { schedule, parts, log } = options
  const { directory, keyFile, keep, every } = schedule
  using backups = await openBackups(directory, '.')
  // Close the store on abort, so that an unresponsive store cannot delay the node's shutdown.
  using _ = addAbortListener(signal, () => backups.storage.close())
  const pause = isRequested ? undefined : await findPause(backups, options)
  options.onPause(pause)
  if (pause !== undefined) return pause === 'empty' ? Math.min(every, EMPTY_POLL_MS) : every
  const ageMs = await newestAgeMs(backups, parts.deletionClock.stampMs())
  if (ageMs < every && !isRequested) return every - ageMs
  const { backup, addedBytes, archivedCount, removed, foreign, damage, isNewKey } =
    await createBackup({
      source: new ClusterSource(parts),
      directory: backups,
      keyFile,
      keep,
      concurrency: CONCURRENCY,
      requireOutside: requireOutsideStore,
      signal,
      // A request skips `findPause`, and the disk may also have been unmounted since that check.
      checkDirectory: () => requireEarlierBackups(backups, options.lastDestination),
      onRemoved(old) {
        const detail = `beyond keep = ${keep}, from ${directory}`
        options.audit.enqueue({ by: 'aether', action: 'purge', subject: `backup ${old}`, detail })
      },
    })
  await options.lastDestination.set(backups.path)
  const { id, keyId, sizeBytes, unreadableBlobs, unreadableRecords, excluded = [] } = backup
  if (isNewKey) log.warn({ keyFile, keyId }, NEW_KEY_MESSAGE)
  log.info({ directory, id, sizeBytes, addedBytes, removed, keyFile }, 'a backup is complete')
  if (foreign.length > 0) log.info({ directory, foreign }, FOREIGN_MESSAGE)
  if (damage !== undefined) log.warn({ directory, ...damage }, OLD_DAMAGE_MESSAGE)
  if (archivedCount > 0) log.warn({ directory, archivedCount }, ARCHIVED_MESSAGE)
  if (excluded.length > 0) log.warn({ id, excluded }, 'the backup lacks data of applications')
  const isComplete = countUnreadable(backup) === 0
  if (!isComplete) log.error({ id, unreadableBlobs, unreadableRecords }, SKIPPED_FILES_MESSAGE)
  options.onOutcome(isComplete ? undefined : SKIPPED_FILES_MESSAGE)
  return Math.max(0, backup.createdMs + every - parts.deletionClock.stampMs())
}

/** Returns the age of the newest backup. Ignores backups that a wrong clock dated in the future. */
async function newestAgeMs(directory: BackupDirectory, nowMs: number): Promise<number> {
  for await (const { createdMs } of directory.newestFirst()) {
    if (createdMs < nowMs + CLOCK_SKEW_MS_MAX) return nowMs - createdMs
  }
  return Infinity
}

const SKIPPED_FILES_MESSAGE = 'the backup skipped files that are damaged on the server'
const FOREIGN_MESSAGE =
  'backups of other servers were kept; to remove one, delete its file in the folder backups'
const NEW_KEY_MESSAGE =
  'a backup key was created: keep a copy on another machine, ' +
  'since secrets cannot be restored without it'
const ARCHIVED_MESSAGE =
  'backup files were found in archive storage such as Glacier; ' +
  'remove the rule that archives them, since it can make any backup unrestorable'
const OLD_DAMAGE_MESSAGE =
  'an older backup is damaged, so unused backup data was not deleted and no space was freed; run aether backup verify'
