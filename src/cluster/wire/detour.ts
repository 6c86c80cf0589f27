/**
 * Decides when a dialer avoids the direct link to a peer, and when it returns to it. Sans-IO. Time
 * is counted in the transport's ticks, which are 0.7 s apart.
 *
 * 1. A link that drops only large packets passes every handshake, and then loses its connection. A
 *    link that loses several connections in a short time therefore counts as cut too.
 * 2. A tunnel is given up after several probes of the direct link in a row have succeeded. If the
 *    link fails again soon afterwards, twice as many are needed, so that it does not flap.
 */
export class Detour {
  #tick = 0
  /** The ticks at which direct connections were recently lost. */
  #losses: readonly number[] = []
  #probesNeeded = PROBES_MIN
  #goodProbes = 0
  #returnedTick: number | undefined

  tick(): void {
    this.#tick++
  }

  get isProbeDue(): boolean {
    return this.#tick % PROBE_TICKS === 0
  }

  /** Records the loss of a direct connection. Returns whether the link counts as cut (rule 1). */
  recordLoss(): boolean {
    this.#losses = [...this.#losses.filter((tick) => this.#isRecent(tick)), this.#tick]
    if (this.#losses.length < LOSSES_MAX) return false
    this.#losses = []
    return true
  }

  /** Records that a tunnel has opened. */
  recordTunnel(): void {
    this.#goodProbes = 0
    if (this.#returnedTick === undefined) return
    const hasRelapsed = this.#isRecent(this.#returnedTick)
    this.#probesNeeded = hasRelapsed ? Math.min(2 * this.#probesNeeded, PROBES_MAX) : PROBES_MIN
    this.#returnedTick = undefined
  }

  /** Records the outcome of a probe. Returns whether to return to the direct link (rule 2). */
  recordProbe(hasSucceeded: boolean): boolean {
    this.#goodProbes = hasSucceeded ? this.#goodProbes + 1 : 0
    if (this.#goodProbes < this.#probesNeeded) return false
    this.#returnedTick = this.#tick
    return true
  }

  #isRecent(tick: number): boolean {
    return this.#tick - tick <= RECENT_TICKS
  }
}

/** Ticks between probes. This is about as often as an unreachable peer is dialed. */
const PROBE_TICKS = 2

/** Probes that a healed link must pass, which takes about four seconds. */
const PROBES_MIN = 3

/** Upper limit of the doubling. A flapping link gets its traffic back about once a minute. */
const PROBES_MAX = 48

/** Losses after which a link counts as cut. Two may be a crash of the peer and its restart. */
const LOSSES_MAX = 3

/** Ticks, about a minute, for which a loss or a return is remembered. */
const RECENT_TICKS = 90
