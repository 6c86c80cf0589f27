import { addAbortListener } from 'node:events'
import type { Logger } from 'pino'
import type { ScheduleStatus } from '../../api-types/backup-status.ts'
import { createBackup } from '../../backup/create.driver.ts'
import type { BackupDirectory } from '../../backup/directory.driver.ts'
import { countUnreadable } from '../../backup/index.ts'
import { DirectoryBusy } from '../../backup/lock.disk.ts'
import { openBackups } from '../../backup/open.driver.ts'
import { AetherError } from '../../base/fault.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { errorMessage } from '../../base/text.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import type { BackupParts } from './cluster-access.ts'
import { ClusterSource } from './cluster-source.ts'
import { requireOutsideStore } from './outside-store.ts'

/** Counts the requests for an immediate backup. A request during a backup causes another one. */
export type BackupRequests = { made: number; handled: number }

export type ScheduleOptions = {
  readonly requests: BackupRequests
  readonly schedule: BackupSchedule
  readonly parts: BackupParts
  readonly audit: AuditRecorder
  readonly log: Logger
  /** Called after each attempt, with the reason if it has failed. */
  readonly onOutcome: (failure: string | undefined) => void
  readonly jobs: Jobs
}

/** After a failure; also the longest sleep, since timers stand still on a suspended machine. */
const RETRY_MS = 300_000

/** While members have yet to announce the feature, which takes a moment after each upgrade. */
const POLL_MS = 1_000

/** One file at a time leaves the disk and its threads to the builds. */
const CONCURRENCY = 1

/**
 * Takes a backup whenever the newest one in the directory is older than `every`. The
 * directory is the only state, so nodes that share one take turns.
 */
export function startSchedule(options: ScheduleOptions): Job {
  const { schedule, parts, log, jobs, requests } = options
  // Nodes that share the directory must not all ask for its lock at the same moment.
  const pauseMs = (waitMs: number) => Math.min(waitMs, RETRY_MS) + Math.random() * POLL_MS

  const run = async (signal: AbortSignal): Promise<void> => {
    if (!parts.isKnownByAll('backup')) return job.wake(pauseMs(POLL_MS))
    const { made } = requests
    try {
      job.wake(pauseMs(await backUpIfDue(options, made > requests.handled, signal)))
      requests.handled = made
    } catch (error) {
      if (signal.aborted) return
      job.wake(pauseMs(schedule.every))
      const next = error instanceof AetherError ? error.next : undefined
      const detail = { directory: schedule.directory, reason: errorMessage(error), next }
      if (error instanceof DirectoryBusy) {
        log.info(detail, 'the scheduled backup is waiting because its directory is in use')
        return
      }
      requests.handled = made
      options.onOutcome(detail.reason)
      log.error(detail, 'the scheduled backup failed')
      throw error
    }
  }
  const job = jobs.start({ name: 'backup', run, backOff: 'none' }, 0)
  return job
}

/** More than a month of daily backups; each takes a read of the directory. */
const LISTED_MAX = 50

/** The newest backups of a schedule, without those whose table of contents is damaged. */
export async function listBackups(
  schedule: BackupSchedule,
): Promise<Pick<ScheduleStatus, 'backups' | 'keyId'>> {
  using directory = await openBackups(schedule.directory, '.')
  const ids = (await directory.ids()).slice(-LISTED_MAX).reverse()
  const read = await Promise.all(ids.map((id) => directory.readBackup(id)))
  const intact = read.flatMap((backup) => (backup.ok ? backup.value : []))
  const backups = intact.map(({ id, createdMs, sizeBytes }) => ({ id, createdMs, sizeBytes }))
  return { backups, keyId: intact[0]?.keyId }
}

/** Resolves with the time until the next backup is due. */
async function backUpIfDue(
  options: ScheduleOptions,
  isRequested: boolean,
  signal: AbortSignal,
): Promise<number> {
  const { schedule, parts, log } = options
  const { directory, keyFile, keep, every } = schedule
  using backups = await openBackups(directory, '.')
  // A store that does not answer must not hold up the end of the node.
  using _ = addAbortListener(signal, () => backups.storage.close())
  const ageMs = await newestAgeMs(backups, parts.deletionClock.stampMs())
  if (ageMs < every && !isRequested) return every - ageMs
  const { backup, addedBytes, archivedCount, removed, damage, isNewKey } = await createBackup({
    source: new ClusterSource(parts),
    directory: backups,
    keyFile,
    keep,
    concurrency: CONCURRENCY,
    requireOutside: requireOutsideStore,
    signal,
  })
  const { id, keyId, sizeBytes, unreadableBlobs, unreadableRecords } = backup
  if (isNewKey) log.warn({ keyFile, keyId }, NEW_KEY)
  log.info({ directory, id, sizeBytes, addedBytes, removed, keyFile }, 'a backup is complete')
  for (const old of removed) {
    const detail = `beyond keep = ${keep}, from ${directory}`
    options.audit.enqueue({ by: 'aether', action: 'purge', subject: `backup ${old}`, detail })
  }
  if (damage !== undefined) log.warn({ directory, ...damage }, OLD_DAMAGE)
  if (archivedCount > 0) log.warn({ directory, archivedCount }, ARCHIVED)
  const isWhole = countUnreadable(backup) === 0
  if (!isWhole) log.error({ id, unreadableBlobs, unreadableRecords }, LACKS_FILES)
  options.onOutcome(isWhole ? undefined : LACKS_FILES)
  return Math.max(0, backup.createdMs + every - parts.deletionClock.stampMs())
}

/** Backups from the future, made under a wrong clock, do not count. */
async function newestAgeMs(directory: BackupDirectory, nowMs: number): Promise<number> {
  for (const id of (await directory.ids()).reverse()) {
    const backup = await directory.readBackup(id)
    const ageMs = backup.ok ? nowMs - backup.value.createdMs : -Infinity
    if (ageMs > -RETRY_MS) return ageMs
  }
  return Infinity
}

const LACKS_FILES = 'the backup skipped files that are damaged on the server'
const NEW_KEY =
  'a backup key was created: keep a copy on another machine, ' +
  'since secrets cannot be restored without it'
const ARCHIVED =
  'backup files were found in archive storage such as Glacier; ' +
  'remove the rule that archives them, since it can make any backup unrestorable'
const OLD_DAMAGE =
  'an older backup is damaged, so unused backup data was not deleted and no space was freed; run aether backup verify'
