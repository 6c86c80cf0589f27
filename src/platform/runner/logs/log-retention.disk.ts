import { readdir, rm, rmdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { logDirectory } from '../paths.disk.ts'

/**
 * Removes the logs of deleted instances. The most recently created or rotated logs are kept, since
 * they may show why an instance stopped.
 */
export async function removeOldLogs(data: string, exists: (id: string) => boolean): Promise<void> {
  const ids = await readdir(join(data, 'instances')).catch((): string[] => [])
  const deleted = ids
    .filter((id) => !exists(id))
    .map(async (id) => {
      const directory = logDirectory(data, id)
      const stats = await stat(directory).catch(() => undefined)
      return stats === undefined ? [] : [{ id, directory, changedMs: stats.mtimeMs }]
    })
  const logs = (await Promise.all(deleted)).flat().sort((a, b) => b.changedMs - a.changedMs)
  for (const { id, directory } of logs.slice(RETAINED_LOGS_MAX)) {
    await rm(directory, { recursive: true, force: true })
    // This fails if the instance's directory has other files, which must stay.
    await rmdir(join(data, 'instances', id)).catch(() => undefined)
  }
}

/** Number of deleted instances whose logs are kept. Covers a few releases, in up to about 1 GB. */
const RETAINED_LOGS_MAX = 50
