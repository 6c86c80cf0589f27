/**
 * A node's stalls during the last minute. A stall is a period in which its event loop was blocked.
 */
export type Stalls = {
  readonly count: number
  readonly totalMs: number
  readonly longestMs: number
}

/** Minimum duration of a stall. A busy node with enough CPU stays well below it. */
export const STALL_MS = 500

/** Time for which a stall is reported. */
export const STALL_WINDOW_MS = 60_000

/**
 * Total stall time from which a node counts as starved. A single stall of this length can cause a
 * failover.
 */
export const HARMFUL_STALL_MS = 2_000

/** Reports whether a node has lost so much time that further stalls must be expected. */
export function isStarved(stalls: Stalls | undefined): stalls is Stalls {
  return stalls !== undefined && stalls.totalMs >= HARMFUL_STALL_MS
}
