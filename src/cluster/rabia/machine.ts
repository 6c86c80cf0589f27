import type { SlotNumber } from './slot-number.ts'
import type { VoterSet } from './voter-set.ts'

/**
 * The state machine that the log drives. It must be deterministic: the same commands in the same
 * order give the same results and state on every node.
 */
export interface StateMachine {
  /** Applies the next command of the log, or reports that this version does not support it. */
  apply(command: string, slot: SlotNumber): Applied
  /**
   * Returns the voters of the next slot to apply. The set is empty until the machine has its
   * initial state.
   */
  voterSet(): VoterSet
  /** Serializes the whole state. Nodes that applied the same commands return the same text. */
  snapshot(): string
  /** Whether versions that support only snapshot format 1 would misread the serialized state. */
  readonly needsNewerReader?: boolean
  /** Replaces the state with the result of `snapshot` from this or another node. */
  restore(snapshot: string): void
}

export type Applied =
  | { readonly kind: 'applied'; readonly result: string }
  | { readonly kind: 'stalled'; readonly reason: string }
