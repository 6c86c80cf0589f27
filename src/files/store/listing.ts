import { SCAN_LIMIT_MAX } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import type { Outcome } from '../refusal.ts'
import type { Partition, Row } from './partition.ts'
import type { Table } from './records.ts'

export type ListingQuery = {
  readonly bucket: string
  readonly prefix: string
  /** Empty for none. */
  readonly delimiter: string
  /** The listing begins after this key, and after the common prefix that it is in. */
  readonly after: string
  readonly countMax: number
}

export type Listing<Value> = {
  /** Their keys are without the bucket. */
  readonly rows: readonly Row<Value>[]
  readonly commonPrefixes: readonly string[]
  /** If more follow: the last key or common prefix, and the value of that key. */
  readonly last?: { readonly key: string; readonly value?: Value }
}

/** Sorts after every other character. */
const LAST_CHARACTER = '\u{10ffff}'

/**
 * A scan asks for this many rows for each name that the one before has given: after a common prefix
 * has filled a scan, the next one is likely to be large too.
 */
const ROWS_PER_NAME = 2

/**
 * A page of the objects or uploads of a bucket. It jumps over the keys of a common prefix, so its
 * time does not depend on their number. `keyOf` gives a row's object key, if that differs.
 */
export async function list<Value>(
  partition: Partition,
  table: Table<Value>,
  query: ListingQuery,
  keyOf = (row: Row<Value>) => row.key,
): Promise<Outcome<Listing<Value>>> {
  const { bucket, prefix, countMax } = query
  const rows: Row<Value>[] = []
  const commonPrefixes: string[] = []
  let last: Listing<Value>['last']
  let skipped = commonPrefixOf(query.after, query)
  let after = skipped === undefined ? query.after : skipped + LAST_CHARACTER
  let limit = SCAN_LIMIT_MAX

  for (let hasMore = countMax > 0; hasMore; ) {
    const countBefore = rows.length + commonPrefixes.length
    const page = await partition.page(table, `${bucket}/${prefix}`, {
      after: `${bucket}/${after}`,
      limit: Math.min(limit, countMax - countBefore + 1),
    })
    if (!page.ok) return page
    let common: string | undefined
    for (const { key, value } of page.value.rows) {
      const row = { key: key.slice(bucket.length + 1), value }
      const name = keyOf(row)
      after = row.key
      common = name.startsWith(prefix) ? commonPrefixOf(name, query) : undefined
      if (!name.startsWith(prefix) || (common !== undefined && common === skipped)) continue
      if (last !== undefined && rows.length + commonPrefixes.length === countMax) {
        return ok({ rows, commonPrefixes, last })
      }
      if (common === undefined) rows.push({ key: name, value })
      else commonPrefixes.push(common)
      last = common === undefined ? { key: name, value } : { key: common }
      skipped = common
    }
    hasMore = page.value.hasMore
    if (common !== undefined && !after.startsWith(common + LAST_CHARACTER)) {
      after = common + LAST_CHARACTER
    }
    const foundCount = rows.length + commonPrefixes.length - countBefore
    limit = Math.min(SCAN_LIMIT_MAX, ROWS_PER_NAME * Math.max(1, foundCount))
  }
  return ok({ rows, commonPrefixes })
}

function commonPrefixOf(key: string, { prefix, delimiter }: ListingQuery): string | undefined {
  if (delimiter === '' || !key.startsWith(prefix)) return undefined
  const at = key.indexOf(delimiter, prefix.length)
  return at < 0 ? undefined : key.slice(0, at + delimiter.length)
}
