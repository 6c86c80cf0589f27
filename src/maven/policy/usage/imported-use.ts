/** Derives the usage of a version from the records of its imported files. */
import type { FileRecord } from '../../store/record.ts'

/** Returns the time of the files' latest download from their previous server, or 0 if unknown. */
export function importedDownloadMs(records: readonly FileRecord[]): number {
  return records.reduce((last, { imported }) => Math.max(last, imported?.downloadedMs ?? 0), 0)
}

/**
 * Returns the time until which downloads of the files may have gone unrecorded. This server has
 * counted since `countedSinceMs`. An imported file has no gap if its last download is known, and is
 * otherwise assumed to have been used until its import.
 */
export function uncountedUntilMs(records: readonly FileRecord[], countedSinceMs: number): number {
  const times = records.map(({ imported }) => {
    if (imported === undefined) return countedSinceMs
    return imported.downloadedMs === undefined ? Math.max(imported.timeMs, countedSinceMs) : 0
  })
  return times.reduce((last, timeMs) => Math.max(last, timeMs), 0)
}

/** Returns the time of the latest import among the files, or 0 if none was imported. */
export function lastImportMs(records: readonly FileRecord[]): number {
  return records.reduce((last, { imported }) => Math.max(last, imported?.timeMs ?? 0), 0)
}
