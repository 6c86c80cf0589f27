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
  /** The entries are those written after `since`, and none was deleted. Otherwise they are all. */
  readonly isUpdate: boolean
  readonly entries: readonly MapEntry[]
  /** Undefined on the last page. */
  readonly next: string | undefined
  /** Entries that are left out, since no replica has a good copy. Feature `export-damage`. */
  readonly damaged?: readonly EntryKey[] | undefined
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

export const EXPORT_QUERY = record<ExportQuery>({
  spaces: list(space),
  isInverted: flag,
  since: maybe(CURSOR, undefined),
  after: next,
})

const entry = record<MapEntry>({
  space,
  isEventual: flag,
  partitionKey: key,
  sortKey: key,
  version: record<Version>({ epoch: whole(0), seq: whole(0) }),
  value: blob(VALUE_BYTES_MAX),
})

const PAGE = { cursor: CURSOR, isUpdate: flag, entries: list(entry), next }

const wholePage = record<Omit<ExportPage, 'damaged'>>(PAGE)

const damagedPage = record<ExportPage>({
  ...PAGE,
  damaged: maybe(list(record<EntryKey>({ space, partitionKey: key, sortKey: key })), undefined),
})

/** Only a page with damage has a fifth part, which older nodes refuse. */
export const EXPORT_PAGE: Field<ExportPage> = {
  pack: (page) => (page.damaged === undefined ? wholePage : damagedPage).pack(page),
  unpack: (packed) =>
    (Array.isArray(packed) && packed.length > 4 ? damagedPage : wholePage).unpack(packed),
}
