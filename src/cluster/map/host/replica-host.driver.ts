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
import {
  isFetchRequest,
  isForDisk,
  isPage,
  Replica,
  type ReplicaMessage,
  readsBeforeChanging,
} from '../replica/index.ts'
import { type AppliedListener, appliedEntries } from './applied.ts'
import { type ClientResult, Clients, type ReadOutcome, type WriteOutcome } from './clients.ts'
import type { HostedReplica, QueuedCommit } from './hosted.ts'
import { MarkTable } from './mark-table.driver.ts'
import { type BufferedMessage, Openings } from './openings.ts'
import { PartitionRemover } from './partition-remover.driver.ts'
import { operationBytes, PersistQueue } from './persist-queue.ts'
import { hasFollowers, Placements } from './placements.ts'
import { PULLS_MAX, Pulls } from './pulls.ts'
import { decodeParcel } from './replica-codec.ts'
import { HealthCounts, type ReplicaHealth } from './replica-health.ts'
import { ReplicaSender } from './replica-sender.ts'
import { Scans } from './scans.driver.ts'
import { SentPages } from './sent-pages.ts'
import { hasRecord, StoredHistories } from './stored-history.driver.ts'
import { Ticker } from './ticker.driver.ts'

/**
 * Runs this node's replicas: passes each input to its replica and performs the resulting effects. A
 * replica is opened when it is used, when another node sends it a message, or when the table makes
 * this node the primary of a replicated partition.
 */
export class ReplicaHost {
  /**
   * Resolves with the error when the engine or a replica has failed. The host then serves nothing,
   * and the node must stop.
   */
  readonly failed: Promise<unknown>
  readonly #options: ReplicaHostOptions
  readonly #placements: Placements
  readonly #marks: MarkTable
  readonly #histories: StoredHistories
  readonly #remover: PartitionRemover
  readonly #resolveFailed: (error: unknown) => void
  readonly #queue: PersistQueue<QueuedCommit>
  readonly #hosted: (HostedReplica | undefined)[] = new Array(PARTITIONS_MAX)
  readonly #ticker: Ticker
  readonly #openings = new Openings((partition, bufferedMessages) =>
    this.#open(partition, bufferedMessages),
  )
  readonly #clients = new Clients()
  readonly #sender: ReplicaSender
  readonly #pulls = new Pulls<HostedReplica>(PULLS_MAX, ({ partition }, { to, pull }) =>
    this.#sender.send(to, partition, pull),
  )
  readonly #sentPages = new SentPages()
  readonly #scans: Scans
  readonly #appliedListeners: AppliedListener[] = []
  readonly #ownWriteListeners: AppliedListener[] = []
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
    this.#resolveFailed = resolve
    this.#marks = new MarkTable(highWater, (error) => this.#stop(error))
    this.#queue = new PersistQueue(engine, {
      drainInput: () => new Promise((done) => setImmediate(done)),
      committed: (item) => this.#handleCommitted(item),
      refused: (items) => this.#reportRejectedCommits(items),
      failed: (error) => this.#stop(error),
    })
    this.#ticker = new Ticker((hosted) => this.#tick(hosted), options.tickMs)
    this.#scans = new Scans(options, {
      isStopped: () => this.#refusal !== undefined,
      step: (hosted, input) => this.#step(hosted, input),
      failed: (error) => this.#stop(error),
    })
    this.#remover = new PartitionRemover({
      self: options.self,
      engine,
      jobs: options.jobs ?? systemJobs(() => {}),
      rowOf: (partition) => this.#placements.of(partition),
      detach: (partition) => this.#detach(partition),
      deleted: (partition, operations) => {
        for (const listener of this.#appliedListeners)
          listener(partition, appliedEntries(operations))
      },
      failed: (error) => this.#stop(error),
    })
    cluster?.network.listen(REPLICA_CHANNEL, {
      receive: (from, payload) => this.#receive(from, payload),
      connected: (peer) => this.#handlePeerConnected(peer),
    })
    cluster?.directory.follow(() => this.#configureAll())
  }

  /**
   * Verifies that every partition still has the write at its high-water mark, so that a node that
   * has lost writes does not start. Rejects with `data-damaged`. Earlier gaps are detected when a
   * partition is opened, before it serves requests.
   */
  async verify(): Promise<void> {
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const mark = this.#marks.get(partition)
      if (mark === undefined || hasRecord(this.#options.engine, partition, mark)) continue
      // Opening the replica checks its whole history.
      await this.replica(partition)
    }
  }

  /** Returns the reason why the host rejects all requests, or undefined while it is serving. */
  refusal(): Unavailable | undefined {
    return this.#refusal
  }

  /**
   * Returns the partition's replica, and opens it if necessary. Rejects with `data-damaged` if its
   * history is incomplete.
   */
  replica(partition: PartitionId): Replica | Promise<Replica> {
    return this.#hosted[partition]?.replica ?? this.#openings.open(partition)
  }

  /** Returns the partition's replica if it is already open. */
  opened(partition: PartitionId): Replica | undefined {
    return this.#hosted[partition]?.replica
  }

  /** Registers a listener for writes ordered by other nodes. The listener must not throw. */
  onApplied(listener: AppliedListener): void {
    this.#appliedListeners.push(listener)
  }

  /** Like `onApplied`, but also reports the writes that this node has ordered itself. */
  onStored(listener: AppliedListener): void {
    this.#appliedListeners.push(listener)
    this.#ownWriteListeners.push(listener)
  }

  /** Submits a write. Its position in the write order is fixed before this method returns. */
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
    return this.#request(partition, replica, (client) => ({ kind: 'write', write, client }))
  }

  /**
   * Checks whether the engine's state right after this call may be returned to a client. Read the
   * engine synchronously after the call, and use the result if the outcome is ok. The outcome is
   * synchronous if no other replica has to be queried.
   */
  read(
    partition: PartitionId,
    replica: Replica,
    read: MapRead,
  ): ReadOutcome | Promise<ReadOutcome> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    if (this.#hosted[partition]?.role === 'primary') this.#counts.countRead()
    const outcome = this.#request(partition, replica, (client) => ({ kind: 'read', read, client }))
    return outcome as ReadOutcome | Promise<ReadOutcome>
  }

  /** Runs a purge or a repair on an open replica. */
  maintain(partition: PartitionId, work: Maintenance): ClientResult | Promise<ClientResult> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    const replica = this.opened(partition)
    if (replica === undefined) return err({ kind: 'not-primary' })
    return this.#request(partition, replica, (client) => ({ ...work, client }))
  }

  /** Reports whether the engine may hold writes of the partition. */
  isUsed(partition: PartitionId): boolean {
    return this.#marks.get(partition) !== undefined
  }

  health(): ReplicaHealth {
    return this.#counts.health(this.#hosted)
  }

  /** Waits for the commits in progress. The host must not be used afterwards. */
  async close(): Promise<void> {
    this.#ticker.stop()
    await this.#remover.close()
    await this.#openings.settled()
    await this.#queue.idle()
    await this.#marks.close()
    this.#refusal ??= { kind: 'unavailable', reason: 'this node has stopped' }
  }

  async #open(
    partition: PartitionId,
    bufferedMessages: readonly BufferedMessage[],
  ): Promise<Replica> {
    const { engine, self, cluster } = this.#options
    await this.#remover.removal(partition)
    const history = await this.#histories.open(partition, this.#marks.get(partition))
    const view = (key: Uint8Array) => engine.get(key)
    const consistency = consistencyOf(partition)
    const requestNumberStart = randomRequestNumber()
    const isFirstDisk = cluster?.isFirstDisk ?? true
    const options = { partition, self, view, consistency, isFirstDisk, requestNumberStart }
    const replica = new Replica(options, history)
    const hosted: HostedReplica = { partition, replica, role: 'replica', isCurrent: false }
    this.#hosted[partition] = hosted
    this.#configure(hosted)
    for (const { from, message } of bufferedMessages)
      this.#step(hosted, { kind: 'message', from, message })
    return replica
  }

  /** Applies the current partition table to all partitions. */
  #configureAll(): void {
    for (let index = 0; index < PARTITIONS_MAX; index++) {
      const partition = index as PartitionId
      const hosted = this.#hosted[partition]
      this.#placements.reportProgress(partition, hosted?.isCurrent === true)
      this.#remover.check(partition)
      if (hosted !== undefined) {
        this.#configure(hosted)
      } else if (this.#mustOpenEagerly(partition)) {
        this.#openings.open(partition).catch((error) => this.#stop(error))
      }
    }
  }

  /** Reports whether the partition must be opened and taken over before its first use. */
  #mustOpenEagerly(partition: PartitionId): boolean {
    if (!this.#placements.leadsFollowers(partition)) return false
    // There are many eventual partitions, and few of them are ever used.
    return consistencyOf(partition) === 'strong' || this.isUsed(partition)
  }

  #configure(hosted: HostedReplica): void {
    const placement = this.#placements.of(hosted.partition)
    if (placement === undefined || placement.epoch <= (hosted.placement?.epoch ?? 0)) return
    // While a node replays the consensus log, it sees rows that are older than its data.
    const isOutdated = placement.epoch < hosted.replica.status().promised
    if (!isOutdated && this.#placements.isElsewhere(hosted.partition)) hosted.isCurrent = false
    hosted.placement = placement
    if (hasFollowers(placement)) this.#ticker.start()
    this.#step(hosted, { kind: 'configure', placement })
  }

  /** Closes the partition's replica. Returns false while it is opening or has pending commits. */
  #detach(partition: PartitionId): boolean {
    const hosted = this.#hosted[partition]
    if (this.#openings.has(partition) || hosted?.replica.isDurable === false) return false
    if (hosted !== undefined) this.#ticker.delete(hosted)
    this.#hosted[partition] = undefined
    this.#marks.forget(partition)
    return true
  }

  #setCurrent(hosted: HostedReplica, isCurrent: boolean): void {
    if (hosted.isCurrent === isCurrent) return
    hosted.isCurrent = isCurrent
    this.#placements.reportProgress(hosted.partition, isCurrent)
  }

  #tick(hosted: HostedReplica): void {
    if (!this.#pulls.isInLine(hosted, performance.now())) this.#step(hosted, { kind: 'tick' })
  }

  #handlePeerConnected(peer: NodeId): void {
    this.#sentPages.forget(peer)
    for (const hosted of this.#hosted) {
      if (hosted?.placement === undefined || !followsPartition(hosted.placement, peer)) continue
      this.#step(hosted, { kind: 'reached', peer })
    }
  }

  /** Handles a message from another node. Returns false if it is malformed. */
  #receive(from: NodeId, payload: Uint8Array): boolean {
    const parcel = decodeParcel(payload)
    if (parcel === undefined) return false
    const { partition, message } = parcel
    if (this.#refusal !== undefined || this.#placements.isElsewhere(partition)) return true
    const hosted = this.#hosted[partition]
    if (hosted === undefined) {
      this.#openings.bufferMessage(partition, { from, message }).catch((error) => this.#stop(error))
      return true
    }
    if (isPage(message)) this.#pulls.received(hosted, from, payload.length, performance.now())
    const isRepeat =
      isFetchRequest(message) &&
      this.#sentPages.isAnswered(from, partition, message, performance.now())
    if (!isRepeat) this.#deliver(hosted, from, message)
    return true
  }

  #deliver(hosted: HostedReplica, from: NodeId, message: ReplicaMessage): void {
    const { waitingBytesMax = WAITING_BYTES_MAX } = this.#options
    // Drop the message while the disk queue is full. The replica fetches the data later.
    if (isForDisk(message) && this.#queue.waitingBytes > waitingBytesMax) return
    this.#step(hosted, { kind: 'message', from, message })
  }

  #request(
    partition: PartitionId,
    replica: Replica,
    createInput: (client: number) => ReplicaInput,
  ): ClientResult | Promise<ClientResult> {
    const hosted = this.#hosted[partition]
    // The partition has moved away since the caller got the replica.
    if (hosted?.replica !== replica) return err({ kind: 'not-primary' })
    return this.#clients.request((client) => this.#step(hosted, createInput(client)))
  }

  /** Steps a replica. A replica cannot be trusted after a failed step, so the host then stops. */
  #step(hosted: HostedReplica, input: ReplicaInput): void {
    if (this.#refusal !== undefined) return
    try {
      this.#perform(hosted, hosted.replica.step(input))
    } catch (error) {
      if (isDamage(error) && readsBeforeChanging(input)) this.#handleDamage(hosted, input, error)
      else this.#stop(error)
    }
  }

  /**
   * Handles a request that hit damaged data before it changed anything. A write fails as
   * unavailable. A fetching replica gets no response, and stays behind.
   */
  #handleDamage(
    { partition }: HostedReplica,
    input: ReplicaInput,
    { message: reason }: AetherError,
  ): void {
    this.#options.damaged?.(partition, reason)
    if (input.kind !== 'write') return
    this.#clients.reply({ client: input.client, result: err({ kind: 'unavailable', reason }) })
  }

  #perform(hosted: HostedReplica, effects: readonly ReplicaEffect[]): void {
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
          this.#counts.countReply(effect.result)
          this.#clients.reply(effect)
          break
        case 'send':
          this.#send(hosted, effect.to, effect.message)
          break
        case 'scan':
          void this.#scans.run(hosted, effect)
          break
        case 'role':
          this.#counts.countRoleChange(hosted.role, effect.role)
          hosted.role = effect.role
          if (effect.role === 'primary') this.#setCurrent(hosted, true)
          break
      }
    }
    // Report the replica as behind before its fetch deletes anything.
    if (hosted.replica.isFetching) this.#setCurrent(hosted, false)
    else if (this.#pulls.has(hosted)) this.#pulls.release(hosted)
  }

  #send(hosted: HostedReplica, to: NodeId, message: ReplicaMessage): void {
    this.#counts.countMessage(message)
    if (isFetchRequest(message)) {
      this.#setCurrent(hosted, false)
      this.#pulls.submit(hosted, { to, pull: message, isUrgent: hosted.role === 'taking-over' })
      return
    }
    if (message.kind === 'appended') this.#setCurrent(hosted, true)
    const sizeBytes = this.#sender.send(to, hosted.partition, message)
    if (!isPage(message) || sizeBytes === 0) return
    const page = { turn: message.turn, sizeBytes, sentMs: performance.now() }
    this.#sentPages.add(to, hosted.partition, page)
  }

  #handleCommitted({ hosted, operations, token, version, isOwn }: QueuedCommit): void {
    const { partition } = hosted
    if (version !== undefined) this.#marks.advance(partition, version)
    // If the replica has since lost the primary role, treat its write like another node's write.
    const listeners =
      isOwn && hosted.role === 'primary' ? this.#ownWriteListeners : this.#appliedListeners
    const entries = listeners.length > 0 ? appliedEntries(operations) : []
    if (entries.length > 0) {
      for (const listener of listeners) listener(partition, entries)
    }
    this.#step(hosted, { kind: 'persisted', token })
  }

  /** Reports to each replica its first failed commit. The replica drops its later commits. */
  #reportRejectedCommits(items: readonly QueuedCommit[]): void {
    const refused = new Set<HostedReplica>()
    for (const { hosted, token } of items) {
      if (refused.has(hosted)) continue
      refused.add(hosted)
      this.#step(hosted, { kind: 'refused', token })
    }
  }

  #stop(error: unknown): void {
    this.#refusal ??= { kind: 'unavailable', reason: 'the storage of this node has failed' }
    this.#queue.clear()
    this.#ticker.stop()
    this.#clients.replyToAll(err({ kind: 'outcome-unknown', reason: this.#refusal.reason }))
    this.#resolveFailed(error)
  }
}

/** Limit on the bytes of queued writes, which bounds their memory while the disk stalls. */
const WAITING_BYTES_MAX = 64 * 1_024 * 1_024

/**
 * Returns a random start for a replica's request numbers, so that they do not collide with those of
 * an earlier opening. It has 50 bits, which leaves room to count up within the safe integers.
 */
function randomRequestNumber(): number {
  // `randomInt` needs a range below 2 ** 48, so its result is scaled up.
  return randomInt(2 ** 47) * 2 ** 3
}
