import { open, readdir, realpath } from 'node:fs/promises'
import { basename, dirname, join, sep } from 'node:path'

/** Writes and syncs a new file that only its owner can read. Rejects if the file exists. */
export async function writeSynced(path: string, content: Uint8Array | string): Promise<void> {
  await using file = await open(path, 'wx', 0o600)
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  // `writeFile` would make a round trip to the thread pool for every 512 KiB.
  let offset = 0
  while (offset < bytes.length) {
    const { bytesWritten } = await file.write(bytes, offset)
    offset += bytesWritten
  }
  await file.datasync()
}

/** Lists the names in a directory. Returns an empty list if the directory does not exist. */
export async function listNames(path: string): Promise<string[]> {
  return (await unlessMissing(readdir(path))) ?? []
}

/** Returns the operation's result, or undefined if it fails because its file does not exist. */
export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

/** Returns the system error code, such as `ENOENT`, or an empty string if there is none. */
export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? ''
}

export function isDiskFull(error: unknown): boolean {
  return codeOf(error) === 'ENOSPC' || codeOf(error) === 'EDQUOT'
}

/** Reports whether `file` is inside `directory`, following symlinks. Neither has to exist. */
export async function isInside(file: string, directory: string): Promise<boolean> {
  return (await resolveLinks(file)).startsWith(join(await resolveLinks(directory), sep))
}

async function resolveLinks(path: string): Promise<string> {
  const real = await unlessMissing(realpath(path))
  return real ?? join(await resolveLinks(dirname(path)), basename(path))
}
