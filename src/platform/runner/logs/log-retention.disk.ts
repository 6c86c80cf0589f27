import { readdir, rm, rmdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { logDirectory } from '../paths.disk.ts'

/**
 * Removes the logs of deleted instances, except the latest ones, which may be needed to find out
 * why they ended.
 */
export async function removeOldLogs(data: string, isThere: (id: string) => boolean): Promise<void> {
  const ids = await readdir(join(data, 'instances')).catch((): string[] => [])
  const gone = ids
    .filter((id) => !isThere(id))
    .map(async (id) => {
      const directory = logDirectory(data, id)
      const changed = await stat(directory).catch(() => undefined)
      return changed === undefined ? [] : [{ id, directory, changedMs: changed.mtimeMs }]
    })
  const logs = (await Promise.all(gone)).flat().sort((a, b) => b.changedMs - a.changedMs)
  for (const { id, directory } of logs.slice(GONE_MAX)) {
    await rm(directory, { recursive: true, force: true })
    // The directory may have other files beside the log.
    await rmdir(join(data, 'instances', id)).catch(() => undefined)
  }
}

/** The instances of some releases; at most 1 GB of logs. */
const GONE_MAX = 50
