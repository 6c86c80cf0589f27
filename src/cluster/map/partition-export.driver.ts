/**
 * Reads whole partitions on their primary, for backups.
 *
 * A partition's cursor is the hash of its last write record that changed an entry. The record has a
 * unique request id, so a cursor never matches another cluster's data. As long as the retained
 * records reach back to a cursor, they also list the entries written or deleted since.
 *
 * A replica can be missing entries until it is repaired, and a repair leaves no write record. In a
 * cluster, a cursor is therefore valid only for the process that issued it, and only until that
 * process repairs the partition.
 */

import { randomUUID } from 'node:crypto'
import { concat, hex, keyAfter, utf8 } from '../../base/bytes.ts'
import { isDamage } from '../../base/fault.ts'
import { sha256 } from '../../base/hash.ts'
import type { PartitionId } from '../../base/ids.ts'
import type { Version } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type Engine,
  type EngineEntry,
  type EngineSnapshot,
  isTruncated,
} from '../../storage/index.ts'
import { decodeEntry, isDamagedValue } from './entry.ts'
import {
  CURSOR_EMPTY,
  type EntryKey,
  type ExportPage,
  type ExportQuery,
  type MapEntry,
} from './export-call.ts'
import type { ReplicaHost } from './host/replica-host.driver.ts'
import { isUnused } from './host/stored-history.driver.ts'
import {
  entryKey,
  entryPrefix,
  keySuffix,
  parseEntryKey,
  partitionPrefix,
  partitionRange,
  prefixEnd,
  recordKey,
  recordKeys,
  spacePrefix,
  tryParseEntryKey,
} from './key.ts'
import type { MapRefusal } from './map-call.ts'
import { consistencyOf } from './partitioning.ts'
import type { RecordRepair } from './repair/record-repair.driver.ts'
import { decodeRecord, RECORDS_RETAINED, WHOLE_PARTITION } from './replica/index.ts'

export type PartitionExportParts = {
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly repair: RecordRepair
  /** Whether this is a single node, where everything on disk is committed. */
  readonly isAlone: boolean
}

/** Page limits in entries and bytes. A full page takes a few milliseconds to read. */
const PAGE_ENTRIES = 1_000
export const EXPORT_PAGE_BYTES = 1_024 * 1_024

/** Maximum number of open snapshots. Enough for several backups, which each use a few at a time. */
const SNAPSHOTS_MAX = 64

/** Idle time after which a snapshot is released. An open snapshot keeps deleted values on disk. */
const SNAPSHOT_IDLE_MS = 60_000

/** Records that are prefetched for a cursor. It needs more only after many purges in a row. */
const CURSOR_RECORDS = 4

/** Number of bytes of a record's SHA-256 that form its cursor. */
const CURSOR_BYTES = 16

/** Length limit of the hex text that stands in for an unreadable key. */
const DAMAGED_KEY_HEX_DIGITS_MAX = 200

type ExportResult<T> = Promise<Result<T, MapRefusal>>

type Changes = Pick<ExportPage, 'entries' | 'deleted'>

/** An export whose last page has not been read. */
type OpenExport = {
  readonly partition: PartitionId
  readonly cursor: string
  readonly snapshot: EngineSnapshot
  readonly timer: NodeJS.Timeout
}

export class PartitionExport {
  readonly #parts: PartitionExportParts
  readonly #openExports = new Map<string, OpenExport>()
  readonly #bootId = randomUUID()
  #isClosed = false

  constructor(parts: PartitionExportParts) {
    this.#parts = parts
  }

  /** Returns the cursor of the partition's committed state. */
  async cursor(partition: PartitionId): ExportResult<string> {
    const { host, engine } = this.#parts
    if (host.opened(partition) === undefined && (await isUnused(engine, partition)))
      return ok(CURSOR_EMPTY)
    await this.#prefetch(partition)
    return this.#readCommitted(partition, ({ seq }) => this.#cursorAt(partition, seq))
  }

  /** Returns a committed version that includes every write acknowledged so far. */
  version(partition: PartitionId): ExportResult<Version> {
    return this.#readCommitted(partition, (version) => version)
  }

  /**
   * Returns a page of the export, or undefined if the export must be restarted: it is not open on
   * this node, its snapshot has expired, or it hit damage that has just been repaired. Rejects with
   * `data-damaged` if even the keys are unreadable.
   */
  async page(partition: PartitionId, query: ExportQuery): ExportResult<ExportPage | undefined> {
    const tryRepair = () => this.#parts.repair.repairRange(partition, partitionRange(partition))
    try {
      const page = await this.#page(partition, query)
      if (!page.ok || page.value?.damaged === undefined) return page
      const isRepaired = await tryRepair()
      if (!isRepaired) return page
      const { next } = page.value
      if (next !== undefined) this.#release(parsePosition(next).id)
      return ok(undefined)
    } catch (error) {
      if (isDamage(error) && (await tryRepair())) return ok(undefined)
      throw error
    }
  }

  async #page(partition: PartitionId, query: ExportQuery): ExportResult<ExportPage | undefined> {
    if (query.after !== undefined) {
      const { id, suffix } = parsePosition(query.after)
      const last = concat([partitionPrefix(partition), suffix])
      return ok(await this.#scan(id, partition, query, keyAfter(last)))
    }
    await this.#prefetch(partition, query)
    if (this.#openExports.size >= SNAPSHOTS_MAX) {
      return err({ kind: 'unavailable', reason: 'too many backups are reading from this node' })
    }
    const id = randomUUID()
    // Try an incremental export first. If that is impossible, open a snapshot for a full export.
    const update = await this.#readCommitted(partition, ({ seq }) => {
      const cursor = this.#cursorAt(partition, seq)
      const changes = this.#readChanges(partition, seq, query)
      if (changes !== undefined) return { cursor, isUpdate: true, ...changes, next: undefined }
      const timer = setTimeout(() => this.#release(id), SNAPSHOT_IDLE_MS).unref()
      const snapshot = this.#parts.engine.snapshot(boundsOf(partition, query))
      this.#openExports.set(id, { partition, cursor, snapshot, timer })
      return undefined
    })
    if (!update.ok) {
      this.#release(id)
      return update
    }
    if (update.value !== undefined) return update
    return ok(await this.#scan(id, partition, query))
  }

  /** Releases all snapshots, so that the engine can close. */
  close(): void {
    this.#isClosed = true
    for (const id of this.#openExports.keys()) this.#release(id)
  }

  /** Loads the records that a cursor needs, and what an incremental export would read. */
  async #prefetch(partition: PartitionId, query?: ExportQuery): Promise<void> {
    const { host, engine } = this.#parts
    const { seq } = (await host.replica(partition)).version()
    const afterSeq = query?.since === undefined ? Math.max(0, seq - CURSOR_RECORDS) : 0
    const prefetching = engine.prefetch(recordKeys(partition, afterSeq, seq, RECORDS_RETAINED))
    await prefetching
    if (prefetching === undefined || query?.since === undefined || this.#isClosed) return
    const keys: Uint8Array[] = []
    for (const { record, cursor } of this.#readRecords(partition, seq)) {
      if (cursor === query.since) return await engine.prefetch(keys)
      if (!isWanted(record.space, query)) continue
      const prefix = entryPrefix(partition, record.space, record.partitionKey)
      keys.push(...record.sortKeys.map((sortKey) => entryKey(prefix, sortKey)))
    }
  }

  /** Calls `read` with the engine's last version, and resolves once that state is committed. */
  async #readCommitted<T>(partition: PartitionId, read: (last: Version) => T): ExportResult<T> {
    const { host, isAlone } = this.#parts
    const replica = await host.replica(partition)
    if (this.#isClosed) return err({ kind: 'unavailable', reason: 'this node has stopped' })
    const refusal = host.refusal()
    if (refusal !== undefined) return err(refusal)
    const confirmed = isAlone ? ok(undefined) : host.read(partition, replica, WHOLE_PARTITION)
    const value = read(replica.version())
    const outcome = await confirmed
    return outcome.ok ? ok(value) : outcome
  }

  /** Reads a value. Returns 'damaged' for a damaged value, which forces a full export. */
  #get(partition: PartitionId, key: Uint8Array): Uint8Array | 'damaged' | undefined {
    try {
      return this.#parts.engine.get(key)
    } catch (error) {
      if (!isDamage(error)) throw error
      this.#parts.repair.suspect(partition)
      return 'damaged'
    }
  }

  /** Yields the retained records from `seq` backwards, up to the first gap. */
  *#readRecords(partition: PartitionId, seq: number) {
    const { isAlone, repair } = this.#parts
    const salt = utf8(isAlone ? '' : `${this.#bootId} ${repair.repairsOf(partition)}`)
    for (let recordSeq = seq; recordSeq > 0; recordSeq--) {
      const bytes = this.#get(partition, recordKey(partition, recordSeq, RECORDS_RETAINED))
      if (bytes === undefined || bytes === 'damaged') return
      const record = decodeRecord(bytes)
      if (record.version.seq !== recordSeq) return
      const digest = sha256(concat([bytes, salt]))
      yield { record, cursor: hex(digest.subarray(0, CURSOR_BYTES)) }
    }
  }

  /** Returns the cursor of the last write up to `seq` that changed an entry. */
  #cursorAt(partition: PartitionId, seq: number): string {
    let unreadCount = seq
    for (const { record, cursor } of this.#readRecords(partition, seq)) {
      if (record.sortKeys.length > 0) return cursor
      unreadCount--
    }
    // If the last change is older than the retained records, return a cursor that never matches.
    return unreadCount === 0 ? CURSOR_EMPTY : randomUUID()
  }

  /**
   * Returns the entries written and deleted after `query.since`. Returns undefined if a full export
   * is needed: the records do not reach back that far, the changes exceed a page or include a
   * damaged value, or an entry was deleted and the query does not set `listsDeleted`.
   */
  #readChanges(partition: PartitionId, seq: number, query: ExportQuery): Changes | undefined {
    if (query.since === undefined) return undefined
    const seenKeys = new Set<string>()
    const entries: MapEntry[] = []
    const deleted: EntryKey[] = []
    let sizeBytes = 0
    for (const { record, cursor } of this.#readRecords(partition, seq)) {
      if (cursor === query.since) return deleted.length === 0 ? { entries } : { entries, deleted }
      const { space, partitionKey, sortKeys } = record
      if (!isWanted(space, query)) continue
      const prefix = entryPrefix(partition, space, partitionKey)
      for (const sortKey of sortKeys) {
        const key = entryKey(prefix, sortKey)
        if (seenKeys.has(hex(key))) continue
        seenKeys.add(hex(key))
        const value = this.#get(partition, key)
        if (value === 'damaged') return undefined
        sizeBytes += key.length + (value?.length ?? 0)
        if (sizeBytes > EXPORT_PAGE_BYTES) return undefined
        const entry = value && decodeLiveEntry(partition, { key, value })
        if (entry !== undefined) entries.push(entry)
        else if (query.listsDeleted) deleted.push({ space, partitionKey, sortKey })
        else return undefined
      }
    }
    return undefined
  }

  async #scan(
    id: string,
    partition: PartitionId,
    query: ExportQuery,
    from?: Uint8Array,
  ): Promise<ExportPage | undefined> {
    const openExport = this.#openExports.get(id)
    if (openExport?.partition !== partition) return undefined
    openExport.timer.refresh()
    const { gte, lt } = boundsOf(partition, query)
    const range = { gte: from ?? gte, lt, limit: PAGE_ENTRIES, bytesMax: EXPORT_PAGE_BYTES }
    const found = await openExport.snapshot
      .scan({ ...range, includesDamaged: true })
      .catch((error) => {
        this.#release(id)
        throw error
      })
    if (found === undefined) {
      this.#release(id)
      return undefined
    }
    const last = isTruncated(range, found) ? found.at(-1)?.key : undefined
    if (last === undefined) this.#release(id)
    const damaged = found
      .flatMap(({ key, value }) => (isDamagedValue(value) ? parseDamagedKey(key) : []))
      .filter(({ space }) => isWanted(space, query))
    const entries = found
      .filter(({ value }) => !isDamagedValue(value))
      .flatMap((entry) => decodeLiveEntry(partition, entry) ?? [])
      .filter(({ space }) => isWanted(space, query))
    const next = last && formatPosition(id, keySuffix(endOfPage(partition, last, query)))
    const page = { cursor: openExport.cursor, isUpdate: false, entries, next }
    return damaged.length === 0 ? page : { ...page, damaged }
  }

  #release(id: string): void {
    const openExport = this.#openExports.get(id)
    this.#openExports.delete(id)
    clearTimeout(openExport?.timer)
    openExport?.snapshot.release()
  }
}

/** Formats a page's `next` from the export's id and the `keySuffix` at which the page ends. */
function formatPosition(id: string, suffix: Uint8Array): string {
  return `${id}.${hex(suffix)}`
}

function parsePosition(position: string): { readonly id: string; readonly suffix: Uint8Array } {
  const [id = '', suffixHex = ''] = position.split('.')
  return { id, suffix: Buffer.from(suffixHex, 'hex') }
}

/** Returns the key range to scan: one space if the query has only one, or the whole partition. */
function boundsOf(partition: PartitionId, { spaces, isInverted }: ExportQuery) {
  const isSingleSpace = spaces.length === 1 && !isInverted
  const onlySpace = isSingleSpace ? spaces[0] : undefined
  const prefix =
    onlySpace === undefined ? partitionPrefix(partition) : spacePrefix(partition, onlySpace)
  return { gte: prefix, lt: prefixEnd(prefix) }
}

function isWanted(space: string, { spaces, isInverted }: ExportQuery): boolean {
  return spaces.includes(space) !== isInverted
}

/**
 * Returns the key after which the next page begins. Skips the rest of an excluded space, because
 * such a space, like the search index, can have more entries than the exported spaces.
 */
function endOfPage(partition: PartitionId, last: Uint8Array, query: ExportQuery): Uint8Array {
  const space = tryParseEntryKey(last)?.space
  if (space === undefined || isWanted(space, query)) return last
  return prefixEnd(spacePrefix(partition, space))
}

/** Parses the key of a damaged entry, with placeholders if the key itself is damaged. */
function parseDamagedKey(key: Uint8Array): EntryKey {
  const {
    space = 'unknown',
    partitionKey = '',
    sortKey = hex(key).slice(0, DAMAGED_KEY_HEX_DIGITS_MAX),
  } = tryParseEntryKey(key) ?? {}
  return { space, partitionKey, sortKey }
}

/** Decodes an engine entry, or returns undefined for a tombstone. */
function decodeLiveEntry(partition: PartitionId, found: EngineEntry): MapEntry | undefined {
  const { version, value } = decodeEntry(found.value)
  const isEventual = consistencyOf(partition) === 'eventual'
  return value && { ...parseEntryKey(found.key), isEventual, version, value }
}
