import type { NodeId } from '../../base/ids.ts'

type Reports = {
  /** As it was reported: heartbeats repeat a report until the next one is made. */
  readonly lastClockMs: number
  readonly heardMs: number
  /** Each report minus the monotonic time of its arrival, the latest last. */
  readonly offsetsMs: readonly number[]
}

/** A delay makes a clock look behind, so the best of this many reports counts. */
const REPORTS_KEPT = 5

/** The clock of a silent node may have been set since. This covers its restart. */
const REPORT_AGE_MAX_MS = 60_000

/** The wall clocks of other nodes, from their heartbeats. `nowMs` is this node's monotonic time. */
export class PeerClocks {
  readonly #reports = new Map<NodeId, Reports>()

  hear(peer: NodeId, clockMs: number, nowMs: number): void {
    const known = this.#recent(peer, nowMs)
    if (this.#reports.get(peer)?.lastClockMs === clockMs) return
    const offsetsMs = [...(known?.offsetsMs ?? []), clockMs - nowMs].slice(-REPORTS_KEPT)
    this.#reports.set(peer, { lastClockMs: clockMs, heardMs: nowMs, offsetsMs })
  }

  /** What the peer's clock shows now; undefined without a recent report. */
  clockOf(peer: NodeId, nowMs: number): number | undefined {
    const known = this.#recent(peer, nowMs)
    return known && Math.floor(nowMs + Math.max(...known.offsetsMs))
  }

  #recent(peer: NodeId, nowMs: number): Reports | undefined {
    const known = this.#reports.get(peer)
    return known !== undefined && nowMs - known.heardMs <= REPORT_AGE_MAX_MS ? known : undefined
  }
}
