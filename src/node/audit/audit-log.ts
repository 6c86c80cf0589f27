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
  ascendingKey,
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
  /** Whether all members read the space `audit`. */
  readonly isKnownByAll: () => boolean
}

export type AuditQuery = AuditFilter & {
  readonly count: number
  readonly sinceMs?: number | undefined
  readonly untilMs?: number | undefined
  /** The `next` of the previous page. */
  readonly after?: string | undefined
}

/** Newest first. With `next` there may be more, even if this page is empty. */
export type AuditPage = { readonly entries: AuditEntry[]; readonly next?: string | undefined }

type Keyed = { readonly key: string; readonly entry: AuditEntry }

const SPACE = 'audit'

/** Bounds a query whose filter matches little to a fraction of a second. */
const EXAMINED_MAX = 20_000

/** How long a cluster may have been switched off without expired months staying for good. */
const MONTHS_SWEPT = 24

/** The audit log in the map: who has changed what. */
export class AuditLog {
  readonly #options: AuditLogOptions
  readonly #space: MapSpace
  readonly #releasedSpace: MapSpace

  constructor(options: AuditLogOptions) {
    this.#options = options
    this.#space = options.map.space(SPACE)
    this.#releasedSpace = options.map.space('platform')
  }

  /** `id` is unique in the cluster. */
  append(entry: AuditEntry, id: string): void {
    const { writer, isKnownByAll } = this.#options
    const month = monthOf(entry.timeMs)
    if (isKnownByAll()) {
      const sortKey = descendingKey(entry.timeMs, id)
      writer.add({ space: this.#space, partitionKey: month, sortKey, value: entry })
    } else {
      const [space, sortKey] = [this.#releasedSpace, ascendingKey(entry.timeMs, id)]
      writer.add({ space, partitionKey: `audit ${month}`, sortKey, value: entry })
    }
  }

  async query(query: AuditQuery, nowMs: number): Promise<Result<AuditPage, Unavailable>> {
    await this.#options.writer.flush()
    const { sinceMs = 0, untilMs } = query
    const after = query.after ?? (untilMs === undefined ? '' : descendingKey(untilMs))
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

  /** Deletes the months that are no longer kept, as far as the map answers. Counts the entries. */
  async deleteExpired(
    nowMs: number,
    signal: AbortSignal,
  ): Promise<{ readonly count: number; readonly failure: JobResult }> {
    let count = 0
    let failure: JobResult
    for (let back = MONTHS_KEPT; back < MONTHS_KEPT + MONTHS_SWEPT; back++) {
      const month = monthOf(nowMs, back)
      for await (const page of scanPages(this.#space, month, '', { limit: OPERATIONS_MAX })) {
        if (!page.ok) return { count, failure: page }
        if (signal.aborted) return { count, failure }
        const deletes = page.value.map(({ sortKey }) => ({ kind: 'delete' as const, sortKey }))
        const requestId = this.#options.newRequestId()
        if (deletes.length === 0) break
        const written = await this.#space.write(month, deletes, { requestId })
        if (written.ok) count += deletes.length
        else
          failure = err({ reason: `audit log entries could not be deleted: ${written.error.kind}` })
      }
    }
    return { count, failure }
  }

  /** All entries after a descending key, in pages, from both places. */
  async *#pages(
    start: string,
    sinceMs: number,
    nowMs: number,
  ): AsyncGenerator<Result<Keyed[], Unavailable>> {
    const newest = monthOf(start === '' ? nowMs : Math.min(nowMs, timeOfKey(invertKey(start))))
    for (let back = 0; back < MONTHS_KEPT && monthOf(nowMs, back) >= monthOf(sinceMs); back++) {
      const month = monthOf(nowMs, back)
      if (month > newest) continue
      const released = await this.#releasedEntries(month)
      if (!released.ok) return yield released
      let waiting = released.value.filter(({ key }) => key > start)
      for (let after: string | undefined = start; after !== undefined; ) {
        const page = await this.#space.scan(month, '', { after })
        if (!page.ok) return yield page
        const { entries, next }: typeof page.value = page.value
        const due = waiting.filter(({ key }) => next === undefined || key <= next)
        waiting = waiting.filter(({ key }) => next !== undefined && key > next)
        const keyed = entries.flatMap(({ sortKey, value }) => keyedOf(sortKey, value))
        yield ok([...keyed, ...due].sort((a, b) => (a.key < b.key ? -1 : 1)))
        after = next
      }
    }
  }

  /** A month in the format of 0.2.0, which recorded no deploys and so has few entries. */
  async #releasedEntries(month: string): Promise<Result<Keyed[], Unavailable>> {
    const entries = await scanAll(this.#releasedSpace, `audit ${month}`)
    if (!entries.ok) return entries
    return ok(entries.value.flatMap(({ sortKey, value }) => keyedOf(invertKey(sortKey), value)))
  }
}

/** Returns the partitions that receive new entries, including late entries of the previous month. */
export function recentAuditPartitions(nowMs: number): readonly PartitionId[] {
  return [0, 1].map((back) => partitionOf(SPACE, monthOf(nowMs, back)))
}

function keyedOf(key: string, value: Uint8Array): Keyed[] {
  const entry = decodeEntry<AuditEntry>(value)
  return entry === undefined ? [] : [{ key, entry }]
}
