/** The calls with which a backup reads whole partitions at their primaries. Feature `backup`. */
import type { PartitionId } from '../../base/ids.ts'
import { KEY_BYTES_MAX, VALUE_BYTES_MAX, type Version } from '../../base/port.ts'
import { blob, type Field, flag, list, maybe, plain, record, whole, word } from '../wire/index.ts'
import { PARTITIONS_MAX } from './partitioning.ts'

export type ExportCall =
  | { readonly kind: 'cursor'; readonly partition: PartitionId }
  | { readonly kind: 'partition-version'; readonly partition: PartitionId }
  | { readonly kind: 'export'; readonly partition: PartitionId; readonly query: ExportQuery }

export type ExportQuery = {
  /** The spaces to read; with `isInverted`, the spaces to leave out. */
  readonly spaces: readonly string[]
  readonly isInverted: boolean
  /** The cursor of an earlier export, if only the changes since then are wanted. */
  readonly since: string | undefined
  /** The `next` of the previous page; undefined for the first one. */
  readonly after: string | undefined
  /** An update may name deleted entries. Feature `export-deletions`. */
  readonly listsDeleted?: boolean | undefined
}

/** An entry of the map with its whole key. */
export type MapEntry = {
  readonly space: string
  readonly isEventual: boolean
  readonly partitionKey: string
  readonly sortKey: string
  readonly version: Version
  readonly value: Uint8Array
}

export type EntryKey = Pick<MapEntry, 'space' | 'partitionKey' | 'sortKey'>

/** All pages of one export show the same committed state of the partition. */
export type ExportPage = {
  /** Names that state: a partition with the same cursor has the same entries. */
  readonly cursor: string
  /** The entries are those written after `since`. Otherwise they are all. */
  readonly isUpdate: boolean
  readonly entries: readonly MapEntry[]
  /** Undefined on the last page. */
  readonly next: string | undefined
  /** Entries that are left out, since no replica has a good copy. Feature `export-damage`. */
  readonly damaged?: readonly EntryKey[] | undefined
  /** The entries that were deleted after `since`, in an update with `listsDeleted`. */
  readonly deleted?: readonly EntryKey[] | undefined
}

/** The cursor of a partition that never had an entry. */
export const CURSOR_EMPTY = ''

export const CURSOR_UNITS_MAX = 64

/** The name of a snapshot, and an engine key in hex. */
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

const plainQuery = record<Omit<ExportQuery, 'listsDeleted'>>(QUERY)
const deletedQuery = record<ExportQuery>({ ...QUERY, listsDeleted: maybe(flag, undefined) })

/** Only a query for deleted entries has a fifth part, which older nodes reject. */
export const EXPORT_QUERY: Field<ExportQuery> = {
  pack: (query) => (query.listsDeleted ? deletedQuery : plainQuery).pack(query),
  unpack: (packed) => (partsOf(packed) > 4 ? deletedQuery : plainQuery).unpack(packed),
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

const wholePage = record<Omit<ExportPage, 'damaged' | 'deleted'>>(PAGE)
const damagedPage = record<Omit<ExportPage, 'deleted'>>({ ...PAGE, damaged: keys })
const deletedPage = record<ExportPage>({ ...PAGE, damaged: keys, deleted: keys })

/** Only a page with damage or deletions has further parts, which older nodes reject. */
export const EXPORT_PAGE: Field<ExportPage> = {
  pack(page) {
    if (page.deleted !== undefined) return deletedPage.pack(page)
    return (page.damaged === undefined ? wholePage : damagedPage).pack(page)
  },
  unpack(packed) {
    if (partsOf(packed) > 5) return deletedPage.unpack(packed)
    return (partsOf(packed) > 4 ? damagedPage : wholePage).unpack(packed)
  },
}

function partsOf(packed: unknown): number {
  return Array.isArray(packed) ? packed.length : 0
}
