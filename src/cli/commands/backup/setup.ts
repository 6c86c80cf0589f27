import { setTimeout as sleep } from 'node:timers/promises'
import { takeOver } from '../../../api-types/backup.ts'
import {
  type BackupStatus,
  getBackupStatus,
  startBackup,
} from '../../../api-types/backup-status.ts'
import { BackupKey } from '../../../backup/key.disk.ts'
import { openBackups } from '../../../backup/open.driver.ts'
import { roughDuration } from '../../../base/duration.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { type BackupSetup, setUpBackups } from '../../../node/backup-setup.ts'
import { backupKeyReminder } from '../../../safeguards/backup-key.ts'
import type { Immutable } from '../../../slice/index.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { localFailure } from '../cluster/local-failure.ts'
import { findSettings } from './configured.ts'
import { excludedLines, findKeyFile } from './run.ts'
import { TAKEN_OVER } from './take-over.ts'

export type SetupFlags = { readonly config?: string; readonly key?: string }

type Schedule = Immutable<BackupStatus['schedules'][number] & Pick<BackupStatus, 'excluded'>>

/**
 * How long to watch the first backup. An unusable destination usually fails within this time, while
 * a large backup can take hours.
 */
const WATCH_MS = 10_000
const POLL_MS = 250

/**
 * Runs `aether backup setup`. Fails if a running node reports, within `WATCH_MS`, that it cannot
 * back up to the destination.
 */
export async function setup(
  destination: string,
  flags: SetupFlags,
  session: Session,
): CommandOutcome {
  const { key: keyFile } = flags
  const { env, cwd } = session.environment
  let configured: BackupSetup
  try {
    const { settingsPath, hasKey } = await inspectDestination(destination, keyFile, session)
    const config = flags.config ?? (env['AETHER_CONFIG'] ? undefined : settingsPath)
    const nodeFlags = config === undefined ? {} : { config }
    configured = await setUpBackups(
      { destination, keyFile, hasKey },
      { flags: nodeFlags, env, cwd },
    )
  } catch (error) {
    return err(localFailure(error))
  }
  const { config, schedule, key, isOnDataDisk } = configured
  const { directory, every: everyMs, keep } = schedule
  if (isOnDataDisk) {
    warn(session, `${directory} is on the same disk as the data, and would be lost with that disk`)
  }
  const watched = await watchFirstBackup(session.server, configured)
  const reported = watched.ok ? watched.value : undefined
  // Only a server that has confirmed the schedule is the one that these settings belong to.
  const taken = reported && (await callApi(session.server, takeOver))
  if (taken?.ok === false) return taken
  const notes = taken?.value.wasHeld ? [TAKEN_OVER] : []
  const data = {
    config,
    directory,
    everyMs,
    keep,
    key: { id: key.id, file: schedule.keyFile, isNew: key.isNew },
    node: reported?.node,
    backup: reported && isFinished(reported) ? reported.backups[0]?.id : undefined,
  }
  const summary = `[backup] in ${config} schedules a backup to ${directory} every ${roughDuration(everyMs)}, keeping ${showCount(keep, 'backup')}.`
  const reminder = backupKeyReminder(schedule.keyFile)
  if (reported?.failure !== undefined) {
    const failure = refused(
      `${reported.node} cannot back up to ${directory}: ${plain(reported.failure)}`,
      plain(reported.advice ?? '') ||
        "The node's log has the details. Fix the cause and run this command again, or specify another destination.",
    )
    return err({ ...failure, lines: [summary, ...notes, reminder], data })
  }
  return ok({
    data,
    text: [summary, describeStart(watched, config), ...notes, reminder].join('\n'),
  })
}

/**
 * Finds the settings file that already names the destination, and whether the destination is a
 * local directory with backups whose key the caller has.
 */
async function inspectDestination(
  destination: string,
  keyFlag: string | undefined,
  session: Session,
): Promise<{ readonly settingsPath: string | undefined; readonly hasKey: boolean }> {
  let settingsPath: string | undefined
  try {
    using directory = await openBackups(destination, session.environment.cwd)
    settingsPath = findSettings(directory, session.environment)?.settingsPath
    const keyFile = findKeyFile(keyFlag, directory, session)
    const isLocal = directory.store === undefined
    const key = isLocal && keyFile !== undefined ? await BackupKey.read(keyFile) : undefined
    const hasKey = key !== undefined && (await directory.keyIds()).includes(key.id)
    return { settingsPath, hasKey }
  } catch {
    // The setup reads the same files as the node's user, and explains what is wrong.
    return { settingsPath, hasKey: false }
  }
}

/**
 * Watches the first backup, and returns the schedule as the server reports it. Only the server can
 * test the destination, because the service has its own restrictions and environment.
 */
async function watchFirstBackup(
  server: Server,
  { schedule: { directory }, hadBackups, wasConfigured }: BackupSetup,
): Promise<Result<Schedule, Failure>> {
  let found = await findSchedule(server, directory)
  let isStarted = false
  const deadlineMs = performance.now() + WATCH_MS
  while (found.ok && performance.now() < deadlineMs) {
    const { node, failure, paused } = found.value
    // An earlier backup or failure does not reflect the new settings, so start a new backup.
    if (
      !isStarted &&
      (hadBackups || wasConfigured || failure !== undefined || paused !== undefined)
    ) {
      const started = await callApi(server, startBackup, { body: { node } })
      if (!started.ok) return started
      isStarted = true
    } else if (isFinished(found.value)) {
      break
    }
    await sleep(POLL_MS)
    found = await findSchedule(server, directory)
  }
  // While a requested backup is running, `failure` still refers to the previous attempt.
  if (found.ok && found.value.isRequested) return ok({ ...found.value, failure: undefined })
  return found
}

/** Fetches the schedule for `directory`. The request also makes the nodes reload `[backup]`. */
async function findSchedule(server: Server, directory: string): Promise<Result<Schedule, Failure>> {
  const status = await callApi(server, getBackupStatus)
  if (!status.ok) return status
  const schedule = status.value.schedules.find((each) => each.directory === directory)
  if (schedule !== undefined) return ok({ ...schedule, excluded: status.value.excluded })
  return err(refused(`${server.url} uses another settings file, or still runs an older version`))
}

function isFinished({ isRequested, failure, backups }: Schedule): boolean {
  return !isRequested && (failure !== undefined || backups.length > 0)
}

function describeStart(watched: Result<Schedule, Failure>, config: string): string {
  if (!watched.ok) {
    return `No node has confirmed the schedule: ${watched.error.message}\nBackups begin within ten seconds once a node runs with ${config} and has data. After a restore, run this again while the node is running.`
  }
  const { node, backups, excluded = [] } = watched.value
  return isFinished(watched.value)
    ? [`${node} has completed the backup ${backups[0]?.id}.`, ...excludedLines({ excluded })].join(
        '\n',
      )
    : `${node} is taking a backup. The console's Backups page shows the result.`
}
