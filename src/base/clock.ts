/** Where the wall clock enters: everything but the composition root receives one of these. */
export interface Clock {
  /** Milliseconds since 1970-01-01T00:00:00Z. May jump either way. */
  nowMs(): number
}

/** The time source of leases and time-outs. Tests pass a virtual one. */
export interface MonotonicClock {
  /** Milliseconds since an arbitrary moment. Never goes back. */
  nowMs(): number
  /** Calls `callback` once, after `delayMs` or later. */
  after(delayMs: number, callback: () => void): Timer
  /** Calls `callback` repeatedly; calls that were missed during a stall are not made up for. */
  every(intervalMs: number, callback: () => void): Timer
}

/** A scheduled call. It does not keep the process alive. */
export type Timer = { cancel(): void }
