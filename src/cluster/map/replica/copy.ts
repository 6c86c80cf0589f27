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
import type { RetainedRecord } from './history.ts'
import { endOf, Log, type Run } from './log.ts'
import type { Append, AppendedWrite, FetchRequest, Page, Sealed } from './message.ts'
import { readPromise, sealOperation, VERSION_UNKNOWN } from './promise.ts'
import { purgeOperations } from './purge.ts'
import { decodeRecord, findRecord } from './record.ts'
import { planRepair, type RepairData, type RepairRequest } from './repair.ts'
import { Source } from './source.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * This node's copy of a partition, in any role: the log, the promise to reject earlier epochs, and
 * whether the copy is complete. It follows a primary, and fetches missing writes.
 *
 * A write or a promise is durable before it is acknowledged to another node.
 */
export class Copy {
  readonly log: Log
  readonly #options: CopyOptions
  readonly #effects: EffectList<PendingCommit>
  readonly #source: Source
  /**
   * The highest promised epoch, and the highest whose promise is durable. Messages from earlier
   * epochs are rejected.
   */
  #promised: number
  #promisedDurably: number
  /**
   * While the replica is incomplete, the version up to which it had every write, or
   * `VERSION_UNKNOWN`. Undefined while it is complete.
   */
  #completeUpTo: Version | undefined
  readonly #lostLogEpoch: number | undefined
  #fetch: Fetch | undefined
  /**
   * A primary's request that arrived before this node had the partition table. Without the table, a
   * node with a new disk cannot tell whether that disk replaces a lost disk.
   */
  #deferredAppend: { readonly from: NodeId; readonly request: Append } | undefined
  #committed: Version = VERSION_NONE
  /** The committed version that the source of the current fetch has reported. */
  #sourceCommitted: Version = VERSION_NONE

  constructor(options: CopyOptions, history: readonly RetainedRecord[]) {
    const { partition, view, bounds, effects } = options
    const promise = readPromise(partition, view)
    this.#options = options
    this.#effects = effects
    this.log = new Log(history, bounds.retained, (version) => {
      const record = findRecord(view, partition, version, bounds.retained)
      return record && decodeRecord(record).requestId
    })
    this.#completeUpTo = promise.completeUpTo
    const hasLostLog =
      promise.completeUpTo !== undefined && isSameVersion(promise.completeUpTo, VERSION_UNKNOWN)
    this.#lostLogEpoch = hasLostLog ? promise.epoch : undefined
    this.#promisedDurably = Math.max(promise.epoch, this.log.durable.epoch)
    this.#promised = this.#promisedDurably
    this.#source = new Source({
      partition,
      bounds,
      log: this.log,
      view,
      scan: (range) => effects.scan(range),
      send: (to, page) => effects.send(to, page),
    })
  }

  get promised(): number {
    return this.#promised
  }

  /** The latest version that a primary has reported as committed and that is durable here. */
  get committed(): Version {
    return this.#committed
  }

  get isFetching(): boolean {
    return this.#fetch !== undefined
  }

  /** Whether this replica has every write up to its last one. */
  get isComplete(): boolean {
    const { self, placement } = this.#options
    const row = placement()
    const originatesElsewhere = row?.origin !== undefined && row.origin !== self
    // Without a table, an empty replica may be a new replica that has not received its data yet.
    const mayBeNew = row === undefined || originatesElsewhere
    const awaitsData = mayBeNew && this.log.durable.seq === 0
    return this.#completeUpTo === undefined && !awaitsData
  }

  /** Reports whether this replica may have written in this epoch and then lost its log. */
  hasLostLogOf(epoch: number): boolean {
    return epoch === this.#lostLogEpoch
  }

  /** Promises a later epoch, in memory only. Cancels all work from earlier epochs. */
  promise(epoch: number): void {
    this.#promised = epoch
    this.#fetch = undefined
    this.#source.forget()
  }

  /** Appends a write to the log, and persists its entries and record in one commit. */
  order(
    write: RetainedRecord,
    record: Uint8Array,
    entries: readonly EngineOperation[],
    followUp: FollowUp,
  ): void {
    const { partition, bounds } = this.#options
    const { version } = write
    const key = recordKey(partition, version.seq, bounds.retained)
    const operations = [...entries, { kind: 'put', key, value: record } as const]
    this.log.push(write)
    this.#effects.persist(operations, version, { kind: 'write', version, operations, ...followUp })
  }

  /** Handles the completion of the commit with this token, and returns the commit's purpose. */
  persisted(token: number): PendingCommit {
    const commit = this.#effects.persisted(token)
    assert(commit !== undefined, 'a disk commit completed out of order, or was never requested')
    if (commit.kind === 'write') this.log.settle(commit.version)
    if (commit.kind === 'fetch' && commit.change !== undefined) this.#applyLogChange(commit.change)
    const epoch = commit.kind === 'seal' ? commit.epoch : this.log.durable.epoch
    this.#promisedDurably = Math.max(this.#promisedDurably, epoch)
    if (commit.kind === 'write' && commit.ackTo !== undefined) {
      const { epoch, node, committed } = commit.ackTo
      this.learnCommitted(committed)
      this.#effects.send(node, { kind: 'appended', epoch, version: commit.version })
    }
    if (commit.kind === 'fetch' && commit.fetch === this.#fetch) this.#continueFetch(commit.fetch)
    if (commit.kind === 'repair')
      this.#effects.reply({ client: commit.client, result: ok(this.log.durable) })
    return commit
  }

  /**
   * Handles the failure of the commit with this token and all later commits. Returns the version of
   * the first failed write, if any.
   */
  refused(token: number): Version | undefined {
    const commits = this.#effects.refused(token)
    // A cancelled fetch starts over with the primary's next `append`.
    const isFetchCancelled = commits.some(
      (commit) => commit.kind === 'fetch' && commit.fetch === this.#fetch,
    )
    if (isFetchCancelled) this.#fetch = undefined
    for (const commit of commits) {
      if (commit.kind !== 'repair') continue
      this.#effects.reply({ client: commit.client, result: err({ kind: 'no-space' }) })
    }
    const first = commits.find((commit) => commit.kind === 'write')?.version
    if (first !== undefined) this.log.cancel(first)
    return first
  }

  /** Handles an `append` from the promised epoch's primary: a new write or a progress query. */
  follow(from: NodeId, { epoch, history, committed, write }: Append): void {
    if (this.#fetch !== undefined) {
      // The fetch will deliver the write itself.
      this.#sourceCommitted = laterOf(this.#sourceCommitted, committed)
      return
    }
    if (this.#mayBeReplacedDisk && this.#options.placement() === undefined) {
      this.#deferredAppend = {
        from,
        request: { kind: 'append', epoch, history, committed, write: undefined },
      }
      return
    }
    // A page from an earlier epoch's fetch may still be waiting for the disk, and will change the
    // local state.
    if (this.#hasPendingFetchCommit) return
    const end = endOf(history)
    const isDiskBehind = this.log.last.seq - this.log.durable.seq >= this.#options.bounds.inFlight
    // If the disk is too slow, skip the write and fetch it later, so that writes do not pile up.
    const mayAppend = this.isComplete && write !== undefined && !isDiskBehind
    if (mayAppend && isSameVersion(write.previous, this.log.last)) {
      this.#accept(write, { epoch, node: from, committed })
    } else if (this.isComplete && compareWriteVersions(end, this.log.durable) <= 0) {
      // Nothing is missing, because a log that ends in its primary's epoch is a prefix of the
      // primary's log. If the request was delayed, this replica may be further ahead, so `end` need
      // not be among the retained records.
      this.learnCommitted(committed)
      this.#effects.send(from, { kind: 'appended', epoch, version: end })
    } else if (this.#effects.isDurable) {
      // Fetch only when all is durable, because the missing writes may still be waiting for the
      // disk.
      this.fetch(from, epoch, history, committed)
    }
  }

  /** Processes the deferred `append`, if any. Call it once the partition's row is known. */
  processDeferredAppend(): void {
    if (this.#deferredAppend === undefined) return
    const { from, request } = this.#deferredAppend
    this.#deferredAppend = undefined
    if (request.epoch === this.#promised) this.follow(from, request)
  }

  /**
   * Records that everything up to `committed` is committed. Does nothing if this replica does not
   * have those writes on disk yet.
   */
  learnCommitted(committed: Version): void {
    if (compareWriteVersions(committed, this.log.durable) > 0) return
    this.#committed = laterOf(this.#committed, committed)
  }

  /** Makes the promise durable. Returns true if it already is; otherwise `persisted` follows. */
  seal(epoch: number, to: NodeId): boolean {
    if (this.#promisedDurably >= epoch) return true
    const operations = [sealOperation(this.#options.partition, epoch)]
    this.#effects.persist(operations, undefined, { kind: 'seal', epoch, to })
    return false
  }

  /** Returns the response to `seal`. Call it only when the promise is durable. */
  sealResponse(epoch: number): Sealed {
    const history = this.isComplete ? this.log.runs() : undefined
    const isMarkedUnknown = isSameVersion(this.#completeUpTo ?? VERSION_NONE, VERSION_UNKNOWN)
    const isUnknown = isMarkedUnknown || (epoch > 1 && this.#mayBeReplacedDisk)
    if (isUnknown) return { kind: 'sealed', epoch, history, completeUpTo: undefined }
    return { kind: 'sealed', epoch, history, completeUpTo: this.#completeUpTo ?? this.log.durable }
  }

  /**
   * Starts catching up with the replica `from`, which has `history` and is committed up to
   * `committed`. All local writes must be durable.
   */
  fetch(
    from: NodeId,
    epoch: number,
    history: readonly Run[],
    committed: Version = VERSION_NONE,
  ): void {
    const { partition, bounds, view, nextRequestNumber } = this.#options
    const fetch: Fetch = new Fetch({
      partition,
      from,
      epoch,
      history,
      bounds,
      log: this.log,
      view,
      isComplete: () => this.isComplete,
      completeUpTo: this.#mayBeReplacedDisk ? VERSION_UNKNOWN : this.#completeUpTo,
      promised: () => this.#promised,
      nextRequestNumber,
      send: (to, request) => this.#effects.send(to, request),
      scan: (range) => this.#effects.scan(range),
      persist: (operations, version, change) =>
        this.#effects.persist(operations, version, { kind: 'fetch', fetch, change }),
    })
    this.#fetch = fetch
    this.#sourceCommitted = committed
    fetch.begin()
  }

  page(from: NodeId, page: Page): void {
    this.#fetch?.page(from, page)
  }

  /** Responds to another replica's fetch request. */
  respond(from: NodeId, request: FetchRequest): void {
    if (request.epoch === this.#promised && this.isComplete) this.#source.respond(from, request)
  }

  /** Reads values for another replica's repair. Returns undefined while catching up. */
  readForRepair(keys: readonly Uint8Array[]): RepairData | undefined {
    if (!this.#isConsistent) return undefined
    const values = keys.map((key) => ({ key, value: readOrEmpty(this.#options.view, key) }))
    return { at: this.#source.storedVersion, values }
  }

  /**
   * Returns the operations that repair this replica with a peer's values. Returns undefined while
   * catching up, or if the log cannot show which keys have changed since the peer read them.
   */
  planRepair(request: RepairRequest): readonly EngineOperation[] | undefined {
    if (!this.#isConsistent) return undefined
    const { partition, view, bounds } = this.#options
    const pending = this.#effects.pendingCommits.flatMap((commit) =>
      commit.kind === 'write' ? commit.operations : [],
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
    this.#effects.persist(operations, undefined, { kind: 'repair', client })
  }

  scanned(token: number, entries: readonly EngineEntry[]): void {
    const isHandled = this.#fetch?.scanned(token, entries) ?? false
    if (!isHandled) this.#source.scanned(token, entries)
  }

  /**
   * Handles a scan that hit damaged data. Throws if the scan belongs to this replica's fetch.
   * Otherwise the requesting replica gets no response, and retries.
   */
  unreadable(token: number, error: Error): void {
    if (this.#fetch?.hasScan(token)) throw error
    this.#source.unreadable(token)
  }

  /** Advances the fetch's timer, and returns the number of ticks since the fetch made progress. */
  tick(): number {
    return this.#fetch?.tick() ?? 0
  }

  /** Stops the current fetch, and keeps the changes that it has made. */
  abandonFetch(): void {
    this.#fetch = undefined
  }

  /**
   * Whether this disk may have replaced a lost disk. Every primary begins with a write, so a
   * replica without writes after epoch 1 either never received data or has lost acknowledged data.
   */
  get #mayBeReplacedDisk(): boolean {
    const { placement, isFirstDisk } = this.#options
    const isEmpty = this.#completeUpTo === undefined && this.log.durable.seq === 0
    return isEmpty && !isFirstDisk && placement()?.origin === undefined
  }

  /** Whether the stored entries all reflect the same version of the log. */
  get #isConsistent(): boolean {
    const isFetching = this.isFetching || this.#hasPendingFetchCommit
    return this.isComplete && !isFetching
  }

  get #hasPendingFetchCommit(): boolean {
    return this.#effects.hasPendingCommit(({ kind }) => kind === 'fetch')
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

  #applyLogChange({ common, older, newer, completeUpTo }: LogChange): void {
    this.log.replace(common, older, newer)
    this.#completeUpTo = completeUpTo
  }

  #continueFetch(fetch: Fetch): void {
    if (!fetch.isDone) {
      fetch.persisted()
      return
    }
    this.#fetch = undefined
    this.learnCommitted(this.#sourceCommitted)
    const { from, epoch } = fetch
    this.#effects.send(from, { kind: 'appended', epoch, version: this.log.durable })
  }
}

export type CopyOptions = {
  readonly partition: PartitionId
  readonly self: NodeId
  readonly view: View
  readonly bounds: ReplicaBounds
  /** Whether this node has had the same disk since its partitions were created. */
  readonly isFirstDisk: boolean
  readonly effects: EffectList<PendingCommit>
  readonly placement: () => Placement | undefined
  readonly nextRequestNumber: () => number
}

/**
 * The node to which a write is acknowledged once it is durable here, and the version that is
 * committed at that point.
 */
type AckTo = { readonly node: NodeId; readonly epoch: number; readonly committed: Version }

/**
 * Follow-up for a durable write: a primary sends `append` to its followers, and a follower sends an
 * acknowledgement to `ackTo`.
 */
type FollowUp = {
  readonly append: AppendedWrite | undefined
  readonly ackTo: AckTo | undefined
}

/** The purpose of a commit that is waiting for the disk. */
export type PendingCommit =
  | ({
      readonly kind: 'write'
      readonly version: Version
      readonly operations: readonly EngineOperation[]
    } & FollowUp)
  | { readonly kind: 'repair'; readonly client: number }
  | { readonly kind: 'seal'; readonly epoch: number; readonly to: NodeId }
  | { readonly kind: 'fetch'; readonly fetch: Fetch; readonly change: LogChange | undefined }
