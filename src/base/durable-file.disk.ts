/**
 * Writes files durably, so that they can be trusted when they are read again. A file that is
 * renamed into place without a sync can be empty after a power loss.
 */
import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import { open, rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

export type FileAccess = {
  /** Exact file mode, regardless of the umask. If absent, the umask applies. */
  readonly mode?: number | undefined
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined
}

/**
 * Suffix of a temporary file, whose name begins with the final name. A crash can leave such a file
 * behind.
 */
export const UNFINISHED_SUFFIX = '.part'

/**
 * Creates or replaces a file atomically. Readers find either the old or the new content, even after
 * a power loss, and the new content once the call resolves. Rejects with the system error or the
 * error of `content`. Each piece is written before the next is requested, so pieces may share a
 * buffer.
 */
export async function writeDurably(
  path: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
  { mode, owner }: FileAccess = {},
): Promise<void> {
  const temporaryPath = temporaryPathFor(path)
  try {
    const file = await open(temporaryPath, 'wx', mode)
    try {
      await writeFile(file, content)
      if (owner !== undefined) await file.chown(owner.uid, owner.gid)
      if (mode !== undefined) await file.chmod(mode).catch(ignoreUnsupported)
      await file.sync()
    } finally {
      await file.close()
    }
    await renameDurably(temporaryPath, path)
  } catch (cause) {
    await rm(temporaryPath, { force: true }).catch(() => {})
    throw withFinalName(cause, temporaryPath, path)
  }
}

/**
 * Writes like `writeDurably`, but blocks the thread for two syncs, which would stall all requests
 * of a busy node.
 */
export function writeDurablySync(
  path: string,
  content: string | Uint8Array,
  { mode, owner }: FileAccess = {},
): void {
  const temporaryPath = temporaryPathFor(path)
  try {
    withDescriptor(fs.openSync(temporaryPath, 'wx', mode), (file) => {
      fs.writeFileSync(file, content)
      if (owner !== undefined) fs.fchownSync(file, owner.uid, owner.gid)
      if (mode !== undefined) whereSupported(() => fs.fchmodSync(file, mode))
      fs.fsyncSync(file)
    })
    fs.renameSync(temporaryPath, path)
    whereSupported(() => withDescriptor(fs.openSync(dirname(path), 'r'), fs.fsyncSync))
  } catch (cause) {
    if (fs.existsSync(temporaryPath)) fs.rmSync(temporaryPath)
    throw withFinalName(cause, temporaryPath, path)
  }
}

/**
 * Renames a file or directory, and makes the rename durable. The caller must have synced its
 * content.
 */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to)
  await syncDirectory(dirname(to))
}

/** Makes a directory's entries durable, if the file system supports that. */
export async function syncDirectory(path: string): Promise<void> {
  try {
    const directory = await open(path, 'r')
    await directory.sync().finally(() => directory.close())
  } catch (cause) {
    ignoreUnsupported(cause)
  }
}

/** Returns a unique temporary path, so that concurrent writers never rename each other's file. */
function temporaryPathFor(path: string): string {
  return `${path}.${randomBytes(4).toString('hex')}${UNFINISHED_SUFFIX}`
}

function withDescriptor(descriptor: number, use: (descriptor: number) => void): void {
  try {
    use(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

function whereSupported(operation: () => void): void {
  try {
    operation()
  } catch (cause) {
    ignoreUnsupported(cause)
  }
}

/**
 * Rethrows an error unless it means "not supported". Windows and SMB shares cannot sync a
 * directory, and FAT has no file modes.
 */
function ignoreUnsupported(cause: unknown): void {
  const { code = '' } = cause as NodeJS.ErrnoException
  if (!['EINVAL', 'ENOTSUP', 'EISDIR', 'EPERM'].includes(code)) throw cause
}

/** Replaces the temporary path in a system error with the final path, which the user recognizes. */
function withFinalName(cause: unknown, temporaryPath: string, path: string): unknown {
  if (!(cause instanceof Error && 'path' in cause && cause.path === temporaryPath)) return cause
  return Object.assign(cause, { path, message: cause.message.replace(temporaryPath, path) })
}
