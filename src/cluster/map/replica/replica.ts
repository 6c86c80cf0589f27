/**
 * One partition on one node, as the primary, as a follower, or in transition between the two. It is
 * sans-IO: synchronous and deterministic, with no clock and no randomness.
 *
 * 1. A replica promises the highest epoch that it knows, and rejects all reads and writes from
 *    earlier epochs. The promise is durable, in a record or under its own key, before it is
 *    acknowledged to a primary.
 * 2. A replica accepts a write only directly after the write that precedes it on the primary.
 *    Otherwise it fetches the missing writes, and rolls back writes that the primary does not have.
 * 3. A new primary requests a promise from all replicas, adopts the most recent complete history
 *    once enough have responded, and begins its epoch with an empty write (`takeover.ts`,
 *    `primary.ts`). It does the same after a restart within its own epoch.
 * 4. A partition with a single replica skips these steps: every durable write is committed.
 * 5. A learner behaves like any other replica, but is never sealed and counts in no quorum.
 */
import { assert } from '../../../base/assert.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import { type Quorums, quorumsOf } from '../quorum.ts'
import { BOUNDS, type ReplicaBounds } from './bound.ts'
import { Copy, type PendingCommit } from './copy.ts'
import type { Placement, ReplicaEffect, ReplicaInput, ReplicaStatus, Witness } from './effect.ts'
import { EffectList } from './effect-list.ts'
import type { RetainedRecord } from './history.ts'
import { endOf } from './log.ts'
import type { ReplicaMessage } from './message.ts'
import type { ReplicaOptions } from './options.ts'
import { Primary } from './primary.ts'
import { readRecords } from './record.ts'
import { Takeover } from './takeover.ts'

/** The state machine of one replica. See the rules at the top of this file. */
export class Replica {
  readonly #options: ReplicaOptions
  readonly #bounds: ReplicaBounds
  readonly #effects = new EffectList<PendingCommit>()
  readonly #copy: Copy
  #placement: Placement | undefined
  #primary: Primary | undefined
  #takeover: Takeover | undefined
  #lastRequestNumber: number

  /** Creates a replica from the `history` that `recoverHistory` has returned. */
  constructor(options: ReplicaOptions, history: readonly RetainedRecord[]) {
    const {
      partition,
      self,
      view,
      bounds = BOUNDS,
      isFirstDisk = false,
      requestNumberStart = 0,
    } = options
    this.#options = options
    this.#bounds = bounds
    this.#lastRequestNumber = requestNumberStart
    const placement = () => this.#placement
    const nextRequestNumber = () => ++this.#lastRequestNumber
    this.#copy = new Copy(
      {
        partition,
        self,
        view,
        bounds,
        isFirstDisk,
        effects: this.#effects,
        placement,
        nextRequestNumber,
      },
      history,
    )
  }

  /** Processes one input, and returns all its effects in order. */
  step(input: ReplicaInput): readonly ReplicaEffect[] {
    switch (input.kind) {
      case 'write':
        if (this.#primary?.isServing) this.#primary.write(input.write, input.client)
        else this.#rejectNotServing(input.client)
        break
      case 'read':
        if (this.#primary?.isServing) this.#primary.read(input.read, input.client)
        else this.#rejectNotServing(input.client)
        break
      case 'purge':
        if (this.#primary?.isServing) this.#primary.purge(input.keys, input.client)
        else this.#rejectNotServing(input.client)
        break
      case 'repair':
        this.#copy.repair(input.operations, input.client)
        break
      case 'persisted':
        this.#handlePersisted(input.token)
        break
      case 'refused':
        this.#handleRefused(input.token)
        break
      case 'scanned':
        this.#copy.scanned(input.token, input.entries)
        break
      case 'unreadable':
        this.#copy.unreadable(input.token, input.fault)
        break
      case 'configure':
        this.#configure(input.placement)
        break
      case 'message':
        this.#receive(input.from, input.message)
        break
      case 'reached':
        if (this.#takeover?.missing().includes(input.peer))
          this.#requestPromise(this.#takeover, input.peer)
        this.#primary?.reached(input.peer)
        break
      case 'tick':
        this.#tick()
        break
    }
    return this.#effects.drain()
  }

  /** Returns the version of the state that is currently visible in the engine. */
  version(): Version {
    return this.#primary?.version() ?? this.#copy.log.durable
  }

  /** Returns a partition key's `MapSpace.version` for the engine's current state. */
  versionOf(space: string, partitionKey: string): Version {
    return this.#copy.log.lastWrite(space, partitionKey, this.version().seq)
  }

  /** Returns the version that a partition key will have once all ordered writes are committed. */
  orderedVersionOf(space: string, partitionKey: string): Version {
    return this.#copy.log.lastWrite(space, partitionKey, Number.POSITIVE_INFINITY)
  }

  /**
   * Returns the sort keys of a partition key that were written after `from` and up to `to`,
   * possibly with repeats. Returns undefined unless all those writes are retained.
   */
  writtenBetween(space: string, partitionKey: string, from: Version, to: Version) {
    const { view, partition } = this.#options
    const versions = this.#copy.log.writesBetween(space, partitionKey, from, to)
    const records = versions && readRecords(view, partition, versions, this.#bounds.retained)
    return records
      ?.filter((record) => record.space === space && record.partitionKey === partitionKey)
      .flatMap(({ sortKeys }) => sortKeys)
  }

  /** Returns this replica's confirmation for a read that has already begun. */
  witness(): Witness {
    return { node: this.#options.self, epoch: this.#copy.promised }
  }

  /** Reports whether an in-flight write puts or deletes the entry with this `entryName`. */
  isPending(name: string): boolean {
    return this.#primary?.isPending(name) ?? false
  }

  /**
   * Reports whether this replica knows the write to be committed. If so, its entries may be
   * returned to callers that accept stale data.
   */
  isCommitted(version: Version): boolean {
    return compareWriteVersions(version, this.committed) <= 0
  }

  /** The latest version that this replica knows to be committed. */
  get committed(): Version {
    return this.#primary?.committed ?? this.#copy.committed
  }

  /** Whether the replica has pending work and needs ticks. */
  get isBusy(): boolean {
    if (this.#primary !== undefined) return this.#primary.isBusy
    return this.#takeover !== undefined || this.#copy.isFetching
  }

  /** Whether the replica is catching up. Until it is done, it may have less data than before. */
  get isFetching(): boolean {
    return this.#copy.isFetching
  }

  /**
   * Returns the other replicas that have been missing a write for a second or more. Empty unless
   * this replica is the primary.
   */
  lagging(): readonly NodeId[] {
    return this.#primary?.lagging() ?? []
  }

  /**
   * Whether the first write of the row's epoch is durable here, and with it every write
   * acknowledged in earlier epochs. A primary without followers needs no such write.
   */
  get hasReachedEpoch(): boolean {
    const { log, isComplete, isFetching } = this.#copy
    if (this.#primary?.isAlone) return true
    return isComplete && !isFetching && log.durable.epoch === this.#epoch()
  }

  /**
   * Returns the followers that have acknowledged no write of this epoch since they last connected,
   * or undefined if this replica is not the primary.
   */
  unacknowledged(): readonly NodeId[] | undefined {
    return this.#primary?.unacknowledged()
  }

  /** Whether all of this replica's commits are durable. */
  get isDurable(): boolean {
    return this.#effects.isDurable
  }

  /** The read-only repair methods of `Copy`. */
  get repairs(): Pick<Copy, 'readForRepair' | 'planRepair'> {
    return this.#copy
  }

  /** Returns the replica's last durable version, its promised epoch and its catch-up state. */
  status(): ReplicaStatus {
    const { log, promised, isComplete, isFetching } = this.#copy
    return { last: log.durable, promised, isComplete, isFetching }
  }

  #configure(placement: Placement): void {
    if (placement.epoch <= (this.#placement?.epoch ?? 0)) return
    this.#placement = placement
    this.#observeEpoch(placement.epoch)
    const { epoch, primary, replicas } = placement
    this.#copy.processDeferredAppend()
    if (epoch < this.#copy.promised || primary !== this.#options.self) return
    if (replicas.length === 1 && this.#copy.isComplete && this.#effects.isDurable) {
      this.#becomePrimary(placement)
      return
    }
    this.#takeover = new Takeover(epoch, replicas, this.#quorums(placement))
    this.#effects.role('taking-over', epoch)
    this.#requestPromises(this.#takeover)
  }

  /** Promises `epoch` if it is newer, which cancels all work from earlier epochs. */
  #observeEpoch(epoch: number): void {
    if (epoch <= this.#copy.promised) return
    this.#stepDown()
    this.#copy.promise(epoch)
  }

  #stepDown(): void {
    if (this.#primary === undefined && this.#takeover === undefined) return
    this.#copy.learnCommitted(this.#primary?.committed ?? VERSION_NONE)
    this.#copy.abandonFetch()
    this.#primary?.close()
    this.#primary = undefined
    this.#takeover = undefined
    this.#effects.role('replica', this.#copy.promised)
  }

  #becomePrimary(placement: Placement): void {
    const { partition, self, view } = this.#options
    const { write, read } = this.#quorums(placement)
    assert(this.#effects.isDurable, 'cannot become the primary before all writes are durable')
    this.#takeover = undefined
    this.#primary = new Primary({
      partition,
      epoch: placement.epoch,
      others: placement.replicas.filter((replica) => replica !== self),
      learners: placement.learners ?? [],
      writeQuorum: write,
      readQuorum: read,
      bounds: this.#bounds,
      log: this.#copy.log,
      view,
      nextRequestNumber: () => ++this.#lastRequestNumber,
      host: {
        order: (write, record, entries, append) =>
          this.#copy.order(write, record, entries, { append, ackTo: undefined }),
        send: (to, message) => this.#effects.send(to, message),
        reply: (response) => this.#effects.reply(response),
        serving: (epoch) => this.#effects.role('primary', epoch),
      },
    })
    if (this.#primary.isServing) this.#effects.role('primary', placement.epoch)
  }

  #handlePersisted(token: number): void {
    const commit = this.#copy.persisted(token)
    switch (commit.kind) {
      case 'seal':
        this.#respondToSeal(commit.to, commit.epoch)
        break
      case 'fetch':
      case 'repair':
        this.#tryTakeOver()
        break
      case 'write': {
        const isOrderedHere = commit.ackTo === undefined
        if (isOrderedHere && commit.version.epoch === this.#epoch()) {
          this.#primary?.persisted(commit.append)
        }
        break
      }
    }
  }

  #handleRefused(token: number): void {
    const firstFailedWrite = this.#copy.refused(token)
    if (firstFailedWrite !== undefined && firstFailedWrite.epoch === this.#epoch())
      this.#primary?.refused(firstFailedWrite)
    this.#takeover?.restart()
  }

  #receive(from: NodeId, message: ReplicaMessage): void {
    switch (message.kind) {
      case 'append':
      case 'seal':
      case 'confirm':
      case 'pull':
      case 'compare':
        this.#serve(from, message)
        break
      case 'appended':
        if (message.epoch === this.#epoch()) this.#primary?.appended(from, message.version)
        break
      case 'confirmed':
        if (message.epoch === this.#epoch()) this.#primary?.confirmed(from, message.turn)
        break
      case 'sealed':
        this.#takeover?.sealed(from, message)
        this.#tryTakeOver()
        break
      case 'records':
      case 'entries':
      case 'differences':
        this.#copy.page(from, message)
        break
      case 'fenced':
        if (message.epoch === this.#epoch()) this.#stepDown()
        break
    }
  }

  /** Handles a primary's request to a replica, or a replica's fetch request. */
  #serve(from: NodeId, message: Extract<ReplicaMessage, { kind: RequestKind }>): void {
    const { promised } = this.#copy
    if (message.epoch < promised) {
      this.#effects.send(from, { kind: 'fenced', epoch: message.epoch, by: promised })
      return
    }
    switch (message.kind) {
      case 'append':
        this.#observeEpoch(message.epoch)
        if (this.#primary === undefined) this.#copy.follow(from, message)
        break
      case 'seal':
        this.#observeEpoch(message.epoch)
        this.#seal(from, message.epoch)
        break
      case 'confirm':
        this.#effects.send(from, { ...message, kind: 'confirmed' })
        break
      case 'pull':
      case 'compare':
        if (this.#takeover === undefined && this.#isHistoryFinal) this.#copy.respond(from, message)
        break
    }
  }

  /**
   * Whether this replica's history is final. Until the first write of its epoch is durable, a
   * primary could restart, take over again and choose a different history than it has sent out.
   */
  get #isHistoryFinal(): boolean {
    return this.#primary === undefined || this.#copy.log.durable.epoch === this.#epoch()
  }

  /** Stores the promise for `epoch`, and responds to `requester` once it is durable. */
  #seal(requester: NodeId, epoch: number): void {
    const isDurable = this.#copy.seal(epoch, requester)
    if (isDurable) this.#respondToSeal(requester, epoch)
  }

  #respondToSeal(to: NodeId, epoch: number): void {
    const response = this.#copy.sealResponse(epoch)
    if (to !== this.#options.self) {
      this.#effects.send(to, response)
    } else {
      this.#takeover?.sealed(to, response)
      this.#tryTakeOver()
    }
  }

  #requestPromises(takeover: Takeover): void {
    for (const replica of takeover.missing()) this.#requestPromise(takeover, replica)
  }

  #requestPromise({ epoch }: Takeover, replica: NodeId): void {
    const { self } = this.#options
    if (replica === self) this.#seal(self, epoch)
    else this.#effects.send(replica, { kind: 'seal', epoch })
  }

  /** Becomes the primary once enough replicas have responded and the chosen history is local. */
  #tryTakeOver(): void {
    const takeover = this.#takeover
    if (takeover === undefined || this.#copy.isFetching || !this.#effects.isDurable) return
    // After losing its log, this node may have issued versions in this epoch that only one other
    // replica has, so it must wait for all replicas.
    const hasLostLog = this.#copy.hasLostLogOf(takeover.epoch)
    if (hasLostLog && takeover.missing().some((replica) => replica !== this.#options.self)) return
    const best = takeover.choose(this.#options.self, this.#bounds.repeatTicks)
    if (best === undefined) return
    const { log, isComplete } = this.#copy
    const hasBestHistory = isComplete && compareWriteVersions(log.durable, endOf(best.history)) >= 0
    if (!hasBestHistory) this.#copy.fetch(best.from, takeover.epoch, best.history)
    else if (this.#placement !== undefined) this.#becomePrimary(this.#placement)
  }

  #tick(): void {
    const { repeatTicks } = this.#bounds
    this.#primary?.tick()
    const fetchStalledTicks = this.#copy.tick()
    const takeover = this.#takeover
    if (takeover === undefined) return
    if (fetchStalledTicks >= takeover.fetchRetriesMax * repeatTicks) {
      this.#copy.abandonFetch()
      takeover.restart()
    }
    const isResendDue = takeover.age % repeatTicks === 0
    takeover.age++
    if (isResendDue) this.#requestPromises(takeover)
    this.#tryTakeOver()
  }

  #rejectNotServing(client: number): void {
    const isTakingOver = this.#takeover !== undefined || this.#primary !== undefined
    this.#effects.reply({
      client,
      result: err({ kind: isTakingOver ? 'taking-over' : 'not-primary' }),
    })
  }

  #quorums({ replicas }: Placement): Quorums {
    return quorumsOf(replicas.length, this.#options.consistency ?? 'strong')
  }

  #epoch(): number | undefined {
    return this.#placement?.epoch
  }
}

type RequestKind = 'append' | 'seal' | 'confirm' | 'pull' | 'compare'
