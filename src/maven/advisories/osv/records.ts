/** What the control state holds of advisories. All of it goes into backups. */
import type { Dismissal, Exemption, SetStatus } from '../../../api-types/advisories.ts'
import { sha256Hex } from '../../../base/hash.ts'
import type { ControlEntry, Revision, StoredBlob } from '../../../base/port.ts'

export const PREFIX = 'advisories/'
export const SET_KEY = `${PREFIX}set`
export const DOWNLOAD_KEY = `${PREFIX}download`
const DISMISSALS = `${PREFIX}dismissal/`

/** A node of 0.4.0 ignores these keys, and so goes on refusing. */
const EXEMPTIONS = `${PREFIX}exemption/`

export type KeptBlob = Pick<StoredBlob, 'digest' | 'reference' | 'sizeBytes'>

/** Names the current set. An update replaces it as a whole. */
export type SetRecord = Omit<SetStatus, 'isDaily' | 'failure'> & {
  /** The export as it came. */
  readonly archive: KeptBlob
  readonly index: KeptBlob
  /** The index of an earlier set, until it was announced what this one adds. */
  readonly baseline?: KeptBlob | undefined
  /** When a node began to announce that. */
  readonly announcingMs?: number | undefined
  /** For a conditional request to the URL that it came from. */
  readonly origin?: { readonly url: string; readonly etag: string } | undefined
}

/** The latest download that an administrator has asked for. */
export type DownloadRecord = {
  readonly url: string
  readonly isDaily: boolean
  readonly attemptMs: number
  /** Why the attempt has failed. */
  readonly failure?: string | undefined
}

export type Stored<T> = { readonly value: T; readonly revision: Revision }

export type Records = {
  readonly set: Stored<SetRecord> | undefined
  readonly download: Stored<DownloadRecord> | undefined
  readonly dismissals: readonly Dismissal[]
  readonly exemptions: readonly Exemption[]
}

export function parseRecords(entries: readonly (ControlEntry & { key: string })[]): Records {
  const stored = <T>(wanted: string): Stored<T> | undefined => {
    const entry = entries.find(({ key }) => key === wanted)
    return entry && { value: JSON.parse(entry.value), revision: entry.revision }
  }
  const below = (prefix: string) =>
    entries.filter(({ key }) => key.startsWith(prefix)).map(({ value }) => JSON.parse(value))
  return {
    set: stored(SET_KEY),
    download: stored(DOWNLOAD_KEY),
    dismissals: below(DISMISSALS),
    exemptions: below(EXEMPTIONS),
  }
}

export function exemptionKey(component: string): string {
  return EXEMPTIONS + sha256Hex(component).slice(0, 32)
}

export function dismissalKey({ advisory, artifact }: Dismissal): string {
  return DISMISSALS + sha256Hex(`${advisory} ${artifact}`).slice(0, 32)
}

export function statusOf(set: SetRecord, download: DownloadRecord | undefined): SetStatus {
  const { records, source, updatedMs, checkedMs, newestMs, attribution } = set
  const isDaily = download?.isDaily ?? false
  const status = { records, source, updatedMs, checkedMs, newestMs, attribution, isDaily }
  // A file that came later has mended a failed download, unless downloads go on.
  if (download?.failure === undefined || (!isDaily && download.attemptMs < checkedMs)) return status
  return { ...status, failure: { timeMs: download.attemptMs, detail: download.failure } }
}
