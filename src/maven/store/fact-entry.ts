import type { FileFact, VersionMark } from '../model/file-fact.ts'
import { parseLayout } from '../model/layout.ts'
import { baseVersionOf } from '../model/version.ts'
import { withCoordinates } from '../model/version-membership.ts'
import {
  completeVersion,
  decodeMark,
  decodeRecord,
  decodeReservation,
  type FileRecord,
  isQuarantined,
  reservedVersion,
} from './record.ts'
import type { Entry } from './store.ts'

/** What an entry means: a file, a version that is complete or reserved, or nothing. */
export type FactEntry = {
  readonly sortKey: string
  readonly file?: FileFact | undefined
  readonly mark?: VersionMark
}

/** Interprets an entry below an artifact's directory. Without a value it was deleted. */
export function factEntryOf(
  artifactDirectory: string,
  { sortKey, value }: { readonly sortKey: string; readonly value?: Uint8Array | undefined },
): FactEntry {
  if (value === undefined) return { sortKey }
  const completed = completeVersion(artifactDirectory, sortKey)
  if (completed !== undefined) return { sortKey, mark: decodeMark(completed, value) }
  const reserved = reservedVersion(artifactDirectory, sortKey)
  if (reserved !== undefined) {
    const mark = { version: reserved, timeMs: 0, isReservation: true } as const
    return decodeReservation(value).hides ? { sortKey, mark } : { sortKey }
  }
  return { sortKey, file: factOf(sortKey, decodeRecord(value)) }
}

/** Returns the version of the file or mark under a sort key below an artifact's directory. */
export function versionOfKey(artifactDirectory: string, sortKey: string): string | undefined {
  const start = artifactDirectory.length + 1
  const slash = sortKey.indexOf('/', start)
  if (slash >= 0) return sortKey.slice(start, slash)
  const marked =
    completeVersion(artifactDirectory, sortKey) ?? reservedVersion(artifactDirectory, sortKey)
  return marked ? baseVersionOf(marked) : undefined
}

/** The facts of those records whose names have coordinates. */
export function factsIn(records: readonly Entry[]): readonly FileFact[] {
  return records.flatMap(({ sortKey, value }) => factOf(sortKey, decodeRecord(value)) ?? [])
}

/** Undefined for a file whose name has no coordinates. */
export function factOf(path: string, record: FileRecord): FileFact | undefined {
  const layout = withCoordinates(parseLayout(path))
  if (layout === undefined) return undefined
  return {
    path,
    baseVersion: layout.baseVersion,
    fileVersion: layout.fileVersion,
    classifier: layout.coordinates.classifier,
    extension: layout.coordinates.extension,
    snapshot: layout.snapshot,
    timeMs: record.timeMs,
    packaging: record.packaging,
    quarantined: isQuarantined(record),
    assigned: record.assigned,
    kind: record.kind,
    isBrought: record.isBrought,
    isDownloaded: record.isDownloaded,
    sha1: record.sums.sha1,
    sha256: record.sums.sha256,
  }
}
