import type { DeletionClock } from 'aether/slice'
import type { Clock, MonotonicClock } from './clock.ts'

export type { DeletionClock } from 'aether/slice'

/** Returns the context's deletion clock, or the wall clock in a test context, which has none. */
export function deletionClockOf(context: {
  readonly clock: Clock
  readonly deletionClock?: DeletionClock | undefined
}): DeletionClock {
  const nowMs = () => context.clock.nowMs()
  return context.deletionClock ?? { reachedMs: nowMs, stampMs: nowMs }
}

/** The values of a `DeletionClock` at the moment when the local wall clock showed `wallMs`. */
export type TimeReading = {
  readonly wallMs: number
  readonly reachedMs: number
  readonly stampMs: number
}

/**
 * Clock difference that is ignored. Larger than the error with which nodes read each other's
 * clocks, and smaller than any retention period.
 */
export const CLOCK_TOLERANCE_MS = 2_000

/**
 * Offset from the majority's time above which a clock is reported. A busy node can appear seconds
 * behind.
 */
export const CLOCK_OFFSET_MAX_MS = 10_000

/**
 * Extrapolates the latest reading with the monotonic clock, which is unaffected by wall clock
 * jumps.
 */
export class ExtrapolatedClock implements DeletionClock {
  readonly #wall: Clock
  readonly #monotonic: Pick<MonotonicClock, 'nowMs'>
  #latest: { readonly reading: TimeReading; readonly atMs: number } | undefined

  constructor(wall: Clock, monotonic: Pick<MonotonicClock, 'nowMs'>) {
    this.#wall = wall
    this.#monotonic = monotonic
  }

  set(reading: TimeReading): void {
    this.#latest = { reading, atMs: this.#monotonic.nowMs() }
  }

  /** Returns a lower bound of the current time, or 0 while no reading provides one. */
  reachedMs(): number {
    if (this.#latest === undefined || this.#latest.reading.reachedMs === 0) return 0
    const { reading, atMs } = this.#latest
    return Math.floor(reading.reachedMs + this.#monotonic.nowMs() - atMs)
  }

  stampMs(): number {
    const wallMs = this.#wall.nowMs()
    if (this.#latest === undefined) return wallMs
    const { reading, atMs } = this.#latest
    const elapsedMs = Math.floor(this.#monotonic.nowMs() - atMs)
    const expectedWallMs = reading.wallMs + elapsedMs
    const hasJumped = Math.abs(wallMs - expectedWallMs) > CLOCK_TOLERANCE_MS
    // After a jump, use the later time, so that data is kept longer. The wall clock may be the
    // right one, since the monotonic clock stops while a machine is suspended.
    if (hasJumped) return Math.max(wallMs, reading.stampMs + elapsedMs)
    return wallMs + reading.stampMs - reading.wallMs
  }
}
