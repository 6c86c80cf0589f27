import type { Logger } from 'pino'
import { Counter, Gauge, type Registry } from 'prom-client'
import type { ScheduleStatus } from '../../api-types/backup-status.ts'
import { ControlFollower } from '../../base/control-follower.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { sleep } from '../../base/system-clock.driver.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { BackupSchedule } from '../config/backup-section.ts'
import type { BackupParts } from './cluster-access.ts'
import { LAST_BACKUP } from './control-keys.ts'
import type { BackupRequests } from './schedule.ts'

export type NodeBackupsOptions = {
  readonly parts: BackupParts
  /** Undefined without `[backup]`. */
  readonly schedule: BackupSchedule | undefined
  readonly registry: Registry
  readonly audit: AuditRecorder
  readonly log: Logger
  readonly jobs: Jobs
}

const AGE = 'aether_backup_age_seconds'

/** The scheduled backups of a node, and the metrics of backups. */
export class NodeBackups {
  readonly #options: NodeBackupsOptions
  readonly #follower: ControlFollower
  #isClosed = false
  readonly #requests: BackupRequests = { made: 0, handled: 0 }
  #job: Promise<Job> | undefined
  /** Why the latest scheduled backup has failed. */
  #failure: string | undefined

  constructor(options: NodeBackupsOptions) {
    this.#options = options
    const { control } = options.parts
    this.#follower = new ControlFollower({ control, sleep })
  }

  /** Call it when the node is ready. */
  start(): void {
    const { schedule } = this.#options
    if (this.#isClosed) return
    this.#showAge()
    if (schedule !== undefined) this.#job = this.#startJob(schedule)
  }

  /** Starts the configured backup even if it is not due. False without `[backup]`. */
  async startNow(): Promise<boolean> {
    if (this.#options.schedule === undefined) return false
    this.#requests.made += 1
    const job = await this.#job
    job?.wake()
    return true
  }

  /** This node's schedule with its backups; empty without one. Never rejects. */
  async schedules(): Promise<readonly ScheduleStatus[]> {
    const { schedule } = this.#options
    if (schedule === undefined) return []
    const { directory, every: everyMs, keep } = schedule
    const isRequested = this.#requests.made > this.#requests.handled || undefined
    const { listBackups } = await import('./schedule.ts')
    const found = await listBackups(schedule).then(
      (listed) => ({ ...listed, failure: this.#failure }),
      (error: Error) => ({ backups: [], failure: this.#failure ?? error.message }),
    )
    return [{ directory, everyMs, keep, isRequested, ...found }]
  }

  /** Interrupts a scheduled backup; the next one resumes it. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#follower.close()
    await (await this.#job)?.close()
  }

  async #startJob(schedule: BackupSchedule): Promise<Job> {
    const { parts, registry, audit, log, jobs } = this.#options
    const failures = new Counter({
      name: 'aether_backup_failures_total',
      help: 'Scheduled backups that failed or skipped damaged files since this node started.',
      registers: [registry],
    })
    const { startSchedule } = await import('./schedule.ts')
    const onOutcome = (failure: string | undefined) => {
      this.#failure = failure
      if (failure !== undefined) failures.inc()
    }
    return startSchedule({ schedule, parts, audit, log, jobs, onOutcome, requests: this.#requests })
  }

  /** The metric appears with the first backup, or with a schedule. */
  #showAge(): void {
    const { registry, schedule } = this.#options
    let lastMs = Number.NEGATIVE_INFINITY
    void this.#follower.follow(LAST_BACKUP, async () => {
      const found = await this.#follower.answer((control) => control.get(LAST_BACKUP))
      if (found?.ok && found.value !== undefined) lastMs = Number(found.value.value)
      else if (schedule === undefined) return
      if (registry.getSingleMetric(AGE) !== undefined) return
      new Gauge({
        name: AGE,
        help: 'Time since the start of the last complete cluster backup; +Inf if there is no backup yet.',
        registers: [registry],
        collect() {
          this.set(Math.max(0, Date.now() - lastMs) / 1_000)
        },
      })
    })
  }
}
