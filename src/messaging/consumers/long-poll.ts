import type { MonotonicClock } from '../../base/clock.ts'
import type { BrokerResult } from '../broker.ts'

/**
 * The client behind a request. It counts as gone once it disconnects, or once the broker that
 * serves the request closes.
 */
export type Caller = {
  readonly isGone: boolean
  /** Calls `listener` when the client is gone. Returns an unsubscribe function. */
  onGone(listener: () => void): () => void
}

export type Poll<T> = {
  readonly caller: Caller
  readonly waitMs: number
  /**
   * Subscribes `wake` to every event that may change the result of `attempt`. Returns the
   * unsubscribe functions.
   */
  watch(wake: () => void): readonly (() => void)[]
  attempt(): Promise<BrokerResult<readonly T[]>>
  /**
   * Returns when to retry even without an event, given that the last attempt began at `attemptMs`.
   */
  dueMs?(attemptMs: number): number
}

/**
 * Repeats `poll.attempt` until it returns items or fails, the wait time expires, or the caller is
 * gone.
 */
export async function longPoll<T>(
  timers: MonotonicClock,
  poll: Poll<T>,
): Promise<BrokerResult<readonly T[]>> {
  const deadlineMs = timers.nowMs() + poll.waitMs
  let woken = Promise.withResolvers<void>()
  const wake = () => woken.resolve()
  const unsubscribers = [...poll.watch(wake), poll.caller.onGone(wake)]
  try {
    for (;;) {
      const attemptMs = timers.nowMs()
      const found = await poll.attempt()
      if (!found.ok || found.value.length > 0 || timers.nowMs() >= deadlineMs) return found
      const nextMs = Math.min(deadlineMs, poll.dueMs?.(attemptMs) ?? deadlineMs)
      const timer = timers.after(Math.max(1, nextMs - timers.nowMs()), wake)
      await woken.promise
      timer.cancel()
      if (poll.caller.isGone) return found
      woken = Promise.withResolvers()
    }
  } finally {
    for (const unsubscribe of unsubscribers) unsubscribe()
  }
}
