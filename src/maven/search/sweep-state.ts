/** Decides when the index is compared with all records, and by which node. Pure. */

/** One entry of the index. Nodes are named by their `serverId`, which changes with each start. */
export type SweepState = {
  /** Nodes that have changed artifacts. One that stops removes itself if it has indexed all. */
  readonly writers: readonly string[]
  /** The latest sweep. */
  readonly sweep?: {
    readonly by: string
    readonly startMs: number
    readonly isDone: boolean
    /** As in `Situation`, when it began. */
    readonly restore: string | undefined
    readonly hasSilentNodes: boolean
  }
}

export type Situation = {
  readonly self: string
  readonly nowMs: number
  /** The nodes that have answered, this one included. */
  readonly alive: ReadonlySet<string>
  /** They are down, or run a release that deploys without indexing. */
  readonly hasSilentNodes: boolean
  /** Changes with a restore of a backup, which writes records past the indexer. */
  readonly restore: string | undefined
  readonly hasDroppedChanges: boolean
}

/** For what nothing else notices, such as deploys while an older version was installed. */
const INTERVAL_MS = 24 * 60 * 60_000

/** The state in which this node sweeps; undefined when no sweep is due, or another node does it. */
export function claimSweep(state: SweepState, now: Situation): SweepState | undefined {
  const { self, nowMs, alive, hasSilentNodes, restore } = now
  const { sweep } = state
  if (sweep !== undefined && !sweep.isDone && sweep.by !== self && alive.has(sweep.by)) return
  const writers = state.writers.filter((writer) => alive.has(writer))
  const isDue =
    sweep === undefined ||
    !sweep.isDone ||
    writers.length < state.writers.length ||
    now.hasDroppedChanges ||
    sweep.restore !== restore ||
    (sweep.hasSilentNodes && !hasSilentNodes) ||
    nowMs - sweep.startMs >= INTERVAL_MS
  if (!isDue) return undefined
  return { writers, sweep: { by: self, startMs: nowMs, isDone: false, restore, hasSilentNodes } }
}
