import type { NodeId } from '../../base/ids.ts'

/**
 * The voters of a slot. They are committed by earlier slots, and never derived from live
 * connections (R9). `members` is sorted and has no duplicates. `epoch` increases with each
 * membership change, even if the voters stay the same.
 */
export type VoterSet = { readonly epoch: number; readonly members: readonly NodeId[] }

/** Creates a voter set from `members` in any order. */
export function voterSet(epoch: number, members: readonly NodeId[]): VoterSet {
  return { epoch, members: [...new Set(members)].sort() }
}

/** Returns f, the number of tolerated failures: the largest f with n ≥ 2f + 1. */
export function tolerated(n: number): number {
  return Math.floor((n - 1) / 2)
}

/** Returns the number of ballots that a stage waits for: n − f. */
export function quorum(n: number): number {
  return n - tolerated(n)
}

/** Returns the number of equal ballots that form a majority of all members: ⌊n/2⌋ + 1. */
export function majority(n: number): number {
  return Math.floor(n / 2) + 1
}
