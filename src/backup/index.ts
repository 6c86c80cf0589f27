/** The backup format, and the ports through which a server is backed up and restored. */
export { CHUNK_BYTES_MAX, type ListedBlob, listBlobs, Reference } from './blob-list.ts'
export {
  BACKUP_ID,
  type Backup,
  ControlRecord,
  countUnreadable,
  FORMATS,
  GROUPS,
  type Group,
  Sha256,
  type Unreadable,
} from './contents.ts'
export { addMark, hasMark, removeMark } from './destination-mark.ts'
export { backupFailure } from './failure.ts'
export { batches, byPartitionKey, decodePage, deletionOf, type Entry, encodePage } from './page.ts'
export type * from './port.ts'
export { isWrittenBy, WRITER, writerOf } from './writer.ts'
