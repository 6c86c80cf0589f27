/** Holds the wall clock of a single node against the time that has really passed. */

export type GuardState = {
  /** The time that the node trusts. It is the wall clock's, unless that has jumped. */
  readonly trustedMs: number
  readonly jump?: Jump | undefined
}

/** A difference between the wall clock and the trusted time. */
export type Jump = {
  /** Negative when the wall clock went back. */
  readonly byMs: number
  /** The time that has to pass until the wall clock is trusted again. */
  readonly waitMs: number
}

/** NTP steps a clock by seconds, and nothing depends on being kept for one more minute. */
const JUMP_MIN_MS = 60_000

/** Long enough for somebody to notice a wrong date, short enough for the disk. */
const WAIT_MAX_MS = 24 * 3_600_000

/**
 * The state after `elapsedMs` are known to have passed. A jump is trusted when the wall clock has
 * kept to it for as long as the jump was, or for a day. A further jump starts the wait again.
 */
export function advanceGuard(state: GuardState, elapsedMs: number, wallMs: number): GuardState {
  const trustedMs = state.trustedMs + elapsedMs
  const byMs = wallMs - trustedMs
  if (Math.abs(byMs) < JUMP_MIN_MS) return { trustedMs: wallMs }
  const { jump } = state
  if (jump === undefined || Math.abs(byMs - jump.byMs) >= JUMP_MIN_MS) {
    return { trustedMs, jump: { byMs, waitMs: Math.min(Math.abs(byMs), WAIT_MAX_MS) } }
  }
  const waitMs = jump.waitMs - elapsedMs
  return waitMs > 0 ? { trustedMs, jump: { byMs, waitMs } } : { trustedMs: wallMs }
}
