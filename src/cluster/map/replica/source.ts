import { hex, keyAfter } from '../../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import { type EngineEntry, type EngineRange, isTruncated } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { partitionPrefix, prefixEnd } from '../key.ts'
import { PAGE_BYTES_MAX, PULLED_BYTES_MAX, type ReplicaBounds } from './bound.ts'
import type { Log } from './log.ts'
import type { FetchRequest, Page, Pull, RecordPage } from './message.ts'
import { compareRanges, coveredBy, windowOf, windowScan } from './range-hash.ts'
import { decodeEntryKeys, decodeRecord, findRecord } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * Serves the requests of another replica's `Fetch` from the local durable state. It keeps no state
 * between requests.
 *
 * The writes after `since` are sent as records with their entries. If the retained records do not
 * reach back that far, the response is a page of entries, which makes the other replica resync.
 */
export class Source {
  readonly #options: SourceOptions
  /** The scan in progress for each replica's latest request. */
  readonly #scans = new Map<NodeId, Scan>()

  constructor(options: SourceOptions) {
    this.#options = options
  }

  /** The last write that is visible in the engine, which may be ahead of the log. */
  get storedVersion(): Version {
    const { log, view, partition, bounds } = this.#options
    const read = (key: Uint8Array) => readOrEmpty(view, key)
    const isStored = (version: Version) => findRecord(read, partition, version, bounds.retained)
    return log.pending.findLast(isStored) ?? log.durable
  }

  /** Responds to a request, either immediately or after a scan. */
  respond(from: NodeId, request: FetchRequest): void {
    // Ignore a resent request whose scan is still running.
    if (this.#scans.get(from)?.request.turn === request.turn) return
    const { log, bounds, scan } = this.#options
    if (request.kind === 'pull') {
      const isHandled = this.#respondWithRecords(from, request)
      if (isHandled) return
    }
    const range =
      request.kind === 'pull'
        ? this.#pageRange(request)
        : windowScan(coveredBy(request.hashes), bounds)
    this.#scans.set(from, { token: scan(range), request, range, at: log.durable })
  }

  /** Responds to the request that started this scan. Returns false if there is no such request. */
  scanned(token: number, found: readonly EngineEntry[]): boolean {
    const pending = [...this.#scans].find(([, scan]) => scan.token === token)
    if (pending === undefined) return false
    const [from, scan] = pending
    this.#scans.delete(from)
    this.#options.send(from, this.#scanResponse(scan, found))
    return true
  }

  /** Drops the request whose scan has failed, without a response. */
  unreadable(token: number): void {
    for (const [from, scan] of this.#scans) {
      if (scan.token === token) this.#scans.delete(from)
    }
  }

  /** Drops all pending requests. Call it when a new epoch begins. */
  forget(): void {
    this.#scans.clear()
  }

  /** Handles a pull from the retained records. Returns false if the pull needs a scan instead. */
  #respondWithRecords(from: NodeId, request: Pull): boolean {
    const { log, send } = this.#options
    const { since, after } = request
    if (since === undefined || after !== undefined) return false
    if (!log.reachesBackTo(since)) return false
    const page = this.#recordPage(request, since)
    if (page === 'too-large') return false
    if (page !== 'trimmed') send(from, page)
    return true
  }

  /**
   * Builds a page of records. Returns 'trimmed' if the engine is a commit ahead of the log and has
   * dropped a record; the requester then retries. Returns 'too-large' if the requested entries, or
   * the entries of one record, do not fit in a page; the requester then resyncs.
   */
  #recordPage(
    { epoch, turn, keys, oldest }: Pull,
    since: Version,
  ): RecordPage | 'trimmed' | 'too-large' {
    const { log, partition, bounds } = this.#options
    const entries = new Map<string, PulledEntry>()
    let bytes = 0
    for (const key of keys) {
      const found = this.#readNewEntries([key], entries)
      bytes += bytesOf(found.values())
      if (bytes > PULLED_BYTES_MAX) return 'too-large'
      for (const [name, entry] of found) entries.set(name, entry)
    }
    const newer: Uint8Array[] = []
    for (const version of log.after(since)) {
      const record = this.#record(version)
      if (record === undefined) return 'trimmed'
      const found = this.#readNewEntries(decodeEntryKeys(partition, record), entries)
      bytes += record.length + bytesOf(found.values())
      if (newer.length > 0 && bytes > bounds.pageBytes) break
      if (bytes > PAGE_BYTES_MAX) return 'too-large'
      newer.push(record)
      for (const [name, entry] of found) entries.set(name, entry)
    }
    // Collect older records newest first, so that a full page leaves no gap before the later
    // records.
    const older: Uint8Array[] = []
    for (const version of log.before(Math.min(oldest, since.seq + 1)).toReversed()) {
      const record = this.#record(version)
      if (record === undefined) return 'trimmed'
      bytes += record.length
      if (newer.length + older.length > 0 && bytes > bounds.pageBytes) break
      older.unshift(record)
    }
    const unsent = log.after(since).slice(newer.length)
    const purged = this.#lastPurge([...unsent, ...log.pending])
    return { kind: 'records', epoch, turn, older, newer, entries: [...entries.values()], purged }
  }

  /** Returns the last of these writes that is a purge and is stored in the engine. */
  #lastPurge(versions: readonly Version[]): Version | undefined {
    return versions.findLast((version) => {
      const record = this.#record(version)
      return record !== undefined && decodeRecord(record).purged !== undefined
    })
  }

  /** Reads the current entries of the keys that are not in `page` yet, keyed by hex key. */
  #readNewEntries(
    keys: readonly Uint8Array[],
    page: ReadonlyMap<string, PulledEntry>,
  ): ReadonlyMap<string, PulledEntry> {
    const found = new Map<string, PulledEntry>()
    for (const key of keys) {
      const name = hex(key)
      if (!page.has(name)) found.set(name, { key, value: this.#options.view(key) })
    }
    return found
  }

  #record(version: Version): Uint8Array | undefined {
    const { view, partition, bounds } = this.#options
    return findRecord(view, partition, version, bounds.retained)
  }

  #pageRange({ after }: Pull): EngineRange {
    const { partition, bounds } = this.#options
    const prefix = partitionPrefix(partition)
    const gte = after === undefined ? prefix : keyAfter(after)
    return { gte, lt: prefixEnd(prefix), limit: bounds.scanEntries, bytesMax: bounds.pageBytes }
  }

  #scanResponse({ request, range, at }: Scan, found: readonly EngineEntry[]): Page {
    const { epoch, turn } = request
    if (request.kind === 'compare') {
      const differences = compareRanges(request.hashes, windowOf(range, found))
      return { kind: 'differences', epoch, turn, at: this.storedVersion, differences }
    }
    const { since } = request
    const isNewer = ({ value }: EngineEntry) =>
      since === undefined || compareWriteVersions(decodeEntry(value).version, since) > 0
    const next = isTruncated(range, found) ? found.at(-1)?.key : undefined
    return { kind: 'entries', epoch, turn, at, entries: found.filter(isNewer), next }
  }
}

export type SourceOptions = {
  readonly partition: PartitionId
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  /** Starts a scan, and returns the token that identifies its result. */
  readonly scan: (range: EngineRange) => number
  readonly send: (to: NodeId, page: Page) => void
}

type PulledEntry = RecordPage['entries'][number]

type Scan = {
  readonly token: number
  readonly request: FetchRequest
  readonly range: EngineRange
  /** The last durable write when the scan started. */
  readonly at: Version
}

function bytesOf(entries: Iterable<PulledEntry>): number {
  let bytes = 0
  for (const { key, value } of entries) bytes += key.length + (value?.length ?? 0)
  return bytes
}
