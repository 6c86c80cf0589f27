/**
 * Decides when instances yield processor time to their node. A program that yields is woken late
 * while the node works, which costs its requests milliseconds. So they yield only while they take
 * enough to be in the node's way.
 */
export class Pressure {
  readonly #cores: number
  #last: Sample | undefined
  /** Since when the instances have kept below their part. */
  #calmMs = 0

  constructor(cores: number) {
    this.#cores = cores
  }

  get isHigh(): boolean {
    return this.#last === undefined || this.#last.atMs - this.#calmMs < CALM_MS
  }

  /**
   * Makes it high until the instances have been calm anew. A program that starts takes all that it
   * can get.
   */
  rise(): void {
    this.#last = undefined
  }

  /** Takes the processor time that each instance has used since its start. */
  measured(cpuMs: ReadonlyMap<string, number>, atMs: number): void {
    const last = this.#last
    this.#last = { cpuMs, atMs }
    let usedMs = 0
    for (const [id, totalMs] of cpuMs) {
      // Less than before when a process has ended whose parent was gone.
      usedMs += Math.max(0, totalMs - (last?.cpuMs.get(id) ?? 0))
    }
    const isCalm = last !== undefined && usedMs <= (atMs - last.atMs) * this.#cores * CALM_PART
    if (!isCalm) this.#calmMs = atMs
  }
}

type Sample = { readonly cpuMs: ReadonlyMap<string, number>; readonly atMs: number }

/**
 * Of all cores, for all instances together. On two cores that leaves the node its event loop, and
 * half a core for hashing.
 */
const CALM_PART = 0.25

/**
 * A busy loop that a busy node leaves little time looks calm. It is found out in a second, and then
 * yields for this long again.
 */
const CALM_MS = 5_000
