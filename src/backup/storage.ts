/**
 * Where a directory of backups is kept: a file system or an object store. Files and folders are
 * named relative to it, with slashes.
 */
export interface BackupStorage {
  /** The absolute path or the URL, for messages. */
  readonly location: string
  /** The names of the files and folders in a folder; none if it does not exist. */
  names(folder: string): Promise<string[]>
  /** The files in the folders of `folder`. */
  filesBelow(folder: string): AsyncIterable<ListedFile>
  /** Undefined when the file does not exist. Rejects with `ObjectArchived`. */
  read(file: string): Promise<Uint8Array | undefined>
  /** The file is whole or absent, also after a crash. It is durable after `sync`. */
  write(file: string, bytes: Uint8Array, sha256: string): Promise<void>
  /** Also succeeds when the file does not exist. Durable after `sync`. */
  remove(file: string): Promise<void>
  /** Makes the names durable in `folder`, and in its folders that were listed or written. */
  sync(folder: string): Promise<void>
  /** Makes what writing needs. */
  prepare(folders: readonly string[]): Promise<void>
  /** Removes what interrupted writes have left. Needs the lock. */
  removePartial(): Promise<void>
  /** Writes a small file in place. With `mustExist` false is returned instead of making it. */
  touch(file: string, text: string, mustExist: boolean): Promise<boolean>
  /** By the clock of the storage. Undefined when the file does not exist. */
  modifiedMs(file: string): Promise<number | undefined>
  /** Ends the calls that wait for another server. */
  close(): void
}

export type ListedFile = {
  /** `<folder's name>/<file's name>` */
  readonly name: string
  /** It is in an archive such as Glacier, and cannot be read. */
  readonly isArchived: boolean
}
