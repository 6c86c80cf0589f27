import { type Disk, parentDirectory } from './file-system.ts'

/**
 * Atomically and durably replaces the content of the file at `path`. After an `isNoSpace` error,
 * the file has either its complete old or its complete new content. After any other error the disk
 * cannot be trusted. Calls for the same path must not overlap, because they use `<path>.tmp`.
 */
export async function replaceFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const temporaryPath = temporaryPathOf(path)
  const file = await disk.open(temporaryPath, 'create')
  try {
    await file.write(bytes, 0)
    await file.datasync()
    await disk.rename(temporaryPath, path)
  } catch (error) {
    await disk.unlink(temporaryPath)
    throw error
  } finally {
    await file.close()
  }
  await disk.syncDirectory(parentDirectory(path))
}

/**
 * Removes the temporary file of an interrupted replacement. Call it before a process first replaces
 * the file.
 */
export async function removeTemporary(disk: Disk, path: string): Promise<void> {
  const temporaryPath = temporaryPathOf(path)
  if (await disk.exists(temporaryPath)) await disk.unlink(temporaryPath)
}

function temporaryPathOf(path: string): string {
  return `${path}.tmp`
}
