/**
 * A partition's primary for one epoch. It orders writes, checks their conditions, replicates them
 * and replies to clients.
 *
 * 1. Writes are ordered by (epoch, seq). Seq increases by one with each write and continues across
 *    epochs, so gaps are detectable.
 * 2. A condition sees all earlier writes, including writes in flight.
 * 3. A reply is sent once everything it depends on is committed: the write itself, the original
 *    write of a retried request id, or the in-flight write that made a condition fail. No reply
 *    reveals a write that was rejected or lost in a crash.
 * 4. A write is sent to the followers only once it is durable here, so no version is ever issued
 *    twice. It is committed when `writeQuorum` replicas have it, including this replica, and all
 *    earlier writes are committed.
 * 5. A retry whose request id is in the retained records gets the original reply and changes
 *    nothing. Failed conditions are not recorded. A retryable write carries a version that is older
 *    than all its attempts, and is executed only while that version is retained. Any successful
 *    attempt, here or on an earlier primary, is then in the records, however late a retry arrives.
 * 6. Writes of earlier primaries become committed only when a write of this epoch is committed. A
 *    new primary therefore begins with an empty write, and serves once that write is committed.
 */
import { assert } from '../../../base/assert.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Unavailable, Version } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { VERSION_NONE } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { encodeEntry } from '../entry.ts'
import { entryKey, entryName, entryPrefix } from '../key.ts'
import { failedCondition, type PendingEntry } from './condition.ts'
import { type ClientReply, type MapRead, type MapWrite, WHOLE_PARTITION } from './effect.ts'
import { type Log, NO_REQUEST } from './log.ts'
import type { AppendedWrite } from './message.ts'
import type { PrimaryOptions } from './options.ts'
import { purgeable, purgeOperations } from './purge.ts'
import { Reads } from './reads.ts'
import { encodeRecord, findRecord, type WriteRecord } from './record.ts'

/** A partition's primary. See the rules at the top of this file. */
export class Primary {
  readonly #options: PrimaryOptions
  readonly #log: Log
  /** The nodes that receive the writes: the other replicas and the learners. */
  readonly #followers: readonly NodeId[]
  readonly #inFlight: InFlightWrite[] = []
  /** The latest in-flight write to each entry, by `entryName`. */
  readonly #overlay = new Map<string, PendingEntry>()
  /** The highest seq that each follower has acknowledged in this epoch. */
  readonly #acks = new Map<NodeId, number>()
  /**
   * Each follower's acknowledged seq at the last tick, and the number of ticks since it changed. A
   * follower that is behind and makes no progress may have missed a message.
   */
  readonly #ackProgress = new Map<NodeId, AckProgress>()
  /**
   * The durable seq at the latest sample and at the sample before it. Samples are `LAG_TICKS`
   * apart.
   */
  #latestDurableSample = 0
  #previousDurableSample = 0
  #ticks = 0
  readonly #reads: Reads
  #committed: Version
  #isServing: boolean

  /** Creates the primary. All writes in the log must be durable. */
  constructor(options: PrimaryOptions) {
    const { log, epoch, others, readQuorum, nextRequestNumber, host } = options
    this.#options = options
    this.#log = log
    this.#followers = [...others, ...options.learners]
    this.#committed = log.last
    assert(
      log.last.epoch <= epoch,
      'the new primary is stale: its log contains a write from a later epoch (leadership term)',
    )
    this.#isServing = this.isAlone
    this.#reads = new Reads({
      readQuorum,
      nextRequestNumber,
      requestConfirmation: (turn) => {
        for (const other of others) host.send(other, { kind: 'confirm', epoch, turn })
      },
      committed: () => this.#committed.seq,
      reply: (clientReply) => host.reply(clientReply),
    })
    if (!this.#isServing) this.#orderEmptyWrite()
  }

  get isServing(): boolean {
    return this.#isServing
  }

  /** Whether the partition has neither other replicas nor learners. */
  get isAlone(): boolean {
    return this.#followers.length === 0
  }

  /**
   * Returns the followers that have not acknowledged a write of this epoch, or have not done so
   * since they last reconnected.
   */
  unacknowledged(): readonly NodeId[] {
    return this.#followers.filter((follower) => !this.#acks.has(follower))
  }

  /** The last write that is known to be committed; undefined until the primary serves. */
  get committed(): Version | undefined {
    return this.#isServing ? this.#committed : undefined
  }

  /** Whether the primary has pending work and needs ticks. */
  get isBusy(): boolean {
    // The epoch's first write may have failed on a full disk, and is then retried on a tick.
    if (!this.#isServing) return true
    if (this.#inFlight.length > 0 || this.#reads.isBusy) return true
    const durable = this.#log.durable.seq
    return this.#followers.some((other) => (this.#acks.get(other) ?? 0) < durable)
  }

  /**
   * Returns the replicas that are missing a write that was durable here at least `LAG_TICKS` ago.
   */
  lagging(): readonly NodeId[] {
    return this.#options.others.filter(
      (other) => (this.#acks.get(other) ?? 0) < this.#previousDurableSample,
    )
  }

  write(write: MapWrite, client: number): void {
    const { host, bounds, writeQuorum, partition, view } = this.#options
    const original = this.#log.find(write.requestId)
    if (original !== undefined && original !== 'gone') {
      this.#replyWhenCommitted(original, { client, result: ok(original) })
      return
    }
    const { since } = write
    const isTooOld = since !== undefined && !this.#log.reachesBackTo(since)
    if (original === 'gone' || isTooOld) {
      host.reply({ client, result: err({ kind: 'forgotten', committed: this.#committed }) })
      return
    }
    if (writeQuorum > 1 && this.#inFlight.length >= bounds.inFlight) {
      host.reply({
        client,
        result: unavailableError('too many writes are waiting for other replicas'),
      })
      return
    }
    const prefix = entryPrefix(partition, write.space, write.partitionKey)
    const failure = failedCondition(write, prefix, this.#overlay, view)
    if (failure === undefined) {
      this.#order(write, prefix, client)
    } else {
      this.#reads.add({ client, result: err(failure.conflict) }, failure.basis ?? this.#committed)
    }
  }

  /** Orders a write that removes the tombstones among these engine keys. */
  purge(keys: readonly Uint8Array[], client: number): void {
    const { host, bounds, partition, view } = this.#options
    if (this.#inFlight.length >= bounds.inFlight) {
      host.reply({
        client,
        result: unavailableError('too many writes are waiting for other replicas'),
      })
      return
    }
    const purged = purgeable(keys, view, (name) => this.#overlay.has(name))
    if (purged.length === 0) {
      host.reply({ client, result: ok(this.#committed) })
      return
    }
    const record = { ...this.#emptyRecord(), purged }
    const replies = [{ client, result: ok(record.version) }]
    this.#inFlight.push({ ...record, pending: [], replies, ageTicks: 0 })
    this.#persist(record, [], purgeOperations(partition, purged, view))
  }

  /**
   * Replies once the engine's current state is committed, and it is certain that no later primary
   * has replied to a client before the read began.
   */
  read({ space, partitionKey, sortKey, witness }: MapRead, client: number): void {
    const affectsRead = (write: InFlightWrite) => {
      if (space === WHOLE_PARTITION.space) return true
      if (sortKey === undefined) return write.space === space && write.partitionKey === partitionKey
      return write.pending.some(([name]) => name === entryName(space, partitionKey, sortKey))
    }
    const basis = this.#inFlight.findLast(affectsRead)?.version ?? this.#committed
    const { epoch, others } = this.#options
    const hasWitness = witness?.epoch === epoch && others.includes(witness.node)
    this.#reads.add({ client, result: ok(basis) }, basis, hasWitness)
  }

  /**
   * Handles the next write becoming durable. `append` is sent to the followers, if there are any.
   */
  persisted(append: AppendedWrite | undefined): void {
    this.#append(this.#followers, append)
    this.#commit()
  }

  /** Discards this write and all later writes, which failed because the disk is full. */
  refused({ seq }: Version): void {
    const dropped = this.#inFlight.splice(this.#inFlightIndex(seq))
    this.#overlay.clear()
    for (const { pending } of this.#inFlight) {
      for (const [name, entry] of pending) this.#overlay.set(name, entry)
    }
    const noSpace = err({ kind: 'no-space' as const })
    for (const { client } of dropped.flatMap(({ replies }) => replies)) {
      this.#options.host.reply({ client, result: noSpace })
    }
    this.#reads.cancelAfter(this.#inFlight.at(-1)?.version ?? this.#committed)
  }

  /** Records that the follower `from` has durably stored all writes up to `version`. */
  appended(from: NodeId, version: Version): void {
    // Ignore a version from an earlier epoch, because another primary may still roll it back (rule
    // 6).
    if (version.epoch !== this.#options.epoch) return
    if (version.seq <= (this.#acks.get(from) ?? 0)) return
    assert(
      version.seq <= this.#log.durable.seq,
      'a replica acknowledged a write that was never sent to it',
    )
    this.#acks.set(from, version.seq)
    this.#commit()
  }

  confirmed(from: NodeId, turn: number): void {
    this.#reads.confirmed(from, turn)
  }

  /**
   * Queries a reconnected follower's progress, which also tells it where the log ends. It may have
   * restarted or have a new disk, so its acknowledgements are discarded, and ticks repeat the query
   * until it responds.
   */
  reached(peer: NodeId): void {
    if (!this.#followers.includes(peer)) return
    this.#acks.delete(peer)
    this.#append([peer], undefined)
  }

  tick(): void {
    const { bounds } = this.#options
    if (!this.#isServing && this.#inFlight.length === 0) this.#orderEmptyWrite()
    for (const other of this.#followers) {
      const acked = this.#acks.get(other) ?? 0
      const stalledTicks = this.#countStalledTicks(other, acked)
      const isBehind = acked < this.#log.durable.seq
      // Query only stalled followers. For a follower that is just slow, a query would add load.
      const isDue = stalledTicks > 0 && stalledTicks % bounds.repeatTicks === 0
      if (isBehind && isDue) this.#append([other], undefined)
    }
    this.#ticks++
    if (this.#ticks % LAG_TICKS === 0) {
      this.#previousDurableSample = this.#latestDurableSample
      this.#latestDurableSample = this.#log.durable.seq
    }
    for (const write of this.#inFlight) {
      write.ageTicks++
      if (write.ageTicks >= bounds.outcomeTicks)
        this.#giveUp(write, 'too few replicas are responding')
    }
    this.#reads.tick(bounds.outcomeTicks)
  }

  /** Fails all waiting requests. Call it when this node has lost the primary role. */
  close(): void {
    for (const write of this.#inFlight) this.#giveUp(write, 'another node has become the primary')
    this.#reads.close()
  }

  /** Returns the version of the state that is currently visible in the engine. */
  version(): Version {
    const { partition, view, bounds } = this.#options
    let visible = this.#committed
    for (let index = 0; index < this.#inFlight.length;) {
      const { version } = this.#inFlight[index] as InFlightWrite
      const isStored = findRecord(view, partition, version, bounds.retained) !== undefined
      if (isStored) visible = version
      // A missing record is either not stored yet, or was overwritten by the write `retained`
      // positions later, which is checked next.
      index += isStored ? 1 : bounds.retained
    }
    return visible
  }

  /** Reports whether an in-flight write puts or deletes the entry with this `entryName`. */
  isPending(name: string): boolean {
    return this.#overlay.has(name)
  }

  /** Gives the write its version and persists it. All later conditions see it. */
  #order(write: MapWrite, prefix: Uint8Array, client: number): void {
    const { requestId, space, partitionKey } = write
    const version = this.#nextVersion()
    const entries: Put[] = []
    const sortKeys: string[] = []
    const pending: [string, PendingEntry][] = []
    for (const operation of write.operations) {
      if (operation.kind === 'check') continue
      const value = operation.kind === 'put' ? operation.value : undefined
      const { sortKey } = operation
      const key = entryKey(prefix, sortKey)
      entries.push({ kind: 'put', key, value: encodeEntry({ version, value }) })
      sortKeys.push(sortKey)
      const live = value === undefined ? undefined : version
      pending.push([entryName(space, partitionKey, sortKey), { version, live }])
    }
    const replies = [{ client, result: ok(version) }]
    this.#inFlight.push({ version, space, partitionKey, pending, replies, ageTicks: 0 })
    for (const [name, entry] of pending) this.#overlay.set(name, entry)
    this.#persist({ version, requestId, space, partitionKey, sortKeys }, entries)
  }

  #orderEmptyWrite(): void {
    const record = this.#emptyRecord()
    this.#inFlight.push({ ...record, pending: [], replies: [], ageTicks: 0 })
    this.#persist(record, [])
  }

  #emptyRecord(): WriteRecord {
    return {
      version: this.#nextVersion(),
      requestId: NO_REQUEST,
      space: '',
      partitionKey: '',
      sortKeys: [],
    }
  }

  #nextVersion(): Version {
    return { epoch: this.#options.epoch, seq: this.#log.last.seq + 1 }
  }

  /**
   * Persists a write. Only `entries` are sent: followers derive a purge's `operations` themselves.
   */
  #persist(
    record: WriteRecord,
    entries: readonly Put[],
    operations: readonly EngineOperation[] = entries,
  ): void {
    const { host } = this.#options
    const previous = this.#log.last
    const bytes = encodeRecord(record)
    const { isAlone } = this
    const append = isAlone ? undefined : { previous, record: bytes, written: record, entries }
    host.order(record, bytes, operations, append)
  }

  #countStalledTicks(other: NodeId, acked: number): number {
    const progress = this.#ackProgress.get(other)
    const ticks = progress?.acked === acked ? progress.ticks + 1 : 0
    this.#ackProgress.set(other, { acked, ticks })
    return ticks
  }

  /**
   * Sends an `append`. Learners get only the version that is already committed, because their copy
   * of a write does not commit it.
   */
  #append(peers: readonly NodeId[], write: AppendedWrite | undefined): void {
    if (peers.length === 0) return
    const { epoch, host, learners } = this.#options
    const history = this.#log.runs()
    const message = {
      kind: 'append',
      epoch,
      history,
      committed: this.#committedWithOneAck(),
      write,
    } as const
    const alreadyCommitted = this.committed ?? VERSION_NONE
    for (const to of peers) {
      if (learners.includes(to)) host.send(to, { ...message, committed: alreadyCommitted })
      else host.send(to, message)
    }
  }

  /** Returns the version that is committed once one more replica has all locally durable writes. */
  #committedWithOneAck(): Version {
    const { epoch, writeQuorum } = this.#options
    const { durable } = this.#log
    // By rule 6, this holds only for writes of this epoch.
    const isOneAckEnough = writeQuorum <= 2 && durable.epoch === epoch
    return isOneAckEnough ? durable : (this.committed ?? VERSION_NONE)
  }

  /** Commits, in order, the writes that a quorum has stored. */
  #commit(): void {
    const { epoch, host } = this.#options
    const seq = this.#quorumSeq()
    for (let head = this.#inFlight[0]; head !== undefined; head = this.#inFlight[0]) {
      if (head.version.seq > seq) break
      this.#inFlight.shift()
      this.#committed = head.version
      for (const [name, entry] of head.pending) {
        if (this.#overlay.get(name) === entry) this.#overlay.delete(name)
      }
      if (!this.#isServing) host.serving(epoch)
      this.#isServing = true
      for (const clientReply of head.replies) host.reply(clientReply)
    }
    this.#reads.release()
  }

  /** Returns the highest seq that a write quorum has stored, counting this replica. */
  #quorumSeq(): number {
    const { others, writeQuorum } = this.#options
    if (writeQuorum === 1) return this.#log.durable.seq
    let highestSeq = 0
    for (const candidate of others) {
      const seq = this.#acks.get(candidate) ?? 0
      // This replica has every write that a follower has acknowledged.
      let count = 1
      for (const other of others) {
        if ((this.#acks.get(other) ?? 0) >= seq) count++
      }
      if (count >= writeQuorum && seq > highestSeq) highestSeq = seq
    }
    return highestSeq
  }

  #replyWhenCommitted(original: Version, clientReply: ClientReply): void {
    if (original.seq <= this.#committed.seq) {
      this.#options.host.reply(clientReply)
      return
    }
    const write = this.#inFlight[this.#inFlightIndex(original.seq)]
    assert(write !== undefined, `no write ${original.seq} is in flight`)
    write.replies.push(clientReply)
  }

  /** Returns a write's index in `#inFlight`, which begins right after the last committed write. */
  #inFlightIndex(seq: number): number {
    return seq - this.#committed.seq - 1
  }

  /** Replies with an unknown outcome. The write stays in flight, and may still be committed. */
  #giveUp(write: InFlightWrite, reason: string): void {
    for (const { client } of write.replies.splice(0)) {
      this.#options.host.reply({ client, result: err({ kind: 'outcome-unknown', reason }) })
    }
  }
}

/**
 * Ticks that a follower may be behind before it counts as lagging: one second. Under steady writes,
 * a slow follower is always a few ticks behind.
 */
const LAG_TICKS = 10

type Put = Extract<EngineOperation, { kind: 'put' }>

type AckProgress = { readonly acked: number; readonly ticks: number }

type InFlightWrite = {
  readonly version: Version
  readonly space: string
  readonly partitionKey: string
  readonly pending: readonly (readonly [string, PendingEntry])[]
  readonly replies: ClientReply[]
  ageTicks: number
}

function unavailableError(reason: string): Result<never, Unavailable> {
  return err({ kind: 'unavailable', reason })
}
