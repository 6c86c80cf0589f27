/**
 * Decides when a sweep (a comparison of the search index with all records) is due, and which node
 * runs it. Pure.
 */

/**
 * Sweep state that all nodes share, stored as one entry of the index. Nodes are identified by their
 * `serverId`, which changes with each start.
 */
export type SweepState = {
  /**
   * Nodes that have changed artifacts. A node removes itself at shutdown if it has indexed all its
   * changes.
   */
  readonly writers: readonly string[]
  /** The latest sweep. */
  readonly sweep?: {
    readonly by: string
    readonly startMs: number
    readonly isDone: boolean
    /** Values of `SweepConditions` at the start of the sweep. */
    readonly restore: string | undefined
    readonly hasSilentNodes: boolean
  }
}

export type SweepConditions = {
  readonly self: string
  readonly nowMs: number
  /** Nodes that have responded, including this node. */
  readonly alive: ReadonlySet<string>
  /** Whether any node is down, or runs a release that deploys without indexing. */
  readonly hasSilentNodes: boolean
  /** Restore state. It changes when a backup is restored, which bypasses the indexer. */
  readonly restore: string | undefined
  readonly hasDroppedChanges: boolean
}

/**
 * Interval of routine sweeps. They catch changes that nothing else detects, such as deploys made
 * while an older version was installed.
 */
const INTERVAL_MS = 24 * 60 * 60_000

/**
 * Returns the new state in which this node owns the sweep. Returns undefined if no sweep is due, or
 * if another node is running one.
 */
export function claimSweep(state: SweepState, conditions: SweepConditions): SweepState | undefined {
  const { self, nowMs, alive, hasSilentNodes, restore } = conditions
  const { sweep } = state
  const isUnfinished = sweep !== undefined && !sweep.isDone
  if (isUnfinished && sweep.by !== self && alive.has(sweep.by)) return undefined
  const writers = state.writers.filter((writer) => alive.has(writer))
  const hasLostWriter = writers.length < state.writers.length
  if (!hasLostWriter && !isSweepDue(sweep, conditions)) return undefined
  return { writers, sweep: { by: self, startMs: nowMs, isDone: false, restore, hasSilentNodes } }
}

function isSweepDue(latest: SweepState['sweep'], conditions: SweepConditions): boolean {
  if (latest === undefined || !latest.isDone) return true
  if (conditions.hasDroppedChanges || latest.restore !== conditions.restore) return true
  const haveNodesReturned = latest.hasSilentNodes && !conditions.hasSilentNodes
  return haveNodesReturned || conditions.nowMs - latest.startMs >= INTERVAL_MS
}
