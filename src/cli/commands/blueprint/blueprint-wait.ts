import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'

/**
 * Decides from successive statuses when to stop waiting for a rollout. The wait fails when the
 * revision is replaced, or stops making progress. It has no time limit of its own while the rollout
 * is waiting for its task.
 */
export class RolloutWait {
  readonly #revision: number
  /**
   * The combinations of instance, state and restart count seen so far. Only a new combination
   * counts as progress. The count is capped at `RESTARTS_MAX`, so that a crash loop cannot prolong
   * the wait.
   */
  readonly #seenStates = new Set<string>()
  #lastProgressMs: number | undefined
  #wasCanary = false
  readonly #pausedSlice: string | undefined
  #wasPaused = false

  /** With `pausedSlice`, the wait also lasts until all instances of that slice have stopped. */
  constructor(revision: number, pausedSlice?: string) {
    this.#revision = revision
    this.#pausedSlice = pausedSlice
  }

  /** Returns the result of the rollout, or undefined if the caller should keep waiting. */
  outcomeOf(status: BlueprintStatus, nowMs: number): Result<BlueprintStatus, Failure> | undefined {
    const { name, state, failure, waitingFor, canary, revision: currentRevision } = status
    const revision = this.#revision
    const idleMs = nowMs - this.#recordProgress(status, nowMs)
    const isStalled = idleMs >= stallTimeoutMs(status)
    const hasFailed = failure?.revision === revision
    if (hasFailed && (state !== 'changing' || isStalled)) return err(rolloutFailure(status))
    if (!hasFailed && isReplaced(status, revision)) return err(replacedFailure(status, revision))
    const [failedService] = status.failedServices ?? []
    if (failedService !== undefined) {
      const next = `See its logs: aether logs ${shellWord(failedService)}`
      return err(refused(`${failedService} failed to start, and ${name} depends on it`, next))
    }
    const isCanary = canary?.revision === revision
    const isRolledOut = isCanary
      ? isCanaryHealthy(canary)
      : state === 'healthy' && currentRevision === revision
    const pause = this.#pauseProgress(status)
    if (pause === 'undone') {
      return err(refused(`${this.#pausedSlice} was scaled up while this command was waiting`))
    }
    if (isRolledOut && waitingFor.length === 0 && pause === 'done') return ok(status)
    const isStopped = (this.#wasCanary && !isCanary) || status.failedRevisions?.includes(revision)
    if (isStopped && currentRevision < revision) {
      return err(refused(`the canary of ${name} was stopped during the rollout`))
    }
    this.#wasCanary = isCanary
    if (state === 'deleting') {
      return err(refused(`${name} was deleted while this command was waiting`))
    }
    return isStalled ? err(stallFailure(status, revision)) : undefined
  }

  /** Scaling adds no revision, so a status with the old count may come from a node that lags. */
  #pauseProgress({ slices, canary, instances }: BlueprintStatus): 'under-way' | 'done' | 'undone' {
    const paused = this.#pausedSlice
    if (paused === undefined) return 'done'
    const isWanted = slices.some(({ name, wanted }) => name === paused && wanted > 0)
    if (isWanted) return this.#wasPaused ? 'undone' : 'under-way'
    this.#wasPaused = true
    // The canary may have renamed the slice.
    const canaries = canary?.slices.filter(({ wanted }) => wanted === 0) ?? []
    const names = [paused, ...canaries.map(({ name }) => name)]
    return instances.some(({ slice }) => names.includes(slice)) ? 'under-way' : 'done'
  }

  /** Records any progress that `status` shows, and returns the time of the latest progress. */
  #recordProgress(status: BlueprintStatus, nowMs: number): number {
    const seenBefore = this.#seenStates.size
    for (const { id, state, restarts } of status.instances) {
      this.#seenStates.add(`${id} ${state} ${Math.min(restarts, RESTARTS_MAX)}`)
    }
    const isProgressing = this.#seenStates.size > seenBefore || status.awaitedTask !== undefined
    if (this.#lastProgressMs === undefined || isProgressing) {
      this.#lastProgressMs = nowMs
    }
    return this.#lastProgressMs
  }
}

/** Returns how long the rollout may go without progress before it counts as stalled. */
function stallTimeoutMs(status: BlueprintStatus): number {
  const { instances, startTimeoutMs = DEFAULT_START_TIMEOUT_MS } = status
  const instanceMinimumsMs = instances.map((instance) => instance.minHealthyMs ?? 0)
  const minHealthyMs = Math.max(status.minHealthyMs ?? 0, ...instanceMinimumsMs)
  const surviving = instances.filter(({ state }) => state !== 'failed' && state !== 'lost')
  const hasFailedOrLost = surviving.length < instances.length
  const areSurvivorsHealthy = surviving.every(({ state }) => state === 'healthy')
  if (hasFailedOrLost && areSurvivorsHealthy) return minHealthyMs + TAKEOVER_MS
  const stopMs = status.stopTimeoutMs ?? 0
  return minHealthyMs + stopMs + startTimeoutMs + PREPARATION_MS
}

/** Number of restarts after which a new version is rolled back. */
const RESTARTS_MAX = 2
/** Start timeout assumed if the status has none. */
const DEFAULT_START_TIMEOUT_MS = 2 * 60_000
/** Time allowed for fetching and unpacking a large jar, or for draining an old instance. */
const PREPARATION_MS = 2 * 60_000
/** Time allowed for moving a lost node's instances, or for rolling back a failed version. */
const TAKEOVER_MS = 20_000

function isCanaryHealthy({
  slices,
  hasStarted = true,
}: NonNullable<BlueprintStatus['canary']>): boolean {
  return hasStarted && slices.every(({ healthy, wanted }) => healthy >= wanted)
}

/** Reports whether a later revision has taken the place of `revision`, which may be a canary. */
function isReplaced({ revision: current, canary }: BlueprintStatus, revision: number): boolean {
  return current !== revision && (canary?.revision ?? current) > revision
}

function replacedFailure(status: BlueprintStatus, revision: number): Failure {
  const { name, canary, by, historyRevision = status.revision, tasks = [] } = status
  const redeployed = historyRevision < status.revision ? 'a restart of or return to ' : ''
  const successor =
    canary !== undefined && status.revision < revision
      ? `the canary revision ${canary.revision}`
      : `${redeployed}revision ${historyRevision}, which ${by} applied`
  const running = tasks.filter((task) => task.isBeforeRollout && task.state === 'running')
  return {
    ...refused(
      plain(
        `while this command was waiting, ${name} revision ${revision} was replaced by ${successor}`,
      ),
      `See what is running: aether blueprint status ${shellWord(name)}`,
    ),
    lines: running.map(({ id, reason }) => plain(`  ${id} ${reason}`)),
  }
}

function rolloutFailure(status: BlueprintStatus): Failure {
  const { name, failure, historyRevision, state, isPaused } = status
  const {
    instance,
    slice = '',
    reason = '',
    log = [],
    revision: failedRevision = 0,
  } = failure ?? {}
  const cause = plain(`${instance ?? slice}: ${reason}`)
  const healthyState = isPaused ? 'stays paused' : 'keeps running'
  const previousState = state === 'healthy' ? healthyState : 'is not healthy after the rollback'
  const previous = historyRevision === undefined ? '' : ` (revision ${historyRevision})`
  const next =
    state === 'failed'
      ? `See aether logs ${shellWord(name)}.`
      : `The previous version${previous} ${previousState}.`
  const isClassMissing = log.some((line) =>
    /NoClassDefFoundError|ClassNotFoundException/.test(line),
  )
  return {
    ...refused(
      `${name} revision ${failedRevision} did not become healthy: ${cause}`,
      isClassMissing ? `${THIN_JAR_ADVICE} ${next}` : next,
    ),
    lines: log.map(quoteLogLine),
  }
}

const THIN_JAR_ADVICE =
  'The jar is missing a class. To load the dependencies in the POM, add --classpath pom to aether run. In a blueprint, set classpath = "pom" for the slice. For a Gradle build, include gradle.lockfile in the jar, and write gradle.lockfile instead of pom.'

function stallFailure({ name, instances, waitingFor }: BlueprintStatus, revision: number): Failure {
  const unhealthy = instances.filter(({ state }) => state !== 'healthy')
  const lines = unhealthy.flatMap(({ id, node, state, reason, log = [] }) => {
    const why = state === 'lost' ? 'its node cannot be reached' : (reason ?? state)
    return [plain(`  ${id} on ${node}: ${why}`), ...log.map(quoteLogLine)]
  })
  return {
    ...refused(
      `${name} revision ${revision} is not healthy and is making no progress`,
      `The revision remains in effect. Watch it with aether blueprint status ${shellWord(name)}, or roll back with aether blueprint rollback ${shellWord(name)}.`,
    ),
    lines: [...lines, ...waitingFor.map((service) => plain(`  ${service} is not running`))],
  }
}

/** Formats a log line for display below the message that it belongs to. */
export function quoteLogLine(line: string): string {
  return `  | ${plain(line)}`
}
