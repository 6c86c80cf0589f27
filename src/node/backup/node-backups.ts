import { isDeepStrictEqual } from 'node:util'
import type { Logger } from 'pino'
import { Counter, Gauge, type Registry } from 'prom-client'
import type { ScheduleStatus } from '../../api-types/backup-status.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { sleep } from '../../base/system-clock.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import type { BackupParts } from './cluster-access.ts'
import { LAST_BACKUP } from './control-keys.ts'
import type { BackupRequests } from './schedule.ts'
import { ScheduleFile } from './schedule-file.ts'

export type NodeBackupsOptions = {
  readonly parts: BackupParts
  /** As it was at the start. Undefined without `[backup]`. */
  readonly schedule: BackupSchedule | undefined
  /** The file from which `[backup]` is read again. It need not exist yet. */
  readonly settingsPath: string
  readonly registry: Registry
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly jobs: Jobs
}

const AGE = 'aether_backup_age_seconds'

/** As often as certificates are reloaded. A check is one `stat`. */
const REREAD_MS = 10_000

/** The scheduled backups of a node, and the metrics of backups. */
export class NodeBackups {
  readonly #options: NodeBackupsOptions
  readonly #follower: ControlFollower
  readonly #file: ScheduleFile
  #state: 'starting' | 'running' | 'closed' = 'starting'
  #schedule: BackupSchedule | undefined
  #requests: BackupRequests = { made: 0, handled: 0 }
  #job: Promise<Job | undefined> | undefined
  #rereadJob: Job | undefined
  #failures: Counter | undefined
  /** Why the latest scheduled backup has failed. */
  #failure: string | undefined
  /** When the last complete backup of the cluster began. */
  #lastMs: number | undefined

  constructor(options: NodeBackupsOptions) {
    this.#options = options
    const { control } = options.parts
    this.#follower = new ControlFollower({ control, sleep })
    this.#schedule = options.schedule
    this.#file = new ScheduleFile(options.settingsPath, options.schedule)
  }

  /** The schedule that is in effect. */
  get schedule(): BackupSchedule | undefined {
    return this.#schedule
  }

  /** Call it when the node is ready. */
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

  /** Starts the configured backup even if it is not due. False without `[backup]`. */
  async startNow(): Promise<boolean> {
    await this.#reread()
    if (this.#schedule === undefined) return false
    this.#requests.made += 1
    const job = await this.#job
    job?.wake()
    return true
  }

  /** This node's schedule with its backups; empty without one. Never rejects. */
  async schedules(): Promise<readonly ScheduleStatus[]> {
    await this.#reread()
    const schedule = this.#schedule
    if (schedule === undefined) return []
    const { directory, keyFile, every: everyMs, keep } = schedule
    const isRequested = this.#requests.made > this.#requests.handled || undefined
    const { listBackups } = await import('./schedule.ts')
    const found = await listBackups(schedule).then(
      (listed) => ({ ...listed, failure: this.#failure }),
      (error: Error) => ({ backups: [], failure: this.#failure ?? error.message }),
    )
    return [{ directory, keyFile, everyMs, keep, isRequested, ...found }]
  }

  /** Interrupts a scheduled backup; the next one resumes it. */
  async close(): Promise<void> {
    this.#state = 'closed'
    this.#follower.close()
    await this.#rereadJob?.close()
    await (await this.#job)?.close()
  }

  /** Applies a changed `[backup]`. An invalid file leaves the schedule in effect. */
  async #reread(): Promise<JobResult> {
    const read = await this.#file.read()
    if (!read.ok) return read
    if (this.#state !== 'running' || isDeepStrictEqual(read.value, this.#schedule)) return undefined
    this.#schedule = read.value
    this.#failure = undefined
    this.#requests = { made: 0, handled: 0 }
    this.#options.log.info({ schedule: read.value ?? 'none' }, 'the backup schedule has changed')
    this.#job = this.#replaceJob()
    this.#showAge()
    return undefined
  }

  /** Interrupts the job of the previous schedule, and starts that of the current schedule. */
  async #replaceJob(): Promise<Job | undefined> {
    const { parts, registry, audit, log, jobs } = this.#options
    const schedule = this.#schedule
    const requests = this.#requests
    await (await this.#job)?.close()
    if (schedule === undefined) return undefined
    this.#failures ??= new Counter({
      name: 'aether_backup_failures_total',
      help: 'Scheduled backups that failed or skipped damaged files since this node started.',
      registers: [registry],
    })
    const { startSchedule } = await import('./schedule.ts')
    const onOutcome = (failure: string | undefined) => {
      if (schedule === this.#schedule) this.#failure = failure
      if (failure !== undefined) this.#failures?.inc()
    }
    return startSchedule({ schedule, parts, audit, log, jobs, onOutcome, requests })
  }

  #followLastBackup(): void {
    void this.#follower.follow(LAST_BACKUP, async () => {
      const found = await this.#follower.answer((control) => control.get(LAST_BACKUP))
      if (found?.ok && found.value !== undefined) this.#lastMs = Number(found.value.value)
      this.#showAge()
    })
  }

  /** The metric exists after the first backup, or with a schedule. */
  #showAge(): void {
    const { registry } = this.#options
    registry.removeSingleMetric(AGE)
    if (this.#lastMs === undefined && this.#schedule === undefined) return
    const lastMs = this.#lastMs ?? Number.NEGATIVE_INFINITY
    new Gauge({
      name: AGE,
      help: 'Time since the start of the last complete cluster backup; +Inf if there is no backup yet.',
      registers: [registry],
      collect() {
        this.set(Math.max(0, Date.now() - lastMs) / 1_000)
      },
    })
  }
}
