import { compareBytes, hex } from '../../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import {
  compareWriteVersions,
  isSameVersion,
  laterOf,
  VERSION_NONE,
} from '../../../base/write-version.ts'
import type { EngineEntry, EngineOperation, EngineRange } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { keyAfter, partitionPrefix, partitionRange, recordKey } from '../key.ts'
import { PULLED_BYTES_MAX, type ReplicaBounds } from './bound.ts'
import type { Retained } from './history.ts'
import { endOf, type Log, type Run } from './log.ts'
import type { DifferencePage, EntryPage, FetchRequest, Page, RecordPage } from './message.ts'
import { HAD_UNKNOWN, incompleteOperation, sealOperation } from './promise.ts'
import {
  type Difference,
  differencesOf,
  earlierOf,
  entriesIn,
  hashRanges,
  type KeyWindow,
  takeBatch,
  windowOf,
  windowScan,
} from './range-hash.ts'
import { decodeRecord, keysWrittenBy } from './record.ts'
import type { View } from './view.ts'

/**
 * Makes this replica equal to another, the source: undoes writes that the source lacks, and fetches
 * those that it has.
 *
 * 1. Both agree up to the last version that both logs have. Entries that this replica wrote after
 *    it are replaced by those of the source, or removed if it has none. So no old values have to be
 *    kept for undoing a write.
 * 2. Records come in pages, each with the entries as they are now, each page one commit. While
 *    entries are newer than the last record, this replica is durably marked *incomplete* and serves
 *    no other replica. It remembers the version up to which it had everything: of the later writes
 *    that it acknowledged, none is committed that the source lacks.
 * 3. Without a common version, or when it starts incomplete, it resyncs: it keeps its entries,
 *    takes over the source's log, compares all keys window by window (`range-hash.ts`) and fetches
 *    those that differ. It follows the log between windows, so a resync ends under steady writes.
 * 4. A window is copied instead of compared where this replica has no entries, and while older
 *    nodes are in the cluster.
 *
 * Used by a replica that has fallen behind and by a primary that takes over. Begins when everything
 * here is durable, and nothing else changes the log until it ends.
 */
export class Fetch {
  readonly #options: FetchOptions
  /** The source's records after this version are needed. */
  #since: Version = VERSION_NONE
  /**
   * The replica stays incomplete until its records reach this version: the newest state of the
   * source that its entries may show and, when it is not known what this disk had, at least the end
   * of the source's log.
   */
  #until: Version = VERSION_NONE
  #had: Version = VERSION_NONE
  #resync: Resync | undefined
  #isDone = false
  /** What the fetch waits for: a page, a scan of its own entries, or (neither) the disk. */
  #pending: PendingRequest | undefined
  #scan: { readonly token: number; readonly range: EngineRange } | undefined
  #age = 0

  constructor(options: FetchOptions) {
    this.#options = options
  }

  /** Call it once, first. */
  begin(): void {
    const { log, history, partition, view, isComplete, bounds } = this.#options
    const common = isComplete() ? log.commonWith(history) : undefined
    this.#had = this.#options.had ?? common ?? log.durable
    if (isSameVersion(this.#had, HAD_UNKNOWN)) this.#until = endOf(history)
    const keys = common && keysWrittenBy(view, partition, log.after(common), bounds.retained)
    const keysBytes = keys?.reduce((sum, key) => sum + key.length, 0) ?? 0
    if (common === undefined || keys === undefined || keysBytes > PULLED_BYTES_MAX) {
      this.#beginResync(endOf(history))
      return
    }
    this.#since = common
    this.#pullRecords(keys)
  }

  get from(): NodeId {
    return this.#options.from
  }

  get epoch(): number {
    return this.#options.epoch
  }

  /** Whether this replica is complete and has reached the source's version at the beginning. */
  get isDone(): boolean {
    return this.#isDone
  }

  /** A page for an earlier request is ignored. */
  page(from: NodeId, page: Page): void {
    if (from !== this.#options.from || page.turn !== this.#pending?.request.turn) return
    const { window } = this.#pending
    this.#pending = undefined
    if (page.kind === 'records') this.#takeRecords(page)
    // The source was asked for records and could not send them: its log has moved on.
    else if (window === undefined) this.#beginResync(page.at)
    else if (page.kind === 'entries') this.#takeEntries(page, window)
    else this.#takeDifferences(page, window)
  }

  /** Whether it waits for this scan. */
  hasScan(token: number): boolean {
    return token === this.#scan?.token
  }

  /** Returns whether the scan was one of this fetch. */
  scanned(token: number, found: readonly EngineEntry[]): boolean {
    if (token !== this.#scan?.token) return false
    const { epoch, partition, bounds, canCompare, nextTurn } = this.#options
    const window = windowOf(this.#scan.range, found)
    const turn = nextTurn()
    this.#scan = undefined
    if (found.length > 0 && canCompare()) {
      const hashes = hashRanges(window, bounds.rangeEntries)
      this.#send({ kind: 'compare', epoch, turn, hashes }, window)
      return true
    }
    // Every window but the first begins at `keyAfter` some key.
    const isFirst = compareBytes(window.start, partitionPrefix(partition)) === 0
    const after = isFirst ? undefined : window.start.subarray(0, -1)
    this.#send({ kind: 'pull', epoch, turn, since: undefined, keys: [], oldest: 1, after }, window)
    return true
  }

  /** The last page is durable and in the log. */
  persisted(): void {
    this.#requestNext()
  }

  /** Repeats the request after a while. Returns for how many ticks the source has not answered. */
  tick(): number {
    const { bounds, send, from } = this.#options
    // The fetch waits for the disk here, so another source would not help.
    if (this.#pending === undefined) return 0
    this.#age++
    if (this.#age % bounds.repeatTicks === 0) send(from, this.#pending.request)
    return this.#age
  }

  #requestNext(): void {
    const { partition, log, bounds, scan } = this.#options
    const { start, differences = [] } = this.#resync ?? {}
    const isLogBehind = compareWriteVersions(log.durable, this.#until) < 0
    if (start === undefined || differences.length > 0 || isLogBehind) {
      // The other half of the page is for the records.
      this.#pullRecords(takeBatch(differences, bounds.pageBytes / 2).map(({ key }) => key))
      return
    }
    const whole = windowScan({ start, end: partitionRange(partition).end }, bounds)
    const copied = { ...whole, limit: bounds.scanEntries, bytesMax: bounds.pageBytes }
    const range = this.#options.canCompare() ? whole : copied
    this.#scan = { token: scan(range), range }
  }

  /** Drops the log, to follow that of the source from `since` on. The entries stay. */
  #beginResync(since: Version): void {
    const { partition, log, promised } = this.#options
    this.#resync = { start: partitionPrefix(partition), differences: [] }
    this.#since = since
    this.#see(since)
    const operations = [
      sealOperation(partition, promised()),
      incompleteOperation(partition, this.#had),
      ...log.after(VERSION_NONE).map((version) => this.#removal(version)),
    ]
    const change = { common: VERSION_NONE, older: [], newer: [], had: this.#had }
    this.#options.persist(operations, undefined, change)
  }

  #takeDifferences({ at, differences }: DifferencePage, own: KeyWindow): void {
    const differing = differences.windows.flatMap((theirs) => differencesOf(own, theirs))
    this.#see(at)
    this.#advance(differences.end, differing)
    this.#requestNext()
  }

  #takeEntries({ at, entries, next }: EntryPage, own: KeyWindow): void {
    const end = next === undefined ? own.end : earlierOf(keyAfter(next), own.end)
    const kept = new Set(entries.map(({ key }) => hex(key)))
    const operations: EngineOperation[] = entriesIn(own, { start: own.start, end })
      .filter(({ key }) => !kept.has(hex(key)))
      .map(({ key }) => ({ kind: 'delete', key }))
    for (const { key, value } of entries) {
      operations.push({ kind: 'put', key, value })
      this.#see(decodeEntry(value).version)
    }
    this.#see(at)
    this.#advance(end, [])
    if (operations.length === 0) this.#requestNext()
    else this.#options.persist(operations, undefined, undefined)
  }

  /** The keys before `end` are equal to the source's, but for `differences`. */
  #advance(end: Uint8Array, differences: Difference[]): void {
    const isLast = compareBytes(end, partitionRange(this.#options.partition).end) >= 0
    this.#resync = { start: isLast ? undefined : end, differences }
  }

  #takeRecords({ older, newer, entries, purged }: RecordPage): void {
    const { partition, log, history, isComplete, promised, bounds } = this.#options
    const common = this.#since
    const operations = log.after(common).map((version) => this.#removal(version))
    for (const { key, value } of entries) {
      operations.push(value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value })
      if (value !== undefined) this.#see(decodeEntry(value).version)
    }
    if (purged !== undefined) this.#see(purged)
    const change = { common, older: older.map(decodeRecord), newer: newer.map(decodeRecord) }
    const last = change.newer.at(-1)?.version ?? common
    for (const value of [...older, ...newer]) {
      const { seq } = decodeRecord(value).version
      // An older record shares its key with a later one, which stays.
      if (seq <= last.seq - bounds.retained) continue
      operations.push({ kind: 'put', key: recordKey(partition, seq, bounds.retained), value })
    }
    const { start, differences = [] } = this.#resync ?? {}
    if (start === undefined && differences.length === 0) this.#resync = undefined
    // With fewer records than a replica retains it stays incomplete, since more will come.
    const count = older.length + log.before(common.seq + 1).length + newer.length
    const isFull = this.#resync === undefined && count >= Math.min(last.seq, bounds.retained)
    const had = isFull && compareWriteVersions(last, this.#until) >= 0 ? undefined : this.#had
    // The removed records may have implied the promise of their epoch, so it is written again.
    if (last.epoch < promised()) operations.push(sealOperation(partition, promised()))
    if (isComplete() !== (had === undefined)) operations.push(incompleteOperation(partition, had))
    const isAtEnd = compareWriteVersions(last, endOf(history)) >= 0 || newer.length === 0
    this.#isDone = had === undefined && isAtEnd
    this.#since = last
    this.#options.persist(operations, last, { ...change, had })
  }

  #removal({ seq }: Version): EngineOperation {
    const { partition, bounds } = this.#options
    return { kind: 'delete', key: recordKey(partition, seq, bounds.retained) }
  }

  /** Entries here may show the source's state at this version. */
  #see(version: Version): void {
    this.#until = laterOf(this.#until, version)
  }

  /** Asks for the next records, and for the entries of `keys`. */
  #pullRecords(keys: readonly Uint8Array[]): void {
    const { epoch, log, nextTurn } = this.#options
    const since = this.#since
    const oldest = Math.min(log.oldest, since.seq + 1)
    this.#send({ kind: 'pull', epoch, turn: nextTurn(), since, keys, oldest, after: undefined })
  }

  #send(request: FetchRequest, window?: KeyWindow): void {
    this.#age = 0
    this.#pending = { request, window }
    this.#options.send(this.#options.from, request)
  }
}

type Resync = {
  /** The first key that has not been compared; undefined when all have. */
  readonly start: Uint8Array | undefined
  /** Compared and not requested yet. */
  readonly differences: Difference[]
}

/** `window`: this replica's entries in the range that it asks about, unless it asks for records. */
type PendingRequest = { readonly request: FetchRequest; readonly window: KeyWindow | undefined }

/** How a commit of a fetch changes the log: see `Log.replace`. */
export type LogChange = {
  readonly common: Version
  readonly older: readonly Retained[]
  readonly newer: readonly Retained[]
  /** Undefined when the replica is complete with that. */
  readonly had: Version | undefined
}

export type FetchOptions = {
  readonly partition: PartitionId
  readonly from: NodeId
  readonly epoch: number
  /** The writes that the log of `from` holds. */
  readonly history: readonly Run[]
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  /** Whether this replica has every write up to its last. */
  readonly isComplete: () => boolean
  /** If this replica was incomplete before: up to where it had everything, or `HAD_UNKNOWN`. */
  readonly had: Version | undefined
  /** The epoch that this replica has promised. */
  readonly promised: () => number
  /** Whether all nodes answer `compare`. */
  readonly canCompare: () => boolean
  readonly nextTurn: () => number
  readonly send: (to: NodeId, request: FetchRequest) => void
  /** Returns the token of the answer. */
  readonly scan: (range: EngineRange) => number
  /** `change` happens to the log when the operations are durable; then comes `persisted`. */
  readonly persist: (
    operations: readonly EngineOperation[],
    version: Version | undefined,
    change: LogChange | undefined,
  ) => void
}
