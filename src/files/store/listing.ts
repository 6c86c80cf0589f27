import { SCAN_LIMIT_MAX } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { LAST_CHARACTER } from '../../base/text.ts'
import type { S3Result } from '../refusal.ts'
import type { Partition, Row } from './partition.ts'
import type { Table } from './records.ts'

export type ListingQuery = {
  readonly bucket: string
  readonly prefix: string
  /** Delimiter that groups keys into common prefixes. Empty disables grouping. */
  readonly delimiter: string
  /**
   * Key after which the listing starts. If it is in a common prefix, that whole prefix is skipped.
   */
  readonly after: string
  readonly countMax: number
}

export type Listing<Value> = {
  /** Listed rows. Their keys do not include the bucket name. */
  readonly rows: readonly Row<Value>[]
  readonly commonPrefixes: readonly string[]
  /** Last listed key with its value, or last common prefix. Set only if more entries follow. */
  readonly last?: { readonly key: string; readonly value?: Value }
}

/**
 * Rows to request in a scan for each entry that the previous scan added to the listing. If one
 * common prefix filled a whole scan, the next prefix is probably large too, so a short scan wastes
 * less.
 */
const ROWS_PER_ENTRY = 2

/**
 * Lists one page of a bucket's objects or uploads. Skips over the keys in a common prefix, so the
 * running time does not depend on their number. `keyOf` returns a row's object key, for tables in
 * which it differs from the row key.
 */
export async function list<Value>(
  partition: Partition,
  table: Table<Value>,
  query: ListingQuery,
  keyOf = (row: Row<Value>) => row.key,
): Promise<S3Result<Listing<Value>>> {
  const { bucket, prefix, countMax } = query
  const rows: Row<Value>[] = []
  const commonPrefixes: string[] = []
  const listedCount = () => rows.length + commonPrefixes.length
  let last: Listing<Value>['last']
  let prefixToSkip = commonPrefixOf(query.after, query)
  let after = prefixToSkip === undefined ? query.after : prefixToSkip + LAST_CHARACTER
  let limit = SCAN_LIMIT_MAX

  let hasMore = countMax > 0
  while (hasMore) {
    const countBefore = listedCount()
    const page = await partition.page(table, `${bucket}/${prefix}`, {
      after: `${bucket}/${after}`,
      // One extra row shows whether the listing is truncated.
      limit: Math.min(limit, countMax - countBefore + 1),
    })
    if (!page.ok) return page
    let commonPrefix: string | undefined
    for (const { key, value } of page.value.rows) {
      const row = { key: key.slice(bucket.length + 1), value }
      const name = keyOf(row)
      after = row.key
      commonPrefix = commonPrefixOf(name, query)
      // An upload's row key also contains its id, so it may match a prefix that `name` does not.
      if (!name.startsWith(prefix)) continue
      if (commonPrefix !== undefined && commonPrefix === prefixToSkip) continue
      if (last !== undefined && listedCount() === countMax) {
        return ok({ rows, commonPrefixes, last })
      }
      if (commonPrefix === undefined) {
        rows.push({ key: name, value })
        last = { key: name, value }
      } else {
        commonPrefixes.push(commonPrefix)
        last = { key: commonPrefix }
      }
      prefixToSkip = commonPrefix
    }
    hasMore = page.value.hasMore
    if (commonPrefix !== undefined) after = skipPrefix(after, commonPrefix)
    const foundCount = listedCount() - countBefore
    limit = Math.min(SCAN_LIMIT_MAX, ROWS_PER_ENTRY * Math.max(1, foundCount))
  }
  return ok({ rows, commonPrefixes })
}

/**
 * Returns the scan position that skips the remaining keys of `commonPrefix`. Never moves backwards
 * from `position`, which may itself continue with `LAST_CHARACTER`.
 */
function skipPrefix(position: string, commonPrefix: string): string {
  const prefixEnd = commonPrefix + LAST_CHARACTER
  return position.startsWith(prefixEnd) ? position : prefixEnd
}

function commonPrefixOf(key: string, { prefix, delimiter }: ListingQuery): string | undefined {
  if (delimiter === '' || !key.startsWith(prefix)) return undefined
  const at = key.indexOf(delimiter, prefix.length)
  return at < 0 ? undefined : key.slice(0, at + delimiter.length)
}
