/**
 * The replicated log. Each slot is decided by weak multi-valued consensus (`slot.ts`).
 *
 * 1. Slot s + 1 begins when slot s is applied, so its voter set is known (R7, R9).
 * 2. A received batch is queued, unless it is known to be decided (R2). A voter that receives a
 *    ballot for its current slot joins that slot (R6).
 * 3. Messages are repeated until the slot is decided (R4). After that, the decision is sent (R5).
 *
 * The rules R1 to R18 are listed at the top of `index.ts`.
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
import type { LogPosition } from './restored-disk-check.ts'
import { RetransmissionTimer } from './retransmission-timer.ts'
import { Sequencer } from './sequencer.ts'
import type { SlotNumber } from './slot-number.ts'
import type { Snapshot } from './snapshot.ts'
import { SnapshotTransfer } from './transfer.ts'
import { VotingRight } from './voting-right.ts'

/**
 * A node's replica of the log. Sans-IO: it is synchronous, and uses no clock or randomness, so
 * equal inputs give equal effects.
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
  readonly #transfer: SnapshotTransfer
  /**
   * Ballots that cannot be handled yet: ballots for the next slot from members that are ahead, and
   * ballots for the current slot until `RestoredDiskCheck` is done.
   */
  #earlyBallots: { readonly from: NodeId; readonly message: Ballots }[] = []

  constructor(options: RabiaOptions) {
    const { self, cluster, boot, machine } = options
    const limits = { ...LIMITS, ...options.limits }
    this.#options = options
    this.#ledger = new Ledger(machine, limits)
    this.#clientRequests = new ClientRequests({ origin: self, boot, out: this.#out, limits })
    this.#reader = new Reader(boot, this.#out)
    this.#votingRight = new VotingRight(options, this.#ledger, this.#out)
    this.#transfer = new SnapshotTransfer(this.#ledger, limits, this.#out)
    this.#sequencer = new Sequencer({
      self,
      coin: commonCoin(cluster),
      ledger: this.#ledger,
      out: this.#out,
      host: {
        mayVote: () => this.#votingRight.mayVote,
        castingBallot: () => this.#votingRight.ballotCast(),
        proposing: () => this.#seal(),
        applied: (batch, settled) => this.#applied(batch, settled),
        decided: () => this.#enterSlot(),
      },
    })
  }

  /** Handles one input and returns its effects, in order. */
  step(input: Input): readonly Effect[] {
    this.#handle(input)
    return this.#out.drain()
  }

  /** Returns the status for operators and tests, in constant time. */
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

  #handle(input: Input): void {
    switch (input.kind) {
      case 'restore':
        this.#transfer.setDurable(input.snapshot)
        this.#restore(input.snapshot)
        break
      case 'replay':
        // Skip records that the snapshot covers, since the log may not have been trimmed yet.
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
        this.#transfer.connected(input.peer)
        this.#retransmission.expectNoMore(input.peer)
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
        this.#advanceReads()
        break
      case 'persisted':
        this.#sequencer.persisted(input.token)
        break
      case 'no-space':
        this.#sequencer.journal.writeFailed(input.token)
        break
      case 'saved':
        this.#saved(input.slot)
        break
      case 'not-saved':
        this.#transfer.saveFailed(input.slot)
        break
    }
  }

  #tick(): void {
    const { peers } = this.#out
    this.#out.release()
    this.#out.push(...this.#sequencer.journal.flush())
    this.#transfer.tick(this.#appliedByQuorum())
    this.#transfer.compact()
    const action = this.#retransmission.tick(this.#ledger.slot, this.#isBusy())
    if (action === 'repeat') {
      this.#sequencer.hurry()
      // Seal the waiting requests even if other batches are ahead, so that they are not delayed
      // further.
      this.#seal()
      const batches = [this.#sequencer.repetition()?.batch, ...this.#clientRequests.open]
      this.#repeatTo(peers, this.#retransmission.mayRepeat(batches))
    } else {
      this.#reader.queryMarks(peers)
    }
    // A non-voter has to poll for decisions.
    const shouldPoll = action === 'ask' || !this.#votingRight.isVoter
    if (shouldPoll) this.#fetchDecisions(this.#retransmission.nextPeer(peers))
  }

  #isBusy(): boolean {
    const hasClients = this.#clientRequests.waiting > 0 || this.#reader.size > 0
    return this.#sequencer.isJoined || hasClients || this.#votingRight.isWaiting
  }

  /** Resends everything that `peers` may have missed (R4), and requests what this node missed. */
  #repeatTo(peers: readonly NodeId[], withBatches = true): void {
    const ballots = this.#sequencer.repetition()
    if (ballots) this.#out.send(peers, withBatches ? ballots : { ...ballots, batch: undefined })
    for (const batch of this.#clientRequests.open) {
      this.#sequencer.queue.add(batch)
      if (withBatches) this.#out.send(peers, { kind: 'forward', batch })
    }
    this.#fetchDecisions(peers)
    this.#votingRight.sendRecall(peers)
    this.#reader.queryMarks(peers)
    this.#sequencer.propose()
  }

  /** Requests all decisions from the current slot on. */
  #fetchDecisions(peers: readonly NodeId[]): void {
    if (this.#transfer.isInProgress || this.#retransmission.expectsDecisions) return
    this.#out.send(peers, { kind: 'fetch', slot: this.#ledger.slot })
  }

  #request(request: Request): void {
    const recordedOutcome = this.#ledger.sessions.recordedOutcome(request)
    if (recordedOutcome) {
      this.#clientRequests.reply(request, recordedOutcome)
      return
    }
    const reason = this.#tryAccept(request)
    if (reason !== undefined) {
      this.#clientRequests.reply(request, { kind: 'busy', reason })
      return
    }
    // While another batch is ahead, sealing early would only make this node's batch smaller.
    if (this.#batchesAhead === 0) this.#seal()
  }

  get isDiskFull(): boolean {
    return this.#sequencer.journal.isFull
  }

  /** Accepts the request, or returns the reason for rejecting it. */
  #tryAccept(request: Request): string | undefined {
    if (this.#sequencer.journal.isFull) return 'the disk is full'
    if (this.#ledger.slot === 0) return 'this node has not joined its cluster yet'
    return this.#ledger.stalled ?? this.#clientRequests.accept(request)
  }

  /**
   * Number of queued batches that get a slot first. It is 0 on a non-voter, whose queue may contain
   * batches that were decided long ago.
   */
  get #batchesAhead(): number {
    return this.#votingRight.isVoter ? this.#sequencer.queue.size : 0
  }

  /**
   * Seals the waiting requests into a batch. While another batch is ahead, this normally happens
   * just before this node sends its proposal: late enough for a large batch, and early enough for
   * all nodes to have it when the next slot begins.
   */
  #seal(): void {
    const batch = this.#clientRequests.seal(this.#ledger.slot)
    if (!batch) return
    const isQueuedBehind = this.#batchesAhead > 0
    this.#sequencer.queue.add(batch)
    // A batch that cannot be proposed before the next slot is sent with the next broadcast, which
    // is normally this slot's proposal.
    if (isQueuedBehind) this.#out.hold({ kind: 'forward', batch })
    else this.#out.broadcast({ kind: 'forward', batch })
    this.#sequencer.propose()
  }

  /** Completes the reads whose round has finished, and begins the next round. */
  #advanceReads(): void {
    const { voterSet } = this.#ledger
    for (;;) {
      const reads = this.#reader.finish(this.#ledger.slot - 1, voterSet)
      for (const id of reads) this.#out.push({ kind: 'readable', id })
      if (this.#votingRight.isWaiting) return
      const round = this.#reader.begin(voterSet)
      if (round === undefined) return
      this.#reader.recordMark(this.#options.self, round, this.#sequencer.mark)
      this.#reader.queryMarks(this.#out.peers)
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
        this.#peers.setApplied(from, message.slot - 1)
        this.#transfer.serveDecisions(from, message.slot)
        this.#notePeerSlot(from, message.slot)
        break
      case 'decided':
        this.#peers.raiseApplied(from, message.end - 1)
        this.#receiveDecided(from, message)
        break
      case 'offer':
        this.#peers.raiseApplied(from, message.slot)
        this.#transfer.consider(from, message)
        break
      case 'snapshot-fetch':
        this.#transfer.serveChunk(from, message)
        break
      case 'snapshot-chunk':
        this.#transfer.add(message)
        break
      case 'mark-query':
        if (!this.#votingRight.mayVote) break
        this.#out.send([from], { kind: 'mark', round: message.round, slot: this.#sequencer.mark })
        break
      case 'mark':
        this.#peers.raiseApplied(from, message.slot - 1)
        this.#notePeerSlot(from, message.slot)
        this.#reader.recordMark(from, message.round, message.slot)
        this.#advanceReads()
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
    // Epochs only increase, so an older epoch is invalid in the current slot or a later slot.
    const { epoch } = this.#ledger.voterSet
    if (message.slot >= this.#ledger.slot && message.epoch < epoch) return
    this.#peers.recordBallots(from, message)
    this.#peers.raiseApplied(from, message.slot - 1)
    if (message.batch) this.#sequencer.learn(message.batch)
    const { slot, history } = this.#ledger
    if (message.slot < history.end) {
      if (this.#sequencer.needsDecisions(message)) this.#transfer.answerBallots(from, message.slot)
      this.#sequencer.propose()
    } else if (message.slot === slot && this.#votingRight.mayVote) {
      this.#sequencer.receive(from, message)
    } else {
      const isNeededSoon = this.#votingRight.isVoter && message.slot <= slot + 1
      const hasRoom = this.#earlyBallots.length < EARLY_BALLOTS_MAX
      if (isNeededSoon && hasRoom) this.#earlyBallots.push({ from, message })
      this.#notePeerSlot(from, message.slot)
    }
  }

  #receiveDecided(from: NodeId, message: Decided): void {
    const hasAdvanced = this.#sequencer.adopt(message)
    this.#retransmission.reached(message.end)
    if (!hasAdvanced) return
    this.#retransmission.expectNoMore(from)
    if (this.#ledger.slot < message.end && !this.#retransmission.expectsDecisions) {
      this.#fetchDecisions([from])
      this.#retransmission.expectMore(from, message)
    }
    this.#enterSlot()
  }

  #receiveWitness(from: NodeId, witness: Witness): void {
    this.#votingRight.receiveWitness(from, witness, this.#position())
    if (!this.#votingRight.mayVote) return
    this.#sequencer.propose()
    this.#advanceReads()
    this.#replayEarlyBallots()
  }

  #position(): LogPosition {
    return { slot: this.#ledger.slot, own: this.#sequencer.ballots }
  }

  #notePeerSlot(from: NodeId, slot: SlotNumber): void {
    const getsRepeats = this.#out.peers.includes(from)
    const isDue = this.#retransmission.notePeerSlot(slot, this.#ledger.slot, getsRepeats)
    if (isDue) this.#fetchDecisions([from])
  }

  #applied(batch: Batch | undefined, settled: readonly Settled[]): void {
    if (batch) for (const id of partsOf(batch.id)) this.#clientRequests.close(id)
    for (const { request, outcome } of settled) {
      this.#clientRequests.settle(request, outcome)
    }
    this.#transfer.count(batch)
    this.#votingRight.update()
  }

  /** Begins the slot after the last applied slot. */
  #enterSlot(): void {
    this.#transfer.compact()
    this.#advanceReads()
    if (this.#batchesAhead === 0) this.#seal()
    this.#sequencer.enter()
    this.#replayEarlyBallots()
  }

  #replayEarlyBallots(): void {
    const early = this.#earlyBallots
    this.#earlyBallots = []
    for (const { from, message } of early) this.#receiveBallots(from, message)
  }

  /** Handles a completed save. If the snapshot is ahead of the current state, restores it. */
  #saved(slot: SlotNumber): void {
    const snapshot = this.#transfer.saved(slot)
    if (snapshot) {
      this.#restore(snapshot)
      this.#clientRequests.settleKnown(this.#ledger.sessions)
      for (const batch of this.#clientRequests.open) this.#sequencer.queue.add(batch)
      this.#fetchDecisions(this.#retransmission.nextPeer(this.#out.peers))
      this.#enterSlot()
    }
    this.#transfer.trim(this.#appliedByQuorum())
  }

  #restore(snapshot: Snapshot): void {
    this.#ledger.restore(snapshot)
    this.#sequencer.reset()
    this.#earlyBallots = []
    this.#votingRight.update()
    this.#out.push({ kind: 'restored', slot: snapshot.slot, digest: snapshot.digest })
  }

  /** Returns the last slot that n − f members are known to have applied. */
  #appliedByQuorum(): SlotNumber {
    const { voterSet, slot } = this.#ledger
    return this.#peers.appliedByQuorum(voterSet, this.#options.self, slot - 1)
  }
}

/**
 * Maximum buffered early ballots, which is normally enough for one slot's ballots from five
 * members. Senders repeat any dropped ballots.
 */
const EARLY_BALLOTS_MAX = 64
