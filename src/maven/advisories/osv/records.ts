/** The advisory records in the control state. All of them are included in backups. */
import type { AdvisorySetStatus, Dismissal, Exemption } from '../../../api-types/advisories.ts'
import { sha256Hex } from '../../../base/hash.ts'
import { derivedFromEntries, type KeyedEntry, type Row } from '../../../base/parsed-entries.ts'
import type { Revision, StoredBlob } from '../../../base/port.ts'
import { showUpstreamUrl } from '../../../base/upstream-url.ts'

export const PREFIX = 'advisories/'
export const SET_KEY = `${PREFIX}set`
export const DOWNLOAD_KEY = `${PREFIX}download`
const DISMISSAL_PREFIX = `${PREFIX}dismissal/`
const EXEMPTION_PREFIX = `${PREFIX}exemption/`

/** Hex digits of the hash in the key of a dismissal or exemption. Stored keys depend on it. */
const KEY_HASH_LENGTH = 32

export type RetainedBlob = Pick<StoredBlob, 'digest' | 'reference' | 'sizeBytes'>

/** The record of the current advisory set. An update replaces the whole record. */
export type SetRecord = Omit<AdvisorySetStatus, 'isDaily' | 'failure'> & {
  /** The unmodified OSV export. */
  readonly archive: RetainedBlob
  readonly index: RetainedBlob
  /**
   * Index of an earlier set, kept until the alerts for the advisories added since then are sent.
   */
  readonly baseline?: RetainedBlob | undefined
  /** Time at which a node began to send the alerts. */
  readonly announcingMs?: number | undefined
  /** Source URL and ETag of the export, for conditional requests. */
  readonly origin?: { readonly url: string; readonly etag: string } | undefined
}

/** The download that an administrator last requested. */
export type DownloadRecord = {
  readonly url: string
  readonly isDaily: boolean
  readonly attemptMs: number
  /** Error message of the last attempt, if it failed. */
  readonly failure?: string | undefined
}

export type Stored<T> = { readonly value: T; readonly revision: Revision }

export type Records = {
  readonly set: Stored<SetRecord> | undefined
  readonly download: Stored<DownloadRecord> | undefined
  readonly dismissals: readonly Dismissal[]
  readonly exemptions: readonly Exemption[]
}

/** Returns a decoder of successive lists of entries. An unchanged field keeps its identity. */
export function recordDecoder(): (entries: readonly KeyedEntry[]) => Records {
  const parse = ({ value }: KeyedEntry) => JSON.parse(value)
  const first = <T>(rows: readonly Row<T>[], key: string) =>
    rows[0]?.key === key ? rows[0] : undefined
  const values = <T>(rows: readonly Row<T>[]) => rows.map(({ value }) => value)
  const set = derivedFromEntries(SET_KEY, parse, (rows) => first<SetRecord>(rows, SET_KEY))
  const download = derivedFromEntries(DOWNLOAD_KEY, parse, (rows) =>
    first<DownloadRecord>(rows, DOWNLOAD_KEY),
  )
  const dismissals = derivedFromEntries(DISMISSAL_PREFIX, parse, values<Dismissal>)
  const exemptions = derivedFromEntries(EXEMPTION_PREFIX, parse, values<Exemption>)
  return (entries) => ({
    set: set(entries),
    download: download(entries),
    dismissals: dismissals(entries),
    exemptions: exemptions(entries),
  })
}

export function exemptionKey(component: string): string {
  return EXEMPTION_PREFIX + sha256Hex(component).slice(0, KEY_HASH_LENGTH)
}

export function dismissalKey({ advisory, artifact }: Dismissal): string {
  return DISMISSAL_PREFIX + sha256Hex(`${advisory} ${artifact}`).slice(0, KEY_HASH_LENGTH)
}

/** Returns the source as any reader may see it. The path of a URL may contain a key. */
export function showSource({ source }: SetRecord): string {
  return /^https?:/i.test(source) ? showUpstreamUrl(source) : source
}

export function statusOf(set: SetRecord, download: DownloadRecord | undefined): AdvisorySetStatus {
  const { records, updatedMs, checkedMs, newestMs, attribution } = set
  const source = showSource(set)
  const isDaily = download?.isDaily ?? false
  const status = { records, source, updatedMs, checkedMs, newestMs, attribution, isDaily }
  if (download?.failure === undefined) return status
  // A later upload supersedes a failed download, unless daily downloads are enabled.
  if (!isDaily && download.attemptMs < checkedMs) return status
  return { ...status, failure: { timeMs: download.attemptMs, detail: download.failure } }
}
