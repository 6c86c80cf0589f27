/** The wall clock, as an interface so that tests can control the time. */
export interface Clock {
  /** Returns the milliseconds since 1970-01-01T00:00:00Z. May jump in either direction. */
  nowMs(): number
}

/** The time source for leases and timeouts. Tests pass a virtual clock. */
export interface MonotonicClock {
  /** Returns the milliseconds since an arbitrary moment. Never decreases. */
  nowMs(): number
  /** Calls `callback` once, after `delayMs` or later. */
  after(delayMs: number, callback: () => void): Timer
  /** Calls `callback` repeatedly. Calls that were missed during a stall are skipped. */
  every(intervalMs: number, callback: () => void): Timer
}

/** A scheduled call. It does not keep the process alive. */
export type Timer = { cancel(): void }
