/**
 * Writes files that are trusted when they are read again. A file that is renamed into place without
 * a sync can be empty after a power loss, so no other code renames what it has just written.
 */
import { randomBytes } from 'node:crypto'
import fs from 'node:fs'
import { open, rename, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

export type FileAccess = {
  /** Set exactly, whatever the umask. Without it the umask decides. */
  readonly mode?: number | undefined
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined
}

/** Ends the name of an unfinished file, which begins with its final name. A crash can leave one. */
export const UNFINISHED = '.part'

/**
 * Creates or replaces a file. Readers, also after a power loss, find the old content or the new,
 * and the new once this resolves. Rejects with the error of the system or of `content`. Each piece
 * is written before the next is requested, so pieces may share their memory.
 */
export async function writeDurably(
  path: string,
  content: string | Uint8Array | AsyncIterable<Uint8Array>,
  { mode, owner }: FileAccess = {},
): Promise<void> {
  const unfinished = unfinishedName(path)
  try {
    const file = await open(unfinished, 'wx', mode)
    try {
      await writeFile(file, content)
      if (owner !== undefined) await file.chown(owner.uid, owner.gid)
      if (mode !== undefined) await file.chmod(mode).catch(ignoreUnsupported)
      await file.sync()
    } finally {
      await file.close()
    }
    await renameDurably(unfinished, path)
  } catch (cause) {
    await rm(unfinished, { force: true }).catch(() => {})
    throw withFinalName(cause, unfinished, path)
  }
}

/** Like `writeDurably`, but blocks the thread during two syncs. A serving node must not call it. */
export function writeDurablySync(
  path: string,
  content: string | Uint8Array,
  { mode, owner }: FileAccess = {},
): void {
  const unfinished = unfinishedName(path)
  try {
    withDescriptor(fs.openSync(unfinished, 'wx', mode), (file) => {
      fs.writeFileSync(file, content)
      if (owner !== undefined) fs.fchownSync(file, owner.uid, owner.gid)
      if (mode !== undefined) whereSupported(() => fs.fchmodSync(file, mode))
      fs.fsyncSync(file)
    })
    fs.renameSync(unfinished, path)
    whereSupported(() => withDescriptor(fs.openSync(dirname(path), 'r'), fs.fsyncSync))
  } catch (cause) {
    if (fs.existsSync(unfinished)) fs.rmSync(unfinished)
    throw withFinalName(cause, unfinished, path)
  }
}

/** Gives its final name to a file or directory whose content the caller has synced. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to)
  await syncDirectory(dirname(to))
}

/** Makes the names in a directory durable, where the file system can. */
export async function syncDirectory(path: string): Promise<void> {
  try {
    const directory = await open(path, 'r')
    await directory.sync().finally(() => directory.close())
  } catch (cause) {
    ignoreUnsupported(cause)
  }
}

/** Unique, so that concurrent writers never rename each other's unfinished file. */
function unfinishedName(path: string): string {
  return `${path}.${randomBytes(4).toString('hex')}${UNFINISHED}`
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

/** Windows and SMB shares cannot sync a directory, and FAT has no modes. */
function ignoreUnsupported(cause: unknown): void {
  const { code = '' } = cause as NodeJS.ErrnoException
  if (!['EINVAL', 'ENOTSUP', 'EISDIR', 'EPERM'].includes(code)) throw cause
}

/** Makes a system error name the file that the user knows. */
function withFinalName(cause: unknown, unfinished: string, path: string): unknown {
  if (!(cause instanceof Error && 'path' in cause && cause.path === unfinished)) return cause
  return Object.assign(cause, { path, message: cause.message.replace(unfinished, path) })
}
