/** Wires up advisory uploads and downloads, and runs the daily download. */
import type { AdvisoryUpdate } from '../../../api-types/advisory-methods.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { showCount } from '../../../base/text.ts'
import type { AuditRecorder, InlineContext } from '../../../slice/index.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import { SetDownload } from './set-download.ts'
import { SetUpdate } from './set-update.ts'

export type AdvisoryUpdatesOptions = {
  readonly context: Pick<InlineContext, 'remotes' | 'metrics' | 'log'>
  readonly advisories: AdvisoryStore
  readonly store: ArtifactStore
  readonly audit: AuditRecorder
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

/** How often each node checks whether the daily download is due. */
const DUE_CHECK_INTERVAL_MS = 10 * 60_000

export class AdvisoryUpdates {
  readonly update: SetUpdate
  readonly download: SetDownload
  readonly #options: AdvisoryUpdatesOptions
  readonly #dailyJob: Job

  constructor(options: AdvisoryUpdatesOptions) {
    const { context, advisories, store, jobs, sleep } = options
    this.#options = options
    this.update = new SetUpdate({ advisories, store, sleep, log: context.log })
    this.download = new SetDownload({
      advisories,
      update: this.update,
      remotes: context.remotes,
      nowMs: () => store.nowMs(),
    })
    this.#dailyJob = jobs.add({
      name: 'advisories-download',
      intervalMs: DUE_CHECK_INTERVAL_MS,
      run: (signal) => this.#downloadIfDue(signal),
      failure: 'the daily advisory download failed',
    })
  }

  /** Registers the age metric, and starts the download job once the daily download is enabled. */
  open(): void {
    const { advisories, store } = this.#options
    const startIfDaily = () => {
      if (advisories.records.download?.value.isDaily) this.#dailyJob.start(0)
    }
    advisories.onChange(startIfDaily)
    startIfDaily()
    this.#options.context.metrics.gauge(
      'aether_advisories_age_seconds',
      'Time since the advisories were last updated or confirmed to be up to date. Absent if no advisories are loaded.',
      [],
      async () => {
        const set = advisories.records.set?.value
        if (set === undefined) return []
        const ageSeconds = Math.round((store.nowMs() - set.checkedMs) / 1_000)
        return [{ labels: {}, value: Math.max(0, ageSeconds) }]
      },
    )
  }

  async #downloadIfDue(signal: AbortSignal) {
    const updated = await this.download.downloadIfDue(signal)
    if (updated.ok && updated.value?.isChanged) {
      const detail = auditDetailOf(updated.value)
      await this.#options.audit.record({
        by: 'aether',
        action: 'update',
        subject: AUDIT_SUBJECT,
        detail,
      })
    }
    return updated
  }
}

/** The subject of an update in the audit log. */
export const AUDIT_SUBJECT = 'advisories'

export function auditDetailOf({
  advisories: { records, source, isDaily },
}: AdvisoryUpdate): string {
  return `${showCount(records, 'record')} from ${source}${isDaily ? '; updated daily' : ''}`
}
