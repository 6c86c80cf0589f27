/** Detects jumps of a single node's wall clock by comparing it with the elapsed time. */

export type GuardState = {
  /** The trusted time. It equals the wall clock, unless the wall clock has jumped. */
  readonly trustedMs: number
  readonly jump?: Jump | undefined
}

/** A difference between the wall clock and the trusted time. */
export type Jump = {
  /** Size of the jump. Negative if the wall clock went back. */
  readonly byMs: number
  /** Remaining time until the wall clock is trusted again. */
  readonly waitMs: number
}

/**
 * Smallest difference that counts as a jump. NTP steps a clock by seconds, and a deletion that is
 * one minute early is harmless.
 */
const JUMP_MIN_MS = 60_000

/** Longest wait. It lets an operator notice a wrong date, but does not let the disk fill up. */
const WAIT_MAX_MS = 24 * 3_600_000

/**
 * Returns the state after `elapsedMs` have passed. A jump is trusted once the wall clock has stayed
 * consistent for the length of the jump, or for a day at most. Another jump restarts the wait.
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
