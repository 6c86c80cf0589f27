/**
 * Decides when instances yield CPU time to their node. Yielding adds milliseconds to an instance's
 * requests while the node is busy, so instances yield only while their CPU usage is high enough to
 * slow the node down.
 */
export class Pressure {
  readonly #cores: number
  #last: Sample | undefined
  /** Time since which the instances' CPU usage has been low. */
  #lowSinceMs = 0

  constructor(cores: number) {
    this.#cores = cores
  }

  get isHigh(): boolean {
    return this.#last === undefined || this.#last.atMs - this.#lowSinceMs < COOLDOWN_MS
  }

  /**
   * Sets the pressure to high until usage has been low for `COOLDOWN_MS`. Call it when a program
   * starts, since startup uses all available CPU.
   */
  raise(): void {
    this.#last = undefined
  }

  /** Records a sample of each instance's total CPU time. */
  recordSample(cpuMs: ReadonlyMap<string, number>, atMs: number): void {
    const last = this.#last
    this.#last = { cpuMs, atMs }
    let usedMs = 0
    for (const [id, totalMs] of cpuMs) {
      // The total can drop when an orphaned process exits.
      usedMs += Math.max(0, totalMs - (last?.cpuMs.get(id) ?? 0))
    }
    if (last === undefined) {
      this.#lowSinceMs = atMs
      return
    }
    const capacityMs = (atMs - last.atMs) * this.#cores
    const isLow = usedMs <= capacityMs * LOW_USAGE_SHARE
    if (!isLow) this.#lowSinceMs = atMs
  }
}

type Sample = { readonly cpuMs: ReadonlyMap<string, number>; readonly atMs: number }

/**
 * Share of all cores up to which the instances' combined usage counts as low. On two cores, this
 * leaves the node one core for its event loop and half a core for hashing.
 */
const LOW_USAGE_SHARE = 0.25

/**
 * How long usage must stay low before instances stop yielding. An instance in a busy loop also
 * shows low usage while the node starves it. Its load is detected within a second after it stops
 * yielding, and it then yields for this long again.
 */
const COOLDOWN_MS = 5_000
