/** What the records of imported files say about the use of their version. Pure. */
import type { FileRecord } from '../../store/record.ts'

/** The last download of any of the files from the server that they came from; 0 without one. */
export function importedDownloadMs(records: readonly FileRecord[]): number {
  return records.reduce((last, { imported }) => Math.max(last, imported?.downloadedMs ?? 0), 0)
}

/**
 * The time before which the files may have been downloaded without a trace. This server counts
 * since `countedSinceMs`. An imported file brings its last download, or else was used until its
 * import for all that is known.
 */
export function uncountedUntilMs(records: readonly FileRecord[], countedSinceMs: number): number {
  const times = records.map(({ imported }) => {
    if (imported === undefined) return countedSinceMs
    return imported.downloadedMs === undefined ? Math.max(imported.timeMs, countedSinceMs) : 0
  })
  return times.reduce((last, timeMs) => Math.max(last, timeMs), 0)
}

/** When the last of the files was imported; 0 if none was. */
export function lastImportMs(records: readonly FileRecord[]): number {
  return records.reduce((last, { imported }) => Math.max(last, imported?.timeMs ?? 0), 0)
}
