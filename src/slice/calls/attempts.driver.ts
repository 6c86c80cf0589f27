import { cachedNowMs } from './cached-time.driver.ts'
import { isWorthAnother, LATE, type Outcome, type OutcomeCallback } from './link.driver.ts'

/** Something that takes calls, with how many it has yet to answer. */
export type Target = {
  readonly waiting: number
  call(method: string, body: string | Uint8Array, waitMs: number, answer: OutcomeCallback): void
}

export type Wanted = {
  readonly method: string
  readonly body: string | Uint8Array
  /** By `performance.now()`. */
  readonly endMs: number
}

/**
 * Calls one target after the other until one gives a result, or a failure that others would give
 * too: first those of the first group, then the next. `exhausted` gets the last failure when none
 * is left, or no time.
 */
export function callOneOf(
  groups: readonly (readonly Target[])[],
  { method, body, endMs }: Wanted,
  answer: OutcomeCallback,
  exhausted: (last: Outcome | undefined) => void,
): void {
  let tried = NONE
  const next = (last?: Outcome) => {
    const target = choose(groups, tried)
    const leftMs = endMs - cachedNowMs()
    if (target === undefined || leftMs <= 0) {
      exhausted(last)
      return
    }
    target.call(method, body, leftMs, (outcome) => {
      if (!isWorthAnother(outcome)) {
        // A method fails when its own calls run out of time, which may be reported before our timer
        // notices.
        const isLate = !outcome.ok && outcome.error.kind === 'failed' && performance.now() >= endMs
        answer(isLate ? LATE : outcome)
        return
      }
      tried = new Set(tried).add(target)
      next(outcome)
    })
  }
  next()
}

const NONE: ReadonlySet<Target> = new Set()

function choose(
  groups: readonly (readonly Target[])[],
  tried: ReadonlySet<Target>,
): Target | undefined {
  for (const group of groups) {
    const target = lessLoaded(tried.size === 0 ? group : group.filter((one) => !tried.has(one)))
    if (target !== undefined) return target
  }
  return undefined
}

/** The less loaded of two at random, which avoids both the busiest one and a rush to the idlest. */
function lessLoaded(group: readonly Target[]): Target | undefined {
  if (group.length < 2) return group[0]
  const at = Math.floor(Math.random() * group.length)
  const other = (at + 1 + Math.floor(Math.random() * (group.length - 1))) % group.length
  const [first, second] = [group[at] as Target, group[other] as Target]
  return second.waiting < first.waiting ? second : first
}
