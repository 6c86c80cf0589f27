import type { SlotNumber } from './slot-number.ts'
import type { VoterSet } from './voter-set.ts'

/**
 * The state machine that the log drives. Deterministic: equal commands in equal order give equal
 * results and states on every node.
 */
export interface StateMachine {
  /** Applies the next command of the log, or reports that this program does not know its format. */
  apply(command: string, slot: SlotNumber): Applied
  /**
   * The voters of the slot after the last applied one. Empty before the machine has its first
   * state.
   */
  voterSet(): VoterSet
  /** The whole state; the same text on all nodes that applied the same. */
  snapshot(): string
  /** Whether programs that know only the first format of snapshots would misread that text. */
  readonly needsNewerReader?: boolean
  /** Replaces the state by the result of `snapshot` on this or another node. */
  restore(snapshot: string): void
}

export type Applied =
  | { readonly kind: 'applied'; readonly result: string }
  | { readonly kind: 'stalled'; readonly reason: string }
