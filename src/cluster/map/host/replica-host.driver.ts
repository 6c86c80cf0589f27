import { randomInt } from 'node:crypto'
import { type AetherError, isDamage } from '../../../base/fault.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import { systemJobs } from '../../../base/system-clock.driver.ts'
import { followsPartition } from '../../partition/index.ts'
import { REPLICA_CHANNEL } from '../../wire/index.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import { consistencyOf, PARTITIONS_MAX } from '../partitioning.ts'
import type {
  Maintenance,
  MapRead,
  MapWrite,
  ReplicaEffect,
  ReplicaInput,
} from '../replica/index.ts'
import { isForDisk, Replica, type ReplicaMessage, readsBeforeChanging } from '../replica/index.ts'
import { type AppliedListener, appliedEntries } from './applied.ts'
import { type ClientResult, Clients, type ReadOutcome, type WriteOutcome } from './clients.ts'
import type { Hosted, Persisting } from './hosted.ts'
import { MarkTable } from './mark-table.driver.ts'
import { type Held, Openings } from './openings.ts'
import { PartitionRemover } from './partition-remover.driver.ts'
import { operationBytes, PersistQueue } from './persist-queue.ts'
import { hasFollowers, Placements } from './placements.ts'
import { PULLS_MAX, Pulls } from './pulls.ts'
import { decodeParcel } from './replica-codec.ts'
import { HealthCounts, type ReplicaHealth } from './replica-health.ts'
import { ReplicaSender } from './replica-sender.ts'
import { Scans } from './scans.driver.ts'
import { hasRecord, StoredHistories } from './stored-history.driver.ts'
import { Ticker } from './ticker.driver.ts'

/**
 * Runs the replicas of this node: takes an input, steps the replica, performs the effects. A
 * replica is opened when it is used, when another node sends it a message, and when the table makes
 * this node the primary of a replicated partition.
 */
export class ReplicaHost {
  /**
   * Resolves with the error when the engine or a replica has failed: nothing is served then, and
   * the node has to stop.
   */
  readonly failed: Promise<unknown>
  readonly #options: ReplicaHostOptions
  readonly #placements: Placements
  readonly #marks: MarkTable
  readonly #histories: StoredHistories
  readonly #remover: PartitionRemover
  readonly #fail: (fault: unknown) => void
  readonly #queue: PersistQueue<Persisting>
  readonly #hosted: (Hosted | undefined)[] = new Array(PARTITIONS_MAX)
  readonly #ticker: Ticker
  readonly #openings = new Openings((partition, held) => this.#recover(partition, held))
  readonly #clients = new Clients()
  readonly #sender: ReplicaSender
  readonly #pulls = new Pulls<Hosted>(PULLS_MAX, ({ partition }, { to, pull }) =>
    this.#sender.send(to, partition, pull),
  )
  readonly #scans: Scans
  readonly #applied: AppliedListener[] = []
  readonly #stored: AppliedListener[] = []
  readonly #counts = new HealthCounts()
  #refusal: Unavailable | undefined

  constructor(options: ReplicaHostOptions) {
    const { promise, resolve } = Promise.withResolvers<unknown>()
    const { engine, highWater, cluster } = options
    this.#options = options
    this.#placements = new Placements(options)
    this.#histories = new StoredHistories(options)
    this.#sender = new ReplicaSender(cluster?.network)
    this.failed = promise
    this.#fail = resolve
    this.#marks = new MarkTable(highWater, (fault) => this.#stop(fault))
    this.#queue = new PersistQueue(engine, {
      turn: () => new Promise((done) => setImmediate(done)),
      committed: (item) => this.#committed(item),
      refused: (items) => this.#refuse(items),
      failed: (fault) => this.#stop(fault),
    })
    this.#ticker = new Ticker((hosted) => this.#step(hosted, { kind: 'tick' }), options.tickMs)
    this.#scans = new Scans(options, {
      isStopped: () => this.#refusal !== undefined,
      step: (hosted, input) => this.#step(hosted, input),
      failed: (fault) => this.#stop(fault),
    })
    this.#remover = new PartitionRemover({
      self: options.self,
      engine,
      jobs: options.jobs ?? systemJobs(() => {}),
      rowOf: (partition) => this.#placements.of(partition),
      detach: (partition) => this.#detach(partition),
      deleted: (partition, operations) => {
        for (const listener of this.#applied) listener(partition, appliedEntries(operations))
      },
      failed: (fault) => this.#stop(fault),
    })
    cluster?.network.listen(REPLICA_CHANNEL, {
      receive: (from, payload) => this.#receive(from, payload),
      connected: (peer) => this.#reached(peer),
    })
    cluster?.directory.follow(() => this.#configureAll())
  }

  /**
   * Proves that every partition still has the write that its mark names, so that a node with lost
   * writes does not start. Rejects with `data-damaged`. Gaps further back are found when a
   * partition is opened, before it serves.
   */
  async verify(): Promise<void> {
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const mark = this.#marks.get(partition)
      if (mark && !hasRecord(this.#options.engine, partition, mark)) await this.replica(partition)
    }
  }

  /** Why nothing is served, if so. */
  refusal(): Unavailable | undefined {
    return this.#refusal
  }

  /**
   * The replica of a partition, its history proved complete; rejects with `data-damaged` when it is
   * not.
   */
  replica(partition: PartitionId): Replica | Promise<Replica> {
    return this.#hosted[partition]?.replica ?? this.#openings.open(partition)
  }

  /** The same if it is open. */
  opened(partition: PartitionId): Replica | undefined {
    return this.#hosted[partition]?.replica
  }

  /** `listener` is called for writes of other nodes. It must not throw. */
  onApplied(listener: AppliedListener): void {
    this.#applied.push(listener)
  }

  /** As `onApplied`, and for the writes that this node has ordered itself. */
  onStored(listener: AppliedListener): void {
    this.#applied.push(listener)
    this.#stored.push(listener)
  }

  /** Orders the write before it returns. */
  write(
    partition: PartitionId,
    replica: Replica,
    write: MapWrite,
  ): WriteOutcome | Promise<WriteOutcome> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    const { waitingBytesMax = WAITING_BYTES_MAX } = this.#options
    if (this.#queue.waitingBytes > waitingBytesMax) {
      return err({ kind: 'unavailable', reason: 'too many writes are waiting for the disk' })
    }
    return this.#ask(partition, replica, (client) => ({ kind: 'write', write, client }))
  }

  /**
   * Asks whether the engine's state right after this call may be returned to a client. Read the
   * engine synchronously after the call, and use the result when the outcome is ok. The outcome is
   * synchronous where no other replica has to be asked.
   */
  read(
    partition: PartitionId,
    replica: Replica,
    read: MapRead,
  ): ReadOutcome | Promise<ReadOutcome> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    const outcome = this.#ask(partition, replica, (client) => ({ kind: 'read', read, client }))
    return outcome as ReadOutcome | Promise<ReadOutcome>
  }

  /** Purges or repairs in an open replica. */
  maintain(partition: PartitionId, work: Maintenance): ClientResult | Promise<ClientResult> {
    const replica = this.opened(partition)
    if (this.#refusal || !replica) return err(this.#refusal ?? { kind: 'not-primary' })
    return this.#ask(partition, replica, (client) => ({ ...work, client }))
  }

  /** Whether the engine may hold writes of the partition. */
  isUsed(partition: PartitionId): boolean {
    return this.#marks.get(partition) !== undefined
  }

  health(): ReplicaHealth {
    return this.#counts.health(this.#hosted)
  }

  /** Waits for the commits under way. No call may follow. */
  async close(): Promise<void> {
    this.#ticker.stop()
    await this.#remover.close()
    await this.#openings.settled()
    await this.#queue.idle()
    await this.#marks.close()
    this.#refusal ??= { kind: 'unavailable', reason: 'this node has stopped' }
  }

  async #recover(partition: PartitionId, held: readonly Held[]): Promise<Replica> {
    const { engine, self, cluster } = this.#options
    await this.#remover.removal(partition)
    const history = await this.#histories.open(partition, this.#marks.get(partition))
    const view = (key: Uint8Array) => engine.get(key)
    const consistency = consistencyOf(partition)
    // Requests are numbered from a random value, far from those of an earlier opening.
    const turnFirst = randomInt(2 ** 47) * 8
    const isFirstDisk = cluster?.isFirstDisk ?? true
    const canCompare = () => cluster?.isKnownByAll('range-hashes') ?? false
    const options = { partition, self, view, consistency, isFirstDisk, turnFirst, canCompare }
    const replica = new Replica(options, history)
    const hosted: Hosted = { partition, replica, role: 'replica', isCurrent: false }
    this.#hosted[partition] = hosted
    this.#configure(hosted)
    for (const { from, message } of held) this.#step(hosted, { kind: 'message', from, message })
    return replica
  }

  /** The table may have changed. */
  #configureAll(): void {
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const hosted = this.#hosted[partition]
      this.#placements.reportProgress(partition, hosted?.isCurrent === true)
      this.#remover.check(partition)
      if (hosted !== undefined) this.#configure(hosted)
      else if (this.#hasToLead(partition))
        this.#openings.open(partition).catch((fault) => this.#stop(fault))
    }
  }

  /** Whether to open and take over a partition before it is used. */
  #hasToLead(partition: PartitionId): boolean {
    if (!this.#placements.isLedForOthers(partition)) return false
    // Eventual partitions are many, and few are ever used.
    return consistencyOf(partition) === 'strong' || this.isUsed(partition)
  }

  #configure(hosted: Hosted): void {
    const placement = this.#placements.of(hosted.partition)
    if (placement === undefined || placement.epoch <= (hosted.placement?.epoch ?? 0)) return
    // A node that replays the consensus log passes rows that are older than its data.
    const isOutdated = placement.epoch < hosted.replica.status().promised
    if (!isOutdated && this.#placements.isElsewhere(hosted.partition)) hosted.isCurrent = false
    hosted.placement = placement
    if (hasFollowers(placement)) this.#ticker.start()
    this.#step(hosted, { kind: 'configure', placement })
  }

  #detach(partition: PartitionId): boolean {
    const hosted = this.#hosted[partition]
    if (this.#openings.has(partition) || hosted?.replica.isDurable === false) return false
    if (hosted !== undefined) this.#ticker.delete(hosted)
    this.#hosted[partition] = undefined
    this.#marks.forget(partition)
    return true
  }

  #setCurrent(hosted: Hosted, isCurrent: boolean): void {
    if (hosted.isCurrent === isCurrent) return
    hosted.isCurrent = isCurrent
    this.#placements.reportProgress(hosted.partition, isCurrent)
  }

  #reached(peer: NodeId): void {
    for (const hosted of this.#hosted) {
      if (hosted?.placement === undefined || !followsPartition(hosted.placement, peer)) continue
      this.#step(hosted, { kind: 'reached', peer })
    }
  }

  #receive(from: NodeId, payload: Uint8Array): boolean {
    const parcel = decodeParcel(payload)
    if (parcel === undefined) return false
    const { partition, message } = parcel
    if (this.#refusal !== undefined || this.#placements.isElsewhere(partition)) return true
    const hosted = this.#hosted[partition]
    if (hosted === undefined)
      this.#openings.hold(partition, { from, message }).catch((fault) => this.#stop(fault))
    else this.#deliver(hosted, from, message)
    return true
  }

  #deliver(hosted: Hosted, from: NodeId, message: ReplicaMessage): void {
    const { waitingBytesMax = WAITING_BYTES_MAX } = this.#options
    // Dropped; it is fetched later, when the disk has caught up.
    if (isForDisk(message) && this.#queue.waitingBytes > waitingBytesMax) return
    this.#step(hosted, { kind: 'message', from, message })
  }

  #ask(
    partition: PartitionId,
    replica: Replica,
    inputOf: (client: number) => ReplicaInput,
  ): ClientResult | Promise<ClientResult> {
    const hosted = this.#hosted[partition]
    // The partition has moved away since the caller got the replica.
    if (hosted?.replica !== replica) return err({ kind: 'not-primary' })
    return this.#clients.ask((client) => this.#step(hosted, inputOf(client)))
  }

  /** After a failed step a replica cannot be trusted, so the node stops serving. */
  #step(hosted: Hosted, input: ReplicaInput): void {
    if (this.#refusal !== undefined) return
    try {
      this.#perform(hosted, hosted.replica.step(input))
    } catch (fault) {
      if (isDamage(fault) && readsBeforeChanging(input)) this.#answerDamage(hosted, input, fault)
      else this.#stop(fault)
    }
  }

  /**
   * A request that finds damaged data has changed nothing. Another node gets no answer to it, and
   * stays behind.
   */
  #answerDamage(
    { partition }: Hosted,
    input: ReplicaInput,
    { message: reason }: AetherError,
  ): void {
    this.#options.damaged?.(partition, reason)
    if (input.kind !== 'write') return
    this.#clients.answer({ client: input.client, result: err({ kind: 'unavailable', reason }) })
  }

  #perform(hosted: Hosted, effects: readonly ReplicaEffect[]): void {
    this.#ticker.add(hosted)
    for (const effect of effects) {
      switch (effect.kind) {
        case 'persist': {
          const { operations, token, version } = effect
          const isOwn = hosted.role === 'primary' && version !== undefined
          const sizeBytes = operationBytes(operations)
          this.#queue.push({ hosted, operations, token, version, isOwn, sizeBytes })
          break
        }
        case 'reply':
          this.#counts.replied(effect.result)
          this.#clients.answer(effect)
          break
        case 'send':
          this.#send(hosted, effect.to, effect.message)
          break
        case 'scan':
          void this.#scans.run(hosted, effect)
          break
        case 'role':
          this.#counts.changed(hosted.role, effect.role)
          hosted.role = effect.role
          if (effect.role === 'primary') this.#setCurrent(hosted, true)
          break
      }
    }
    // Reported before the fetch deletes anything.
    if (hosted.replica.isFetching) this.#setCurrent(hosted, false)
    else if (this.#pulls.has(hosted)) this.#pulls.end(hosted)
  }

  #send(hosted: Hosted, to: NodeId, message: ReplicaMessage): void {
    this.#counts.sent(message)
    if (message.kind === 'pull' || message.kind === 'compare') {
      this.#setCurrent(hosted, false)
      this.#pulls.ask(hosted, { to, pull: message, isUrgent: hosted.role === 'taking-over' })
      return
    }
    if (message.kind === 'appended') this.#setCurrent(hosted, true)
    this.#sender.send(to, hosted.partition, message)
  }

  #committed({ hosted, operations, token, version, isOwn }: Persisting): void {
    const { partition } = hosted
    if (version !== undefined) this.#marks.advance(partition, version)
    // A replica that has lost the role meanwhile no longer answers for its own writes.
    const listeners = isOwn && hosted.role === 'primary' ? this.#stored : this.#applied
    const entries = listeners.length > 0 ? appliedEntries(operations) : []
    if (entries.length > 0) for (const listener of listeners) listener(partition, entries)
    this.#step(hosted, { kind: 'persisted', token })
  }

  #refuse(items: readonly Persisting[]): void {
    const refused = new Set<Hosted>()
    for (const { hosted, token } of items) {
      if (refused.has(hosted)) continue
      refused.add(hosted)
      this.#step(hosted, { kind: 'refused', token })
    }
  }

  #stop(fault: unknown): void {
    this.#refusal ??= { kind: 'unavailable', reason: 'the storage of this node has failed' }
    this.#queue.clear()
    this.#ticker.stop()
    this.#clients.answerAll(err({ kind: 'outcome-unknown', reason: this.#refusal.reason }))
    this.#fail(fault)
  }
}

/**
 * Bounds the memory of waiting writes; far more than a disk writes while a client is willing to
 * wait.
 */
const WAITING_BYTES_MAX = 64 * 1_024 * 1_024
