/** What the failure detector knows of a member. */
import type { NodeId } from '../../base/ids.ts'
import type { Progress } from '../partition/index.ts'
import type { Vitals } from '../wire/index.ts'

/**
 * - `up`: this node is in contact with it.
 * - `suspected`: this node has no contact, but too many others have for it to be down.
 * - `leaving`: it has announced that it is about to stop.
 * - `down`: a majority of the voters has no contact with it.
 */
export type MemberState = 'up' | 'suspected' | 'leaving' | 'down'

export type MemberHealth = {
  readonly id: NodeId
  readonly state: MemberState
  /** Up for long enough to lead partitions. */
  readonly isSteady: boolean
  /** As `SlowDisk.isSlow`. */
  readonly isDiskSlow: boolean
  /** Since it was last heard; 0 of this node itself. */
  readonly silentMs: number
  /** From its last heartbeat; undefined before the first. */
  readonly progress: Progress | undefined
  /** From its last heartbeat, which may be old; undefined before the first. */
  readonly vitals: Vitals | undefined
}
