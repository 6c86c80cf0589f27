import { open, readdir } from 'node:fs/promises'

/** Writes a new file that only this user may read, and syncs it. Rejects if it exists. */
export async function writeSynced(path: string, content: Uint8Array | string): Promise<void> {
  await using file = await open(path, 'wx', 0o600)
  const bytes = typeof content === 'string' ? Buffer.from(content) : content
  // `writeFile` would take a turn on another thread for each 512 KiB.
  for (let at = 0; at < bytes.length; ) at += (await file.write(bytes, at)).bytesWritten
  await file.datasync()
}

/** The names in a directory; none if it does not exist. */
export async function namesIn(path: string): Promise<string[]> {
  return (await unlessMissing(readdir(path))) ?? []
}

/** Undefined when the operation fails because its file does not exist. */
export async function unlessMissing<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

/** The system's code of an error, or the empty text. */
export function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? ''
}
