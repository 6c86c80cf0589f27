import { errorMessage } from './text.ts'

/**
 * Describes a common file system error in plain words. For other errors, returns the error's own
 * message, which may include the file's path.
 */
export function describeFileError(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  const descriptions: Record<string, string> = {
    ENOENT: 'there is no such file or directory',
    EACCES: 'permission denied',
    EPERM: 'permission denied',
    EISDIR: 'it is a directory',
    ENOTDIR: 'a part of the path is not a directory',
    ENOSPC: 'the disk is full',
    EROFS: 'the file system is read-only',
  }
  return descriptions[code] ?? errorMessage(error)
}
