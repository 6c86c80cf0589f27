import { channel } from 'node:diagnostics_channel'
import type { MonotonicClock, Timer } from './clock.ts'
import { Jobs, type JobsOptions } from './jobs.ts'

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

/** Resolves after `delayMs`. It does not keep the process alive. */
export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => systemClock.after(delayMs, resolve))
}

/** Creates a set of background jobs that uses the system clocks. */
export function systemJobs(warn: JobsOptions['warn']): Jobs {
  const jobs = new Jobs({ clock: systemClock, wallClock: { nowMs: () => Date.now() }, warn })
  // A module that tests load into the process subscribes, so that they can await the jobs.
  channel('aether:jobs').publish(jobs)
  return jobs
}
