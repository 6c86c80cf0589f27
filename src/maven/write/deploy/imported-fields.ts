import type { FileHistory } from '../../../api-types/import.ts'
import type { FileRecord } from '../../store/record.ts'

/**
 * What the record of an imported file keeps of its history, besides the date. The publisher's name
 * is one that no token has: a namesake here must not be able to replace the file.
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
