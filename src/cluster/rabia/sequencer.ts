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
 * Runs the slots of the log one after the other: from the queue through agreement and disk to the
 * ledger.
 */
export class Sequencer {
  readonly journal = new Journal()
  readonly queue = new BatchQueue()
  readonly #options: SequencerOptions
  #agreement: Agreement
  /** The token of the current slot's ballot that is on its way to the disk. */
  #ballotToken: number | undefined
  /** The last phase of the slot before in which this node has voted. */
  #votedPhase: Phase = 0
  #forfeitsInRow = 0
  /**
   * All members took part in the slot before, so it is worth waiting for all of them in this one.
   */
  #isPatient = false

  constructor(options: SequencerOptions) {
    this.#options = options
    this.#agreement = this.#nextAgreement()
  }

  /** Whether this node has said something in the current slot. */
  get isJoined(): boolean {
    return this.#agreement.isJoined || this.#agreement.ballots.length > 0
  }

  get phase(): Phase {
    return this.#agreement.phase
  }

  /** The own ballots of the current slot. */
  get ballots(): readonly Ballot[] {
    return this.#agreement.ballots
  }

  /** The highest slot in which this node has a durable ballot, or whose decision it has. */
  get mark(): SlotNumber {
    const { slot, history } = this.#options.ledger
    return this.#agreement.ballots.length > 0 ? slot : history.end - 1
  }

  /**
   * Restores a record of the log. Throws an AetherError `data-damaged` when some before it are
   * missing.
   */
  replay(record: LogRecord): void {
    const { ledger } = this.#options
    if (ledger.stalled !== undefined) return
    if (record.slot > ledger.slot) throw missing(ledger.slot, record.slot)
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

  /** The log has been replayed. */
  start(): void {
    for (const body of this.#agreement.bodies) this.queue.add(body)
  }

  /** The ledger has jumped to another slot: drops the state of the old one. */
  reset(): void {
    this.queue.clear()
    this.#votedPhase = 0
    this.#forfeitsInRow = 0
    this.#isPatient = false
    this.#ballotToken = undefined
    this.#agreement = this.#nextAgreement()
  }

  /**
   * Queues a batch that no slot is known to have decided (R2). After some forfeited slots it queues
   * any batch: a member may propose it as the only one that does not know of its decision. Deciding
   * it again changes nothing (R12).
   */
  learn(batch: Batch): void {
    const isDecided = this.#options.ledger.history.has(batch.id)
    if (isDecided && this.#forfeitsInRow < FORFEITS_BEFORE_FORWARD) return
    this.queue.add(batch)
    this.#perform(this.#agreement.complete())
  }

  /** The slot has lasted too long to wait for missing proposals. */
  hurry(): void {
    this.#perform(this.#agreement.hurry())
  }

  /**
   * Takes part in the slot if there is something to propose, or something was said before a
   * restart.
   */
  propose(): void {
    if (this.queue.head || this.#agreement.ballots.length > 0) this.#join()
  }

  /** What a member said in the current slot. */
  hear(from: NodeId, message: Ballots): void {
    this.#join()
    this.#perform(this.#agreement.hear(from, message))
  }

  /** Applies the decisions that come next in order. Returns whether there were any. */
  adopt({ first, decisions }: Decided): boolean {
    if (this.#isBehindDisk) return false
    const { ledger } = this.#options
    const before = ledger.slot
    for (const [i, batch] of decisions.entries()) {
      // Nothing is applied after a command that this program does not know.
      if (ledger.stalled !== undefined) break
      // The end of the slots is the end of what was applied, and nothing is applied out of order.
      if (first + i !== ledger.history.end) continue
      assert(
        this.#agreement.agreesWith(batch?.id),
        'consensus violation: another member decided differently for this log slot',
      )
      this.#commit(batch ?? undefined, 0)
    }
    return ledger.slot > before
  }

  /** The own ballots of the slot as one message, if there are any (R4). */
  repetition(): Ballots | undefined {
    return this.#agreement.repetition()
  }

  /** Whether the sender of this message for an earlier slot still needs decisions. */
  needsHelp(message: Ballots): boolean {
    if (message.repeats || message.slot < this.#options.ledger.slot - 1) return true
    return message.ballots.some((ballot) => ballot.phase > this.#votedPhase)
  }

  persisted(token: number): void {
    this.journal.confirm(token)
    if (this.#ballotToken === undefined || this.#ballotToken > token) return
    this.#ballotToken = undefined
    this.#perform(this.#agreement.persisted())
  }

  /** Begins the slot after the last applied one. */
  enter(): void {
    const { head } = this.queue
    if (head && this.#forfeitsInRow >= FORFEITS_BEFORE_FORWARD) {
      this.#options.out.broadcast({ kind: 'forward', batch: head })
    }
    this.propose()
  }

  get #isBehindDisk(): boolean {
    return this.journal.isFull || this.journal.backlog > BACKLOG_MAX
  }

  #join(): void {
    const { ledger, host } = this.#options
    if (this.#agreement.isJoined || ledger.stalled !== undefined || !host.mayVote()) return
    if (this.#isBehindDisk) return
    // After a forfeited slot the queues may differ, and their heads are most likely equal.
    const { head } = this.queue
    this.#perform(
      this.#agreement.join(this.#forfeitsInRow > 0 ? head : this.queue.next(ledger.slot)),
    )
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
          host.speaks()
          break
        }
        case 'send':
          if (effect.message.ballots[0]?.stage === 'proposal') host.proposing()
          out.broadcast(effect.message)
          break
        case 'decided':
          this.#commit(effect.body, Math.max(1, this.#agreement.votedPhase))
          host.entered()
          break
        case 'violation':
          out.push({
            ...effect,
            reason: 'the node sent two different ballots in one consensus round',
          })
          break
      }
    }
  }

  #commit(batch: Batch | undefined, phases: Phase): void {
    const { number, ballots } = this.#agreement
    const body = batch?.id === ballots[0]?.batch ? undefined : batch
    this.journal.add({ kind: 'decision', slot: number, batch: batch?.id, body })
    this.#apply(batch, phases)
  }

  #apply(batch: Batch | undefined, phases: Phase = 0): void {
    const { ledger, out, host } = this.#options
    const { slot } = ledger
    const settled = ledger.commit(batch)
    const { stalled, digest } = ledger
    if (batch) this.queue.remove(batch.id)
    this.#forfeitsInRow = batch ? 0 : this.#forfeitsInRow + 1
    this.#votedPhase = this.#agreement.votedPhase
    this.#isPatient = this.#agreement.hasHeardAll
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
      isPatient: this.#isPatient,
      carriesBody: this.#forfeitsInRow > 0,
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

/**
 *
 * - `mayVote`: whether this node may say anything in the current slot.
 * - `speaks`: it is about to, for a ballot is on its way to the disk.
 * - `proposing`: its proposal is durable and leaves now.
 * - `applied`: the slot is applied, with these outcomes, and the ledger stands at the next one.
 * - `entered`: a decision of this node has led to the next slot; call `enter` to begin it.
 */
export type SequencerHost = {
  mayVote(): boolean
  speaks(): void
  proposing(): void
  applied(batch: Batch | undefined, settled: readonly Settled[]): void
  entered(): void
}

/**
 * A node whose disk does not keep up begins no slot and learns no decision, since they would pile
 * up in memory.
 */
const BACKLOG_MAX = 1_024

/**
 * After this many forfeited slots in a row the queues must differ, so the head is sent again (R11).
 */
const FORFEITS_BEFORE_FORWARD = 3

function missing(slot: SlotNumber, found: SlotNumber): AetherError {
  return new AetherError(
    'data-damaged',
    `the consensus log continues with slot ${found}, but slot ${slot} was expected`,
    'remove this node from the cluster, move its data directory aside and add the node again',
  )
}
