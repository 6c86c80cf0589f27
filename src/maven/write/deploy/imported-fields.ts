import type { FileHistory } from '../../../api-types/import.ts'
import type { FileRecord } from '../../store/record.ts'

/**
 * Returns the record fields that hold an imported file's history, apart from its date. The
 * publisher gets a suffix that no token name has, so that a local user or token with the same name
 * cannot replace the file.
 */
export function importedFields(
  { deployedBy, downloadedMs }: FileHistory,
  nowMs: number,
): Partial<Pick<FileRecord, 'imported' | 'publisher'>> {
  return {
    imported: { timeMs: nowMs, downloadedMs: downloadedMs && Math.min(downloadedMs, nowMs) },
    ...(deployedBy === undefined ? {} : { publisher: `${deployedBy} (imported)` }),
  }
}
