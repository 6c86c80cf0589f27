import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'

/** Decides from one status after the other when the wait for a revision is over. It always ends. */
export class RolloutWait {
  readonly #revision: number
  /** The states that instances have been in. A crash loop only repeats them. */
  readonly #seen = new Set<string>()
  #progressMs: number | undefined
  #wasCanary = false

  constructor(revision: number) {
    this.#revision = revision
  }

  /** Undefined: go on waiting. */
  outcomeOf(status: BlueprintStatus, nowMs: number): Result<BlueprintStatus, Failure> | undefined {
    const { name, state, failure, waitingFor, canary, revision: current } = status
    const revision = this.#revision
    const isStalled = this.#isStalled(status, nowMs)
    const hasFailed = failure !== undefined && failure.revision >= revision
    if (hasFailed && (state !== 'changing' || isStalled)) return err(failed(status))
    const [broken] = status.failedServices ?? []
    if (broken !== undefined) {
      const next = `See its logs: aether logs ${shellWord(broken)}`
      return err(refused(`${broken} failed to start, and ${name} depends on it`, next))
    }
    const isCanary = canary?.revision === revision
    const isThere = isCanary ? isUp(canary) : state === 'healthy' && current >= revision
    if (isThere && waitingFor.length === 0) return ok(status)
    if (this.#wasCanary && !isCanary && current < revision) {
      return err(refused(`the canary of ${name} was stopped during the rollout`))
    }
    this.#wasCanary = isCanary
    if (state === 'deleting')
      return err(refused(`${name} was deleted while this command was waiting`))
    return isStalled ? err(stalled(status, revision)) : undefined
  }

  #isStalled(status: BlueprintStatus, nowMs: number): boolean {
    const known = this.#seen.size
    for (const { id, state, restarts } of status.instances) {
      this.#seen.add(`${id} ${state} ${Math.min(restarts, RESTARTS_AWAITED)}`)
    }
    if (this.#progressMs === undefined || this.#seen.size > known) this.#progressMs = nowMs
    return nowMs - this.#progressMs >= patienceMsOf(status)
  }
}

/** How long the next step may take. */
function patienceMsOf(status: BlueprintStatus): number {
  const { instances, minHealthyMs = 0, startTimeoutMs = USUAL_START_TIMEOUT_MS } = status
  const others = instances.filter(({ state }) => state !== 'failed' && state !== 'lost')
  const isStuck = others.length < instances.length && others.every((it) => it.state === 'healthy')
  const stopMs = isStuck ? 0 : (status.stopTimeoutMs ?? 0)
  return minHealthyMs + stopMs + (isStuck ? TAKEOVER_MS : startTimeoutMs + PREPARATION_MS)
}

/** After that many restarts a new version is rolled back. */
const RESTARTS_AWAITED = 2
/** The start time-out of older nodes, which do not report theirs. */
const USUAL_START_TIMEOUT_MS = 2 * 60_000
/** Fetching and unpacking a large jar, or draining an old instance. */
const PREPARATION_MS = 2 * 60_000
/** By then the instances of a lost node were moved, and a version that failed was rolled back. */
const TAKEOVER_MS = 20_000

function isUp({ slices, hasStarted = true }: NonNullable<BlueprintStatus['canary']>): boolean {
  return hasStarted && slices.every(({ healthy, wanted }) => healthy >= wanted)
}

function failed({ name, failure, revision, state }: BlueprintStatus): Failure {
  const { instance, slice = '', reason = '', log = [], revision: tried = 0 } = failure ?? {}
  const what = plain(`${instance ?? slice}: ${reason}`)
  const back = state === 'healthy' ? 'keeps running' : 'is not healthy after the rollback'
  const next =
    state === 'failed'
      ? `See aether logs ${shellWord(name)}.`
      : `The previous version (now revision ${revision}) ${back}.`
  const lacksClass = log.some((line) => /NoClassDefFoundError|ClassNotFoundException/.test(line))
  return {
    ...refused(
      `${name} revision ${tried} did not become healthy: ${what}`,
      lacksClass ? `${THIN_JAR} ${next}` : next,
    ),
    lines: log.map(quoted),
  }
}

const THIN_JAR =
  'The jar is missing a class. To load the dependencies in the POM, add --classpath pom to aether run. In a blueprint, set classpath = "pom" for the slice. For a Gradle build, include gradle.lockfile in the jar, and write gradle.lockfile instead of pom.'

function stalled({ name, instances, waitingFor }: BlueprintStatus, revision: number): Failure {
  const troubled = instances.filter(({ state }) => state !== 'healthy')
  const lines = troubled.flatMap(({ id, node, state, reason, log = [] }) => {
    const why = state === 'lost' ? 'its node cannot be reached' : (reason ?? state)
    return [plain(`  ${id} on ${node}: ${why}`), ...log.map(quoted)]
  })
  return {
    ...refused(
      `${name} revision ${revision} is not healthy and is making no progress`,
      `The revision remains in effect. Watch it with aether blueprint status ${shellWord(name)}, or roll back with aether blueprint rollback ${shellWord(name)}.`,
    ),
    lines: [...lines, ...waitingFor.map((service) => plain(`  ${service} is not running`))],
  }
}

/** A line of a program's log, below what is said of it. */
export function quoted(line: string): string {
  return `  | ${plain(line)}`
}
