import { hex } from '../../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import { type EngineEntry, type EngineRange, isCut } from '../../../storage/index.ts'
import { decodeEntry } from '../entry.ts'
import { keyAfter, partitionPrefix, prefixEnd } from '../key.ts'
import { PAGE_BYTES_MAX, PULLED_BYTES_MAX, type ReplicaBounds } from './bound.ts'
import type { Log } from './log.ts'
import type { FetchRequest, Page, Pull, RecordPage } from './message.ts'
import { compareRanges, coveredBy, windowOf, windowScan } from './range-hash.ts'
import { decodeRecord, findRecord, keysOf } from './record.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * Answers the requests of a `Fetch` from the durable state here. Keeps nothing between two of them.
 *
 * The writes after `since` are sent as records with their entries. If the retained records do not
 * reach back that far, the answer is a page of entries, which makes the other replica resync.
 */
export class Source {
  readonly #options: SourceOptions
  /** The latest of each replica. */
  readonly #scans = new Map<NodeId, Scan>()

  constructor(options: SourceOptions) {
    this.#options = options
  }

  /** The last write that the engine shows, which may be ahead of the log. */
  get storedVersion(): Version {
    const { log, view, partition, bounds } = this.#options
    const intact = (key: Uint8Array) => readOrEmpty(view, key)
    const isStored = (version: Version) => findRecord(intact, partition, version, bounds.retained)
    return log.pending.findLast(isStored) ?? log.durable
  }

  /** Answers now, or after a scan. */
  answer(from: NodeId, request: FetchRequest): void {
    // Repeated while the answer is being made.
    if (this.#scans.get(from)?.request.turn === request.turn) return
    const { log, bounds, scan, send } = this.#options
    if (request.kind === 'pull' && request.since !== undefined && request.after === undefined) {
      const page = log.reachesBackTo(request.since) && this.#records(request, request.since)
      if (page === 'trimmed') return
      if (page && page !== 'too-large') {
        send(from, page)
        return
      }
    }
    const range =
      request.kind === 'pull'
        ? this.#pageScan(request)
        : windowScan(coveredBy(request.hashes), bounds)
    this.#scans.set(from, { token: scan(range), request, range, at: log.durable })
  }

  /** Returns whether the scan belonged to a request, which is answered then. */
  scanned(token: number, found: readonly EngineEntry[]): boolean {
    const [from, scan] = [...this.#scans].find(([, scan]) => scan.token === token) ?? []
    if (from === undefined || scan === undefined) return false
    this.#scans.delete(from)
    this.#options.send(from, this.#pageOf(scan, found))
    return true
  }

  unreadable(token: number): void {
    for (const [from, scan] of this.#scans) if (scan.token === token) this.#scans.delete(from)
  }

  /** Drops requests of an earlier epoch. */
  forget(): void {
    this.#scans.clear()
  }

  /**
   * 'trimmed' when the engine is a commit ahead of the log and has dropped a record; the replica
   * asks again. 'too-large' when the requested entries, or those of one record, no longer fit one
   * page; then the replica resyncs.
   */
  #records(
    { epoch, turn, keys, oldest }: Pull,
    since: Version,
  ): RecordPage | 'trimmed' | 'too-large' {
    const { log, partition, bounds } = this.#options
    const entries = new Map<string, PulledEntry>()
    let bytes = 0
    for (const key of keys) {
      const found = this.#lacking([key], entries)
      bytes += bytesOf(found.values())
      if (bytes > PULLED_BYTES_MAX) return 'too-large'
      for (const [name, entry] of found) entries.set(name, entry)
    }
    const newer: Uint8Array[] = []
    for (const version of log.after(since)) {
      const record = this.#record(version)
      if (record === undefined) return 'trimmed'
      const found = this.#lacking(keysOf(partition, record), entries)
      bytes += record.length + bytesOf(found.values())
      if (newer.length > 0 && bytes > bounds.pageBytes) break
      if (bytes > PAGE_BYTES_MAX) return 'too-large'
      newer.push(record)
      for (const [name, entry] of found) entries.set(name, entry)
    }
    // Newest first, so that there is never a gap before later ones.
    const older: Uint8Array[] = []
    for (const version of log.before(Math.min(oldest, since.seq + 1)).toReversed()) {
      const record = this.#record(version)
      if (record === undefined) return 'trimmed'
      bytes += record.length
      if (newer.length + older.length > 0 && bytes > bounds.pageBytes) break
      older.unshift(record)
    }
    const purged = this.#lastPurge([...log.after(since).slice(newer.length), ...log.pending])
    return { kind: 'records', epoch, turn, older, newer, entries: [...entries.values()], purged }
  }

  /** The last of these writes that is a purge and in the engine. */
  #lastPurge(versions: readonly Version[]): Version | undefined {
    return versions.findLast((version) => {
      const record = this.#record(version)
      return record !== undefined && decodeRecord(record).purged !== undefined
    })
  }

  /** The entries of these keys, as they are now and by name, that the page does not have yet. */
  #lacking(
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

  #pageScan({ after }: Pull): EngineRange {
    const { partition, bounds } = this.#options
    const prefix = partitionPrefix(partition)
    const gte = after === undefined ? prefix : keyAfter(after)
    return { gte, lt: prefixEnd(prefix), limit: bounds.scanEntries, bytesMax: bounds.pageBytes }
  }

  #pageOf({ request, range, at }: Scan, found: readonly EngineEntry[]): Page {
    const { epoch, turn } = request
    if (request.kind === 'compare') {
      const differences = compareRanges(request.hashes, windowOf(range, found))
      return { kind: 'differences', epoch, turn, at: this.storedVersion, differences }
    }
    const { since } = request
    const isNewer = ({ value }: EngineEntry) =>
      since === undefined || compareWriteVersions(decodeEntry(value).version, since) > 0
    const next = isCut(range, found) ? found.at(-1)?.key : undefined
    return { kind: 'entries', epoch, turn, at, entries: found.filter(isNewer), next }
  }
}

export type SourceOptions = {
  readonly partition: PartitionId
  readonly bounds: ReplicaBounds
  readonly log: Log
  readonly view: View
  /** Gives the token of the answer. */
  readonly scan: (range: EngineRange) => number
  readonly send: (to: NodeId, page: Page) => void
}

type PulledEntry = RecordPage['entries'][number]

type Scan = {
  readonly token: number
  readonly request: FetchRequest
  readonly range: EngineRange
  readonly at: Version
}

function bytesOf(entries: Iterable<PulledEntry>): number {
  let bytes = 0
  for (const { key, value } of entries) bytes += key.length + (value?.length ?? 0)
  return bytes
}
