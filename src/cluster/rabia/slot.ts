/**
 * One log slot: an instance of weak multi-valued consensus. This is Algorithm 2 of "Rabia:
 * Simplifying State-Machine Replication Through Randomization" (SOSP 2021), extended for members
 * that crash and restart.
 *
 * The paper's exchanges are numbered as rounds. Round 0 is the proposal. In each phase p,
 * round 2p − 1 is the state and round 2p is the vote. A member casts exactly one ballot per round,
 * and only its own ballots must survive a restart.
 *
 * 1. A ballot counts only once it is durable, even for the member that cast it. Until then the
 *    member casts no further ballot.
 * 2. A round ends with n − f ballots from different members, including the member's own ballot.
 * 3. States and votes of 1 name their batch, so a member that decides 1 has the batch id (R1).
 * 4. Any n − f votes of one phase decide the slot if f + 1 of them have the same value, regardless
 *    of their senders and of this member's round. Every set of n − f votes includes one of these
 *    f + 1, so no member enters the next phase with another value. This lets a member with slow
 *    syncs still respond to its clients.
 * 5. The n proposals decide the slot immediately if every n − f of them lead to the same state,
 *    because then no member can vote for or decide anything else (R17). A member therefore waits
 *    for all proposals until it gets the input `hurry`.
 */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Ballot, type Phase, roundOf, sameBallot } from './ballot.ts'
import type { BatchId } from './batch.ts'
import type { Coin } from './coin.ts'
import type { SlotNumber } from './slot-number.ts'
import { majority, quorum, tolerated, type VoterSet } from './voter-set.ts'

export class Slot {
  readonly context: SlotContext
  readonly state: SlotState

  /** Takes ownership of `state`. */
  constructor(context: SlotContext, state: SlotState = emptySlot()) {
    assert(context.voterSet.members.includes(context.self), 'only a voter can vote on a log slot')
    this.context = context
    this.state = state
  }

  /** Handles one input and returns its effects, in order. */
  step(input: SlotInput): SlotEffect[] {
    const effects: SlotEffect[] = []
    switch (input.kind) {
      case 'propose':
        assert(
          this.state.own.length === 0 && !this.state.pending,
          'this node has already cast a ballot for this log slot',
        )
        this.#cast(proposal(input.batch), effects)
        break
      case 'resume':
        this.#countOwnBallot(effects)
        break
      case 'persisted':
        this.#sendPending(effects)
        break
      case 'ballot':
        this.#receive(input, effects)
        break
      case 'hurry':
        this.#advance(effects, 'quorum')
        break
    }
    return effects
  }

  #cast(ballot: Ballot, effects: SlotEffect[]): void {
    this.state.pending = ballot
    effects.push({ kind: 'persist', ballot })
  }

  #sendPending(effects: SlotEffect[]): void {
    const ballot = this.state.pending
    assert(ballot, 'there is no pending ballot to send')
    this.state.pending = undefined
    this.state.own.push(ballot)
    effects.push({ kind: 'send', ballot })
    this.#countOwnBallot(effects)
  }

  #countOwnBallot(effects: SlotEffect[]): void {
    const { voterSet, self } = this.context
    const round = this.state.own.length - 1
    const tally = this.#tally(round)
    const ownIndex = voterSet.members.indexOf(self)
    tally[ownIndex] = this.state.own[round]
    this.#advance(effects)
  }

  #receive(input: BallotInput, effects: SlotEffect[]): void {
    const { voterSet, number } = this.context
    if (input.epoch !== voterSet.epoch || input.slot !== number) return
    const senderIndex = voterSet.members.indexOf(input.from)
    const round = roundOf(input.ballot)
    const current = this.#round()
    if (this.state.decision || senderIndex < 0) return
    if (round < current || round > current + ROUNDS_AHEAD_MAX) return
    const tally = this.#tally(round)
    const earlier = tally[senderIndex]
    if (earlier === undefined) {
      tally[senderIndex] = input.ballot
      if (input.ballot.stage === 'vote') this.#decide(tally, effects)
      this.#advance(effects)
    } else if (!sameBallot(earlier, input.ballot)) {
      effects.push({ kind: 'violation', from: input.from })
    }
  }

  /** Ends the current round if it has enough ballots, and then decides or casts the next ballot. */
  #advance(effects: SlotEffect[], awaitedProposals: 'all' | 'quorum' = 'all'): void {
    const { own, pending, decision, heard } = this.state
    if (pending || decision || own.length === 0) return
    const n = this.context.voterSet.members.length
    const round = this.#round()
    const ballots = this.#tally(round).filter((ballot) => ballot !== undefined)
    if (ballots.length < quorum(n)) return
    const isMissingProposals = round === 0 && ballots.length < n
    if (isMissingProposals && awaitedProposals === 'all') return
    heard.delete(round)
    const outcome = this.#conclude(ballots)
    if ('decided' in outcome) {
      this.state.decision = outcome
      effects.push({ kind: 'decided', batch: outcome.decided })
    } else {
      this.#cast(outcome, effects)
    }
  }

  /** Decides the slot if the votes of one phase are sufficient (rule 4). */
  #decide(tally: readonly (Ballot | undefined)[], effects: SlotEffect[]): void {
    const n = this.context.voterSet.members.length
    const votes = tally.filter((vote) => vote !== undefined)
    if (votes.length < quorum(n)) return
    const outcome = decisionOf(votes, n)
    if (outcome === undefined) return
    this.state.decision = outcome
    effects.push({ kind: 'decided', batch: outcome.decided })
  }

  /**
   * Returns the next ballot or the decision that follows from the current round's ballots, of which
   * there are at least n − f.
   */
  #conclude(ballots: readonly Ballot[]): Ballot | SlotDecision {
    const n = this.context.voterSet.members.length
    const { stage, phase } = ballots[0] as Ballot
    if (stage === 'proposal') return this.#concludeProposals(ballots)
    const batch = soleBatch(ballots)
    const { zeros, ones } = countValues(ballots)
    if (stage === 'state') {
      if (zeros >= majority(n)) return { stage: 'vote', phase, value: 0, batch: undefined }
      const value = ones >= majority(n) ? 1 : '?'
      return { stage: 'vote', phase, value, batch }
    }
    const decision = decisionOf(ballots, n)
    if (decision !== undefined) return decision
    if (ones > 0) return stateFrom(phase + 1, batch)
    if (zeros > 0) return stateFrom(phase + 1, undefined)
    const { coin, voterSet, number } = this.context
    const flip = coin(voterSet.epoch, number, phase)
    return stateFrom(phase + 1, flip === 1 ? batch : undefined)
  }

  /**
   * Returns the first state, or the decision under rule 5. The state names a batch only if a
   * majority has proposed it. Otherwise the state is 0.
   */
  #concludeProposals(ballots: readonly Ballot[]): Ballot | SlotDecision {
    const n = this.context.voterSet.members.length
    const batch = proposedByMajority(ballots, majority(n))
    const isConclusive = batch === undefined || ballots.every((ballot) => ballot.batch === batch)
    return ballots.length === n && isConclusive ? { decided: batch } : stateFrom(1, batch)
  }

  /** Returns the round of this member's latest ballot, even if it is pending, or 0 without one. */
  #round(): number {
    return this.state.pending ? this.state.own.length : Math.max(0, this.state.own.length - 1)
  }

  #tally(round: number): (Ballot | undefined)[] {
    let tally = this.state.heard.get(round)
    if (!tally) {
      tally = this.context.voterSet.members.map(() => undefined)
      this.state.heard.set(round, tally)
    }
    return tally
  }
}

/** The immutable parameters of a slot. `self` is one of the voters. */
export type SlotContext = {
  readonly self: NodeId
  readonly voterSet: VoterSet
  readonly number: SlotNumber
  readonly coin: Coin
}

/** The mutable state of a slot, as plain data. */
export type SlotState = {
  /** This member's durable ballots, by round. Only these survive a restart. */
  readonly own: Ballot[]
  /** This member's ballot that is being persisted. */
  pending: Ballot | undefined
  /** Ballots received for the current and later rounds, by round and then by member. */
  readonly heard: Map<number, (Ballot | undefined)[]>
  decision: SlotDecision | undefined
}

/** A slot's decision. `decided` is undefined if the slot was forfeited. */
export type SlotDecision = { readonly decided: BatchId | undefined }

/**
 * An input to a slot.
 *
 * - `propose`: passed once, to a slot without ballots. `batch` is undefined for an empty proposal.
 * - `resume`: passed once, to a slot with `own` ballots from before a restart.
 * - `persisted`: the ballot of the last `persist` effect is durable.
 * - `ballot`: another member's ballot. Ballots may arrive in any order and any number of times.
 * - `hurry`: the proposals of a quorum are enough to continue.
 */
export type SlotInput =
  | { readonly kind: 'propose'; readonly batch: BatchId | undefined }
  | { readonly kind: 'resume' }
  | { readonly kind: 'persisted' }
  | { readonly kind: 'hurry' }
  | BallotInput

type BallotInput = {
  readonly kind: 'ballot'
  readonly from: NodeId
  readonly epoch: number
  readonly slot: SlotNumber
  readonly ballot: Ballot
}

/**
 * An effect of a slot. `send` goes to all other members. `violation` reports a member that sent two
 * different ballots in one round (R3).
 */
export type SlotEffect =
  | { readonly kind: 'persist'; readonly ballot: Ballot }
  | { readonly kind: 'send'; readonly ballot: Ballot }
  | { readonly kind: 'decided'; readonly batch: BatchId | undefined }
  | { readonly kind: 'violation'; readonly from: NodeId }

/** Returns a slot's initial state. `own` holds the ballots that a restarted member had recorded. */
export function emptySlot(own: readonly Ballot[] = []): SlotState {
  return { own: [...own], pending: undefined, heard: new Map(), decision: undefined }
}

/**
 * Maximum number of rounds that a received ballot may be ahead. Later ballots are dropped, and
 * their sender repeats them. Each phase ends the slot with a probability of at least ½, so a slot
 * almost never lasts these 16 phases.
 */
const ROUNDS_AHEAD_MAX = 32

function proposal(batch: BatchId | undefined): Ballot {
  return { stage: 'proposal', phase: 0, value: batch === undefined ? 0 : 1, batch }
}

function stateFrom(phase: Phase, batch: BatchId | undefined): Ballot {
  return { stage: 'state', phase, value: batch === undefined ? 0 : 1, batch }
}

function countValues(ballots: readonly Ballot[]): { zeros: number; ones: number } {
  return {
    zeros: ballots.filter((ballot) => ballot.value === 0).length,
    ones: ballots.filter((ballot) => ballot.value === 1).length,
  }
}

/** Returns the decision that the votes of one phase imply among `n` members, if any. */
function decisionOf(votes: readonly Ballot[], n: number): SlotDecision | undefined {
  const { zeros, ones } = countValues(votes)
  assert(ones === 0 || zeros === 0, 'consensus violation: one phase has votes for both 0 and 1')
  if (ones > tolerated(n)) return { decided: soleBatch(votes) }
  return zeros > tolerated(n) ? { decided: undefined } : undefined
}

function proposedByMajority(ballots: readonly Ballot[], needed: number): BatchId | undefined {
  for (const { batch } of ballots) {
    if (batch === undefined) continue
    if (ballots.filter((ballot) => ballot.batch === batch).length >= needed) return batch
  }
  return undefined
}

/**
 * Returns the batch that the ballots name, if any. Two majorities of proposals share a member, so
 * all states and votes of a slot name the same batch.
 */
function soleBatch(ballots: readonly Ballot[]): BatchId | undefined {
  let sole: BatchId | undefined
  for (const { batch } of ballots) {
    assert(
      !batch || !sole || batch === sole,
      'consensus violation: the ballots for one log slot name two different batches',
    )
    sole ??= batch
  }
  return sole
}
