/** The failure detector's view of a member. */
import type { NodeId } from '../../base/ids.ts'
import type { Progress } from '../partition/index.ts'
import type { Vitals } from '../wire/index.ts'

/**
 * A member's state as this node sees it.
 *
 * - `up`: this node is in contact with the member.
 * - `suspected`: this node has no contact with the member, but it does not count as down.
 * - `leaving`: the member has announced that it is about to stop.
 * - `down`: a majority of the voters has no contact with the member.
 */
export type MemberState = 'up' | 'suspected' | 'leaving' | 'down'

export type MemberHealth = {
  readonly id: NodeId
  readonly state: MemberState
  /** Whether the member has been up for long enough to lead partitions. */
  readonly isSteady: boolean
  /** Whether the member's disk is persistently slower than the other disks. See `SlowDisk`. */
  readonly isDiskSlow: boolean
  /** Time since the last frame from the member; 0 for this node. */
  readonly silentMs: number
  /** Catch-up progress from the member's last heartbeat; undefined before the first heartbeat. */
  readonly progress: Progress | undefined
  /** Vitals from the member's last heartbeat, which may be old; undefined before the first. */
  readonly vitals: Vitals | undefined
}
