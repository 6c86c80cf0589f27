import type { BatchId } from './batch.ts'

/** An iteration of the binary agreement within one slot, counted from 1 in every slot (R8). */
export type Phase = number

/** The three exchanges of Algorithm 2 in the Rabia paper, in order. A proposal has phase 0. */
export type Stage = 'proposal' | 'state' | 'vote'

/**
 * A ballot's value. 0 forfeits the slot, and 1 supports the batch. '?' occurs only in votes, and
 * means that the voter saw no majority.
 */
export type Value = 0 | 1 | '?'

/**
 * A member's message in one stage of a slot. It is immutable, and is durable before it is sent.
 *
 * `batch` is set exactly when `value` is not 0. A state or vote of 1 names the batch that it
 * supports (R1). A vote of '?' names the batch that it could not rule out, so that a coin flip of 1
 * identifies a batch even after a restart.
 */
export type Ballot = {
  readonly stage: Stage
  readonly phase: Phase
  readonly value: Value
  readonly batch: BatchId | undefined
}

/** Returns the ballot's round, which is its index among its sender's ballots in a slot. */
export function roundOf(ballot: Ballot): number {
  if (ballot.stage === 'proposal') return 0
  return ballot.stage === 'state' ? 2 * ballot.phase - 1 : 2 * ballot.phase
}

/** Reports whether two ballots of the same round have the same content. */
export function sameBallot(a: Ballot, b: Ballot): boolean {
  return a.value === b.value && a.batch === b.batch
}
