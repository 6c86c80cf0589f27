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

/**
 * A decoded map entry. It describes a file, marks a version as complete or reserved, or does
 * neither.
 */
export type FactEntry = {
  readonly sortKey: string
  readonly file?: FileFact | undefined
  readonly mark?: VersionMark
}

/** Decodes an entry below an artifact's directory. An entry without a value was deleted. */
export function decodeFactEntry(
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

/** Returns the facts of the records whose file names have coordinates. */
export function decodeFileFacts(records: readonly Entry[]): readonly FileFact[] {
  return records.flatMap(({ sortKey, value }) => factOf(sortKey, decodeRecord(value)) ?? [])
}

/** Returns the facts of a file, or undefined if its name has no coordinates. */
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
    sha1: record.sums.sha1,
    sha256: record.sums.sha256,
  }
}
