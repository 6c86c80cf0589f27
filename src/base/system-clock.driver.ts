import type { MonotonicClock, Timer } from './clock.ts'

/** The monotonic clock and the timers of this process. */
export const systemClock: MonotonicClock = {
  nowMs: () => performance.now(),
  after: (delayMs, callback) => toTimer(setTimeout(callback, delayMs)),
  every: (intervalMs, callback) => toTimer(setInterval(callback, intervalMs)),
}

function toTimer(timeout: NodeJS.Timeout): Timer {
  timeout.unref()
  return { cancel: () => clearTimeout(timeout) }
}
