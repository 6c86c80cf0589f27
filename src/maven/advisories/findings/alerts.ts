/**
 * Sends alerts for new advisories that affect running applications or recent releases, and counts
 * the findings in running applications.
 */
import { abbreviateList, commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type AuditRecorder, createPrincipal, type Metrics } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { type Scope, scopeOf } from '../../policy/access/scope.ts'
import type { Repositories } from '../../repositories/repository.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { ContentsService } from '../contents/contents-service.ts'
import type { AdvisoryStore } from '../osv/advisory-store.ts'
import type { Matcher } from '../osv/matcher.ts'
import type { SetRecord } from '../osv/records.ts'
import { loadIndex } from '../osv/set-index.ts'
import type { SetUpdate } from '../osv/set-update.ts'
import { findAll } from './finding-list.ts'
import { type Alert, findNewAlerts } from './new-findings.ts'

export type AlertsOptions = {
  readonly advisories: AdvisoryStore
  readonly update: SetUpdate
  readonly contents: ContentsService
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly audit: AuditRecorder
  readonly metrics: Metrics
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

/** Check interval. The gauge lags behind changes to running applications by about this much. */
const INTERVAL_MS = 2 * 60_000

/** Releases up to this age trigger alerts, because they are probably still being rolled out. */
const RECENT_RELEASE_MS = 30 * 86_400_000

/** A claim to send the alerts expires after this time, in case the claiming node has died. */
const CLAIM_TIMEOUT_MS = 10 * 60_000

const SERVER = createPrincipal({
  name: 'aether',
  isAnonymous: false,
  permissions: [{ action: 'administer' }],
})

/** Maximum number of slices and releases named in an alert's audit detail. */
const HITS_SHOWN = 10

/** Cancels a change if the set was replaced, or its alerts are sent or claimed elsewhere. */
const NOTHING_TO_ANNOUNCE = refusal(
  'precondition',
  'Another node is already sending the alerts for the new advisories.',
)

/**
 * The alert job. A set record's `baseline` is an earlier advisory set, and is present while the
 * alerts for the differences are pending. The job clears it after sending them, so an alert may be
 * repeated after a failure. The first advisory set has no baseline, and triggers no alerts.
 */
export class Alerts {
  readonly #options: AlertsOptions
  readonly #job: Job
  readonly #countAlert: (labels: { severity: string }, by?: number) => void
  #runningFindings: readonly { labels: { severity: string }; value: number }[] = []
  /** The `announcingMs` value that this node wrote, which identifies its claim. */
  #claimMs: number | undefined

  constructor(options: AlertsOptions) {
    const { jobs, metrics } = options
    this.#options = options
    this.#job = jobs.add({
      name: 'advisories-alerts',
      intervalMs: INTERVAL_MS,
      run: (signal) => orRefusal(this.#run(signal)),
      failure: 'running applications and releases could not be checked against the advisories',
    })
    this.#countAlert = metrics.counter(
      'aether_advisory_alerts_total',
      'New advisories that affect a running application or a release from the last 30 days. ' +
        'Only one node counts each advisory, so sum the values of all nodes.',
      ['severity'],
    )
    metrics.gauge(
      'aether_advisory_running_findings',
      'Advisory findings in running applications, excluding dismissed findings. Absent if no advisories are loaded.',
      ['severity'],
      async () => this.#runningFindings,
    )
  }

  /** Starts the job as soon as an advisory set exists, and runs it after each change. */
  open(): void {
    const { advisories } = this.#options
    const wake = () => {
      if (advisories.records.set !== undefined) this.#job.start(0)
    }
    advisories.onChange(wake)
    wake()
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { advisories, repositories, contents } = this.#options
    // Initialise the counters to 0, so that Prometheus sees their first increase.
    for (const severity of SEVERITIES) this.#countAlert({ severity }, 0)
    const matcher = orThrow(await advisories.current())
    const set = advisories.records.set?.value
    const scope = orThrow(scopeOf(repositories, SERVER, undefined))
    // If the matcher belongs to another set, an update has intervened and scheduled another run.
    if (set?.baseline !== undefined && matcher.status?.updatedMs === set.updatedMs) {
      orThrow(await this.#announce(set, matcher, scope, signal))
    }
    const { findings } = await findAll(contents, matcher, { scope, parts: ['running'], signal })
    this.#runningFindings = SEVERITIES.map((severity) => ({
      labels: { severity },
      value: findings.filter((it) => it.advisory.severity === severity && !it.isProbable).length,
    }))
  }

  /** Claims the advisory set, sends the alerts for its new findings, and clears its baseline. */
  async #announce(
    { index, updatedMs }: SetRecord,
    matcher: Matcher,
    scope: Scope,
    signal: AbortSignal,
  ): Promise<Result<unknown, Refusal>> {
    const { update, store, contents, sleep } = this.#options
    const isSameSet = (set: SetRecord | undefined): set is SetRecord =>
      set?.index.digest === index.digest
    const claimed = await update.change((set) => {
      if (!isSameSet(set) || set.baseline === undefined) return err(NOTHING_TO_ANNOUNCE)
      const { announcingMs } = set
      const isOwnClaim = announcingMs !== undefined && announcingMs === this.#claimMs
      if (isOwnClaim) return ok(set)
      // The claim's time may be in the future, because it comes from another node's clock.
      const claimAgeMs = Math.abs(store.nowMs() - (announcingMs ?? 0))
      const isClaimed = claimAgeMs < CLAIM_TIMEOUT_MS
      return isClaimed ? err(NOTHING_TO_ANNOUNCE) : ok({ ...set, announcingMs: store.nowMs() })
    })
    if (!claimed.ok) return claimed.error === NOTHING_TO_ANNOUNCE ? ok(undefined) : claimed
    const { baseline, announcingMs } = claimed.value.after
    this.#claimMs = announcingMs

    const baselineSet = baseline && (await loadIndex(store.blobs, baseline.digest, sleep))
    // If the baseline is corrupt, the new advisories cannot be determined, and no alerts are sent.
    if (baselineSet?.ok === false && baselineSet.error.kind !== 'corrupt') return baselineSet
    if (baselineSet?.ok) {
      const query = {
        scope,
        baseline: baselineSet.value,
        releasedSinceMs: updatedMs - RECENT_RELEASE_MS,
        signal,
      }
      const alerts = await findNewAlerts(contents, matcher, query)
      if (signal.aborted) return ok(undefined)
      await Promise.all(alerts.map((alert) => this.#send(alert)))
    }
    const done = await update.change((set) =>
      isSameSet(set)
        ? ok({ ...set, baseline: undefined, announcingMs: undefined })
        : err(NOTHING_TO_ANNOUNCE),
    )
    if (!done.ok && done.error !== NOTHING_TO_ANNOUNCE) return done
    return ok(undefined)
  }

  #send(alert: Alert): Promise<void> {
    const { advisory, running, released } = alert
    const hits = [
      ...running.map(({ blueprint, slice }) => `${blueprint}.${slice} (running)`),
      ...released.map(({ artifact }) => artifact),
    ]
    this.#countAlert({ severity: advisory.severity })
    return this.#options.audit.record({
      by: SERVER.name,
      action: 'alert',
      subject: `advisory ${commonName(advisory)}`,
      detail: `${advisory.severity}, in ${abbreviateList([...new Set(hits)], HITS_SHOWN)}`,
      alert,
    })
  }
}
