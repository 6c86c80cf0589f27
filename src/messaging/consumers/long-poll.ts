import type { MonotonicClock } from '../../base/clock.ts'
import type { Outcome } from '../broker.ts'

/** The request of a client that may go away. */
export type Caller = {
  readonly isGone: boolean
  /** The result removes the listener. */
  onGone(listener: () => void): () => void
}

export type Poll<T> = {
  readonly caller: Caller
  readonly waitMs: number
  /** Subscribes to all that may change the result of `attempt`. */
  watch(wake: () => void): readonly (() => void)[]
  attempt(): Promise<Outcome<readonly T[]>>
  /** When an attempt may succeed without any event, if the last one began at `attemptMs`. */
  dueMs?(attemptMs: number): number
}

/** Repeats an attempt until it finds something, fails, or the time is up. */
export async function longPoll<T>(
  timers: MonotonicClock,
  poll: Poll<T>,
): Promise<Outcome<readonly T[]>> {
  const untilMs = timers.nowMs() + poll.waitMs
  let woken = Promise.withResolvers<void>()
  const wake = () => woken.resolve()
  const subscriptions = [...poll.watch(wake), poll.caller.onGone(wake)]
  try {
    for (;;) {
      const attemptMs = timers.nowMs()
      const found = await poll.attempt()
      if (!found.ok || found.value.length > 0 || timers.nowMs() >= untilMs) return found
      const nextMs = Math.min(untilMs, poll.dueMs?.(attemptMs) ?? untilMs)
      const timer = timers.after(Math.max(1, nextMs - timers.nowMs()), wake)
      await woken.promise
      timer.cancel()
      if (poll.caller.isGone) return found
      woken = Promise.withResolvers()
    }
  } finally {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}
