/**
 * The adaptive timeout after which a silent peer counts as unreachable. The caller passes in the
 * current time.
 *
 * A live node may be silent for two seconds while its event loop or its machine stalls, so that
 * much is normally tolerated. A node with longer recent gaps gets a longer timeout, capped so that
 * a failover takes at most three seconds. There are two exceptions. If the peer's port refuses
 * connections, its process has exited and a short timeout is enough. A peer that is known to be
 * starved of CPU may get a grace period, during which only refused connections count against it.
 */
export class SilenceLimit {
  #lastMessageMs: number
  /** Longest recent gap between two messages. It decays with each later gap. */
  #longestGapMs = 0
  #refusals = 0
  #graceMs = 0

  /** Starts as if a message from the peer had just arrived. */
  constructor(nowMs: number) {
    this.#lastMessageMs = nowMs
  }

  /** `nowMs` is the time of the last tick, and the message has arrived `sinceTickMs` later. */
  recordMessage(nowMs: number, sinceTickMs = 0): void {
    const gapMs = this.silentMs(nowMs)
    if (gapMs > 0) this.#longestGapMs = Math.max(gapMs, this.#longestGapMs * DECAY)
    this.#lastMessageMs = Math.max(this.#lastMessageMs, nowMs + sinceTickMs)
    this.#refusals = 0
  }

  /** Records a refused connection, which means that nothing listens on the peer's port. */
  recordRefusal(): void {
    this.#refusals++
  }

  /** Starts or cancels the grace period. Call it only when a message has just arrived. */
  setGrace(isGranted: boolean): void {
    this.#graceMs = isGranted ? GRACE_MS : 0
  }

  /** Counts down the grace period. Unlike `nowMs`, `elapsedMs` includes this node's own stalls. */
  tick(elapsedMs: number): void {
    this.#graceMs = Math.max(0, this.#graceMs - elapsedMs)
  }

  isHeard(nowMs: number): boolean {
    if (this.#graceMs > 0 && this.#refusals < REFUSALS_MIN) return true
    return this.silentMs(nowMs) <= this.#timeoutMs()
  }

  silentMs(nowMs: number): number {
    return Math.max(0, nowMs - this.#lastMessageMs)
  }

  #timeoutMs(): number {
    if (this.#refusals >= REFUSALS_MIN) return REFUSED_TIMEOUT_MS
    const adaptiveMs = this.#longestGapMs + MARGIN_MS
    return Math.min(TIMEOUT_MAX_MS, Math.max(TIMEOUT_MIN_MS, adaptiveMs))
  }
}

/**
 * Minimum timeout. It covers a two-second stall, the heartbeat interval before the stall, and the
 * reconnect after it.
 */
const TIMEOUT_MIN_MS = 2_350

/**
 * Maximum timeout. It leaves 0.4 s of the three-second failover for peer reports and the partition
 * table write.
 */
const TIMEOUT_MAX_MS = 2_600

/**
 * Grace period of a starved peer. It covers two stalls of several seconds, and leaves half of
 * `FAILOVER_WAIT_MS` for the failover.
 */
const GRACE_MS = 10_000

/** Margin that is added to the longest recent gap. */
const MARGIN_MS = 400

/** Decay factor per gap. It halves the longest gap in about fifteen seconds of heartbeats. */
const DECAY = 0.99

/** Timeout after refused connections. A process that restarts immediately is back by then. */
const REFUSED_TIMEOUT_MS = 700

/** Refusals needed for the short timeout. A single refusal may come from a starting process. */
const REFUSALS_MIN = 2
