import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Ballot, Phase } from './ballot.ts'
import type { Batch, BatchId } from './batch.ts'
import type { Coin } from './coin.ts'
import type { Ballots } from './message.ts'
import type { LogRecord } from './record.ts'
import { emptySlot, Slot, type SlotInput } from './slot.ts'
import type { SlotNumber } from './slot-number.ts'
import type { VoterSet } from './voter-set.ts'

/**
 * This node's participation in the current log slot. It holds the `Slot` state machine, and the
 * bodies of the batches that the ballots refer to.
 */
export class Agreement {
  readonly number: SlotNumber
  readonly voterSet: VoterSet
  readonly #self: NodeId
  readonly #coin: Coin
  readonly #bodies = new Map<BatchId, Batch>()
  readonly #replayed: Ballot[] = []
  readonly #senders = new Set<NodeId>()
  readonly #findBody: (id: BatchId) => Batch | undefined
  #slot: Slot | undefined
  #waitsForAll: boolean
  readonly #carriesBody: boolean
  /** Id of the decided batch while its body is missing. A peer will resend the body. */
  #missingBodyId: BatchId | undefined

  constructor(options: AgreementOptions) {
    this.number = options.number
    this.voterSet = options.voterSet
    this.#self = options.self
    this.#coin = options.coin
    this.#findBody = options.find
    this.#waitsForAll = options.waitsForAll
    this.#carriesBody = options.carriesBody
  }

  /** Whether `join` has been called. Replayed ballots alone do not count. */
  get isJoined(): boolean {
    return this.#slot !== undefined
  }

  /** This node's durable ballots, in order. */
  get ballots(): readonly Ballot[] {
    return this.#slot?.state.own ?? this.#replayed
  }

  /** The phase of this node's last durable ballot. */
  get phase(): Phase {
    return this.ballots.at(-1)?.phase ?? 0
  }

  /** Whether every other voter has sent a ballot in this slot. */
  get hasBallotsFromAll(): boolean {
    return this.#senders.size >= this.voterSet.members.length - 1
  }

  /** The last phase in which this node has voted. */
  get votedPhase(): Phase {
    // After the proposal, each phase has two ballots: a state and then a vote.
    const ballotsAfterProposal = Math.max(0, this.ballots.length - 1)
    return Math.floor(ballotsAfterProposal / 2)
  }

  /** The batch bodies that are known to belong to this slot. */
  get bodies(): Iterable<Batch> {
    return this.#bodies.values()
  }

  /** Restores a ballot from before the restart. Must be called before `join`. */
  replay(ballot: Ballot, body: Batch | undefined): void {
    this.#replayed.push(ballot)
    if (body) this.#bodies.set(body.id, body)
  }

  body(id: BatchId | undefined): Batch | undefined {
    if (id === undefined) return undefined
    return this.#bodies.get(id) ?? this.#findBody(id)
  }

  /**
   * Joins the slot. Continues after the replayed ballots if there are any. Otherwise proposes
   * `head`, or makes an empty proposal if there is no batch (R6).
   */
  join(head: Batch | undefined): readonly AgreementEffect[] {
    if (this.#slot) return []
    if (this.#replayed.length > 0) {
      this.#slot = new Slot(this.#context(), emptySlot(this.#replayed))
      return this.#step({ kind: 'resume' })
    }
    if (head) this.#bodies.set(head.id, head)
    this.#slot = new Slot(this.#context())
    return this.#step({ kind: 'propose', batch: head?.id })
  }

  persisted(): readonly AgreementEffect[] {
    return this.#step({ kind: 'persisted' })
  }

  /** Stops waiting for the proposals of all voters, and continues with a quorum (R17). */
  hurry(): readonly AgreementEffect[] {
    if (!this.#slot || !this.#waitsForAll) return []
    this.#waitsForAll = false
    return this.#step({ kind: 'hurry' })
  }

  /** Handles a member's ballots for this slot. */
  receive(from: NodeId, message: Ballots): readonly AgreementEffect[] {
    const { epoch, slot, batch, ballots } = message
    const isSameEpoch = epoch === this.voterSet.epoch
    if (batch && isSameEpoch) this.#bodies.set(batch.id, batch)
    if (isSameEpoch && this.voterSet.members.includes(from)) {
      this.#senders.add(from)
      if (ballots.some(({ stage }) => stage !== 'proposal')) this.#waitsForAll = false
    }
    const effects: AgreementEffect[] = []
    for (const ballot of ballots) {
      effects.push(...this.#step({ kind: 'ballot', from, epoch, slot, ballot }))
    }
    return [...effects, ...this.complete()]
  }

  /** Returns the `decided` effect if the missing body of the decided batch has arrived. */
  complete(): readonly AgreementEffect[] {
    return this.#missingBodyId === undefined ? [] : this.#decided(this.#missingBodyId)
  }

  /** Reports whether a decision learned from a peer matches this node's decision, if any. */
  agreesWith(batch: BatchId | undefined): boolean {
    const decision = this.#slot?.state.decision
    return !decision || decision.decided === batch
  }

  /** Returns this node's ballots as one message for retransmission, if there are any (R4). */
  repetition(): Ballots | undefined {
    return this.ballots.length > 0 ? this.#message(this.ballots, 'repeat') : undefined
  }

  #step(input: SlotInput): AgreementEffect[] {
    assert(this.#slot || input.kind === 'ballot', 'a non-voter tried to take part in consensus')
    const effects: AgreementEffect[] = []
    const slotEffects = this.#slot?.step(input) ?? []
    if (!this.#waitsForAll && input.kind !== 'hurry') {
      slotEffects.push(...(this.#slot?.step({ kind: 'hurry' }) ?? []))
    }
    for (const effect of slotEffects) {
      if (effect.kind === 'persist') {
        effects.push({ kind: 'persist', record: this.#record(effect.ballot) })
      } else if (effect.kind === 'send') {
        effects.push({ kind: 'send', message: this.#message([effect.ballot], 'first') })
      } else if (effect.kind === 'decided') {
        effects.push(...this.#decided(effect.batch))
      } else {
        effects.push(effect)
      }
    }
    return effects
  }

  #decided(batch: BatchId | undefined): AgreementEffect[] {
    const body = this.body(batch)
    const isBodyMissing = batch !== undefined && body === undefined
    this.#missingBodyId = isBodyMissing ? batch : undefined
    return isBodyMissing ? [] : [{ kind: 'decided', body }]
  }

  #record(ballot: Ballot): LogRecord {
    const batch = ballot.stage === 'proposal' ? this.body(ballot.batch) : undefined
    return { kind: 'ballot', epoch: this.voterSet.epoch, slot: this.number, ballot, batch }
  }

  /**
   * Builds a ballots message. The origin has already sent the batch to all members, so a proposal
   * includes the body only in a repeat, or if `carriesBody` is set (R2).
   */
  #message(ballots: readonly Ballot[], transmission: 'first' | 'repeat'): Ballots {
    const repeats = transmission === 'repeat'
    const [first] = ballots
    const needsBody = (repeats || this.#carriesBody) && first?.stage === 'proposal'
    const batch = needsBody ? this.body(first.batch) : undefined
    const { epoch } = this.voterSet
    return { kind: 'ballots', epoch, slot: this.number, ballots, batch, repeats }
  }

  #context(): Slot['context'] {
    const { number, voterSet } = this
    return { self: this.#self, voterSet, number, coin: this.#coin }
  }
}

type AgreementOptions = {
  readonly self: NodeId
  readonly coin: Coin
  readonly number: SlotNumber
  readonly voterSet: VoterSet
  /** Looks up a batch body that arrived without a ballot. */
  readonly find: (id: BatchId) => Batch | undefined
  /** Whether to wait for the proposals of all voters, instead of a quorum (R17). */
  readonly waitsForAll: boolean
  /** Whether the first transmission of a proposal includes the batch body, as repeats do. */
  readonly carriesBody: boolean
}

/**
 * An effect of `Agreement`. `decided` is emitted once, as the last effect. Its `body` is the
 * decided batch, or undefined if the slot is forfeited.
 */
export type AgreementEffect =
  | { readonly kind: 'persist'; readonly record: LogRecord }
  | { readonly kind: 'send'; readonly message: Ballots }
  | { readonly kind: 'decided'; readonly body: Batch | undefined }
  | { readonly kind: 'violation'; readonly from: NodeId }
