import type { MonotonicClock } from '../../base/clock.ts'
import type { BrokerResult } from '../broker.ts'

/** The client behind a request, which may disconnect while the request waits. */
export type Caller = {
  readonly isGone: boolean
  /** Calls `listener` when the client disconnects. Returns an unsubscribe function. */
  onGone(listener: () => void): () => void
}

export type Poll<T> = {
  readonly caller: Caller
  readonly waitMs: number
  /** Subscribes `wake` to every event that may change the result of `attempt`. */
  watch(wake: () => void): readonly (() => void)[]
  attempt(): Promise<BrokerResult<readonly T[]>>
  /**
   * Returns when to retry even without an event, given that the last attempt began at `attemptMs`.
   */
  dueMs?(attemptMs: number): number
}

/** Repeats `poll.attempt` until it returns items, fails, or the wait time expires. */
export async function longPoll<T>(
  timers: MonotonicClock,
  poll: Poll<T>,
): Promise<BrokerResult<readonly T[]>> {
  const deadlineMs = timers.nowMs() + poll.waitMs
  let woken = Promise.withResolvers<void>()
  const wake = () => woken.resolve()
  const subscriptions = [...poll.watch(wake), poll.caller.onGone(wake)]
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
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}
