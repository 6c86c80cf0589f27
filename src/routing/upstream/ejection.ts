/** Outlier detection, a passive health check: ejects a program that keeps failing. */
/** The defaults of Envoy. */
const FAILURES = 5
const EJECTED_MS = 30_000
const EJECTED_MS_MAX = 300_000
/** The part of all programs that may be ejected at a time, though always one. */
const EJECTED_RATIO = 0.1

/** Takes a program that fails again and again out of use for a while, each time for longer. */
export class Ejection {
  #failures = 0
  #times = 0
  #leftMs = 0
  #calmMs = 0

  get isActive(): boolean {
    return this.#leftMs > 0
  }

  /** True when the program should be ejected. */
  note(hasFailed: boolean): boolean {
    this.#failures = hasFailed ? this.#failures + 1 : 0
    return this.#failures >= FAILURES && !this.isActive
  }

  /** Returns for how long. */
  begin(): number {
    this.#times++
    this.#failures = 0
    this.#calmMs = 0
    this.#leftMs = Math.min(this.#times * EJECTED_MS, EJECTED_MS_MAX)
    return this.#leftMs
  }

  /** To be called every `periodMs`. */
  tick(periodMs: number): void {
    if (this.isActive) this.#leftMs -= periodMs
    else if (this.#times > 0) this.#calmMs += periodMs
    // The instance has been healthy for as long as the longest ejection.
    if (this.#calmMs >= EJECTED_MS_MAX) this.#times = 0
  }
}

/**
 * Whether one more of `programs` may be ejected. Never all of them: when all fail, the cause is
 * elsewhere.
 */
export function mayEject(programs: number, ejected: number): boolean {
  return ejected < Math.min(programs - 1, Math.max(1, Math.floor(programs * EJECTED_RATIO)))
}
