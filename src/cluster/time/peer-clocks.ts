import type { NodeId } from '../../base/ids.ts'

type Reports = {
  /**
   * The last reported time. It identifies duplicates, because several heartbeats may carry the same
   * report.
   */
  readonly lastClockMs: number
  readonly receivedMs: number
  /** Each reported time minus the monotonic time of its arrival, oldest first. */
  readonly offsetsMs: readonly number[]
}

/** Reports kept per peer. Delays make a clock appear behind, so the highest offset is used. */
const REPORTS_KEPT = 5

/**
 * Age at which a report expires, because the peer's clock may have been changed since. It is longer
 * than a node restart takes.
 */
const REPORT_AGE_MAX_MS = 60_000

/** Estimates peers' wall clocks from their heartbeats. `nowMs` is this node's monotonic time. */
export class PeerClocks {
  readonly #reports = new Map<NodeId, Reports>()

  record(peer: NodeId, clockMs: number, nowMs: number): void {
    const reports = this.#recentReports(peer, nowMs)
    if (this.#reports.get(peer)?.lastClockMs === clockMs) return
    const offsetsMs = [...(reports?.offsetsMs ?? []), clockMs - nowMs].slice(-REPORTS_KEPT)
    this.#reports.set(peer, { lastClockMs: clockMs, receivedMs: nowMs, offsetsMs })
  }

  /** Returns the peer's estimated wall clock time, or undefined without a recent report. */
  clockOf(peer: NodeId, nowMs: number): number | undefined {
    const reports = this.#recentReports(peer, nowMs)
    return reports && Math.floor(nowMs + Math.max(...reports.offsetsMs))
  }

  #recentReports(peer: NodeId, nowMs: number): Reports | undefined {
    const reports = this.#reports.get(peer)
    if (reports === undefined) return undefined
    return nowMs - reports.receivedMs <= REPORT_AGE_MAX_MS ? reports : undefined
  }
}
