/**
 * A partition's primary for one epoch: orders the writes, decides their conditions, sends them to
 * the other replicas, and answers.
 *
 * 1. Writes are ordered as (epoch, seq). Seq grows by one with each write and goes on across
 *    epochs, so a gap shows.
 * 2. A condition sees all writes ordered before, also those in flight.
 * 3. An answer is sent when everything it depends on is committed: the write itself, the first
 *    write of a repeated request id, or the write in flight that made a condition fail. A write
 *    that was refused or lost in a crash is never reported.
 * 4. A write is sent to others when it is durable here, so that no version is ever given twice. It
 *    is committed when `writeQuorum` replicas have it, this one included, and all before it are
 *    committed.
 * 5. A request id within the retained records gets its first answer and changes nothing. Failed
 *    conditions are not recorded. A write that may be repeated names a version older than all its
 *    attempts, and is made only while that version is retained. A successful attempt, here or at an
 *    earlier primary, is then among the records, however late another one arrives.
 * 6. A committed write of this epoch commits all before it, including those of earlier primaries;
 *    nothing else does. So a primary that takes over begins with an empty write, and serves when
 *    that is committed.
 */
import { assert } from '../../../base/assert.ts'
import type { NodeId } from '../../../base/ids.ts'
import type { Unavailable, Version } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { VERSION_NONE } from '../../../base/write-version.ts'
import type { EngineOperation } from '../../../storage/index.ts'
import { encodeEntry } from '../entry.ts'
import { entryKey, entryName, entryPrefix } from '../key.ts'
import { failedCondition, type Pending } from './condition.ts'
import { type ClientReply, type MapRead, type MapWrite, WHOLE_PARTITION } from './effect.ts'
import { type Log, NO_REQUEST } from './log.ts'
import type { AppendedWrite } from './message.ts'
import type { PrimaryOptions } from './options.ts'
import { purgeable, purgeOperations } from './purge.ts'
import { Reads } from './reads.ts'
import { encodeRecord, findRecord, type WriteRecord } from './record.ts'

/** The rules are at the head of this file. */
export class Primary {
  readonly #options: PrimaryOptions
  readonly #log: Log
  /** The other replicas and the learners: all who get the writes. */
  readonly #followers: readonly NodeId[]
  readonly #inFlight: InFlight[] = []
  /** The effect of the writes in flight on each entry. */
  readonly #overlay = new Map<string, Pending>()
  /** How far each other replica is known to have come in this epoch. */
  readonly #acks = new Map<NodeId, number>()
  /**
   * The same at the last tick, and for how many ticks it has not changed: a replica without
   * progress has missed something.
   */
  readonly #ackProgress = new Map<NodeId, AckProgress>()
  /** The last durable write at the last tick, and at the one before it. */
  #durableLast = 0
  #durableBefore = 0
  readonly #reads: Reads
  #committed: Version
  #isServing: boolean

  /** Everything in the log is durable. */
  constructor(options: PrimaryOptions) {
    const { log, epoch, others, readQuorum, nextTurn, host } = options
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
      nextTurn,
      ask: (turn) => {
        for (const other of others) host.send(other, { kind: 'confirm', epoch, turn })
      },
      committed: () => this.#committed.seq,
      reply: (answer) => host.reply(answer),
    })
    if (!this.#isServing) this.#orderNothing()
  }

  get isServing(): boolean {
    return this.#isServing
  }

  /** Whether it has neither other replicas nor learners. */
  get isAlone(): boolean {
    return this.#followers.length === 0
  }

  /** The followers that have acknowledged no write of this epoch. */
  unacknowledged(): readonly NodeId[] {
    return this.#followers.filter((follower) => !this.#acks.has(follower))
  }

  /** The last write that is known to be committed. */
  get committed(): Version | undefined {
    return this.#isServing ? this.#committed : undefined
  }

  /** Whether ticks have something to do. */
  get isBusy(): boolean {
    // The write that begins its epoch may have found no space.
    if (!this.#isServing) return true
    if (this.#inFlight.length > 0 || this.#reads.isBusy) return true
    const durable = this.#log.durable.seq
    return this.#followers.some((other) => (this.#acks.get(other) ?? 0) < durable)
  }

  /** The replicas that lack a write that was here a tick ago. */
  lagging(): readonly NodeId[] {
    return this.#options.others.filter(
      (other) => (this.#acks.get(other) ?? 0) < this.#durableBefore,
    )
  }

  write(write: MapWrite, client: number): void {
    const { host, bounds, writeQuorum, partition, view } = this.#options
    const first = this.#log.find(write.requestId)
    if (typeof first === 'object') {
      this.#answerAfter(first, { client, result: ok(first) })
      return
    }
    const { since } = write
    if (first === 'gone' || (since !== undefined && !this.#log.reachesBackTo(since))) {
      host.reply({ client, result: err({ kind: 'forgotten', committed: this.#committed }) })
      return
    }
    if (writeQuorum > 1 && this.#inFlight.length >= bounds.inFlight) {
      host.reply({ client, result: unavailable('too many writes are waiting for other replicas') })
      return
    }
    const prefix = entryPrefix(partition, write.space, write.partitionKey)
    const refusal = failedCondition(write, prefix, this.#overlay, view)
    if (refusal === undefined) this.#order(write, prefix, client)
    else
      this.#reads.add({ client, result: err(refusal.conflict) }, refusal.basis ?? this.#committed)
  }

  /** Orders a write that removes the tombstones among these engine keys. */
  purge(keys: readonly Uint8Array[], client: number): void {
    const { host, bounds, partition, view } = this.#options
    if (this.#inFlight.length >= bounds.inFlight) {
      host.reply({ client, result: unavailable('too many writes are waiting for other replicas') })
      return
    }
    const purged = purgeable(keys, view, (name) => this.#overlay.has(name))
    if (purged.length === 0) {
      host.reply({ client, result: ok(this.#committed) })
      return
    }
    const record = { ...this.#emptyRecord(), purged }
    const answers = [{ client, result: ok(record.version) }]
    this.#inFlight.push({ ...record, pending: [], answers, age: 0 })
    this.#persist(record, [], purgeOperations(partition, purged, view))
  }

  /**
   * Replies when the engine's current state is committed, and no other primary can have answered
   * anything before this call.
   */
  read({ space, partitionKey, sortKey }: MapRead, client: number): void {
    const isSeen = (write: InFlight) =>
      space === WHOLE_PARTITION.space ||
      (sortKey === undefined
        ? write.space === space && write.partitionKey === partitionKey
        : write.pending.some(([name]) => name === entryName(space, partitionKey, sortKey)))
    const basis = this.#inFlight.findLast(isSeen)?.version ?? this.#committed
    this.#reads.add({ client, result: ok(basis) }, basis)
  }

  /** The next write is durable here. `append` is for the others, if there are any. */
  persisted(append: AppendedWrite | undefined): void {
    this.#append(this.#followers, append)
    this.#commit()
  }

  /** The writes from this one on found no space here, so they never happen. */
  refused({ seq }: Version): void {
    const dropped = this.#inFlight.splice(seq - this.#committed.seq - 1)
    this.#overlay.clear()
    for (const { pending } of this.#inFlight) {
      for (const [name, entry] of pending) this.#overlay.set(name, entry)
    }
    const noSpace = err({ kind: 'no-space' as const })
    for (const { client } of dropped.flatMap(({ answers }) => answers)) {
      this.#options.host.reply({ client, result: noSpace })
    }
    this.#reads.cancelAfter(this.#inFlight.at(-1)?.version ?? this.#committed)
  }

  /** The replica `from` has durably everything up to this write. */
  appended(from: NodeId, version: Version): void {
    // A version of an earlier epoch proves nothing, since another primary may still drop it. See
    // rule 6.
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
   * Asks how far that replica has come, so that it hears how far it should have. It may be another
   * process or disk by now, so its acknowledgements are void, and ticks ask until it answers.
   */
  reached(peer: NodeId): void {
    if (!this.#followers.includes(peer)) return
    this.#acks.delete(peer)
    this.#append([peer], undefined)
  }

  tick(): void {
    const { bounds } = this.#options
    if (!this.#isServing && this.#inFlight.length === 0) this.#orderNothing()
    for (const other of this.#followers) {
      const acked = this.#acks.get(other) ?? 0
      const quietTicks = this.#quietTicks(other, acked)
      const isBehind = acked < this.#log.durable.seq
      // A slow disk is no reason to ask, which would only add to its work.
      const isDue = quietTicks > 0 && quietTicks % bounds.repeatTicks === 0
      if (isBehind && isDue) this.#append([other], undefined)
    }
    this.#durableBefore = this.#durableLast
    this.#durableLast = this.#log.durable.seq
    for (const write of this.#inFlight) {
      if (++write.age >= bounds.outcomeTicks) this.#giveUp(write, 'too few replicas are responding')
    }
    this.#reads.tick(bounds.outcomeTicks)
  }

  /** This node has lost the role: answers all waiting clients. */
  close(): void {
    for (const write of this.#inFlight) this.#giveUp(write, 'another node has become the primary')
    this.#reads.close()
  }

  /** The version of the state that the view shows at this moment. */
  version(): Version {
    const { partition, view, bounds } = this.#options
    let shown = this.#committed
    for (let index = 0; index < this.#inFlight.length; ) {
      const { version } = this.#inFlight[index] as InFlight
      const isThere = findRecord(view, partition, version, bounds.retained) !== undefined
      if (isThere) shown = version
      // A missing record has not come yet, or was overwritten by the one `retained` writes later,
      // which is checked next.
      index += isThere ? 1 : bounds.retained
    }
    return shown
  }

  /** Whether a write in flight puts or deletes the entry of this `entryName`. */
  isPending(name: string): boolean {
    return this.#overlay.has(name)
  }

  /** Orders the write: from here on every later condition sees it. */
  #order(write: MapWrite, prefix: Uint8Array, client: number): void {
    const { requestId, space, partitionKey } = write
    const version = this.#next()
    const entries: Put[] = []
    const sortKeys: string[] = []
    const pending: [string, Pending][] = []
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
    const answers = [{ client, result: ok(version) }]
    this.#inFlight.push({ version, space, partitionKey, pending, answers, age: 0 })
    for (const [name, entry] of pending) this.#overlay.set(name, entry)
    this.#persist({ version, requestId, space, partitionKey, sortKeys }, entries)
  }

  #orderNothing(): void {
    const record = this.#emptyRecord()
    this.#inFlight.push({ ...record, pending: [], answers: [], age: 0 })
    this.#persist(record, [])
  }

  #emptyRecord(): WriteRecord {
    return {
      version: this.#next(),
      requestId: NO_REQUEST,
      space: '',
      partitionKey: '',
      sortKeys: [],
    }
  }

  #next(): Version {
    return { epoch: this.#options.epoch, seq: this.#log.last.seq + 1 }
  }

  /** `entries` go to the followers, which derive the `operations` of a purge themselves. */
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

  #quietTicks(other: NodeId, acked: number): number {
    const progress = this.#ackProgress.get(other)
    const ticks = progress?.acked === acked ? progress.ticks + 1 : 0
    this.#ackProgress.set(other, { acked, ticks })
    return ticks
  }

  /** The same message for all replicas. That a learner has a write commits nothing. */
  #append(peers: readonly NodeId[], write: AppendedWrite | undefined): void {
    if (peers.length === 0) return
    const { epoch, host, learners } = this.#options
    const history = this.#log.runs()
    const message = { kind: 'append', epoch, history, committed: this.#settled(), write } as const
    const committed = this.committed ?? VERSION_NONE
    for (const to of peers)
      host.send(to, learners.includes(to) ? { ...message, committed } : message)
  }

  /** The version that is committed as soon as one more replica has everything durable here. */
  #settled(): Version {
    const { epoch, writeQuorum } = this.#options
    const { durable } = this.#log
    // By rule 6, only for writes of this epoch.
    const isSettled = writeQuorum <= 2 && durable.epoch === epoch
    return isSettled ? durable : (this.committed ?? VERSION_NONE)
  }

  /** Commits what enough replicas have, in the order of the sequence. */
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
      for (const answer of head.answers) host.reply(answer)
    }
    this.#reads.release()
  }

  /** The seq up to which a quorum, this replica included, has the writes. */
  #quorumSeq(): number {
    const { others, writeQuorum } = this.#options
    if (writeQuorum === 1) return this.#log.durable.seq
    let best = 0
    for (const candidate of others) {
      const seq = this.#acks.get(candidate) ?? 0
      let count = 1
      for (const other of others) if ((this.#acks.get(other) ?? 0) >= seq) count++
      if (count >= writeQuorum && seq > best) best = seq
    }
    return best
  }

  #answerAfter(first: Version, answer: ClientReply): void {
    if (first.seq <= this.#committed.seq) {
      this.#options.host.reply(answer)
      return
    }
    const write = this.#inFlight[first.seq - this.#committed.seq - 1]
    assert(write !== undefined, `no write ${first.seq} is in flight`)
    write.answers.push(answer)
  }

  #giveUp(write: InFlight, reason: string): void {
    for (const { client } of write.answers.splice(0)) {
      this.#options.host.reply({ client, result: err({ kind: 'outcome-unknown', reason }) })
    }
  }
}

type Put = Extract<EngineOperation, { kind: 'put' }>

type AckProgress = { readonly acked: number; readonly ticks: number }

type InFlight = {
  readonly version: Version
  readonly space: string
  readonly partitionKey: string
  readonly pending: readonly (readonly [string, Pending])[]
  readonly answers: ClientReply[]
  age: number
}

function unavailable(reason: string): Result<never, Unavailable> {
  return err({ kind: 'unavailable', reason })
}
