/**
 * Aligned timers. Waking up costs an idle process more than its periodic work, so timers whose
 * intervals are multiples of `BEAT_MS` share their wake-ups.
 */
import type { Timer } from './clock.ts'
import { untilNextRunMs } from './jobs.ts'

/** The shortest interval of an idle node, which is that of its heartbeats. */
export const BEAT_MS = 200

/**
 * Runs `callback` at each multiple of the interval, so the first run may come at once. The timer
 * does not keep the process alive.
 */
export function onBeat(intervalMs: number, callback: () => void): Timer {
  let timeout: NodeJS.Timeout
  const schedule = () => {
    timeout = setTimeout(() => {
      schedule()
      callback()
    }, untilBeatMs(intervalMs)).unref()
  }
  schedule()
  return { cancel: () => clearTimeout(timeout) }
}

/** Returns the time until the next multiple of the interval. */
export function untilBeatMs(intervalMs: number): number {
  return Math.ceil(untilNextRunMs(intervalMs, performance.now()))
}
