/** What the `Detector` remembers of one member, and how long that member waits to be steady. */
import type { NodeId } from '../../base/ids.ts'
import type { Progress } from '../partition/index.ts'
import type { Vitals } from '../wire/index.ts'
import type { MemberState } from './member-health.ts'
import { SilenceLimit } from './silence-limit.ts'
import { SlowDisk } from './slow-disk.ts'

export type WatchedMember = {
  readonly hearing: SilenceLimit
  readonly disk: SlowDisk
  /** The content of the member's last heartbeat. */
  lastHeartbeat:
    | {
        readonly atMs: number
        readonly hears: ReadonlySet<NodeId>
        readonly steady: ReadonlySet<NodeId>
        readonly isLeaving: boolean
        readonly progress: Progress
        readonly vitals: Vitals | undefined
      }
    | undefined
  /** The relay of the member's last connection to this node; undefined if that was direct. */
  relay: NodeId | undefined
  state: MemberState
  stateSinceMs: number
  /**
   * Start of the current period in which the member was neither down nor leaving, and had no other
   * failure such as a slow disk.
   */
  upSinceMs: number
  /** Time for which the member must be up to count as steady. */
  steadyAfterMs: number
}

export function watchMember(nowMs: number): WatchedMember {
  return {
    hearing: new SilenceLimit(nowMs),
    lastHeartbeat: undefined,
    relay: undefined,
    disk: new SlowDisk(),
    state: 'up',
    stateSinceMs: nowMs,
    upSinceMs: nowMs,
    steadyAfterMs: STEADY_MS,
  }
}

/**
 * Restarts the wait after a failure. The wait doubles, unless this is still the same failure
 * (`SAME_FAILURE_MS`) or a planned stop.
 */
export function restartSteadyWait(member: WatchedMember, nowMs: number, isPlanned: boolean): void {
  const isNew = nowMs - member.upSinceMs >= SAME_FAILURE_MS
  if (isNew && !isPlanned) member.steadyAfterMs = Math.min(2 * member.steadyAfterMs, STEADY_MAX_MS)
  member.upSinceMs = nowMs
}

/** Holds the wait while the member is down or leaving, and resets it after a long time up. */
export function advanceSteadyWait(member: WatchedMember, nowMs: number): void {
  const isUnsteady = member.state === 'down' || member.state === 'leaving'
  if (isUnsteady) member.upSinceMs = nowMs
  else if (nowMs - member.upSinceMs >= BACKOFF_RESET_MS) member.steadyAfterMs = STEADY_MS
}

/** Initial wait until a member is steady, about the duration of a start. Doubles on failure. */
const STEADY_MS = 3_000

/**
 * A member that goes down again within this time counts as the same failure, because not all nodes
 * have noticed its recovery yet.
 */
const SAME_FAILURE_MS = 1_000

/** Upper limit of the wait. A flapping node gets its roles back at most once a minute. */
const STEADY_MAX_MS = 60_000

/** Failure-free time after which the wait is reset to `STEADY_MS`. */
const BACKOFF_RESET_MS = 300_000
