/**
 * The minimal file system interface that storage needs. Paths are absolute and use `/`. A failed
 * call rejects with an Error whose `code` is the errno name (`ENOENT`, `EEXIST`, `ENOSPC`, `EIO`,
 * …).
 *
 * Only synced changes survive power loss: a file's bytes after its `datasync`, and a created,
 * renamed or unlinked name after `syncDirectory` of its directory. Everything else may be kept,
 * lost or garbled.
 */
export interface Disk {
  /**
   * Opens a file, which the caller must close. `create` makes a new file for reading and writing,
   * and fails with EEXIST if the name exists. `create-uncached` does the same for data that is not
   * read again soon: writes from `pageMemory` at multiples of `PAGE_BYTES` may bypass the page
   * cache.
   */
  open(path: string, mode: 'read' | 'create' | 'create-uncached'): Promise<DiskFile>
  exists(path: string): Promise<boolean>
  /** Renames a file. Atomically replaces `to` if it exists. */
  rename(from: string, to: string): Promise<void>
  unlink(path: string): Promise<void>
  /** Returns the names in a directory, in no particular order. */
  list(directory: string): Promise<readonly string[]>
  /** Creates a directory, but not its parents. Succeeds if it already exists. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(directory: string): Promise<void>
  freeSpace(path: string): Promise<FreeSpace>
}

/** An open file. Calls may overlap, but `close` must come last. */
export interface DiskFile {
  /**
   * Fills `into`, starting at `position`. Resolves with fewer bytes only at the end of the file.
   */
  read(into: Uint8Array, position: number): Promise<number>
  /**
   * Reads like `read`, but blocks the event loop. Use it for a few kilobytes that are probably in
   * the page cache.
   */
  readSync(into: Uint8Array, position: number): number
  /** Returns the file size in bytes. */
  size(): Promise<number>
  /** Writes all of `bytes`, which must not change until the call resolves. */
  write(bytes: Uint8Array, position: number): Promise<void>
  /**
   * Makes the written data durable. After a failure the state of the file is unknown, so never
   * retry.
   */
  datasync(): Promise<void>
  close(): Promise<void>
}

/**
 * Hook that receives the promise of each disk sync when the sync begins, and returns that promise.
 */
export type TimeSync = (syncing: Promise<void>) => Promise<void>

export const UNTIMED: TimeSync = (syncing) => syncing

export const PAGE_BYTES = 4_096

/**
 * Allocates page-aligned memory, as direct writes require. The buffer is resizable because only
 * resizable buffers are allocated as whole pages.
 */
export function pageMemory(sizeBytes: number): Uint8Array {
  return new Uint8Array(new ArrayBuffer(sizeBytes, { maxByteLength: sizeBytes }), 0, sizeBytes)
}

/** Space available to an unprivileged writer on a file system, and the file system's total size. */
export type FreeSpace = { readonly freeBytes: number; readonly totalBytes: number }

/** Returns the errno name of a failed call, or undefined if the error has none. */
export function errorCode(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined
  return typeof error.code === 'string' ? error.code : undefined
}

/**
 * Reports whether the disk or the user's quota is full. Unlike all other write errors, this error
 * is expected.
 */
export function isNoSpace(error: unknown): boolean {
  const code = errorCode(error)
  return code === 'ENOSPC' || code === 'EDQUOT'
}

/** Returns the directory that contains `path`. */
export function parentDirectory(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf('/')))
}
