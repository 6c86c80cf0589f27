/** The format of backups, and the ports of the servers that they are taken from and restored to. */
export { CHUNK_BYTES_MAX, Reference } from './blob-list.ts'
export {
  BACKUP_ID,
  type Backup,
  ControlRecord,
  countUnreadable,
  GROUPS,
  type Group,
  Sha256,
  type Unreadable,
} from './contents.ts'
export { backupFailure } from './failure.ts'
export { batches, byPartitionKey, decodePage, deletionOf, type Entry, encodePage } from './page.ts'
export type * from './port.ts'
