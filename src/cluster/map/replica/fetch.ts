import { compareBytes, keyAfter } from '../../../base/bytes.ts'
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
import { partitionPrefix, partitionRange, recordKey } from '../key.ts'
import { PULLED_BYTES_MAX, type ReplicaBounds } from './bound.ts'
import type { RetainedRecord } from './history.ts'
import { endOf, type Log, type Run } from './log.ts'
import type { DifferencePage, EntryPage, FetchRequest, Page, RecordPage } from './message.ts'
import { incompleteOperation, sealOperation, VERSION_UNKNOWN } from './promise.ts'
import {
  type Difference,
  differencesOf,
  earlierOf,
  hashRanges,
  type KeyWindow,
  takeBatch,
  windowOf,
  windowScan,
} from './range-hash.ts'
import { decodeRecord, keysWrittenBy } from './record.ts'
import type { View } from './view.ts'

/**
 * Makes this replica identical to another replica, the source: rolls back writes that the source
 * does not have, and fetches the missing writes.
 *
 * 1. Both replicas agree up to the last version that is in both logs. Entries that this replica
 *    wrote after that version are replaced by the source's entries, or removed if the source has
 *    none. A rollback therefore needs no old values.
 * 2. Records arrive in pages, together with the current state of their entries. Each page is one
 *    commit. While entries are newer than the last record, this replica is durably marked
 *    *incomplete* and serves no other replica. It remembers the version up to which it had every
 *    write. Any later write that it acknowledged is either on the source or not committed.
 * 3. If there is no common version, or the replica starts incomplete, it resyncs: it keeps its
 *    entries, adopts the source's log, compares all keys window by window (`range-hash.ts`) and
 *    fetches the keys that differ. It follows the log between windows, so a resync finishes even
 *    under constant writes.
 * 4. A window is copied instead of compared if this replica has no entries in it.
 *
 * Used by a replica that has fallen behind and by a primary that is taking over. A fetch begins
 * when all local writes are durable, and nothing else changes the log until it finishes.
 */
export class Fetch {
  readonly #options: FetchOptions
  /** The version after which the source's records are needed. */
  #since: Version = VERSION_NONE
  /**
   * The version that the records must reach before the replica is complete: the newest source state
   * that its entries may reflect. If this disk may have lost writes, it is at least the end of the
   * source's log.
   */
  #requiredVersion: Version = VERSION_NONE
  #completeUpTo: Version = VERSION_NONE
  #resync: Resync | undefined
  #isDone = false
  /**
   * The page or local scan that the fetch is waiting for. If neither is set, it awaits a commit.
   */
  #pending: PendingRequest | undefined
  #scan: { readonly token: number; readonly range: EngineRange } | undefined
  #ageTicks = 0

  constructor(options: FetchOptions) {
    this.#options = options
  }

  /** Starts the fetch. Call it once, before any other method. */
  begin(): void {
    const { log, history, partition, view, isComplete, bounds } = this.#options
    const common = isComplete() ? log.commonWith(history) : undefined
    this.#completeUpTo = this.#options.completeUpTo ?? common ?? log.durable
    if (isSameVersion(this.#completeUpTo, VERSION_UNKNOWN)) this.#requiredVersion = endOf(history)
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

  /** Whether this replica is complete and has all that the source had when the fetch began. */
  get isDone(): boolean {
    return this.#isDone
  }

  /** Handles a page from the source. Pages for earlier requests are ignored. */
  page(from: NodeId, page: Page): void {
    if (from !== this.#options.from || page.turn !== this.#pending?.request.turn) return
    const { window } = this.#pending
    this.#pending = undefined
    if (page.kind === 'records') {
      this.#applyRecords(page)
    } else if (window === undefined) {
      // The source could not send the requested records: its log has moved past them, or their
      // entries do not fit in a page.
      this.#beginResync(page.at)
    } else if (page.kind === 'entries') {
      this.#applyEntries(page, window)
    } else {
      this.#applyDifferences(page, window)
    }
  }

  /** Reports whether the fetch is waiting for this scan. */
  hasScan(token: number): boolean {
    return token === this.#scan?.token
  }

  /** Handles a scan result. Returns false if the scan does not belong to this fetch. */
  scanned(token: number, found: readonly EngineEntry[]): boolean {
    if (token !== this.#scan?.token) return false
    const { epoch, partition, bounds, nextRequestNumber } = this.#options
    const window = windowOf(this.#scan.range, found)
    const turn = nextRequestNumber()
    this.#scan = undefined
    if (found.length > 0) {
      const hashes = hashRanges(window, bounds.rangeEntries)
      this.#send({ kind: 'compare', epoch, turn, hashes }, window)
      return true
    }
    // Every window except the first starts at `keyAfter(key)`, so dropping the last byte yields
    // `key`.
    const isFirst = compareBytes(window.start, partitionPrefix(partition)) === 0
    const after = isFirst ? undefined : window.start.subarray(0, -1)
    this.#send({ kind: 'pull', epoch, turn, since: undefined, keys: [], oldest: 1, after }, window)
    return true
  }

  /** Continues the fetch after the last page has become durable and is in the log. */
  persisted(): void {
    this.#requestNext()
  }

  /** Resends the request periodically. Returns the number of ticks without a response. */
  tick(): number {
    const { bounds, send, from } = this.#options
    // The fetch is waiting for the local disk, so another source would not help.
    if (this.#pending === undefined) return 0
    this.#ageTicks++
    if (this.#ageTicks % bounds.repeatTicks === 0) send(from, this.#pending.request)
    return this.#ageTicks
  }

  /** Requests the next records and differing entries, or scans the next window of a resync. */
  #requestNext(): void {
    const { partition, log, bounds, scan } = this.#options
    const { start, differences = [] } = this.#resync ?? {}
    const isLogBehind = compareWriteVersions(log.durable, this.#requiredVersion) < 0
    if (start === undefined || differences.length > 0 || isLogBehind) {
      // Leave half of the page for the records.
      this.#pullRecords(takeBatch(differences, bounds.pageBytes / 2).map(({ key }) => key))
      return
    }
    const range = windowScan({ start, end: partitionRange(partition).end }, bounds)
    this.#scan = { token: scan(range), range }
  }

  /** Drops the local log, in order to follow the source's log from `since`. Keeps the entries. */
  #beginResync(since: Version): void {
    const { partition, log, promised } = this.#options
    this.#resync = { start: partitionPrefix(partition), differences: [] }
    this.#since = since
    this.#raiseRequiredVersion(since)
    const operations = [
      sealOperation(partition, promised()),
      incompleteOperation(partition, this.#completeUpTo),
      ...log.after(VERSION_NONE).map((version) => this.#deleteRecordOperation(version)),
    ]
    const change = { common: VERSION_NONE, older: [], newer: [], completeUpTo: this.#completeUpTo }
    this.#options.persist(operations, undefined, change)
  }

  #applyDifferences({ at, differences }: DifferencePage, localWindow: KeyWindow): void {
    const differing = differences.windows.flatMap((theirs) => differencesOf(localWindow, theirs))
    this.#raiseRequiredVersion(at)
    this.#advanceResync(differences.end, differing)
    this.#requestNext()
  }

  /** Copies entries into a window in which this replica has none, so there is nothing to delete. */
  #applyEntries({ at, entries, next }: EntryPage, localWindow: KeyWindow): void {
    const end = next === undefined ? localWindow.end : earlierOf(keyAfter(next), localWindow.end)
    const operations: EngineOperation[] = []
    for (const { key, value } of entries) {
      operations.push({ kind: 'put', key, value })
      this.#raiseRequiredVersion(decodeEntry(value).version)
    }
    this.#raiseRequiredVersion(at)
    this.#advanceResync(end, [])
    if (operations.length === 0) this.#requestNext()
    else this.#options.persist(operations, undefined, undefined)
  }

  /** Records that all keys before `end` match the source, except for `differences`. */
  #advanceResync(end: Uint8Array, differences: Difference[]): void {
    const isLast = compareBytes(end, partitionRange(this.#options.partition).end) >= 0
    this.#resync = { start: isLast ? undefined : end, differences }
  }

  /** Rolls back the writes after `#since`, and stores the page's records and entries. */
  #applyRecords({ older, newer, entries, purged }: RecordPage): void {
    const { partition, log, history, isComplete, promised, bounds } = this.#options
    const common = this.#since
    const operations = log.after(common).map((version) => this.#deleteRecordOperation(version))
    for (const { key, value } of entries) {
      operations.push(value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value })
      if (value !== undefined) this.#raiseRequiredVersion(decodeEntry(value).version)
    }
    if (purged !== undefined) this.#raiseRequiredVersion(purged)
    const change = { common, older: older.map(decodeRecord), newer: newer.map(decodeRecord) }
    const last = change.newer.at(-1)?.version ?? common
    for (const value of [...older, ...newer]) {
      const { seq } = decodeRecord(value).version
      // Skip an older record whose key is taken by a later record.
      if (seq <= last.seq - bounds.retained) continue
      operations.push({ kind: 'put', key: recordKey(partition, seq, bounds.retained), value })
    }
    if (this.#resync !== undefined && isFinished(this.#resync)) this.#resync = undefined
    // The replica stays incomplete until it has the full number of retained records.
    const keptRecords = log.before(common.seq + 1)
    const recordCount = older.length + keptRecords.length + newer.length
    const hasAllRecords = recordCount >= Math.min(last.seq, bounds.retained)
    const hasRequiredVersion = compareWriteVersions(last, this.#requiredVersion) >= 0
    const becomesComplete = this.#resync === undefined && hasAllRecords && hasRequiredVersion
    const completeUpTo = becomesComplete ? undefined : this.#completeUpTo
    // The removed records may have implied the promise for their epoch, so write it explicitly.
    if (last.epoch < promised()) operations.push(sealOperation(partition, promised()))
    if (isComplete() !== becomesComplete)
      operations.push(incompleteOperation(partition, completeUpTo))
    const isAtEnd = compareWriteVersions(last, endOf(history)) >= 0 || newer.length === 0
    this.#isDone = becomesComplete && isAtEnd
    this.#since = last
    this.#options.persist(operations, last, { ...change, completeUpTo })
  }

  #deleteRecordOperation({ seq }: Version): EngineOperation {
    const { partition, bounds } = this.#options
    return { kind: 'delete', key: recordKey(partition, seq, bounds.retained) }
  }

  /** Records that local entries may reflect the source's state at this version. */
  #raiseRequiredVersion(version: Version): void {
    this.#requiredVersion = laterOf(this.#requiredVersion, version)
  }

  /** Requests the next records, and the entries of `keys`. */
  #pullRecords(keys: readonly Uint8Array[]): void {
    const { epoch, log, nextRequestNumber } = this.#options
    const since = this.#since
    const oldest = Math.min(log.oldest, since.seq + 1)
    this.#send({
      kind: 'pull',
      epoch,
      turn: nextRequestNumber(),
      since,
      keys,
      oldest,
      after: undefined,
    })
  }

  #send(request: FetchRequest, window?: KeyWindow): void {
    this.#ageTicks = 0
    this.#pending = { request, window }
    this.#options.send(this.#options.from, request)
  }
}

type Resync = {
  /** The first key that has not been compared; undefined when all keys have been compared. */
  readonly start: Uint8Array | undefined
  /** Differing keys that have not been requested yet. */
  readonly differences: Difference[]
}

function isFinished({ start, differences }: Resync): boolean {
  return start === undefined && differences.length === 0
}

/**
 * A request in flight. `window` has the local entries in its range; undefined for record requests.
 */
type PendingRequest = { readonly request: FetchRequest; readonly window: KeyWindow | undefined }

/** The change that a fetch's commit makes to the log. See `Log.replace`. */
export type LogChange = {
  readonly common: Version
  readonly older: readonly RetainedRecord[]
  readonly newer: readonly RetainedRecord[]
  /** Version up to which the replica had every write; undefined if this commit completes it. */
  readonly completeUpTo: Version | undefined
}

export type FetchOptions = {
  readonly partition: PartitionId
  readonly from: NodeId
  readonly epoch: number
  /** The writes in the source's log. */
  readonly history: readonly Run[]
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  /** Reports whether this replica has every write up to its last version. */
  readonly isComplete: () => boolean
  /**
   * If the replica is incomplete: the version up to which it had every write, or `VERSION_UNKNOWN`.
   */
  readonly completeUpTo: Version | undefined
  /** Returns the epoch that this replica has promised. */
  readonly promised: () => number
  readonly nextRequestNumber: () => number
  readonly send: (to: NodeId, request: FetchRequest) => void
  /** Starts a scan, and returns the token that identifies its result. */
  readonly scan: (range: EngineRange) => number
  /** Commits the operations. Once they are durable, applies `change` and calls `persisted`. */
  readonly persist: (
    operations: readonly EngineOperation[],
    version: Version | undefined,
    change: LogChange | undefined,
  ) => void
}
