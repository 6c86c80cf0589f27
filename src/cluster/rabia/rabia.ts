/**
 * The replicated log: one slot after the other, each decided by weak multi-valued consensus
 * (`slot.ts`).
 *
 * 1. One slot at a time: slot s + 1 begins when s is applied, so its voter set is known (R7, R9).
 * 2. Every batch that a message contains is queued (R2), and a node that hears of the current slot
 *    takes part in it (R6).
 * 3. Messages are repeated until the slot is over (R4); afterwards the decision is sent instead
 *    (R5).
 *
 * The rules R1 to R18 are at the head of `index.ts`.
 */
import type { NodeId } from '../../base/ids.ts'
import { type Batch, partsOf, type Request } from './batch.ts'
import { ClientRequests } from './client-requests.ts'
import { commonCoin } from './coin.ts'
import type { Effect, Input } from './effect.ts'
import { EffectList } from './effect-list.ts'
import { Ledger, type Settled } from './ledger.ts'
import type { Ballots, Decided, Message, Witness } from './message.ts'
import { LIMITS, type RabiaOptions, type RabiaStatus } from './options.ts'
import { Peers } from './peers.ts'
import { Reader } from './reader.ts'
import type { Position } from './restored-disk-check.ts'
import { RetransmissionTimer } from './retransmission-timer.ts'
import { Sequencer } from './sequencer.ts'
import type { SlotNumber } from './slot-number.ts'
import type { Snapshot } from './snapshot.ts'
import { Transfer } from './transfer.ts'
import { VotingRight } from './voting-right.ts'

/**
 * A node's replica of the log. Sans-IO: synchronous, no clock, no randomness; equal inputs give
 * equal effects.
 */
export class Rabia {
  readonly #options: RabiaOptions
  readonly #out = new EffectList()
  readonly #retransmission = new RetransmissionTimer()
  readonly #peers = new Peers()
  readonly #ledger: Ledger
  readonly #clientRequests: ClientRequests
  readonly #reader: Reader
  readonly #votingRight: VotingRight
  readonly #sequencer: Sequencer
  readonly #transfer: Transfer
  /**
   * Ballots of the next slot, from members that are ahead; and of this one while
   * `RestoredDiskCheck` is not done.
   */
  #early: { readonly from: NodeId; readonly message: Ballots }[] = []

  constructor(options: RabiaOptions) {
    const { self, cluster, boot, machine } = options
    const limits = { ...LIMITS, ...options.limits }
    this.#options = options
    this.#ledger = new Ledger(machine, limits)
    this.#clientRequests = new ClientRequests({ origin: self, boot, out: this.#out, limits })
    this.#reader = new Reader(boot, this.#out)
    this.#votingRight = new VotingRight(options, this.#ledger, this.#out)
    this.#transfer = new Transfer(this.#ledger, limits, this.#out)
    this.#sequencer = new Sequencer({
      self,
      coin: commonCoin(cluster),
      ledger: this.#ledger,
      out: this.#out,
      host: {
        mayVote: () => this.#votingRight.mayVote,
        speaks: () => this.#votingRight.speak(),
        proposing: () => this.#seal(),
        applied: (batch, settled) => this.#applied(batch, settled),
        entered: () => this.#enter(),
      },
    })
  }

  /** Takes one input and returns its effects, in order. */
  step(input: Input): readonly Effect[] {
    this.#take(input)
    return this.#out.drain()
  }

  /** The state for operators and tests. Takes constant time. */
  status(): RabiaStatus {
    const { slot, voterSet, digest, sessions, history } = this.#ledger
    return {
      slot,
      phase: this.#sequencer.phase,
      epoch: voterSet.epoch,
      digest,
      isVoter: this.#votingRight.isVoter,
      isDiskChecked: this.#votingRight.isDiskChecked,
      snapshot: this.#transfer.slot,
      applied: this.#peers.applied,
      queued: this.#sequencer.queue.size,
      waiting: this.#clientRequests.waiting,
      reads: this.#reader.size,
      sessions: sessions.size,
      kept: history.size,
    }
  }

  #take(input: Input): void {
    switch (input.kind) {
      case 'restore':
        this.#transfer.hold(input.snapshot)
        this.#jump(input.snapshot)
        break
      case 'replay':
        // The log may not be trimmed yet.
        if (input.record.slot > (this.#transfer.slot ?? 0)) this.#sequencer.replay(input.record)
        break
      case 'start':
        this.#sequencer.start()
        this.#votingRight.start(this.#position())
        this.#repeatTo(this.#out.peers)
        break
      case 'tick':
        this.#tick()
        break
      case 'compact':
        this.#transfer.takeSnapshot()
        break
      case 'connected':
        this.#peers.forgetApplied(input.peer)
        this.#repeatTo([input.peer])
        break
      case 'message':
        this.#receive(input.from, input.message)
        break
      case 'request':
        this.#request(input.request)
        break
      case 'read':
        this.#reader.add(input.id)
        this.#read()
        break
      case 'persisted':
        this.#sequencer.persisted(input.token)
        break
      case 'no-space':
        this.#sequencer.journal.refuse(input.token)
        break
      case 'saved':
        this.#saved(input.slot)
        break
      case 'not-saved':
        this.#transfer.refused(input.slot)
        break
    }
  }

  #tick(): void {
    const { peers } = this.#out
    this.#out.release()
    this.#out.push(...this.#sequencer.journal.flush())
    this.#transfer.tick(this.#agreed())
    this.#transfer.compact()
    const action = this.#retransmission.tick(this.#ledger.slot, this.#isBusy())
    if (action === 'repeat') {
      this.#sequencer.hurry()
      // Requests have waited long enough, whatever is ahead of them.
      this.#seal()
      this.#repeatTo(peers)
    } else this.#reader.ask(peers)
    // A node without a vote has to ask for decisions.
    if (action === 'ask' || !this.#votingRight.isVoter) this.#ask(this.#retransmission.turn(peers))
  }

  #isBusy(): boolean {
    if (this.#sequencer.isJoined || this.#clientRequests.waiting > 0 || this.#reader.size > 0)
      return true
    return this.#votingRight.isWaiting
  }

  /**
   * Repeats everything that `peers` may have missed (R4), and asks for what this node may have
   * missed.
   */
  #repeatTo(peers: readonly NodeId[]): void {
    const ballots = this.#sequencer.repetition()
    if (ballots) this.#out.send(peers, ballots)
    for (const batch of this.#clientRequests.open) {
      this.#sequencer.queue.add(batch)
      this.#out.send(peers, { kind: 'forward', batch })
    }
    this.#ask(peers)
    this.#votingRight.ask(peers)
    this.#reader.ask(peers)
    this.#sequencer.propose()
  }

  /** Asks for everything from the current slot on. */
  #ask(peers: readonly NodeId[]): void {
    if (this.#transfer.isUnderWay) return
    this.#out.send(peers, { kind: 'fetch', slot: this.#ledger.slot })
  }

  #request(request: Request): void {
    const known = this.#ledger.sessions.known(request)
    const reason = known ? undefined : this.#refusal(request)
    if (known) this.#clientRequests.reply(request, known)
    else if (reason !== undefined) this.#clientRequests.reply(request, { kind: 'busy', reason })
    // While another batch is ahead, sealing an own one early would gain nothing and make it small.
    else if (this.#ahead === 0) this.#seal()
  }

  #refusal(request: Request): string | undefined {
    if (this.#sequencer.journal.isFull) return 'the disk is full'
    if (this.#ledger.slot === 0) return 'this node has not joined its cluster yet'
    return this.#ledger.stalled ?? this.#clientRequests.accept(request)
  }

  /**
   * Batches that get a slot first. Zero without a vote, since the queue may then contain batches
   * that were decided long ago.
   */
  get #ahead(): number {
    return this.#votingRight.isVoter ? this.#sequencer.queue.size : 0
  }

  /**
   * Requests gather while another batch is ahead, and are sealed right before the own proposal is
   * sent: late enough for a large batch, early enough for all nodes to know it when the next slot
   * begins.
   */
  #seal(): void {
    const batch = this.#clientRequests.seal(this.#ledger.slot)
    if (!batch) return
    const hasTime = this.#ahead > 0
    this.#sequencer.queue.add(batch)
    // Sent before the own proposal of this slot, it arrives in time for the next one.
    if (hasTime) this.#out.hold({ kind: 'forward', batch })
    else this.#out.broadcast({ kind: 'forward', batch })
    this.#sequencer.propose()
  }

  /** Answers the reads whose round is over and begins the next round. */
  #read(): void {
    const { voterSet } = this.#ledger
    for (;;) {
      const reads = this.#reader.finish(this.#ledger.slot - 1, voterSet)
      for (const id of reads) this.#out.push({ kind: 'readable', id })
      if (this.#votingRight.isWaiting) return
      const round = this.#reader.begin(voterSet)
      if (round === undefined) return
      this.#reader.answer(this.#options.self, round, this.#sequencer.mark)
      this.#reader.ask(this.#out.peers)
    }
  }

  #receive(from: NodeId, message: Message): void {
    switch (message.kind) {
      case 'ballots':
        this.#receiveBallots(from, message)
        break
      case 'forward':
        this.#sequencer.learn(message.batch)
        this.#sequencer.propose()
        break
      case 'fetch':
        this.#peers.hasApplied(from, message.slot - 1)
        this.#transfer.answer(from, message.slot)
        this.#hearOf(from, message.slot)
        break
      case 'decided':
        this.#peers.hasReached(from, message.end - 1)
        this.#receiveDecided(from, message)
        break
      case 'offer':
        this.#peers.hasReached(from, message.slot)
        this.#transfer.consider(from, message)
        break
      case 'snapshot-fetch':
        this.#transfer.lend(from, message)
        break
      case 'snapshot-chunk':
        this.#transfer.add(message)
        break
      case 'mark-query':
        if (!this.#votingRight.mayVote) break
        this.#out.send([from], { kind: 'mark', round: message.round, slot: this.#sequencer.mark })
        break
      case 'mark':
        this.#peers.hasReached(from, message.slot - 1)
        this.#hearOf(from, message.slot)
        this.#reader.answer(from, message.round, message.slot)
        this.#read()
        break
      case 'recall':
        this.#out.send([from], this.#peers.witness(from, message.boot))
        break
      case 'witness':
        this.#receiveWitness(from, message)
        break
    }
  }

  #receiveBallots(from: NodeId, message: Ballots): void {
    // Epochs only grow, so no member can have said this in the current slot or a later one.
    const { epoch } = this.#ledger.voterSet
    if (message.slot >= this.#ledger.slot && message.epoch < epoch) return
    this.#peers.hear(from, message)
    this.#peers.hasReached(from, message.slot - 1)
    if (message.batch) this.#sequencer.learn(message.batch)
    const { slot, history } = this.#ledger
    if (message.slot < history.end) {
      if (this.#sequencer.needsHelp(message)) this.#transfer.answer(from, message.slot)
      this.#sequencer.propose()
    } else if (message.slot === slot && this.#votingRight.mayVote) {
      this.#sequencer.hear(from, message)
    } else {
      const isSoon = this.#votingRight.isVoter && message.slot <= slot + 1
      if (isSoon && this.#early.length < EARLY_MAX) this.#early.push({ from, message })
      this.#hearOf(from, message.slot)
    }
  }

  #receiveDecided(from: NodeId, message: Decided): void {
    const isNews = this.#sequencer.adopt(message)
    this.#retransmission.reached(message.end)
    if (!isNews) return
    if (this.#ledger.slot < message.end) this.#ask([from])
    this.#enter()
  }

  #receiveWitness(from: NodeId, witness: Witness): void {
    this.#votingRight.hear(from, witness, this.#position())
    if (!this.#votingRight.mayVote) return
    this.#sequencer.propose()
    this.#read()
    this.#hearEarly()
  }

  #position(): Position {
    return { slot: this.#ledger.slot, own: this.#sequencer.ballots }
  }

  #hearOf(from: NodeId, slot: SlotNumber): void {
    if (this.#retransmission.hearOf(slot, this.#ledger.slot)) this.#ask([from])
  }

  #applied(batch: Batch | undefined, settled: readonly Settled[]): void {
    if (batch) for (const id of partsOf(batch.id)) this.#clientRequests.close(id)
    for (const { request, outcome } of settled) {
      this.#clientRequests.settle(request, outcome)
    }
    this.#transfer.count(batch)
    this.#votingRight.update()
  }

  /** Begins the slot after the last applied one. */
  #enter(): void {
    this.#transfer.compact()
    this.#read()
    if (this.#ahead === 0) this.#seal()
    this.#sequencer.enter()
    this.#hearEarly()
  }

  #hearEarly(): void {
    const early = this.#early
    this.#early = []
    for (const { from, message } of early) this.#receiveBallots(from, message)
  }

  /** A snapshot is durable. If it is ahead of this state, the node continues from there. */
  #saved(slot: SlotNumber): void {
    const snapshot = this.#transfer.saved(slot)
    if (snapshot) {
      this.#jump(snapshot)
      this.#clientRequests.settleKnown(this.#ledger.sessions)
      for (const batch of this.#clientRequests.open) this.#sequencer.queue.add(batch)
      this.#ask(this.#retransmission.turn(this.#out.peers))
      this.#enter()
    }
    this.#transfer.trim(this.#agreed())
  }

  #jump(snapshot: Snapshot): void {
    this.#ledger.restore(snapshot)
    this.#sequencer.reset()
    this.#early = []
    this.#votingRight.update()
    this.#out.push({ kind: 'restored', slot: snapshot.slot, digest: snapshot.digest })
  }

  /** The last slot that n − f members are known to have applied. */
  #agreed(): SlotNumber {
    const { voterSet, slot } = this.#ledger
    return this.#peers.appliedByQuorum(voterSet, this.#options.self, slot - 1)
  }
}

/** Ballots of a slot from up to five members; dropped ones are repeated. */
const EARLY_MAX = 64
