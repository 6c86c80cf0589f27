import { assert } from '../../base/assert.ts'
import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { Agreement, type AgreementEffect } from './agreement.ts'
import type { Ballot, Phase } from './ballot.ts'
import type { Batch, BatchId } from './batch.ts'
import type { Coin } from './coin.ts'
import type { EffectList } from './effect-list.ts'
import { Journal } from './journal.ts'
import type { Ledger, Settled } from './ledger.ts'
import type { Ballots, Decided } from './message.ts'
import { BatchQueue } from './queue.ts'
import type { LogRecord } from './record.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Runs the log's slots in sequence. It takes batches from the queue, runs the agreement, persists
 * the ballots and applies each decision to the ledger.
 */
export class Sequencer {
  readonly journal = new Journal()
  readonly queue = new BatchQueue()
  readonly #options: SequencerOptions
  #agreement: Agreement
  /** The journal token of the current slot's ballot while it is being persisted. */
  #ballotToken: number | undefined
  /** The last phase in which this node voted in the previous slot. */
  #previousVotedPhase: Phase = 0
  #consecutiveForfeits = 0
  /** Whether to wait for all proposals, because all members joined the previous slot (R17). */
  #waitsForAll = false

  constructor(options: SequencerOptions) {
    this.#options = options
    this.#agreement = this.#nextAgreement()
  }

  /** Whether this node has cast a ballot in the current slot, even if it is not durable yet. */
  get isJoined(): boolean {
    return this.#agreement.isJoined || this.#agreement.ballots.length > 0
  }

  get phase(): Phase {
    return this.#agreement.phase
  }

  /** This node's durable ballots in the current slot. */
  get ballots(): readonly Ballot[] {
    return this.#agreement.ballots
  }

  /** The highest slot for which this node has a durable ballot or a decision. */
  get mark(): SlotNumber {
    const { slot, history } = this.#options.ledger
    return this.#agreement.ballots.length > 0 ? slot : history.end - 1
  }

  /** Replays a log record. Throws a `data-damaged` AetherError if earlier records are missing. */
  replay(record: LogRecord): void {
    const { ledger } = this.#options
    if (ledger.stalled !== undefined) return
    if (record.slot > ledger.slot) throw missingSlotError(ledger.slot, record.slot)
    assert(record.slot === ledger.slot, 'the slots in the consensus log are out of order')
    if (record.kind === 'ballot') {
      this.#agreement.replay(record.ballot, record.batch)
      return
    }
    const body = record.body ?? this.#agreement.body(record.batch)
    assert(
      body?.id === record.batch,
      'a committed batch of commands is missing from the consensus log',
    )
    this.#apply(body)
  }

  /** Queues the current slot's batches. Call it after the log has been replayed. */
  start(): void {
    for (const body of this.#agreement.bodies) this.queue.add(body)
  }

  /** Discards the state of the old slot after the ledger was restored from a snapshot. */
  reset(): void {
    this.queue.clear()
    this.#previousVotedPhase = 0
    this.#consecutiveForfeits = 0
    this.#waitsForAll = false
    this.#ballotToken = undefined
    this.#agreement = this.#nextAgreement()
  }

  /**
   * Queues a batch, unless it is known to be decided (R2). After several forfeited slots even a
   * decided batch is queued, because a member that missed the decision may be proposing it.
   * Deciding a batch again has no effect (R12).
   */
  learn(batch: Batch): void {
    const isDecided = this.#options.ledger.history.has(batch.id)
    if (isDecided && this.#consecutiveForfeits < FORFEITS_BEFORE_FORWARD) return
    this.queue.add(batch)
    this.#perform(this.#agreement.complete())
  }

  /** Stops waiting for missing proposals, because the slot is taking too long. */
  hurry(): void {
    this.#perform(this.#agreement.hurry())
  }

  /** Joins the slot if there is a batch to propose, or if ballots were replayed from the log. */
  propose(): void {
    if (this.queue.head || this.#agreement.ballots.length > 0) this.#join()
  }

  /** Handles a member's ballots for the current slot. */
  receive(from: NodeId, message: Ballots): void {
    this.#join()
    this.#perform(this.#agreement.receive(from, message))
  }

  /**
   * Applies a peer's decisions that continue this node's log, unless too many records wait for the
   * disk. A node with a full disk therefore still learns of blocks and revocations. Reports whether
   * the log has advanced.
   */
  adopt({ first, decisions }: Decided): boolean {
    if (this.#isDiskLagging) return false
    const { ledger } = this.#options
    const before = ledger.slot
    for (const [i, batch] of decisions.entries()) {
      // Nothing is applied after a command that this version does not support.
      if (ledger.stalled !== undefined) break
      // Decisions are applied in order, so skip all except the decision for the next slot.
      if (first + i !== ledger.history.end) continue
      assert(
        this.#agreement.agreesWith(batch?.id),
        'consensus violation: another member decided differently for this log slot',
      )
      this.#commit(batch ?? undefined, 0)
    }
    return ledger.slot > before
  }

  /** Returns this node's ballots as one message for retransmission, if there are any (R4). */
  repetition(): Ballots | undefined {
    return this.#agreement.repetition()
  }

  /**
   * Reports whether the sender of these ballots for an earlier slot still needs decisions. Ballots
   * for the previous slot are merely late, unless they are repeats or come from a later phase than
   * this node's last vote.
   */
  needsDecisions(message: Ballots): boolean {
    const previousSlot = this.#options.ledger.slot - 1
    if (message.repeats || message.slot < previousSlot) return true
    return message.ballots.some((ballot) => ballot.phase > this.#previousVotedPhase)
  }

  /** Handles the completed sync of all journal writes up to `token`. */
  persisted(token: number): void {
    this.journal.confirm(token)
    if (this.#ballotToken === undefined || this.#ballotToken > token) return
    this.#ballotToken = undefined
    this.#perform(this.#agreement.persisted())
  }

  /** Begins the slot after the last applied slot. */
  enter(): void {
    const { head } = this.queue
    if (head && this.#consecutiveForfeits >= FORFEITS_BEFORE_FORWARD) {
      this.#options.out.broadcast({ kind: 'forward', batch: head })
    }
    this.propose()
  }

  get #isDiskLagging(): boolean {
    return this.journal.backlog > BACKLOG_MAX
  }

  #join(): void {
    const { ledger, host } = this.#options
    if (this.#agreement.isJoined || ledger.stalled !== undefined || !host.mayVote()) return
    if (this.journal.isFull || this.#isDiskLagging) return
    // After a forfeited slot the queues may differ, so propose only the head, which is most likely
    // the same on all nodes.
    const { head } = this.queue
    const proposal = this.#consecutiveForfeits > 0 ? head : this.queue.next(ledger.slot)
    this.#perform(this.#agreement.join(proposal))
  }

  #perform(effects: readonly AgreementEffect[]): void {
    const { out, host } = this.#options
    for (const effect of effects) {
      switch (effect.kind) {
        case 'persist': {
          this.journal.add(effect.record)
          const persist = this.journal.write()
          this.#ballotToken = persist.token
          out.push(persist)
          host.castingBallot()
          break
        }
        case 'send':
          if (effect.message.ballots[0]?.stage === 'proposal') host.proposing()
          out.broadcast(effect.message)
          break
        case 'decided': {
          // A decision before this node's first vote counts as one phase.
          const phases = Math.max(1, this.#agreement.votedPhase)
          this.#commit(effect.body, phases)
          host.decided()
          break
        }
        case 'violation':
          out.push({
            ...effect,
            reason: 'the node sent two different ballots in one consensus round',
          })
          break
      }
    }
  }

  /** Records a decision and applies it. `phases` is 0 if the decision was adopted from a peer. */
  #commit(batch: Batch | undefined, phases: Phase): void {
    const { number, ballots } = this.#agreement
    // The body of this node's own proposal is already in the log.
    const isOwnProposal = batch?.id === ballots[0]?.batch
    const body = isOwnProposal ? undefined : batch
    this.journal.add({ kind: 'decision', slot: number, batch: batch?.id, body })
    this.#apply(batch, phases)
  }

  #apply(batch: Batch | undefined, phases: Phase = 0): void {
    const { ledger, out, host } = this.#options
    const { slot } = ledger
    const settled = ledger.commit(batch)
    const { stalled, digest } = ledger
    if (batch) this.queue.remove(batch.id)
    this.#consecutiveForfeits = batch ? 0 : this.#consecutiveForfeits + 1
    this.#previousVotedPhase = this.#agreement.votedPhase
    this.#waitsForAll = this.#agreement.hasBallotsFromAll
    this.#ballotToken = undefined
    this.#agreement = this.#nextAgreement()
    host.applied(batch, settled)
    if (stalled !== undefined) {
      out.push({ kind: 'stalled', slot, reason: stalled })
    } else {
      const requests = batch?.requests.length ?? 0
      out.push({ kind: 'applied', slot, batch: batch?.id, digest, requests, phases })
    }
  }

  #nextAgreement(): Agreement {
    const { self, coin, ledger } = this.#options
    const { slot: number, voterSet } = ledger
    const find = (id: BatchId) => this.queue.find(id)
    return new Agreement({
      self,
      coin,
      number,
      voterSet,
      find,
      waitsForAll: this.#waitsForAll,
      carriesBody: this.#consecutiveForfeits > 0,
    })
  }
}

export type SequencerOptions = {
  readonly self: NodeId
  readonly coin: Coin
  readonly ledger: Ledger
  readonly out: EffectList
  readonly host: SequencerHost
}

/** Callbacks from the sequencer to its owner. */
export type SequencerHost = {
  /** Reports whether this node may cast a ballot in the current slot. */
  mayVote(): boolean
  /** Called when this node starts to persist a new ballot. */
  castingBallot(): void
  /** Called when this node's proposal is durable, just before it is sent. */
  proposing(): void
  /** Called with the outcomes of an applied slot. The ledger is at the next slot. */
  applied(batch: Batch | undefined, settled: readonly Settled[]): void
  /** Called when this node has decided a slot. The owner calls `enter` to begin the next. */
  decided(): void
}

/**
 * Maximum records waiting for the disk. Beyond it the node joins no slot and adopts no decision,
 * because records would pile up in memory.
 */
const BACKLOG_MAX = 1_024

/**
 * Number of consecutive forfeited slots after which the members' queues are assumed to differ. The
 * head of the queue is then resent (R11).
 */
const FORFEITS_BEFORE_FORWARD = 3

function missingSlotError(slot: SlotNumber, found: SlotNumber): AetherError {
  return new AetherError(
    'data-damaged',
    `the consensus log continues with slot ${found}, but slot ${slot} was expected`,
    'remove this node from the cluster, move its data directory aside and add the node again',
  )
}
