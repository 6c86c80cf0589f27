import type { NodeId } from '../../base/ids.ts'
import { AnswerPacer } from './answer-pacer.ts'
import { SnapshotArchive } from './archive.ts'
import type { Batch } from './batch.ts'
import { CatchUp } from './catch-up.ts'
import type { EffectList } from './effect-list.ts'
import { sizeOf } from './history.ts'
import type { Ledger, LedgerLimits } from './ledger.ts'
import type { SnapshotChunk, SnapshotFetch, SnapshotOffer } from './message.ts'
import type { SlotNumber } from './slot-number.ts'
import { isReadable, parseSnapshot, type Snapshot } from './snapshot.ts'

/**
 * Manages a replica's snapshots. It takes snapshots, trims the log that they cover, and sends them
 * to nodes that need decisions that have been dropped. A snapshot from another node is saved
 * locally before it replaces the state.
 */
export class SnapshotTransfer {
  readonly #ledger: Ledger
  readonly #limits: LedgerLimits
  readonly #out: EffectList
  readonly #archive = new SnapshotArchive()
  readonly #catchUp = new CatchUp()
  readonly #pacer = new AnswerPacer()
  /** A complete snapshot from another node that is waiting to be saved. */
  #receivedSnapshot: Snapshot | undefined
  /** Number of slots, and their size in UTF-16 units, applied since the last snapshot. */
  #slotsSinceSnapshot = 0
  #unitsSinceSnapshot = 0
  #trimmedBelow: SlotNumber = 0
  /** Whether a peer has sent a snapshot that this version cannot read. */
  #isOutdated = false

  constructor(ledger: Ledger, limits: LedgerLimits, out: EffectList) {
    this.#ledger = ledger
    this.#limits = limits
    this.#out = out
  }

  /** The slot of the durable snapshot, or undefined if there is no snapshot. */
  get slot(): SlotNumber | undefined {
    return this.#archive.slot
  }

  /**
   * Whether another node's snapshot is being fetched or saved. There is no need to request
   * decisions during that time.
   */
  get isInProgress(): boolean {
    return this.#catchUp.isInProgress || this.#receivedSnapshot !== undefined
  }

  /** Records the snapshot that the node has on its disk at startup. */
  setDurable(snapshot: Snapshot): void {
    this.#archive.setDurable(snapshot)
  }

  /** Counts an applied slot towards the next snapshot. */
  count(batch: Batch | undefined): void {
    this.#slotsSinceSnapshot++
    if (batch) this.#unitsSinceSnapshot += sizeOf(batch)
  }

  /** Takes a snapshot if enough has been applied since the last snapshot. */
  compact(): void {
    const { decisions, decisionUnits } = this.#limits
    // Snapshot at half the history limits. While a peer is fetching the current snapshot, wait for
    // the full limits, so that a slow reader can finish.
    const share = this.#archive.isBeingFetched ? 1 : 0.5
    const isDue =
      this.#slotsSinceSnapshot >= share * decisions ||
      this.#unitsSinceSnapshot >= share * decisionUnits
    if (isDue) this.takeSnapshot()
  }

  /** Takes a snapshot, unless another snapshot is being saved or the ledger has stalled. */
  takeSnapshot(): void {
    if (!this.#archive.isIdle || this.#receivedSnapshot || this.#ledger.stalled !== undefined)
      return
    this.#out.push(this.#archive.save(this.#ledger.snapshot()))
    this.#slotsSinceSnapshot = 0
    this.#unitsSinceSnapshot = 0
  }

  /** Sends decisions or a snapshot offer to a node that needs slot `first`, if it is decided. */
  serveDecisions(from: NodeId, first: SlotNumber): void {
    const { history } = this.#ledger
    if (first >= history.end || this.#pacer.isAnswered(from, first)) return
    const message = first < history.first ? this.#archive.offer() : history.decisionsFrom(first)
    if (message?.kind === 'decided') this.#pacer.recordAnswer(from, message)
    if (message) this.#out.send([from], message)
  }

  /**
   * Serves a node whose ballots are for the decided slot `first`, unless it has missed more than
   * one answer holds. It sends its ballots to every peer, but fetches that much from only one.
   */
  answerBallots(from: NodeId, first: SlotNumber): void {
    if (!this.#ledger.history.exceedsOneAnswer(first)) this.serveDecisions(from, first)
  }

  /** Handles a new connection to `peer`. Earlier requests and answers may have been lost. */
  connected(peer: NodeId): void {
    this.#pacer.forget(peer)
    const request = this.#catchUp.pendingRequestTo(peer)
    if (request) this.#out.send([peer], request)
  }

  /** Responds to a node that is fetching a snapshot. */
  serveChunk(from: NodeId, request: SnapshotFetch): void {
    const message = this.#archive.respond(request)
    if (message) this.#out.send([from], message)
  }

  /** Starts fetching an offered snapshot if this node needs it and can use it. */
  consider(from: NodeId, offer: SnapshotOffer): void {
    const { slot, stalled } = this.#ledger
    if (offer.slot < slot || this.#receivedSnapshot) return
    if (stalled !== undefined || this.#isOutdated) return
    const request = this.#catchUp.consider(from, offer)
    if (request) this.#out.send([from], request)
  }

  /** Handles a chunk of the snapshot that is being fetched. */
  add(chunk: SnapshotChunk): void {
    const outcome = this.#catchUp.add(chunk)
    switch (outcome.kind) {
      case 'more':
        this.#out.send([outcome.from], outcome.request)
        break
      case 'damaged':
        this.#out.push({
          kind: 'violation',
          from: outcome.from,
          reason: 'the received snapshot does not match the snapshot that the peer advertised',
        })
        break
      case 'complete':
        this.#receive(outcome.bytes)
        break
      case 'stray':
        break
    }
  }

  /**
   * Handles the completed save of the snapshot of `slot`. Returns the snapshot if it is ahead of
   * the current state, in which case the caller must restore it.
   */
  saved(slot: SlotNumber): Snapshot | undefined {
    const snapshot = this.#archive.saved(slot)
    if (!snapshot) return undefined
    if (snapshot === this.#receivedSnapshot) this.#receivedSnapshot = undefined
    if (snapshot.slot < this.#ledger.slot) {
      this.#ledger.history.cover(snapshot.slot)
      this.#saveReceived()
      return undefined
    }
    this.#slotsSinceSnapshot = 0
    this.#unitsSinceSnapshot = 0
    return snapshot
  }

  /** Schedules a retry after a save failed for lack of disk space. */
  saveFailed(slot: SlotNumber): void {
    this.#archive.saveFailed(slot)
  }

  /** Advances the timers. `agreed` is the last slot that n − f members have applied. */
  tick(agreed: SlotNumber): void {
    this.#pacer.tick()
    const save = this.#archive.tick()
    if (save) this.#out.push(save)
    this.#catchUp.tick(this.#ledger.slot)
    this.#saveReceived()
    this.trim(agreed)
  }

  /** Trims the log up to the last slot that the snapshot covers and n − f members have applied. */
  trim(agreed: SlotNumber): void {
    const lastSlot = Math.min(this.#archive.slot ?? 0, agreed)
    const below = lastSlot + 1
    if (lastSlot <= 0 || below <= this.#trimmedBelow) return
    this.#trimmedBelow = below
    this.#out.push({ kind: 'trim', below })
  }

  #receive(bytes: Uint8Array): void {
    if (!isReadable(bytes)) {
      this.#isOutdated = true
      const reason = 'this node needs a snapshot that was created by a newer version of Aether'
      this.#out.push({ kind: 'stalled', slot: this.#ledger.slot, reason })
      return
    }
    this.#receivedSnapshot = parseSnapshot(bytes)
    this.#saveReceived()
  }

  /** Saves the snapshot received from a peer, or drops it if this node has caught up without it. */
  #saveReceived(): void {
    if (!this.#receivedSnapshot) return
    if (this.#receivedSnapshot.slot < this.#ledger.slot) this.#receivedSnapshot = undefined
    else if (this.#archive.isIdle) this.#out.push(this.#archive.save(this.#receivedSnapshot))
  }
}
