/**
 * One partition on one node: as primary, as another replica, or changing between the two. Sans-IO:
 * synchronous, no clock, no randomness; equal inputs give equal effects.
 *
 * 1. A replica promises the highest epoch that it knows and refuses everything of an earlier one,
 *    reads as well as writes. The promise is durable, in a record or by itself, before it is
 *    reported.
 * 2. A replica accepts a write only right after the write that precedes it at the primary.
 *    Otherwise it fetches what it lacks and drops what the primary lacks.
 * 3. A new primary asks all replicas for their promise, adopts the most recent history of enough
 *    complete ones, and begins its epoch with an empty write (`takeover.ts`, `primary.ts`). It does
 *    the same after a restart in its own epoch.
 * 4. A partition with one replica needs none of this: everything durable is committed.
 * 5. A learner behaves like any other replica, but nobody asks for its promise or counts it.
 */
import { assert } from '../../../base/assert.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import { type Quorums, quorumsOf } from '../quorum.ts'
import { BOUNDS, type ReplicaBounds } from './bound.ts'
import { Copy, type Pending } from './copy.ts'
import type { Placement, ReplicaEffect, ReplicaInput, ReplicaStatus } from './effect.ts'
import { EffectList } from './effect-list.ts'
import type { Retained } from './history.ts'
import { endOf } from './log.ts'
import type { ReplicaMessage } from './message.ts'
import type { ReplicaOptions } from './options.ts'
import { Primary } from './primary.ts'
import { readRecords } from './record.ts'
import { Takeover } from './takeover.ts'

/** The rules are at the head of this file. */
export class Replica {
  readonly #options: ReplicaOptions
  readonly #bounds: ReplicaBounds
  readonly #out = new EffectList<Pending>()
  readonly #copy: Copy
  #placement: Placement | undefined
  #primary: Primary | undefined
  #takeover: Takeover | undefined
  #turnLast: number

  /** `history` is what `recoverHistory` gives. */
  constructor(options: ReplicaOptions, history: readonly Retained[]) {
    const { partition, self, view, bounds = BOUNDS, isFirstDisk = false, turnFirst = 0 } = options
    this.#options = options
    this.#bounds = bounds
    this.#turnLast = turnFirst
    const placement = () => this.#placement
    const nextTurn = () => ++this.#turnLast
    const { canCompare = () => true } = options
    this.#copy = new Copy(
      {
        partition,
        self,
        view,
        bounds,
        isFirstDisk,
        out: this.#out,
        placement,
        canCompare,
        nextTurn,
      },
      history,
    )
  }

  /** The effects are in order and complete. */
  step(input: ReplicaInput): readonly ReplicaEffect[] {
    switch (input.kind) {
      case 'write':
        if (this.#primary?.isServing) this.#primary.write(input.write, input.client)
        else this.#turnAway(input.client)
        break
      case 'read':
        if (this.#primary?.isServing) this.#primary.read(input.read, input.client)
        else this.#turnAway(input.client)
        break
      case 'purge':
        if (this.#primary?.isServing) this.#primary.purge(input.keys, input.client)
        else this.#turnAway(input.client)
        break
      case 'repair':
        this.#copy.repair(input.operations, input.client)
        break
      case 'persisted':
        this.#persisted(input.token)
        break
      case 'refused':
        this.#refused(input.token)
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
          this.#askForPromise(this.#takeover, input.peer)
        this.#primary?.reached(input.peer)
        break
      case 'tick':
        this.#tick()
        break
    }
    return this.#out.drain()
  }

  /** The version of the state that the view shows at this moment. */
  version(): Version {
    return this.#primary?.version() ?? this.#copy.log.durable
  }

  /** `MapSpace.version` of a partition key, for the state in the engine. */
  versionOf(space: string, partitionKey: string): Version {
    return this.#copy.log.lastWrite(space, partitionKey, this.version().seq)
  }

  /** The same once all ordered writes are committed. */
  orderedVersionOf(space: string, partitionKey: string): Version {
    return this.#copy.log.lastWrite(space, partitionKey, Number.POSITIVE_INFINITY)
  }

  /** As `MapSpace.writtenBetween`. */
  writtenBetween(space: string, partitionKey: string, from: Version, to: Version) {
    const { view, partition } = this.#options
    const versions = this.#copy.log.writesBetween(space, partitionKey, from, to)
    const records = versions && readRecords(view, partition, versions, this.#bounds.retained)
    return records
      ?.filter((record) => record.space === space && record.partitionKey === partitionKey)
      .flatMap(({ sortKeys }) => sortKeys)
  }

  /** Whether a write in flight puts or deletes the entry of this `entryName`. */
  isPending(name: string): boolean {
    return this.#primary?.isPending(name) ?? false
  }

  /**
   * Whether this write is known here to be committed. Then its entries may be returned where an
   * outdated state is acceptable.
   */
  isCommitted(version: Version): boolean {
    return compareWriteVersions(version, this.committed) <= 0
  }

  /** The latest write that is known here to be committed. */
  get committed(): Version {
    return this.#primary?.committed ?? this.#copy.committed
  }

  /** Whether ticks have something to do. */
  get isBusy(): boolean {
    const isFollowing = this.#primary === undefined && this.#takeover === undefined
    return isFollowing ? this.#copy.isFetching : (this.#primary?.isBusy ?? true)
  }

  /** Whether it is being made equal to another replica, and may meanwhile have less than before. */
  get isFetching(): boolean {
    return this.#copy.isFetching
  }

  /**
   * The other replicas that lack a write that was here a tick ago; empty unless this is the
   * primary.
   */
  lagging(): readonly NodeId[] {
    return this.#primary?.lagging() ?? []
  }

  /**
   * Whether the first write of the row's epoch is durable here, and with it everything acknowledged
   * in earlier epochs. A lone primary begins without such a write.
   */
  get hasReachedEpoch(): boolean {
    const { log, isComplete, isFetching } = this.#copy
    if (this.#primary?.isAlone) return true
    return isComplete && !isFetching && log.durable.epoch === this.#epoch()
  }

  /** The followers that have acknowledged no write of this epoch; undefined unless it leads. */
  unacknowledged(): readonly NodeId[] | undefined {
    return this.#primary?.unacknowledged()
  }

  /** Whether nothing that it has persisted waits for the disk. */
  get isDurable(): boolean {
    return this.#out.isDurable
  }

  /** As in `Copy`. Neither changes anything. */
  get repairs(): Pick<Copy, 'readForRepair' | 'planRepair'> {
    return this.#copy
  }

  /** The state for operators and tests. */
  status(): ReplicaStatus {
    const { log, promised, isComplete, isFetching } = this.#copy
    return { last: log.durable, promised, isComplete, isFetching }
  }

  #configure(placement: Placement): void {
    if (placement.epoch <= (this.#placement?.epoch ?? 0)) return
    this.#placement = placement
    this.#observe(placement.epoch)
    const { epoch, primary, replicas } = placement
    this.#copy.placed()
    if (epoch < this.#copy.promised || primary !== this.#options.self) return
    if (replicas.length === 1 && this.#copy.isComplete && this.#out.isDurable) {
      this.#lead(placement)
      return
    }
    this.#takeover = new Takeover(epoch, replicas, this.#quorums(placement))
    this.#out.role('taking-over', epoch)
    this.#askForPromises(this.#takeover)
  }

  /** A later epoch ends everything that this replica does in an earlier one. */
  #observe(epoch: number): void {
    if (epoch <= this.#copy.promised) return
    this.#stepDown()
    this.#copy.promise(epoch)
  }

  #stepDown(): void {
    if (this.#primary === undefined && this.#takeover === undefined) return
    this.#copy.learn(this.#primary?.committed ?? VERSION_NONE)
    this.#copy.abandon()
    this.#primary?.close()
    this.#primary = undefined
    this.#takeover = undefined
    this.#out.role('replica', this.#copy.promised)
  }

  #lead(placement: Placement): void {
    const { partition, self, view } = this.#options
    const { write, read } = this.#quorums(placement)
    assert(this.#out.isDurable, 'cannot become the primary before all writes are durable')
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
      nextTurn: () => ++this.#turnLast,
      host: {
        order: (write, record, entries, append) =>
          this.#copy.order(write, record, entries, { append, ackTo: undefined }),
        send: (to, message) => this.#out.send(to, message),
        reply: (answer) => this.#out.reply(answer),
        serving: (epoch) => this.#out.role('primary', epoch),
      },
    })
    if (this.#primary.isServing) this.#out.role('primary', placement.epoch)
  }

  #persisted(token: number): void {
    const item = this.#copy.persisted(token)
    if (item.kind === 'seal') this.#answerSeal(item.to, item.epoch)
    else if (item.kind !== 'write') this.#adopt()
    else if (item.version.epoch === this.#epoch() && item.ackTo === undefined) {
      this.#primary?.persisted(item.append)
    }
  }

  #refused(token: number): void {
    const first = this.#copy.refused(token)
    if (first?.epoch === this.#epoch() && first !== undefined) this.#primary?.refused(first)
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
        this.#adopt()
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

  /** Handles requests of a primary, and of a replica to its primary. */
  #serve(from: NodeId, message: Extract<ReplicaMessage, { kind: Asking }>): void {
    const { promised } = this.#copy
    if (message.epoch < promised) {
      this.#out.send(from, { kind: 'fenced', epoch: message.epoch, by: promised })
      return
    }
    switch (message.kind) {
      case 'append':
        this.#observe(message.epoch)
        if (this.#primary === undefined) this.#copy.follow(from, message)
        break
      case 'seal':
        this.#observe(message.epoch)
        if (this.#copy.seal(message.epoch, from)) this.#answerSeal(from, message.epoch)
        break
      case 'confirm':
        this.#out.send(from, { ...message, kind: 'confirmed' })
        break
      case 'pull':
      case 'compare':
        if (this.#takeover === undefined && this.#isSettled) this.#copy.answer(from, message)
        break
    }
  }

  /**
   * Whether a primary's history is final. Until the first write of its epoch is durable, it could
   * restart, take over again and choose another history than the one it has given to others.
   */
  get #isSettled(): boolean {
    return this.#primary === undefined || this.#copy.log.durable.epoch === this.#epoch()
  }

  #answerSeal(to: NodeId, epoch: number): void {
    const answer = this.#copy.sealed(epoch)
    if (to !== this.#options.self) this.#out.send(to, answer)
    else {
      this.#takeover?.sealed(to, answer)
      this.#adopt()
    }
  }

  #askForPromises(takeover: Takeover): void {
    for (const replica of takeover.missing()) this.#askForPromise(takeover, replica)
  }

  #askForPromise({ epoch }: Takeover, replica: NodeId): void {
    const { self } = this.#options
    if (replica !== self) this.#out.send(replica, { kind: 'seal', epoch })
    else if (this.#copy.seal(epoch, self)) this.#answerSeal(self, epoch)
  }

  /** Takes over as soon as enough replicas have answered and the chosen history is here. */
  #adopt(): void {
    const takeover = this.#takeover
    if (takeover === undefined || this.#copy.isFetching || !this.#out.isDurable) return
    // Having lost its log, it may have issued versions of this epoch that only one replica has.
    const isUnsure = this.#copy.hasLostLogOf(takeover.epoch)
    if (isUnsure && takeover.missing().some((replica) => replica !== this.#options.self)) return
    const best = takeover.choose(this.#options.self, this.#bounds.repeatTicks)
    if (best === undefined) return
    const { log, isComplete } = this.#copy
    const isHere = isComplete && compareWriteVersions(log.durable, endOf(best.history)) >= 0
    if (!isHere) this.#copy.fetch(best.from, takeover.epoch, best.history)
    else if (this.#placement !== undefined) this.#lead(this.#placement)
  }

  #tick(): void {
    const { repeatTicks } = this.#bounds
    this.#primary?.tick()
    const fetchAge = this.#copy.tick()
    const takeover = this.#takeover
    if (takeover === undefined) return
    if (fetchAge >= REPEATS_MAX * repeatTicks) {
      this.#copy.abandon()
      takeover.restart()
    }
    if (takeover.age++ % repeatTicks === 0) this.#askForPromises(takeover)
    this.#adopt()
  }

  #turnAway(client: number): void {
    const isNear = this.#takeover !== undefined || this.#primary !== undefined
    this.#out.reply({ client, result: err({ kind: isNear ? 'taking-over' : 'not-primary' }) })
  }

  #quorums({ replicas }: Placement): Quorums {
    return quorumsOf(replicas.length, this.#options.consistency ?? 'strong')
  }

  #epoch(): number | undefined {
    return this.#placement?.epoch
  }
}

/** Then another replica is asked. */
const REPEATS_MAX = 4

type Asking = 'append' | 'seal' | 'confirm' | 'pull' | 'compare'
