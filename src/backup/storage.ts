/**
 * The storage behind a backup directory: a file system or an object store. Paths are relative to
 * the directory, and use slashes.
 */
export interface BackupStorage {
  /** Absolute path or URL of the directory, for messages. */
  readonly location: string
  /**
   * Lists the files and folders in a folder. Returns an empty list if the folder does not exist.
   */
  names(folder: string): Promise<string[]>
  /** Lists the files in the subfolders of `folder`. */
  filesBelow(folder: string): AsyncIterable<ListedFile>
  /**
   * Reads a file, or returns undefined if it does not exist. Rejects with `ObjectArchived` if the
   * file is in cold storage.
   */
  read(file: string): Promise<Uint8Array | undefined>
  /** Writes a file atomically, even across a crash. The write is durable after `sync`. */
  write(file: string, bytes: Uint8Array, sha256: string): Promise<void>
  /** Removes a file if it exists. The removal is durable after `sync`. */
  remove(file: string): Promise<void>
  /** Syncs the directory entries of `folder`, and of its subfolders that were listed or written. */
  sync(folder: string): Promise<void>
  /** Creates the folders, if the storage needs them for writing. */
  prepare(folders: readonly string[]): Promise<void>
  /** Removes the leftovers of interrupted writes. The caller must hold the lock. */
  removePartial(): Promise<void>
  /** Writes a small file in place. With `mustExist`, returns false instead of creating the file. */
  touch(file: string, text: string, options: TouchOptions): Promise<boolean>
  /** Returns a file's modification time by the storage's clock, or undefined if it is missing. */
  modifiedMs(file: string): Promise<number | undefined>
  /** Aborts the pending requests to a remote store. */
  close(): void
}

/** Matches the names of lock files and partial files. */
export const UUID_NAME = /^[0-9a-f-]{36}$/

export type TouchOptions = { readonly mustExist: boolean }

export type ListedFile = {
  /** Path relative to the listed folder: `<subfolder>/<file>`. */
  readonly name: string
  /** True if the file is in cold storage, such as Glacier, and cannot be read. */
  readonly isArchived: boolean
}
