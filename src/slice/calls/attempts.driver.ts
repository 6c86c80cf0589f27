import { cachedNowMs } from './cached-time.driver.ts'
import { type CallOutcome, isRetryable, type OutcomeCallback, TIMED_OUT } from './link.driver.ts'

/** A destination for calls. `waiting` is the number of its pending calls. */
export type Target = {
  readonly waiting: number
  call(method: string, body: string | Uint8Array, waitMs: number, respond: OutcomeCallback): void
}

export type CallRequest = {
  readonly method: string
  readonly body: string | Uint8Array
  /** The deadline, on the `performance.now()` clock. */
  readonly endMs: number
}

/**
 * Calls targets one at a time, group by group, until one returns a result or a failure that is not
 * worth retrying. If the targets or the time run out, `exhausted` receives the last failure.
 */
export function callOneOf(
  groups: readonly (readonly Target[])[],
  { method, body, endMs }: CallRequest,
  respond: OutcomeCallback,
  exhausted: (last: CallOutcome | undefined) => void,
): void {
  let tried = NO_TARGETS
  const tryNext = (last?: CallOutcome) => {
    const target = chooseTarget(groups, tried)
    const remainingMs = endMs - cachedNowMs()
    if (target === undefined || remainingMs <= 0) {
      exhausted(last)
      return
    }
    target.call(method, body, remainingMs, (outcome) => {
      if (!isRetryable(outcome)) {
        // A method fails when its own calls time out. That failure may arrive before the local
        // timer fires, so report it as a timeout.
        const isLate = !outcome.ok && outcome.error.kind === 'failed' && performance.now() >= endMs
        respond(isLate ? TIMED_OUT : outcome)
        return
      }
      tried = new Set(tried).add(target)
      tryNext(outcome)
    })
  }
  tryNext()
}

const NO_TARGETS: ReadonlySet<Target> = new Set()

function chooseTarget(
  groups: readonly (readonly Target[])[],
  tried: ReadonlySet<Target>,
): Target | undefined {
  for (const group of groups) {
    const untried = tried.size === 0 ? group : group.filter((candidate) => !tried.has(candidate))
    const target = lessLoaded(untried)
    if (target !== undefined) return target
  }
  return undefined
}

/**
 * Returns the less loaded of two random targets. This avoids the busiest target without sending
 * every call to the least busy target.
 */
function lessLoaded(group: readonly Target[]): Target | undefined {
  if (group.length < 2) return group[0]
  const firstIndex = Math.floor(Math.random() * group.length)
  // The offset is between 1 and `group.length - 1`, so the two targets differ.
  const offset = 1 + Math.floor(Math.random() * (group.length - 1))
  const secondIndex = (firstIndex + offset) % group.length
  const first = group[firstIndex] as Target
  const second = group[secondIndex] as Target
  return second.waiting < first.waiting ? second : first
}
