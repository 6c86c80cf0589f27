import type { NodeId } from '../../base/ids.ts'
import type { Progress } from '../partition/index.ts'
import type { Heartbeat, Vitals } from '../wire/index.ts'
import type { MemberState } from './member-health.ts'

/**
 * An input to `Detector.step`.
 *
 * - `members`: the current members and voters. New members start as heard.
 * - `heard`: any frame has arrived from a member.
 * - `heartbeat`: a heartbeat has arrived from a member, `sinceTickMs` after the last tick.
 * - `refused`: a connection to `peer` was refused, so no process listens on its port.
 * - `relieved`: other nodes found the member down, leaving, slow or full, and reassigned its
 *   partitions. This node counts that as a failure of the member.
 * - `connected`: a connection to `peer` is established.
 * - `accepted`: `peer` has connected to this node, directly or through `relay`.
 * - `leave`: this node is about to stop, and announces that in its heartbeats.
 * - `progress`: the catch-up progress of this node's replicas.
 * - `vitals`: this node's current vitals, which its heartbeats carry.
 * - `tick`: `elapsedMs` have passed since the previous tick. With `isBeat`, the next tick may be a
 *   whole heartbeat interval away, so a heartbeat is sent now.
 */
export type DetectorInput =
  | {
      readonly kind: 'members'
      readonly members: readonly NodeId[]
      readonly voters: readonly NodeId[]
    }
  | { readonly kind: 'heard'; readonly from: NodeId }
  | {
      readonly kind: 'heartbeat'
      readonly from: NodeId
      readonly heartbeat: Heartbeat
      readonly sinceTickMs?: number
    }
  | { readonly kind: 'refused'; readonly peer: NodeId }
  | { readonly kind: 'relieved'; readonly member: NodeId }
  | { readonly kind: 'connected'; readonly peer: NodeId }
  | { readonly kind: 'accepted'; readonly peer: NodeId; readonly relay: NodeId | undefined }
  | { readonly kind: 'leave' }
  | { readonly kind: 'progress'; readonly progress: Progress }
  | { readonly kind: 'vitals'; readonly vitals: Vitals }
  | { readonly kind: 'tick'; readonly elapsedMs: number; readonly isBeat?: boolean }

/**
 * An effect of `Detector.step`.
 *
 * - `send`: send the heartbeat to each node in `to`, on a best-effort basis.
 * - `changed`: a member's state has changed. `without` lists the voters without contact to it.
 */
export type DetectorEffect =
  | { readonly kind: 'send'; readonly to: readonly NodeId[]; readonly heartbeat: Heartbeat }
  | {
      readonly kind: 'changed'
      readonly id: NodeId
      readonly state: MemberState
      readonly was: MemberState
      readonly without: readonly NodeId[]
      readonly silentMs: number
    }
