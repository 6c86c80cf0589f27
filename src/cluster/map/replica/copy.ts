import { assert } from '../../../base/assert.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { err, ok } from '../../../base/result.ts'
import {
  compareWriteVersions,
  isSameVersion,
  laterOf,
  VERSION_NONE,
} from '../../../base/write-version.ts'
import type { EngineEntry, EngineOperation } from '../../../storage/index.ts'
import { recordKey } from '../key.ts'
import type { ReplicaBounds } from './bound.ts'
import type { Placement } from './effect.ts'
import type { EffectList } from './effect-list.ts'
import { Fetch, type LogChange } from './fetch.ts'
import type { Retained } from './history.ts'
import { endOf, Log, type Run } from './log.ts'
import type { Append, AppendedWrite, FetchRequest, Page, Sealed } from './message.ts'
import { HAD_UNKNOWN, readPromise, sealOperation } from './promise.ts'
import { purgeOperations } from './purge.ts'
import { decodeRecord, findRecord } from './record.ts'
import { planRepair, type RepairData, type RepairRequest } from './repair.ts'
import { Source } from './source.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * This node's data of a partition, whatever its role: the log, the promise to accept nothing of
 * earlier epochs, and whether it is complete. Follows a primary, and fetches what it lacks.
 *
 * Everything that it reports to others is durable before.
 */
export class Copy {
  readonly log: Log
  readonly #options: CopyOptions
  readonly #out: EffectList<Pending>
  readonly #source: Source
  /** Nothing of an earlier epoch is accepted, and the part of this promise that is durable. */
  #promised: number
  #promisedDurably: number
  /**
   * The version up to which this replica had everything, or `HAD_UNKNOWN`, while it is incomplete;
   * else undefined.
   */
  #had: Version | undefined
  readonly #lostLogEpoch: number | undefined
  #fetch: Fetch | undefined
  /**
   * A primary's request from before this node knew the table, without which a new disk cannot know
   * whether it replaces a lost one.
   */
  #early: { readonly from: NodeId; readonly request: Append } | undefined
  #committed: Version = VERSION_NONE
  /** The committed version at the replica that is fetched from, as reported. */
  #committedThere: Version = VERSION_NONE

  constructor(options: CopyOptions, history: readonly Retained[]) {
    const { partition, view, bounds, out } = options
    const promise = readPromise(partition, view)
    this.#options = options
    this.#out = out
    this.log = new Log(history, bounds.retained, (version) => {
      const record = findRecord(view, partition, version, bounds.retained)
      return record && decodeRecord(record).requestId
    })
    this.#had = promise.had
    this.#lostLogEpoch =
      promise.had && isSameVersion(promise.had, HAD_UNKNOWN) ? promise.epoch : undefined
    this.#promisedDurably = Math.max(promise.epoch, this.log.durable.epoch)
    this.#promised = this.#promisedDurably
    this.#source = new Source({
      partition,
      bounds,
      log: this.log,
      view,
      scan: (range) => out.scan(range),
      send: (to, page) => out.send(to, page),
    })
  }

  get promised(): number {
    return this.#promised
  }

  /** The version that a primary has reported as committed, as far as it is durable here. */
  get committed(): Version {
    return this.#committed
  }

  get isFetching(): boolean {
    return this.#fetch !== undefined
  }

  /** Whether this replica has every write up to its last one. */
  get isComplete(): boolean {
    const { self, placement } = this.#options
    const known = placement()
    // Without a table, an empty replica may be a new one that has not got its data yet.
    const mayLack = known === undefined || (known.origin !== undefined && known.origin !== self)
    return this.#had === undefined && !(mayLack && this.log.durable.seq === 0)
  }

  /** Whether it may have written in this epoch before a restart, and no longer knows what. */
  hasLostLogOf(epoch: number): boolean {
    return epoch === this.#lostLogEpoch
  }

  /** Promises a later epoch, not durably yet. Everything under way in an earlier one ends. */
  promise(epoch: number): void {
    this.#promised = epoch
    this.#fetch = undefined
    this.#source.forget()
  }

  /** The next write of the log, entries and record in one commit. */
  order(
    write: Retained,
    record: Uint8Array,
    entries: readonly EngineOperation[],
    then: Then,
  ): void {
    const { partition, bounds } = this.#options
    const { version } = write
    const key = recordKey(partition, version.seq, bounds.retained)
    const operations = [...entries, { kind: 'put', key, value: record } as const]
    this.log.push(write)
    this.#out.persist(operations, version, { kind: 'write', version, operations, ...then })
  }

  /** The commit of `token` is durable; returns its purpose. */
  persisted(token: number): Pending {
    const item = this.#out.persisted(token)
    assert(item !== undefined, 'a disk commit completed out of order, or was never requested')
    if (item.kind === 'write') this.log.settle(item.version)
    if (item.kind === 'fetch' && item.change !== undefined) this.#change(item.change)
    const epoch = item.kind === 'seal' ? item.epoch : this.log.durable.epoch
    this.#promisedDurably = Math.max(this.#promisedDurably, epoch)
    if (item.kind === 'write' && item.ackTo !== undefined) {
      const { epoch, node, committed } = item.ackTo
      this.learn(committed)
      this.#out.send(node, { kind: 'appended', epoch, version: item.version })
    }
    if (item.kind === 'fetch' && item.fetch === this.#fetch) this.#proceed(item.fetch)
    if (item.kind === 'repair')
      this.#out.reply({ client: item.client, result: ok(this.log.durable) })
    return item
  }

  /** The commit of `token` and all later ones failed; returns the first write among them. */
  refused(token: number): Version | undefined {
    const items = this.#out.refused(token)
    // Starts over when the primary asks again.
    const isFetch = items.some((item) => item.kind === 'fetch' && item.fetch === this.#fetch)
    if (isFetch) this.#fetch = undefined
    for (const item of items) {
      if (item.kind !== 'repair') continue
      this.#out.reply({ client: item.client, result: err({ kind: 'no-space' }) })
    }
    const first = items.find((item) => item.kind === 'write')?.version
    if (first !== undefined) this.log.cancel(first)
    return first
  }

  /** A primary of the promised epoch has written, or asks how far this replica has come. */
  follow(from: NodeId, { epoch, history, committed, write }: Append): void {
    if (this.#fetch !== undefined) {
      // The write itself comes with the pages.
      this.#committedThere = laterOf(this.#committedThere, committed)
      return
    }
    if (this.#isBlank && this.#options.placement() === undefined) {
      this.#early = {
        from,
        request: { kind: 'append', epoch, history, committed, write: undefined },
      }
      return
    }
    // A page of an earlier epoch's fetch may still be on its way to the disk, and changes what is
    // here.
    if (this.#out.awaits(({ kind }) => kind === 'fetch')) return
    const end = endOf(history)
    const isFull = this.log.last.seq - this.log.durable.seq >= this.#options.bounds.inFlight
    // Writes that a slow disk cannot take now are fetched later, so that they do not pile up.
    const mayAppend = this.isComplete && write !== undefined && !isFull
    if (mayAppend && isSameVersion(write.previous, this.log.last)) {
      this.#accept(write, { epoch, node: from, committed })
    } else if (this.isComplete && compareWriteVersions(end, this.log.durable) <= 0) {
      // A log that ends in the epoch of its primary is the beginning of the primary's log. A
      // request that comes late finds more here than it asks for, and may name an end that is no
      // longer retained.
      this.learn(committed)
      this.#out.send(from, { kind: 'appended', epoch, version: end })
    } else if (this.#out.isDurable) {
      // The missing writes may be among those that wait for the disk.
      this.fetch(from, epoch, history, committed)
    }
  }

  /** This node knows the partition's row now. */
  placed(): void {
    const { from, request } = this.#early ?? {}
    this.#early = undefined
    if (from !== undefined && request?.epoch === this.#promised) this.follow(from, request)
  }

  /**
   * Records that everything up to `committed` is committed. Ignored until this replica has those
   * writes on disk.
   */
  learn(committed: Version): void {
    if (compareWriteVersions(committed, this.log.durable) > 0) return
    this.#committed = laterOf(this.#committed, committed)
  }

  /** Makes the promise durable. `persisted` reports when it is; returns true if it is already. */
  seal(epoch: number, to: NodeId): boolean {
    if (this.#promisedDurably >= epoch) return true
    const operations = [sealOperation(this.#options.partition, epoch)]
    this.#out.persist(operations, undefined, { kind: 'seal', epoch, to })
    return false
  }

  /** The answer to `seal`, when the promise is durable. */
  sealed(epoch: number): Sealed {
    const history = this.isComplete ? this.log.runs() : undefined
    const isKnown =
      !isSameVersion(this.#had ?? VERSION_NONE, HAD_UNKNOWN) && !(epoch > 1 && this.#isBlank)
    const had = isKnown ? (this.#had ?? this.log.durable) : undefined
    return { kind: 'sealed', epoch, history, had }
  }

  /**
   * Becomes equal to `from`, which has `history`, committed up to `committed`. Everything here must
   * be durable.
   */
  fetch(
    from: NodeId,
    epoch: number,
    history: readonly Run[],
    committed: Version = VERSION_NONE,
  ): void {
    const { partition, bounds, view, canCompare, nextTurn } = this.#options
    const fetch: Fetch = new Fetch({
      partition,
      from,
      epoch,
      history,
      bounds,
      log: this.log,
      view,
      isComplete: () => this.isComplete,
      had: this.#isBlank ? HAD_UNKNOWN : this.#had,
      promised: () => this.#promised,
      canCompare,
      nextTurn,
      send: (to, request) => this.#out.send(to, request),
      scan: (range) => this.#out.scan(range),
      persist: (operations, version, change) =>
        this.#out.persist(operations, version, { kind: 'fetch', fetch, change }),
    })
    this.#fetch = fetch
    this.#committedThere = committed
    fetch.begin()
  }

  page(from: NodeId, page: Page): void {
    this.#fetch?.page(from, page)
  }

  /** Answers another replica that asks for what it lacks. */
  answer(from: NodeId, request: FetchRequest): void {
    if (request.epoch === this.#promised && this.isComplete) this.#source.answer(from, request)
  }

  /** The values of engine keys for the repair of another replica; undefined while catching up. */
  readForRepair(keys: readonly Uint8Array[]): RepairData | undefined {
    if (!this.#isConsistent) return undefined
    const values = keys.map((key) => ({ key, value: readOrEmpty(this.#options.view, key) }))
    return { at: this.#source.storedVersion, values }
  }

  /** As `planRepair`; undefined too while catching up. */
  planRepair(request: RepairRequest): readonly EngineOperation[] | undefined {
    if (!this.#isConsistent) return undefined
    const { partition, view, bounds } = this.#options
    const pending = this.#out.items.flatMap((item) =>
      item.kind === 'write' ? item.operations : [],
    )
    return planRepair(request, {
      partition,
      log: this.log,
      retained: bounds.retained,
      view,
      pending,
    })
  }

  /** Commits what `planRepair` has just returned, and replies when that is durable. */
  repair(operations: readonly EngineOperation[], client: number): void {
    this.#out.persist(operations, undefined, { kind: 'repair', client })
  }

  scanned(token: number, entries: readonly EngineEntry[]): void {
    if (!this.#fetch?.scanned(token, entries)) this.#source.scanned(token, entries)
  }

  /** The replica that has asked gets no answer, and asks again. */
  unreadable(token: number, fault: Error): void {
    if (this.#fetch?.hasScan(token)) throw fault
    this.#source.unreadable(token)
  }

  /** Returns for how many ticks a fetch has made no progress. */
  tick(): number {
    return this.#fetch?.tick() ?? 0
  }

  /** Stops a fetch; its changes stay. */
  abandon(): void {
    this.#fetch = undefined
  }

  /**
   * Whether this disk may have replaced a lost one. Every primary begins with a write: a replica
   * without any after epoch 1 was never given data, or has lost what it once acknowledged.
   */
  get #isBlank(): boolean {
    const { placement, isFirstDisk } = this.#options
    const isEmpty = this.#had === undefined && this.log.durable.seq === 0
    return isEmpty && !isFirstDisk && placement()?.origin === undefined
  }

  /** Whether the entries are those of one version of the log. */
  get #isConsistent(): boolean {
    const isFetching = this.isFetching || this.#out.awaits(({ kind }) => kind === 'fetch')
    return this.isComplete && !isFetching
  }

  #accept(write: AppendedWrite, ackTo: AckTo): void {
    const { record, written } = write
    const { version, requestId, space, partitionKey } = written
    const entries = written.purged
      ? purgeOperations(this.#options.partition, written.purged, this.#options.view)
      : write.entries.map(({ key, value }) => ({ kind: 'put' as const, key, value }))
    const retained = { version, requestId, space, partitionKey }
    this.order(retained, record, entries, { append: undefined, ackTo })
  }

  #change({ common, older, newer, had }: LogChange): void {
    this.log.replace(common, older, newer)
    this.#had = had
  }

  #proceed(fetch: Fetch): void {
    if (!fetch.isDone) {
      fetch.persisted()
      return
    }
    this.#fetch = undefined
    this.learn(this.#committedThere)
    const { from, epoch } = fetch
    this.#out.send(from, { kind: 'appended', epoch, version: this.log.durable })
  }
}

export type CopyOptions = {
  readonly partition: PartitionId
  readonly self: NodeId
  readonly view: View
  readonly bounds: ReplicaBounds
  /** As in `ReplicaOptions`. */
  readonly isFirstDisk: boolean
  readonly out: EffectList<Pending>
  readonly placement: () => Placement | undefined
  readonly canCompare: () => boolean
  readonly nextTurn: () => number
}

/**
 * The node that gets the acknowledgement when a write is durable here, and what is committed then.
 */
type AckTo = { readonly node: NodeId; readonly epoch: number; readonly committed: Version }

/**
 * What happens when a write is durable: the primary sends it on, another replica says so to the
 * primary.
 */
type Then = {
  readonly append: AppendedWrite | undefined
  readonly ackTo: AckTo | undefined
}

/** What a commit is for. */
export type Pending =
  | ({
      readonly kind: 'write'
      readonly version: Version
      readonly operations: readonly EngineOperation[]
    } & Then)
  | { readonly kind: 'repair'; readonly client: number }
  | { readonly kind: 'seal'; readonly epoch: number; readonly to: NodeId }
  | { readonly kind: 'fetch'; readonly fetch: Fetch; readonly change: LogChange | undefined }
