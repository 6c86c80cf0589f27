/**
 * Calls about a whole partition, made to its primary. A backup reads partitions with `cursor` and
 * `export`. A node checks with `partition-version` whether it has caught up.
 */
import type { PartitionId } from '../../base/ids.ts'
import { KEY_BYTES_MAX, VALUE_BYTES_MAX, type Version } from '../../base/port.ts'
import { blob, type Field, flag, list, maybe, plain, record, whole, word } from '../wire/index.ts'
import { PARTITIONS_MAX } from './partitioning.ts'

export type ExportCall =
  | { readonly kind: 'cursor'; readonly partition: PartitionId }
  | { readonly kind: 'partition-version'; readonly partition: PartitionId }
  | { readonly kind: 'export'; readonly partition: PartitionId; readonly query: ExportQuery }

export type ExportQuery = {
  /** Spaces to read, or to exclude if `isInverted` is set. */
  readonly spaces: readonly string[]
  readonly isInverted: boolean
  /** Cursor of an earlier export, to request only the changes since then. */
  readonly since: string | undefined
  /** The `next` of the previous page; undefined for the first page. */
  readonly after: string | undefined
  /** Whether an incremental export may list deleted entries. */
  readonly listsDeleted?: boolean | undefined
}

/** A map entry with its full key. */
export type MapEntry = {
  readonly space: string
  readonly isEventual: boolean
  readonly partitionKey: string
  readonly sortKey: string
  readonly version: Version
  readonly value: Uint8Array
}

export type EntryKey = Pick<MapEntry, 'space' | 'partitionKey' | 'sortKey'>

/** One page of an export. All pages of an export show the same committed partition state. */
export type ExportPage = {
  /** Identifier of the exported state. A partition with the same cursor has the same entries. */
  readonly cursor: string
  /** True if `entries` has only the entries written after `since`; false for a full export. */
  readonly isUpdate: boolean
  readonly entries: readonly MapEntry[]
  /** Position of the next page; undefined on the last page. */
  readonly next: string | undefined
  /** Entries omitted because no replica has an intact copy. */
  readonly damaged?: readonly EntryKey[] | undefined
  /** Entries deleted after `since`. Present only in an incremental export with `listsDeleted`. */
  readonly deleted?: readonly EntryKey[] | undefined
}

/** The cursor of a partition that never had an entry. */
export const CURSOR_EMPTY = ''

export const CURSOR_UNITS_MAX = 64

/** Length limit of `next`, which consists of a snapshot id and an engine key in hex. */
export const NEXT_UNITS_MAX = 512 + 4 * KEY_BYTES_MAX

export const PARTITION: Field<PartitionId> = plain(
  'partition',
  (packed) => Number.isInteger(packed) && Number(packed) >= 0 && Number(packed) < PARTITIONS_MAX,
)

export const CURSOR = word<string>(0, CURSOR_UNITS_MAX)

const next = maybe(word<string>(1, NEXT_UNITS_MAX), undefined)
const space = word<string>(1, 64)
const key = word<string>(0, KEY_BYTES_MAX)

const QUERY = {
  spaces: list(space),
  isInverted: flag,
  since: maybe(CURSOR, undefined),
  after: next,
}

const PLAIN_QUERY_FIELD_COUNT = Object.keys(QUERY).length
const plainQuery = record<Omit<ExportQuery, 'listsDeleted'>>(QUERY)
const queryWithDeleted = record<ExportQuery>({ ...QUERY, listsDeleted: maybe(flag, undefined) })

/** Query codec. The fifth field is sent only with `listsDeleted`. */
export const EXPORT_QUERY: Field<ExportQuery> = {
  pack(query) {
    if (query.listsDeleted) return queryWithDeleted.pack(query)
    return plainQuery.pack(query)
  },
  unpack(packed) {
    if (fieldCount(packed) > PLAIN_QUERY_FIELD_COUNT) return queryWithDeleted.unpack(packed)
    return plainQuery.unpack(packed)
  },
}

const entry = record<MapEntry>({
  space,
  isEventual: flag,
  partitionKey: key,
  sortKey: key,
  version: record<Version>({ epoch: whole(0), seq: whole(0) }),
  value: blob(VALUE_BYTES_MAX),
})

const PAGE = { cursor: CURSOR, isUpdate: flag, entries: list(entry), next }

const keys = maybe(list(record<EntryKey>({ space, partitionKey: key, sortKey: key })), undefined)

const PLAIN_PAGE_FIELD_COUNT = Object.keys(PAGE).length
const plainPage = record<Omit<ExportPage, 'damaged' | 'deleted'>>(PAGE)
const pageWithDamaged = record<Omit<ExportPage, 'deleted'>>({ ...PAGE, damaged: keys })
const pageWithDeleted = record<ExportPage>({ ...PAGE, damaged: keys, deleted: keys })

/** Page codec. The `damaged` and `deleted` fields are sent only when the page has them. */
export const EXPORT_PAGE: Field<ExportPage> = {
  pack(page) {
    if (page.deleted !== undefined) return pageWithDeleted.pack(page)
    if (page.damaged !== undefined) return pageWithDamaged.pack(page)
    return plainPage.pack(page)
  },
  unpack(packed) {
    const extraFieldCount = fieldCount(packed) - PLAIN_PAGE_FIELD_COUNT
    if (extraFieldCount > 1) return pageWithDeleted.unpack(packed)
    if (extraFieldCount === 1) return pageWithDamaged.unpack(packed)
    return plainPage.unpack(packed)
  },
}

function fieldCount(packed: unknown): number {
  return Array.isArray(packed) ? packed.length : 0
}
