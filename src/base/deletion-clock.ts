import type { DeletionClock } from 'aether/slice'
import type { Clock, MonotonicClock } from './clock.ts'

export type { DeletionClock } from 'aether/slice'

/** The context's clock for deletions. Nodes up to 0.3.0 have none: there it is the wall clock. */
export function deletionClockOf(context: {
  readonly clock: Clock
  readonly deletionClock?: DeletionClock | undefined
}): DeletionClock {
  const nowMs = () => context.clock.nowMs()
  return context.deletionClock ?? { reachedMs: nowMs, stampMs: nowMs }
}

/** The times of a `DeletionClock` at the moment when this machine's clock showed `wallMs`. */
export type TimeReading = {
  readonly wallMs: number
  readonly reachedMs: number
  readonly stampMs: number
}

/** More than the error with which nodes read each other's clocks, and less than any retention. */
export const CLOCK_TOLERANCE_MS = 2_000

/** A clock that is further from the majority's is reported. A busy node can seem seconds behind. */
export const CLOCK_OFFSET_MAX_MS = 10_000

/** Continues the latest reading by the monotonic clock, which does not follow a jump. */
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
    const hasJumped = Math.abs(wallMs - reading.wallMs - elapsedMs) > CLOCK_TOLERANCE_MS
    // The wall clock may be right: the monotonic one stands still while a machine sleeps.
    if (hasJumped) return Math.max(wallMs, reading.stampMs + elapsedMs)
    return wallMs + reading.stampMs - reading.wallMs
  }
}
