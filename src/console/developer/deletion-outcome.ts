import { showCount } from '../../base/text.ts'

type Deleted = { readonly files: number; readonly purgedFiles: number }

/** Describes where deleted files went. On a full disk, some or all of them bypass the trash. */
export function describeDeletion(subject: string, { files, purgedFiles }: Deleted): string {
  if (purgedFiles === 0) return `${subject} is in the trash.`
  if (purgedFiles === files) return `${subject} is deleted permanently.`
  const trashed = showCount(files - purgedFiles, 'file')
  const purged = showCount(purgedFiles, 'file')
  return `${subject} is deleted: ${trashed} moved to the trash, ${purged} deleted permanently.`
}
