/**
 * How long one peer may be silent before it counts as unheard. Time comes from the owner, in
 * milliseconds.
 *
 * A live node may be silent for two seconds while its event loop or its machine stalls; that is
 * always excused. A node with longer gaps lately gets somewhat more, as long as a dead one can be
 * replaced within three seconds. When its port refuses connections, its process is gone and a short
 * limit is enough.
 */
export class SilenceLimit {
  #heardMs: number
  /** Decays with each time the peer is heard. */
  #longestGapMs = 0
  #refusals = 0

  /** A peer counts as heard at first. */
  constructor(nowMs: number) {
    this.#heardMs = nowMs
  }

  heard(nowMs: number): void {
    const gapMs = this.silentMs(nowMs)
    if (gapMs > 0) this.#longestGapMs = Math.max(gapMs, this.#longestGapMs * DECAY)
    this.#heardMs = nowMs
    this.#refusals = 0
  }

  /** The peer's machine has refused a connection: nothing listens on its port. */
  refused(): void {
    this.#refusals++
  }

  isHeard(nowMs: number): boolean {
    return this.silentMs(nowMs) <= this.#patienceMs()
  }

  silentMs(nowMs: number): number {
    return nowMs - this.#heardMs
  }

  #patienceMs(): number {
    if (this.#refusals >= REFUSALS_MIN) return REFUSED_PATIENCE_MS
    const wantedMs = this.#longestGapMs + MARGIN_MS
    return Math.min(PATIENCE_MAX_MS, Math.max(PATIENCE_MIN_MS, wantedMs))
  }
}

/**
 * A stall of two seconds, an interval between heartbeats before it, and a new connection after it.
 */
const PATIENCE_MIN_MS = 2_350

/** Leaves 0.4 s of the three for the reports of others and for writing the table. */
const PATIENCE_MAX_MS = 2_600

/** Added to the longest recent gap. */
const MARGIN_MS = 400

/** A gap is half forgotten after some fifteen seconds of heartbeats. */
const DECAY = 0.99

/** A process that starts again at once is heard within this. */
const REFUSED_PATIENCE_MS = 700

/** A single refusal may come from a process that is just starting. */
const REFUSALS_MIN = 2
