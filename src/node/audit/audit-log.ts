import type { PartitionId, RequestId } from '../../base/ids.ts'
import type { JobResult } from '../../base/jobs.ts'
import {
  type DistributedMap,
  type MapSpace,
  OPERATIONS_MAX,
  type Unavailable,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll, scanPages } from '../../base/scan.ts'
import { partitionOf } from '../../cluster/map/index.ts'
import {
  type AuditEntry,
  type AuditFilter,
  descendingKey,
  invertKey,
  MONTHS_KEPT,
  matches,
  monthOf,
  timeOfKey,
} from './audit-entry.ts'
import { type BatchWriter, decodeEntry } from './batch-writer.ts'

export type AuditLogOptions = {
  readonly map: DistributedMap
  readonly writer: BatchWriter
  readonly newRequestId: () => RequestId
}

export type AuditQuery = AuditFilter & {
  readonly count: number
  readonly sinceMs?: number | undefined
  readonly untilMs?: number | undefined
  /** Cursor: the `next` value of the previous page. */
  readonly after?: string | undefined
}

/**
 * A page of entries, newest first. If `next` is set there may be more, even if the page is empty.
 */
export type AuditPage = { readonly entries: AuditEntry[]; readonly next?: string | undefined }

type KeyedEntry = { readonly key: string; readonly entry: AuditEntry }

const SPACE = 'audit'

/** Limit on the entries that one query scans. Keeps a query with few matches under a second. */
const EXAMINED_MAX = 20_000

/**
 * Number of expired months that a sweep covers. A cluster can be down this long without leaving
 * expired entries behind.
 */
const MONTHS_SWEPT = 24

/** Stores and queries the audit log in the map. */
export class AuditLog {
  readonly #options: AuditLogOptions
  readonly #space: MapSpace
  readonly #legacySpace: MapSpace

  constructor(options: AuditLogOptions) {
    this.#options = options
    this.#space = options.map.space(SPACE)
    this.#legacySpace = options.map.space('platform')
  }

  /** Queues an entry for writing. `id` must be unique in the cluster. */
  append(entry: AuditEntry, id: string): void {
    const partitionKey = monthOf(entry.timeMs)
    const sortKey = descendingKey(entry.timeMs, id)
    this.#options.writer.add({ space: this.#space, partitionKey, sortKey, value: entry })
  }

  async query(query: AuditQuery, nowMs: number): Promise<Result<AuditPage, Unavailable>> {
    await this.#options.writer.flush()
    const { sinceMs = 0, untilMs } = query
    const firstPageStart = untilMs === undefined ? '' : descendingKey(untilMs)
    const after = query.after ?? firstPageStart
    const entries: AuditEntry[] = []
    let examined = 0
    for await (const page of this.#pages(after, sinceMs, nowMs)) {
      if (!page.ok) return page
      for (const { key, entry } of page.value) {
        if (entry.timeMs < sinceMs) return ok({ entries })
        if (matches(entry, query)) entries.push(entry)
        examined += 1
        if (entries.length === query.count || examined === EXAMINED_MAX) {
          return ok({ entries, next: key })
        }
      }
    }
    return ok({ entries })
  }

  /**
   * Deletes the entries of expired months from the `audit` space. Returns the number deleted, and
   * any failure.
   */
  async deleteExpired(
    nowMs: number,
    signal: AbortSignal,
  ): Promise<{ readonly count: number; readonly failure: JobResult }> {
    let count = 0
    let failure: JobResult
    for (let monthsAgo = MONTHS_KEPT; monthsAgo < MONTHS_KEPT + MONTHS_SWEPT; monthsAgo++) {
      const month = monthOf(nowMs, monthsAgo)
      for await (const page of scanPages(this.#space, month, '', { limit: OPERATIONS_MAX })) {
        if (!page.ok) return { count, failure: page }
        if (signal.aborted) return { count, failure }
        const deletes = page.value.map(({ sortKey }) => ({ kind: 'delete' as const, sortKey }))
        const requestId = this.#options.newRequestId()
        if (deletes.length === 0) break
        const written = await this.#space.write(month, deletes, { requestId })
        if (written.ok) {
          count += deletes.length
        } else {
          failure = err({ reason: `audit log entries could not be deleted: ${written.error.kind}` })
        }
      }
    }
    return { count, failure }
  }

  /**
   * Yields the entries after the descending key `start`, merged from the current and legacy spaces.
   */
  async *#pages(
    start: string,
    sinceMs: number,
    nowMs: number,
  ): AsyncGenerator<Result<KeyedEntry[], Unavailable>> {
    const startMs = start === '' ? nowMs : Math.min(nowMs, timeOfKey(invertKey(start)))
    const newestMonth = monthOf(startMs)
    const oldestMonth = monthOf(sinceMs)
    for (let monthsAgo = 0; monthsAgo < MONTHS_KEPT; monthsAgo++) {
      const month = monthOf(nowMs, monthsAgo)
      if (month < oldestMonth) return
      if (month > newestMonth) continue
      const legacy = await this.#readLegacyEntries(month)
      if (!legacy.ok) return yield legacy
      let remainingLegacy = legacy.value.filter(({ key }) => key > start)
      let after: string | undefined = start
      while (after !== undefined) {
        const page = await this.#space.scan(month, '', { after })
        if (!page.ok) return yield page
        const { entries, next }: typeof page.value = page.value
        const isInPage = ({ key }: KeyedEntry) => next === undefined || key <= next
        const legacyInPage = remainingLegacy.filter(isInPage)
        remainingLegacy = remainingLegacy.filter((entry) => !isInPage(entry))
        const keyed = entries.flatMap(({ sortKey, value }) => decodeKeyed(sortKey, value))
        yield ok([...keyed, ...legacyInPage].sort((a, b) => (a.key < b.key ? -1 : 1)))
        after = next
      }
    }
  }

  /**
   * Reads a whole month in the 0.2.0 format. That version recorded no deploys, so months are small.
   */
  async #readLegacyEntries(month: string): Promise<Result<KeyedEntry[], Unavailable>> {
    const entries = await scanAll(this.#legacySpace, `audit ${month}`)
    if (!entries.ok) return entries
    return ok(entries.value.flatMap(({ sortKey, value }) => decodeKeyed(invertKey(sortKey), value)))
  }
}

/** Returns the partitions that receive new entries, including late entries of the previous month. */
export function recentAuditPartitions(nowMs: number): readonly PartitionId[] {
  return [0, 1].map((monthsAgo) => partitionOf(SPACE, monthOf(nowMs, monthsAgo)))
}

function decodeKeyed(key: string, value: Uint8Array): KeyedEntry[] {
  const entry = decodeEntry<AuditEntry>(value)
  return entry === undefined ? [] : [{ key, entry }]
}
