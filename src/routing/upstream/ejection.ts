/** Outlier detection: a passive health check that ejects a program after repeated failures. */
/** Consecutive failures before an ejection. This and the durations below are Envoy's defaults. */
const FAILURE_THRESHOLD = 5
const EJECTED_MS = 30_000
const EJECTED_MS_MAX = 300_000
/** Fraction of the programs that may be ejected at the same time. The quota is at least one. */
const EJECTED_RATIO_MAX = 0.1

/** The ejection state of one program. Repeated ejections last longer, up to `EJECTED_MS_MAX`. */
export class Ejection {
  #failures = 0
  #ejections = 0
  #remainingMs = 0
  #healthyMs = 0

  get isActive(): boolean {
    return this.#remainingMs > 0
  }

  /** Records the result of a request, and reports whether the program should be ejected. */
  record(hasFailed: boolean): boolean {
    this.#failures = hasFailed ? this.#failures + 1 : 0
    return this.#failures >= FAILURE_THRESHOLD && !this.isActive
  }

  /** Starts an ejection, and returns its duration in milliseconds. */
  begin(): number {
    this.#ejections++
    this.#failures = 0
    this.#healthyMs = 0
    this.#remainingMs = Math.min(this.#ejections * EJECTED_MS, EJECTED_MS_MAX)
    return this.#remainingMs
  }

  /** Advances the timers. Call it every `periodMs`. */
  tick(periodMs: number): void {
    if (this.isActive) this.#remainingMs -= periodMs
    else if (this.#ejections > 0) this.#healthyMs += periodMs
    // Reset the backoff once the program has been healthy for as long as the longest ejection.
    if (this.#healthyMs >= EJECTED_MS_MAX) this.#ejections = 0
  }
}

/**
 * Reports whether one more program may be ejected. The last program may not: when all programs
 * fail, the cause is elsewhere.
 */
export function mayEject(programCount: number, ejectedCount: number): boolean {
  const quota = Math.max(1, Math.floor(programCount * EJECTED_RATIO_MAX))
  return ejectedCount < Math.min(programCount - 1, quota)
}
