import { isDeepStrictEqual } from 'node:util'
import type { Logger } from 'pino'
import { Counter, Gauge, type Registry } from 'prom-client'
import { PAUSE_TEXTS, resumeAdvice } from '../../api-types/backup-pause-text.ts'
import type { PauseReason, ScheduleStatus } from '../../api-types/backup-status.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { sleep } from '../../base/system-clock.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import type { BackupParts } from './cluster-access.ts'
import { BACKUP_KEYS, LAST_BACKUP, OMISSIONS, ORIGIN } from './control-keys.ts'
import { LastDestination } from './last-destination.ts'
import type { BackupRequests } from './schedule.ts'
import { ScheduleFile } from './schedule-file.ts'

export type NodeBackupsOptions = {
  readonly parts: BackupParts
  /** Schedule at startup. Undefined if there is no `[backup]` section. */
  readonly schedule: BackupSchedule | undefined
  /** Settings file from which `[backup]` is reloaded. It need not exist yet. */
  readonly settingsPath: string
  readonly dataDirectory: string
  readonly registry: Registry
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly jobs: Jobs
}

const AGE_METRIC = 'aether_backup_age_seconds'

/** Reload interval for `[backup]`, the same as for certificates. Each check costs one `stat`. */
const REREAD_MS = 10_000

/** Runs a node's scheduled backups and publishes the backup metrics. */
export class NodeBackups {
  readonly #options: NodeBackupsOptions
  readonly #follower: ControlFollower
  readonly #file: ScheduleFile
  readonly #lastDestination: LastDestination
  #state: 'starting' | 'running' | 'closed' = 'starting'
  #schedule: BackupSchedule | undefined
  #requests: BackupRequests = { made: 0, handled: 0 }
  #job: Promise<Job | undefined> | undefined
  #rereadJob: Job | undefined
  #failureCounter: Counter | undefined
  /** Error message of the latest scheduled backup, if it failed. */
  #failure: string | undefined
  #advice: string | undefined
  #paused: PauseReason | undefined
  #pausedGauge: Gauge | undefined
  /** Start time of the cluster's last complete backup. */
  #lastBackupMs: number | undefined

  constructor(options: NodeBackupsOptions) {
    this.#options = options
    const { control } = options.parts
    this.#follower = new ControlFollower({ control, sleep })
    this.#schedule = options.schedule
    this.#file = new ScheduleFile(options.settingsPath, options.schedule)
    this.#lastDestination = new LastDestination(options.dataDirectory)
    new Gauge({
      name: 'aether_backup_omissions',
      help: 'Data directories and persistent caches that the latest backup could not copy.',
      registers: [options.registry],
      collect() {
        this.set(JSON.parse(control.applied.get(OMISSIONS)?.value ?? '[]').length)
      },
    })
  }

  /** The schedule that is in effect. */
  get schedule(): BackupSchedule | undefined {
    return this.#schedule
  }

  /** Starts the schedule. Call this when the node is ready. */
  start(): void {
    if (this.#state === 'closed') return
    this.#state = 'running'
    this.#followLastBackup()
    this.#job = this.#replaceJob()
    this.#rereadJob = this.#options.jobs.start({
      name: 'backup-settings',
      intervalMs: REREAD_MS,
      run: () => this.#reread(),
      failure: '[backup] cannot be read, so the backup schedule stays as it is',
      backOff: 'none',
    })
  }

  /**
   * Starts the configured backup even if it is not due. Returns false if there is no `[backup]`.
   */
  async startNow(): Promise<boolean> {
    await this.#reread()
    if (this.#schedule === undefined) return false
    this.#requests.made += 1
    const job = await this.#job
    job?.wake()
    return true
  }

  /**
   * Returns this node's schedule with its backups, or an empty list if it has no schedule. An error
   * in listing the backups is reported in `failure`.
   */
  async schedules(): Promise<readonly ScheduleStatus[]> {
    await this.#reread()
    const schedule = this.#schedule
    if (schedule === undefined) return []
    const { directory, keyFile, every: everyMs, keep } = schedule
    const { made, handled } = this.#requests
    const isRequested = made > handled ? true : undefined
    const { explainFailure, listBackups } = await import('./schedule.ts')
    const listing = await listBackups(schedule, this.#lastDestination).catch((error: unknown) => {
      const { reason: failure, next: advice } = explainFailure(error)
      return { backups: [], failure, advice }
    })
    const lastRun = this.#failure !== undefined && { failure: this.#failure, advice: this.#advice }
    const paused = this.#paused
    return [{ directory, keyFile, everyMs, keep, isRequested, paused, ...listing, ...lastRun }]
  }

  /** Stops the schedule and interrupts a running backup. The next backup resumes it. */
  async close(): Promise<void> {
    this.#state = 'closed'
    this.#follower.close()
    await this.#rereadJob?.close()
    const job = await this.#job
    await job?.close()
  }

  /**
   * Applies changes to `[backup]`. If the file is invalid, the current schedule stays in effect.
   */
  async #reread(): Promise<JobResult> {
    const read = await this.#file.read()
    if (!read.ok) return read
    if (this.#state !== 'running' || isDeepStrictEqual(read.value, this.#schedule)) return undefined
    this.#schedule = read.value
    this.#failure = undefined
    this.#requests = { made: 0, handled: 0 }
    this.#options.log.info({ schedule: read.value ?? 'none' }, 'the backup schedule has changed')
    this.#job = this.#replaceJob()
    this.#updateAgeMetric()
    return undefined
  }

  /** Stops the previous schedule's job, and starts a job for the current schedule. */
  async #replaceJob(): Promise<Job | undefined> {
    const { parts, registry, audit, log, jobs } = this.#options
    const schedule = this.#schedule
    const requests = this.#requests
    const previousJob = await this.#job
    await previousJob?.close()
    this.#setPaused(undefined)
    if (schedule === undefined) return undefined
    this.#failureCounter ??= new Counter({
      name: 'aether_backup_failures_total',
      help: 'Scheduled backups that failed or skipped damaged files since this node started.',
      registers: [registry],
    })
    this.#pausedGauge ??= new Gauge({
      name: 'aether_backup_paused',
      help: '1 while scheduled backups wait for an administrator after a restore, otherwise 0.',
      registers: [registry],
    })
    const { startSchedule } = await import('./schedule.ts')
    const onOutcome = (failure: string | undefined, advice?: string) => {
      if (failure !== undefined) this.#failureCounter?.inc()
      if (schedule !== this.#schedule) return
      this.#failure = failure
      this.#advice = advice
    }
    return startSchedule({
      schedule,
      parts,
      audit,
      log,
      jobs,
      requests,
      onOutcome,
      onPause: (reason) => this.#setPaused(reason),
      lastDestination: this.#lastDestination,
    })
  }

  #setPaused(reason: PauseReason | undefined): void {
    if (reason === this.#paused) return
    const { log } = this.#options
    this.#paused = reason
    this.#updateAgeMetric()
    this.#pausedGauge?.set(reason === undefined || reason === 'empty' ? 0 : 1)
    if (reason === undefined || this.#schedule === undefined) return
    if (reason === 'empty') log.info(PAUSE_TEXTS.empty)
    else log.warn({ next: resumeAdvice(this.#schedule.directory) }, PAUSE_TEXTS[reason])
  }

  #followLastBackup(): void {
    void this.#follower.follow(BACKUP_KEYS, async (change) => {
      const found = await this.#follower.requestWithRetry((control) => control.get(LAST_BACKUP))
      if (found?.ok) this.#lastBackupMs = found.value && Number(found.value.value)
      this.#updateAgeMetric()
      // A restore pauses the schedule, and a manual backup may resume it.
      if (change === undefined || change.key === ORIGIN) return
      const job = await this.#job
      job?.wake()
    })
  }

  /** Updates the backup age metric. It exists only if there is a backup, or one is expected. */
  #updateAgeMetric(): void {
    const { registry } = this.#options
    registry.removeSingleMetric(AGE_METRIC)
    const isExpected = this.#schedule !== undefined && this.#paused !== 'empty'
    if (this.#lastBackupMs === undefined && !isExpected) return
    const lastMs = this.#lastBackupMs ?? Number.NEGATIVE_INFINITY
    new Gauge({
      name: AGE_METRIC,
      help: 'Time since the start of the last complete cluster backup; +Inf if there is no backup yet.',
      registers: [registry],
      collect() {
        this.set(Math.max(0, Date.now() - lastMs) / 1_000)
      },
    })
  }
}
